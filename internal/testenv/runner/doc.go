// Runner runs the tests for "make test" and "make test-all". It shows which tests are running,
// prints each failure when it happens, and ends with the slowest tests and the count.
//
// Every suite, also those of the console, reports in the format of "go test -json".
package main
