package check

import (
	"errors"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Kind says what a problem prevents.
type Kind int

// The kinds of problems.
const (
	Unavailable Kind = iota + 1 // the bucket doesn't answer now; it may be fine later
	Unusable                    // nothing can be read: wrong access keys, address or region, or no right to read
	ReadOnly                    // the bucket can be read, but refuses uploads
	Unsafe                      // the bucket can be read, but new data wouldn't be kept as configured
)

// Problem is a reason not to store data in a bucket.
type Problem struct {
	Kind Kind
	Text string // says what is wrong and what to do
}

// Result is the outcome of a check.
type Result struct {
	At time.Time
	// Capabilities are the features that the check has found. If a problem ended it early, those not yet
	// tested keep the values from before the check.
	Capabilities fsm.BucketCapabilities
	Problems     []Problem
	Notes        []string // limits that don't prevent backups
}

// Has reports whether there is a problem of one of the kinds.
func (r Result) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(r.Problems, func(p Problem) bool { return slices.Contains(kinds, p.Kind) })
}

// Readable reports whether the data in the bucket can be read.
func (r Result) Readable() bool { return !r.Has(Unavailable, Unusable) }

// Err returns all problems as one error, or nil if there are none.
func (r Result) Err() error {
	if len(r.Problems) == 0 {
		return nil
	}

	return errors.New(strings.Join(r.Report().Problems, ". Also, "))
}

// Report returns the result as the storage reports it to the cluster.
func (r Result) Report() fsm.BucketCheck {
	report := fsm.BucketCheck{At: table.At(r.At), Capabilities: r.Capabilities}
	for _, problem := range r.Problems {
		report.Problems = append(report.Problems, problem.Text)
	}

	return report
}
