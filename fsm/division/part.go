package division

import (
	"fmt"
	"time"

	"bcm/fsm/table"
)

// Limits of the parts of one attempt.
const (
	MaxParts = 512
	// MaxData is the greatest size in bytes of [Work.Spec] and of [Result.Data].
	MaxData = 16 << 10
)

// Work is a part as the coordinator describes it.
type Work struct {
	Number int    `cbor:"number"`          // from 1 to [MaxParts]
	Name   string `cbor:"name,omitempty"`  // for people
	Files  int64  `cbor:"files,omitempty"` // estimated
	Bytes  int64  `cbor:"bytes,omitempty"` // estimated
	Spec   []byte `cbor:"spec,omitempty"`  // for the reader's engine

	Reason string `cbor:"reason,omitempty"` // why it repeats the work of an earlier part, if it does
	NotOn  string `cbor:"not_on,omitempty"` // id of a node that must not get it
}

// End is how a reader's work on a part has ended.
type End string

// The ends of a part.
const (
	Complete   End = "complete"
	Stopped    End = "stopped"     // on request; the reader has kept what it had done
	Failed     End = "failed"      // another try may succeed
	Hopeless   End = "hopeless"    // it has failed, and would fail on every node
	OtherFiles End = "other-files" // the reader doesn't see the same files as the coordinator
	Returned   End = "returned"    // it was recalled, and the reader has not begun it
)

// IsDone reports whether the reader has done what was asked of it.
func (e End) IsDone() bool { return e == Complete || e == Stopped }

// Result is the outcome of a part.
type Result struct {
	End     End           `cbor:"end"`
	Failure string        `cbor:"failure,omitempty"` // why the part is not complete
	Amount  Amount        `cbor:"amount,omitzero"`
	Took    time.Duration `cbor:"took,omitempty"`
	Data    []byte        `cbor:"data,omitempty"` // for the coordinator's engine
}

// Status is the state of a part.
type Status string

// The states of a part.
const (
	Queued    Status = "queued"
	Held      Status = "held"      // a reader works on it, or will do so next
	Ended     Status = "ended"     // its result waits for the coordinator
	Collected Status = "collected" // the coordinator has its result
)

// Part is a share of the work of a run's current attempt.
type Part struct {
	table.Meta        // ID is the result of [PartID]
	Run        string `cbor:"run"`
	Work
	Status Status `cbor:"status"`

	Node      string     `cbor:"node,omitempty"`       // id of its current or last reader
	Try       int32      `cbor:"try,omitempty"`        // how often it was given to a reader
	StartedAt table.Time `cbor:"started_at,omitempty"` // when it became the reader's current part
	// DoneBefore is how many parts of the run were done when the reader got this one.
	DoneBefore int `cbor:"done_before,omitempty"`

	StopAt   table.Time `cbor:"stop_at,omitempty"`  // when the coordinator asked to stop it
	Recalled bool       `cbor:"recalled,omitempty"` // the reader should return it unless it has begun

	Failures int    `cbor:"failures,omitempty"`
	FailedOn string `cbor:"failed_on,omitempty"` // id of the node of the last failure

	Result Result `cbor:"result,omitzero"`
}

// PartID returns the id of a part. The ids of a run have the order of their numbers.
func PartID(run string, number int) string { return fmt.Sprintf("%s/%04d", run, number) }

// byStatus returns an index of the parts with a status, by run.
func byStatus(status Status) table.Index[Part] {
	hasStatus := func(p *Part) bool { return p.Status == status }
	return table.ByText(string(status), func(p *Part) *string { return &p.Run }, hasStatus)
}

// PartSchema describes the table of parts and its indexes.
var PartSchema = table.Define(table.Schema[Part]{
	Name:  "parts",
	Meta:  func(p *Part) *table.Meta { return &p.Meta },
	Since: Since,
	Canonical: func(p *Part) *Part {
		c := *p
		c.Result.Failure = ""
		return &c
	},
	Indexes: []table.Index[Part]{
		table.ByText("run", func(p *Part) *string { return &p.Run }, nil),
		byStatus(Queued),
		byStatus(Ended),
	},
})

// NewTable returns an empty table for these rows.
func (*Part) NewTable() table.Any { return table.New(PartSchema) }
