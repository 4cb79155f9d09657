// Package panics turns panics into errors, so that a bug in one run doesn't end the agent and its
// other runs. Each goroutine that a run starts needs its own protection.
package panics
