// Package moves tests that the changes and moves of the clients of SEP sesam servers survive interruptions.
package moves
