// Package kdftest has a quick way to derive keys, for tests and the simulation.
package kdftest
