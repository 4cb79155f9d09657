// Command runner runs the tests for "make test", "make test-heavy" and "make test-all". Its argument is the
// name of that target. It shows which tests are running, prints each failure when it happens, and
// ends with the slowest tests and the count.
//
// Every suite, also those of the console, reports in the format of "go test -json".
package main
