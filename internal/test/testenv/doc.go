// Package testenv gives tests what depends on the run that they are part of: the built programs,
// and the choice of tests, sizes and seeds. Only tests and their runner import it.
package testenv
