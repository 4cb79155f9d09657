// Package leadership tracks which manager leads, and wakes the goroutines that wait for a change.
package leadership
