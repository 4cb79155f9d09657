package command

import "bcm/fsm"

// The leader's plan for divided runs sends the commands in this file; see [fsm.Division]. Each names the part
// as the plan saw it, and does nothing if the part has changed since.

// SeenPart identifies a part as the plan saw it.
type SeenPart struct {
	Run     string `cbor:"run"`
	Session string `cbor:"session"`
	Number  int    `cbor:"number"`
	Try     int32  `cbor:"try,omitempty"`
}

// change begins a change of the part. It returns nil if the part has another status or try by now.
func (s *SeenPart) change(tx *fsm.Tx, status fsm.PartStatus) (*divisionEdit, *fsm.Part) {
	d := editOpenDivision(tx, s.Run)
	if d == nil || d.Session != s.Session {
		return nil, nil
	}

	p := d.part(s.Number)
	if p == nil || p.Status != status || p.Try != s.Try {
		return nil, nil
	}

	return d, p
}

// AssignPart gives a queued part to a node, which becomes a reader if it isn't one.
type AssignPart struct {
	SeenPart `cbor:"part"`
	Node     string `cbor:"node"`
	// Active is whether the node was a reader when the plan decided.
	Active bool `cbor:"active,omitempty"`
}

// Apply implements [fsm.Command].
func (c *AssignPart) Apply(tx *fsm.Tx) (string, error) {
	d, p := c.change(tx, fsm.PartQueued)
	if p == nil || p.NotOn == c.Node || !tx.Nodes.Has(c.Node) {
		return c.Run, nil
	}

	r := d.Reader(c.Node)
	isActive := r != nil && r.Active
	if !isActive && !c.Active {
		r = d.enlist(c.Node)
	}
	if r == nil || !r.Active || len(r.Held) >= fsm.MaxHeldParts {
		return c.Run, nil
	}

	if len(r.Held) == 0 {
		p.StartedAt = tx.At
	}

	r.Held = append(r.Held, p.Number)

	p.Status = fsm.PartHeld
	p.Node = c.Node
	p.Try++
	p.DoneBefore = d.Done
	d.putPart(p)

	return d.commit()
}

// enlist gives a node an order to work on parts. It returns nil if the node may not have one.
func (c *divisionEdit) enlist(node string) *fsm.Reader {
	full := node != c.Node && c.Helpers() >= c.Limit-1
	if full || c.IsRefused(node) {
		return nil
	}

	if c.Reader(node) == nil {
		if len(c.Readers) >= fsm.MaxDivisionNodes {
			return nil
		}
		c.Readers = append(c.Readers, fsm.Reader{Node: node})
	}

	r := c.Reader(node)
	r.Active = true
	r.Attempt++
	r.Fence = fsm.Fence{Epoch: c.tx.Epoch(), Index: c.tx.Index}
	r.Started = false
	r.ChangedAt = c.tx.At
	r.Lost = false
	r.Reason, r.StalledAt = "", 0
	r.DoneBeforeOrder = r.Done

	return r
}

// RecallPart asks a reader to return the part that it has got in advance. Only the reader knows
// whether it has begun the part, so no other node gets it before the answer.
type RecallPart struct {
	SeenPart `cbor:"part"`
}

// Apply implements [fsm.Command].
func (c *RecallPart) Apply(tx *fsm.Tx) (string, error) {
	d, p := c.change(tx, fsm.PartHeld)
	if p == nil || p.StartedAt != 0 {
		return c.Run, nil
	}

	d.Reader(p.Node).Slow = true
	p.Recalled = true
	d.putPart(p)

	return d.commit()
}

// FailPart gives up a queued part that no node can take.
type FailPart struct {
	SeenPart `cbor:"part"`
	Reason   string `cbor:"reason"`
}

// Apply implements [fsm.Command].
func (c *FailPart) Apply(tx *fsm.Tx) (string, error) {
	d, p := c.change(tx, fsm.PartQueued)
	if p == nil {
		return c.Run, nil
	}

	d.endPart(p, fsm.PartResult{End: fsm.EndFailed, Failure: reasonOf(c.Reason)})
	return d.commit()
}
