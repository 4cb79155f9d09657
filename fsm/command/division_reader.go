package command

import (
	"slices"

	"bcm/fsm"
)

// A divided run is split into parts; see [fsm.Division]. A reader is a node that works on parts. Its order
// assigns it to the run, and it reports with the commands in this file.

// ReaderOrder identifies a reader's order.
type ReaderOrder struct {
	ID      string `cbor:"id"` // see [fsm.Division.ReaderID]
	Attempt int32  `cbor:"attempt"`
}

// find returns the reader that has the order, nil if the order has ended.
func (o *ReaderOrder) find(d *fsm.Division) *fsm.Reader {
	for _, r := range d.ActiveReaders() {
		if d.ReaderID(r.Node) == o.ID && r.Attempt == o.Attempt {
			return r
		}
	}

	return nil
}

// IsOver reports whether a view shows that the order has ended. It returns false if the view is older
// than the order.
func (o *ReaderOrder) IsOver(v *fsm.View) bool {
	d, ok := v.Divisions.Get(fsm.RunOfDivision(o.ID))
	if !ok {
		return false
	}

	return slices.ContainsFunc(d.Readers, func(r fsm.Reader) bool {
		return d.ReaderID(r.Node) == o.ID && r.Attempt == o.Attempt && !r.Active
	})
}

// edit begins to change the division, if the order is current. Nodes may only report about their own
// orders.
func (o *ReaderOrder) edit(tx *fsm.Tx) (*divisionEdit, *fsm.Reader, error) {
	if d := editOpenDivision(tx, fsm.RunOfDivision(o.ID)); d != nil {
		r, by := o.find(d.Division), tx.AuthorNode()
		if r != nil && (by == "" || by == r.Node) {
			return d, r, nil
		}
	}

	return nil, nil, fsm.Errorf(fsm.Conflict, "the node no longer works on parts of run %s", fsm.RunOfDivision(o.ID))
}

// StartReader reports that a node has begun its order to work on parts.
type StartReader struct {
	ReaderOrder `cbor:"order"`
}

// Apply implements [fsm.Command].
func (c *StartReader) Apply(tx *fsm.Tx) (string, error) {
	d, r, err := c.edit(tx)
	if err != nil {
		return "", err
	}

	r.Started = true
	return d.commit()
}

// StallReader reports that a reader's source or target does not respond.
type StallReader struct {
	ReaderOrder `cbor:"order"`
	Cause       string `cbor:"cause,omitempty"` // "" if it responds again
}

// Apply implements [fsm.Command].
func (c *StallReader) Apply(tx *fsm.Tx) (string, error) {
	d, r, err := c.edit(tx)
	if err != nil {
		return "", err
	}

	r.Reason, r.StalledAt = shorten(c.Cause), 0
	if c.Cause != "" {
		r.StalledAt = tx.At
	}

	return d.commit()
}

// EndReader ends a reader's order. Its parts go to other readers.
type EndReader struct {
	ReaderOrder `cbor:"order"`
	// Fault says why the reader can't go on. Without one, only an idle reader ends.
	Fault string `cbor:"fault,omitempty"`
}

// Apply has no effect if the order has ended already.
func (c *EndReader) Apply(tx *fsm.Tx) (string, error) {
	d, r, _ := c.edit(tx)
	if r == nil || c.Fault == "" && len(r.Held) > 0 {
		return fsm.RunOfDivision(c.ID), nil
	}

	if c.Fault == "" {
		d.withdrawOrder(r)
		return d.commit()
	}

	fault := shorten(c.Fault)
	if len(r.Held) > 0 {
		d.failPart(d.part(r.Held[0]), fsm.PartResult{End: fsm.EndFailed, Failure: fault})
		r.Held = r.Held[1:]
	}

	d.withdrawOrder(r)
	r.Lost = true
	r.Reason = fault
	if r.StalledAt != 0 {
		d.excludeReader(r, fault) // it would hang in the next part too
	} else {
		d.countFailure(r, fault)
	}

	return d.commit()
}

// FinishPart reports how a reader's work on a part has ended.
type FinishPart struct {
	ReaderOrder `cbor:"order"`
	Number      int            `cbor:"number"`
	Try         int32          `cbor:"try"`
	Result      fsm.PartResult `cbor:"result"`
}

// Apply has no effect if the reader no longer holds the part, as when it repeats the report.
func (c *FinishPart) Apply(tx *fsm.Tx) (string, error) {
	d, r, err := c.edit(tx)
	if err != nil {
		return "", err
	}

	p := d.part(c.Number)
	if !slices.Contains(r.Held, c.Number) || p.Try != c.Try {
		return d.ID, nil
	}
	if len(c.Result.Data) > fsm.MaxPartData {
		return "", fsm.InvalidField("result", "has more than %d bytes of data", fsm.MaxPartData)
	}

	result := c.Result
	result.Failure = ""
	if result.End != fsm.EndComplete {
		result.Failure = reasonOf(c.Result.Failure)
	}

	r.Started = true
	d.removeHeldPart(r, p.Number)

	switch result.End {
	case fsm.EndComplete, fsm.EndStopped:
		d.recordPartDone(r, p, result)
		d.endPart(p, result)
	case fsm.EndPermanentFailure:
		d.endPart(p, result)
	case fsm.EndFailed:
		d.failPart(p, result)
		d.countFailure(r, result.Failure)
	case fsm.EndSourceMismatch:
		d.requeue(p)
		d.excludeReader(r, result.Failure)
	case fsm.EndReturned:
		d.requeue(p)
	default:
		return "", fsm.InvalidField("result", "%q is not an end of a part", result.End)
	}

	return d.commit()
}

// recordPartDone counts a part that a reader has done.
func (c *divisionEdit) recordPartDone(r *fsm.Reader, p *fsm.Part, result fsm.PartResult) {
	r.Failures = 0
	r.Parts++
	r.Done.Add(result.Amount)
	r.Busy += result.Took

	if result.Took > c.LongestTime {
		c.LongestPart, c.LongestTime = p.Name, result.Took
	}

	if b, ok := c.tx.Backups.Get(c.ID); ok {
		markDivided(c.tx, b.Repository)
	}
}

// markDivided records that a part of a backup was stored in a repository since its last prune.
func markDivided(tx *fsm.Tx, repository string) {
	old, ok := tx.Repositories.Get(repository)
	if ok && old.DividedAt <= old.PrunedAt {
		r := *old
		r.DividedAt = tx.At
		fsm.Put(tx, tx.Repositories, &r)
	}
}
