// Package backoff computes the growing pauses between repeated attempts, and waits for them.
package backoff
