package fsm

import (
	"fmt"
	"time"

	"bcm/fsm/table"
)

// A part is a piece of the work of a divided run; see [Division]. This file has its row, and what the orders
// of the coordinator (the run's own node) and of the readers say about parts.

// Limits of the parts of one attempt.
const (
	MaxParts = 512
	// MaxPartData is the greatest size in bytes of [PartWork.Spec] and of [PartResult.Data].
	MaxPartData = 16 << 10
)

// PartWork is a part as the coordinator describes it.
type PartWork struct {
	Number int    `cbor:"number"`          // from 1 to [MaxParts]
	Name   string `cbor:"name,omitempty"`  // for people
	Files  int64  `cbor:"files,omitempty"` // estimated
	Bytes  int64  `cbor:"bytes,omitempty"` // estimated
	Spec   []byte `cbor:"spec,omitempty"`  // for the reader's engine

	Reason string `cbor:"reason,omitempty"` // why it repeats the work of an earlier part, if it does
	NotOn  string `cbor:"not_on,omitempty"` // id of a node that must not get it
}

// PartEnd is how a reader's work on a part has ended.
type PartEnd string

// The ends of a part.
const (
	EndComplete         PartEnd = "complete"
	EndStopped          PartEnd = "stopped"     // on request; the reader has kept what it had done
	EndFailed           PartEnd = "failed"      // another try may succeed
	EndPermanentFailure PartEnd = "hopeless"    // it has failed, and would fail on every node
	EndSourceMismatch   PartEnd = "other-files" // the reader doesn't see the same files as the coordinator
	EndReturned         PartEnd = "returned"    // the reader has given it back on request, without starting it
)

// IsDone reports whether the reader has done what was asked of it.
func (e PartEnd) IsDone() bool { return e == EndComplete || e == EndStopped }

// PartResult is the outcome of a part.
type PartResult struct {
	End     PartEnd       `cbor:"end"`
	Failure string        `cbor:"failure,omitempty"` // why the part is not complete
	Amount  Amount        `cbor:"amount,omitzero"`
	Took    time.Duration `cbor:"took,omitempty"`
	Times   Times         `cbor:"times,omitzero" since:"14"`
	Data    []byte        `cbor:"data,omitempty"` // for the coordinator's engine
}

// PartStatus is the state of a part.
type PartStatus string

// The states of a part.
const (
	PartQueued    PartStatus = "queued"
	PartHeld      PartStatus = "held"      // a reader works on it, or will do so next
	PartEnded     PartStatus = "ended"     // its result waits for the coordinator
	PartCollected PartStatus = "collected" // the coordinator has its result
)

// Part is a share of the work of a run's current attempt.
type Part struct {
	table.Meta        // ID is the result of [PartID]
	Run        string `cbor:"run"`
	PartWork
	Status PartStatus `cbor:"status"`

	Node      string     `cbor:"node,omitempty"`       // id of its current or last reader
	Try       int32      `cbor:"try,omitempty"`        // how often it was given to a reader
	StartedAt table.Time `cbor:"started_at,omitempty"` // when it became the reader's current part
	// DoneBefore is how many parts of the run were done when the reader got this one.
	DoneBefore int `cbor:"done_before,omitempty"`

	StopAt   table.Time `cbor:"stop_at,omitempty"`  // when the coordinator asked to stop it
	Recalled bool       `cbor:"recalled,omitempty"` // the reader should return it unless it has begun

	Failures int    `cbor:"failures,omitempty"`
	FailedOn string `cbor:"failed_on,omitempty"` // id of the node of the last failure

	Result PartResult `cbor:"result,omitzero"`
}

// PartID returns the id of a part. The ids of a run have the order of their numbers.
func PartID(run string, number int) string { return fmt.Sprintf("%s/%04d", run, number) }

// byStatus returns an index of the parts with a status, by run.
func byStatus(status PartStatus) table.Index[Part] {
	hasStatus := func(p *Part) bool { return p.Status == status }
	return table.ByText(string(status), func(p *Part) *string { return &p.Run }, hasStatus)
}

// PartSchema describes the table of parts and its indexes.
var PartSchema = table.Define(table.Schema[Part]{
	Name:  "parts",
	Meta:  func(p *Part) *table.Meta { return &p.Meta },
	Since: 7,
	Canonical: func(p *Part) *Part {
		c := *p
		c.Result.Failure = ""
		return &c
	},
	Indexes: []table.Index[Part]{
		table.ByText("run", func(p *Part) *string { return &p.Run }, nil),
		byStatus(PartQueued),
		byStatus(PartEnded),
	},
})

// NewTable returns an empty table for these rows.
func (*Part) NewTable() table.Any { return table.New(PartSchema) }

// MaxResultsInOrder is how many results the coordinator's order carries at most. Later ones follow when the
// coordinator has collected these.
const MaxResultsInOrder = 32

// Coordination is the section of a run's order that lets its node divide the run. It changes while the
// node works on the order.
type Coordination struct {
	Readers int  `cbor:"readers"` // at least 2
	Auto    bool `cbor:"auto,omitempty"`

	// Epoch is the current one. If it changes, the state was restored, and the parts are lost.
	Epoch   uint64      `cbor:"epoch,omitempty"`
	Session string      `cbor:"session,omitempty"` // to which the results belong
	Results []EndedPart `cbor:"results,omitempty"` // that were not collected yet
}

// EndedPart is the result of a part, for the coordinator.
type EndedPart struct {
	Number int        `cbor:"number"`
	Node   string     `cbor:"node,omitempty"`
	Result PartResult `cbor:"result"`
}

// Reading is the section of a reader's order that names the run and the reader's parts. It changes
// while the node works on the order.
type Reading struct {
	Kind    string `cbor:"kind"` // of the run's order
	Run     string `cbor:"run"`
	Attempt int32  `cbor:"attempt"`
	Fence   Fence  `cbor:"fence"`

	// Shares is the number by which the reader divides the task's bandwidth and simultaneous reads.
	Shares int        `cbor:"shares"`
	Parts  []HeldPart `cbor:"parts,omitempty"` // in the order in which to work on them
}

// HeldPart is a part in the order of its reader. Number and Try together identify it.
type HeldPart struct {
	PartWork
	Try      int32 `cbor:"try"`
	Stop     bool  `cbor:"stop,omitempty"`     // end it early and keep what is done
	Recalled bool  `cbor:"recalled,omitempty"` // return it unless it has begun
}
