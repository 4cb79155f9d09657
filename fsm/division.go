package fsm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/fsm/table"
)

// A divided run is a backup, restore or verification on which several nodes work at once.
//
// The run's own node, the coordinator, cuts the work into parts. The cluster gives the parts to
// readers, and their results back to the coordinator. It doesn't know what a part contains.
//
// A [Division] is created when a run that asks for several readers is assigned to a node. Its
// [Part] rows end with that attempt; the division stays as a summary for as long as the run does.

// PhaseParts is the phase of a run that waits for its parts.
const PhaseParts = "parts"

// Limits of a division.
const (
	// MaxDivisionNodes is how many nodes may try to be readers, including those that are refused.
	MaxDivisionNodes = 256
	// MaxRepeats is how many repeated parts are listed.
	MaxRepeats = 32
	// MaxDivisionText is the greatest size in bytes of a name or a reason.
	MaxDivisionText = 512
	// MaxPartFailures is the number of failures after which a part is given up, or, in a row, a reader is refused.
	MaxPartFailures = 3
)

// Division describes how the latest attempt of a run is shared among nodes, or why it isn't.
type Division struct {
	table.Meta         // ID is that of the backup or job
	Attempt    int32   `cbor:"attempt"`
	Fence      Fence   `cbor:"fence"`     // of the attempt
	Node       string  `cbor:"node"`      // id of the coordinator
	Requested  Readers `cbor:"requested"` // when the attempt was assigned
	// Open is true while the coordinator may add parts: until the attempt ends. It is never true if
	// the cluster itself has decided against dividing.
	Open bool `cbor:"open,omitempty"`
	// Explanation says why the run is divided or not. It is empty until the coordinator has
	// decided.
	Explanation string `cbor:"explanation,omitempty"`

	// Available is how many nodes could be readers when the attempt was assigned, up to Limit.
	Available int `cbor:"available,omitempty"`
	// Limit is how many nodes may be readers at once, including the coordinator. Each reader gets 1/Limit of
	// the task's bandwidth and simultaneous reads. Limit never grows, so the readers together never exceed
	// the task's limits.
	Limit int `cbor:"limit,omitempty"`
	// Backup is set while the division of a backup is open.
	Backup *DivisionSettings `cbor:"backup,omitempty"`

	// Session identifies the process that has added the parts; it is empty before the first one.
	Session string `cbor:"session,omitempty"`
	Epoch   uint64 `cbor:"epoch,omitempty"`   // of the state to which the parts were added
	Storage string `cbor:"storage,omitempty"` // id of the storage that the coordinator uses

	DivisionSummary
	Readers []Reader `cbor:"readers,omitempty"` // in the order in which they first got a part
}

// DivisionSettings are the settings of a task when its backup was assigned. All readers must use the
// same ones, even if somebody changes the task meanwhile.
type DivisionSettings struct {
	Client    string      `cbor:"client"` // name
	Task      string      `cbor:"task"`   // name
	Source    Source      `cbor:"source"`
	Bandwidth []Bandwidth `cbor:"bandwidth,omitempty"`
	MaxReads  int         `cbor:"max_reads,omitempty"`
}

// HasLimits reports whether the readers must share limits. s may be nil.
func (s *DivisionSettings) HasLimits() bool {
	return s != nil && (len(s.Bandwidth) > 0 || s.MaxReads > 0)
}

// DivisionSummary has the figures of all parts. The coordinator cuts from the start of the run until
// FirstAddedAt, the readers work until LastEndedAt, and the coordinator joins until the end of the
// run.
type DivisionSummary struct {
	Parts  int `cbor:"parts,omitempty"`  // all that were added; 0 if the run is not divided
	Done   int `cbor:"done,omitempty"`   // complete, or stopped by the coordinator
	Failed int `cbor:"failed,omitempty"` // given up; the coordinator does their work itself

	EstimatedFiles int64 `cbor:"estimated_files,omitempty"`
	EstimatedBytes int64 `cbor:"estimated_bytes,omitempty"`

	FirstAddedAt table.Time `cbor:"first_added_at,omitempty"`
	LastEndedAt  table.Time `cbor:"last_ended_at,omitempty"`

	LongestPart string        `cbor:"longest_part,omitempty"` // name
	LongestTime time.Duration `cbor:"longest_time,omitempty"`

	Repeats     []RepeatedPart `cbor:"repeats,omitempty"` // the first [MaxRepeats]
	RepeatCount int            `cbor:"repeat_count,omitempty"`
}

// Pending returns the number of parts that have not ended.
func (s *DivisionSummary) Pending() int { return s.Parts - s.Done - s.Failed }

// AddRepeat records that the work of a part is done again.
func (s *DivisionSummary) AddRepeat(r RepeatedPart) {
	s.RepeatCount++
	if len(s.Repeats) < MaxRepeats {
		s.Repeats = append(s.Repeats, r)
	}
}

// RepeatedPart says why the work of a part is done again.
type RepeatedPart struct {
	Number int    `cbor:"number"`
	Name   string `cbor:"name,omitempty"`
	Node   string `cbor:"node,omitempty"` // id of the earlier reader, if it is known
	Reason string `cbor:"reason"`
}

// Reader is a node that has got parts of a run.
type Reader struct {
	Node string `cbor:"node"`
	// Active is true while the node has an order to work on parts. It gets one order for all of
	// them, and a new one, with the next Attempt, if it returns after it has left.
	Active    bool       `cbor:"active,omitempty"`
	Attempt   int32      `cbor:"attempt"`
	Fence     Fence      `cbor:"fence"`             // of its order
	Started   bool       `cbor:"started,omitempty"` // it has confirmed its order
	ChangedAt table.Time `cbor:"changed_at"`        // when it last joined, left or ended a part

	// Held has the numbers of its parts: the current one, and possibly the next.
	Held []int `cbor:"held,omitempty"`
	// Slow is true from when the leader asks it to return its next part until its current part ends.
	Slow bool `cbor:"slow,omitempty"`

	Failures int    `cbor:"failures,omitempty"` // in a row
	Lost     bool   `cbor:"lost,omitempty"`     // its last order ended because of a fault
	Refused  bool   `cbor:"refused,omitempty"`  // it gets no more parts
	Reason   string `cbor:"reason,omitempty"`   // why it was lost or refused, or makes no progress

	// StalledAt is when it reported that its source or target does not respond; 0 while it does.
	StalledAt table.Time `cbor:"stalled_at,omitempty" since:"9"`

	Parts           int           `cbor:"parts,omitempty"` // that it has done
	Done            Amount        `cbor:"done,omitzero"`   // in these parts
	Busy            time.Duration `cbor:"busy,omitempty"`  // time for these parts
	DoneBeforeOrder Amount        `cbor:"before,omitzero"` // Done when it got its current order
}

// MaxHeldParts is how many parts a reader holds. It gets the next one in advance, so that it never waits
// for the managers between two parts.
const MaxHeldParts = 2

// Amount is how much work was done.
type Amount struct {
	Files    int64 `cbor:"files,omitempty"`
	Bytes    int64 `cbor:"bytes,omitempty"`
	NewFiles int64 `cbor:"new_files,omitempty"` // of a backup
	NewBytes int64 `cbor:"new_bytes,omitempty"` // of a backup
}

// Add adds another amount.
func (a *Amount) Add(more Amount) {
	a.Files += more.Files
	a.Bytes += more.Bytes
	a.NewFiles += more.NewFiles
	a.NewBytes += more.NewBytes
}

// Reader returns the entry of a node, nil if it has never got a part.
func (d *Division) Reader(node string) *Reader {
	i := slices.IndexFunc(d.Readers, func(r Reader) bool { return r.Node == node })
	if i < 0 {
		return nil
	}

	return &d.Readers[i]
}

// ActiveReaders returns the readers that have an order. d may be nil.
func (d *Division) ActiveReaders() (active []*Reader) {
	if d == nil {
		return nil
	}

	for i := range d.Readers {
		if d.Readers[i].Active {
			active = append(active, &d.Readers[i])
		}
	}

	return active
}

// Helpers returns the number of active readers other than the coordinator. d may be nil.
func (d *Division) Helpers() (n int) {
	for _, r := range d.ActiveReaders() {
		if r.Node != d.Node {
			n++
		}
	}

	return n
}

// IsRefused reports whether a node gets no more parts.
func (d *Division) IsRefused(node string) bool {
	r := d.Reader(node)
	return r != nil && r.Refused
}

// ReaderID returns the id of a node's order to work on parts. The node reports its progress under
// this id, as the sum of all parts since it got the order.
func (d *Division) ReaderID(node string) string {
	return fmt.Sprintf("%s/%d/%s", d.ID, d.Fence.Index, node)
}

// RunOfDivision returns the id of the run in the id of a reader.
func RunOfDivision(readerID string) string {
	id, _, _ := strings.Cut(readerID, "/")
	return id
}

// Clone returns a copy that a command may change.
func (d *Division) Clone() *Division {
	c := *d
	c.Repeats = slices.Clone(d.Repeats)
	c.Readers = slices.Clone(d.Readers)
	for i := range c.Readers {
		c.Readers[i].Held = slices.Clone(c.Readers[i].Held)
	}

	return &c
}

// withoutTexts returns the row without the texts that versions of bcm may word differently.
func withoutTexts(d *Division) *Division {
	c := d.Clone()
	c.Explanation = ""
	for i := range c.Readers {
		c.Readers[i].Reason = ""
	}

	return c
}

// DivisionSchema describes the table of divisions and its indexes.
var DivisionSchema = table.Define(table.Schema[Division]{
	Name:      "divisions",
	Meta:      func(d *Division) *table.Meta { return &d.Meta },
	Since:     7,
	Canonical: withoutTexts,
	Indexes: []table.Index[Division]{
		// open divisions by coordinator
		table.ByText("open", func(d *Division) *string { return &d.Node }, func(d *Division) bool { return d.Open }),
		// divisions by active reader
		table.ByEach("reader", func(d *Division, emit func(string)) {
			for _, r := range d.ActiveReaders() {
				emit(r.Node)
			}
		}),
	},
})

// NewTable returns an empty table for these rows.
func (*Division) NewTable() table.Any { return table.New(DivisionSchema) }
