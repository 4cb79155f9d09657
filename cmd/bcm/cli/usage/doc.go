// Package usage checks command lines: arguments, flags and their values. Its errors determine the
// exit code, and suggest what was probably meant. It may import format, and of bcm otherwise
// only api/client, fsm and spelling.
package usage
