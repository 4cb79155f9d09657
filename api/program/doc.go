// Package program lets a manager hand out its own program, so that a new machine joins with one pasted line.
//
// The line has the hash of a script, the script has the hash of the program, and the join token has the hash of
// the grid's authority. So the downloads need not trust the server, and the token goes only to a real manager.
package program
