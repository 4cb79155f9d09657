package options

import "bcm/fsm/errcode"

// Readers is how many nodes may work on one run at once: a number, or [AutoReaders]. Zero means 1.
type Readers int

// AutoReaders divides a run among at most [MaxAutoReaders] nodes if it is large enough.
const AutoReaders Readers = -1

// Limits of divided runs.
const (
	MaxReaders     = 64
	MaxAutoReaders = 4
	// MaxReads is the greatest limit of simultaneous operations on a source.
	MaxReads = 4096
)

// Limit returns the greatest number of nodes that work on the run at once.
func (r Readers) Limit() int {
	if r == AutoReaders {
		return MaxAutoReaders
	}
	return max(int(r), 1)
}

// Check returns an error for a number that is out of range.
func (r Readers) Check() error {
	if r < AutoReaders || r > MaxReaders {
		return errcode.InvalidField("readers", "must lie between 1 and %d, or be auto", MaxReaders)
	}
	return nil
}
