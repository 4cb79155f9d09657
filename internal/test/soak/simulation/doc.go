// Package simulation lives through weeks of a grid: it takes a list of steps, which are operations of
// users and faults, and judges the grid by what its users were promised.
//
// It knows the product only through the API and the command line. Its model is small: the content of
// each source, the backups that were reported as good, and what the faults have destroyed.
//
// A new operation is a function in operations.go, a new fault one in faults.go. Each takes all its
// choices from the random numbers that it is given, so that steps can be left out of a list.
package simulation
