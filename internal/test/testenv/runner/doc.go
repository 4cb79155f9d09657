// Command runner runs the tests for the Makefile. Its first argument is the target, and its second one the value of
// PART, AREA or TIME. It shows which tests are running, prints each failure when it happens, stores the time of each
// test, and ends with the slowest tests and the count.
//
// A suite is one command, and reports in the format of "go test -json". A plan says which suites run side by side.
// A part is a plan whose success is recorded, and a turn is a suite of "make sweep".
package main
