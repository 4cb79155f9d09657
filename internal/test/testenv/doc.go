// Package testenv gives tests what depends on the run that they are part of: the built programs,
// and the choice between "make test" and "make test-all". Only tests and their runner import it.
package testenv
