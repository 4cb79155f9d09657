package partcmd

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/check"
	"bcm/fsm/division"
	"bcm/fsm/readers"
)

// change is a copy of an open division that a command changes.
type change struct {
	*division.Division
	tx *fsm.Tx
}

// changeOpen begins a change of a run's division. It returns nil if there is no open one.
func changeOpen(tx *fsm.Tx, run string) *change {
	d, ok := tx.Divisions.Get(run)
	if !ok || !d.Open {
		return nil
	}

	return &change{d.Clone(), tx}
}

// commit stores the division and returns the result of the command.
func (c *change) commit() (string, error) {
	fsm.Put(c.tx, c.tx.Divisions, c.Division)
	return c.ID, nil
}

// part returns a copy of a part, nil if there is none with the number.
func (c *change) part(number int) *division.Part {
	old, ok := c.tx.Parts.Get(division.PartID(c.ID, number))
	if !ok {
		return nil
	}

	p := *old
	return &p
}

func (c *change) putPart(p *division.Part) { fsm.Put(c.tx, c.tx.Parts, p) }

// endPart records the final result of a part.
func (c *change) endPart(p *division.Part, result division.Result) {
	if result.End.IsDone() {
		c.Done++
	} else {
		c.Failed++
	}

	c.LastEndedAt = c.tx.At

	p.Status = division.Ended
	p.Spec = nil
	p.Result = result
	c.putPart(p)
}

// requeue lets another reader have a part, unless it was asked to stop.
func (c *change) requeue(p *division.Part) {
	if p.StopAt != 0 {
		c.endPart(p, division.Result{End: division.Failed, Failure: "it was stopped before a reader had done it"})
		return
	}

	p.Status = division.Queued
	p.StartedAt = 0
	p.Recalled = false
	c.putPart(p)
}

// failPart repeats a part that has failed, or gives it up.
func (c *change) failPart(p *division.Part, result division.Result) {
	p.Failures++
	p.FailedOn = p.Node
	if p.Failures >= division.MaxFailures {
		c.endPart(p, result)
		return
	}

	c.AddRepeat(division.Repeat{
		Number: p.Number,
		Name:   p.Name,
		Node:   p.Node,
		Reason: result.Failure,
	})

	if p.StopAt != 0 { // the coordinator repeats its work in new parts
		c.endPart(p, result)
		return
	}

	c.requeue(p)
}

// release takes a part from its reader, whose next part becomes the current one.
func (c *change) release(r *division.Reader, number int) {
	wasCurrent := r.Held[0] == number
	r.Held = slices.DeleteFunc(r.Held, func(held int) bool { return held == number })
	if !wasCurrent {
		return
	}

	r.Slow = false
	r.ChangedAt = c.tx.At

	if len(r.Held) > 0 {
		next := c.part(r.Held[0])
		next.StartedAt = c.tx.At
		next.Recalled = false
		c.putPart(next)
	}
}

// dismiss withdraws the order of a reader, and queues its parts again.
func (c *change) dismiss(r *division.Reader) {
	for _, number := range r.Held {
		c.requeue(c.part(number))
	}

	r.Active = false
	r.Held = nil
	r.Slow = false
	r.ChangedAt = c.tx.At
}

// refuse dismisses a reader for the rest of the attempt.
func (c *change) refuse(r *division.Reader, reason string) {
	c.dismiss(r)
	r.Refused = true
	r.Reason = reason

	if c.Backup.HasLimits() { // the others get its share if no node can replace it
		helpers := max(c.Helpers(), countHelpers(c.Division, readers.OfRun(c.tx.Tables, c.ID)))
		c.Limit = min(c.Limit, 1+helpers)
	}
}

// blame counts a failure of a reader. Without a limit, a broken node would fail one part after the
// other, and faster than the other nodes complete them.
func (c *change) blame(r *division.Reader, reason string) {
	r.Failures++
	if r.Failures >= division.MaxFailures {
		c.refuse(r, shorten("it failed several times in a row: "+reason))
	}
}

// shorten returns a text as the state stores it.
func shorten(text string) string {
	return check.Truncate(strings.ToValidUTF8(text, "\uFFFD"), division.MaxText)
}

// reasonOf is like [shorten], but never returns an empty text.
func reasonOf(text string) string { return shorten(cmp.Or(text, "no reason was given")) }
