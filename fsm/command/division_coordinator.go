package command

import (
	"bcm/fsm"
)

// The coordinator of a divided run is the run's own node; see [fsm.Division]. With the commands in this file,
// it adds parts, stops them, and confirms their results.

// Coordinator identifies the author of a coordinator's command.
type Coordinator struct {
	Run     string `cbor:"run"`
	Attempt int32  `cbor:"attempt"`
	// Session is a random text of the process that coordinates. A node that has lost its journal
	// runs an attempt twice, and the parts of the two must not mix.
	Session string `cbor:"session"`
}

// edit begins a change if the author runs the current attempt of an open division.
func (c *Coordinator) edit(tx *fsm.Tx) (*divisionEdit, error) {
	d := editOpenDivision(tx, c.Run)
	switch {
	case d == nil:
		return nil, fsm.Errorf(fsm.Conflict, "run %s has ended, or may not be divided", c.Run)
	case d.Node != tx.AuthorNode() || d.Attempt != c.Attempt:
		return nil, fsm.Errorf(fsm.Conflict, "run %s is in attempt %d on node %s", c.Run, d.Attempt, d.Node)
	}

	return d, nil
}

// changeParts is like edit, and also requires that the author's session has added the division's parts.
func (c *Coordinator) changeParts(tx *fsm.Tx) (*divisionEdit, error) {
	d, err := c.edit(tx)
	if err == nil && d.Session != c.Session {
		return nil, errOtherSession(c.Run)
	}

	return d, err
}

func errOtherSession(run string) error {
	return fsm.Errorf(fsm.Conflict, "the parts of run %s belong to another process", run)
}

// ExplainDivision records why the coordinator divides a run, or why it doesn't.
type ExplainDivision struct {
	Coordinator `cbor:"coordinator"`
	Text        string `cbor:"text"`
}

// Apply implements [fsm.Command].
func (c *ExplainDivision) Apply(tx *fsm.Tx) (string, error) {
	d, err := c.edit(tx)
	if err != nil {
		return "", err
	}

	d.Explanation = shorten(c.Text)
	return d.commit()
}

// AddParts queues parts. It skips those whose numbers the session has used already.
type AddParts struct {
	Coordinator `cbor:"coordinator"`
	// Replaces is the session that the order had when this one began. Its parts are dropped.
	Replaces string         `cbor:"replaces,omitempty"`
	Epoch    uint64         `cbor:"epoch,omitempty"` // of the order when the session began
	Storage  string         `cbor:"storage"`         // id of the storage that the coordinator uses
	Parts    []fsm.PartWork `cbor:"parts"`
}

// Apply implements [fsm.Command].
func (c *AddParts) Apply(tx *fsm.Tx) (string, error) {
	d, err := c.edit(tx)
	if err != nil {
		return "", err
	}
	if err := c.enterSession(d); err != nil {
		return "", err
	}

	for _, work := range c.Parts {
		if err := d.add(work); err != nil {
			return "", err
		}
	}

	return d.commit()
}

// enterSession makes the command's session that of the division, if it isn't yet.
func (c *AddParts) enterSession(d *divisionEdit) error {
	switch {
	case c.Session == "" || len(c.Session)+len(c.Storage) > fsm.MaxDivisionText:
		return fsm.InvalidField("session", "is missing or too long")
	case c.Epoch != d.tx.Epoch():
		return fsm.Errorf(fsm.Conflict, "the state of the cluster was restored during run %s", c.Run)
	case d.Session == c.Session:
		return nil
	case d.Session != c.Replaces:
		return errOtherSession(c.Run)
	}

	dropParts(d.tx, d.Division)
	for i, r := range d.Readers {
		d.Readers[i] = fsm.Reader{Node: r.Node, Attempt: r.Attempt} // a node would not run an attempt twice
	}

	d.Session = c.Session
	d.Epoch = c.Epoch
	d.Storage = c.Storage
	d.DivisionSummary = fsm.DivisionSummary{FirstAddedAt: d.tx.At}

	return nil
}

// add queues a part, unless it exists.
func (c *divisionEdit) add(work fsm.PartWork) error {
	switch {
	case work.Number < 1 || work.Number > fsm.MaxParts:
		return fsm.InvalidField("parts", "number %d does not lie between 1 and %d", work.Number, fsm.MaxParts)
	case len(work.Spec) > fsm.MaxPartData:
		return fsm.InvalidField("parts", "part %d is described in more than %d bytes",
			work.Number, fsm.MaxPartData)
	case c.part(work.Number) != nil:
		return nil
	}

	work.Name = shorten(work.Name)
	work.Reason = shorten(work.Reason)
	work.NotOn = shorten(work.NotOn)

	c.Parts++
	if work.Reason == "" {
		c.EstimatedFiles += max(work.Files, 0)
		c.EstimatedBytes += max(work.Bytes, 0)
	} else {
		c.AddRepeat(fsm.RepeatedPart{
			Number: work.Number,
			Name:   work.Name,
			Node:   work.NotOn,
			Reason: work.Reason,
		})
	}

	c.putPart(&fsm.Part{
		ID:       fsm.PartID(c.ID, work.Number),
		Run:      c.ID,
		PartWork: work,
		Status:   fsm.PartQueued,
	})

	return nil
}

// StopParts asks the readers of parts to end them early. Queued parts end at once.
type StopParts struct {
	Coordinator `cbor:"coordinator"`
	Numbers     []int `cbor:"numbers"`
}

// Apply ignores parts that have ended or don't exist.
func (c *StopParts) Apply(tx *fsm.Tx) (string, error) {
	d, err := c.changeParts(tx)
	if err != nil {
		return "", err
	}

	for _, number := range c.Numbers {
		p := d.part(number)
		if p == nil || p.StopAt != 0 {
			continue
		}

		p.StopAt = tx.At
		switch p.Status {
		case fsm.PartQueued:
			d.requeue(p)
		case fsm.PartHeld:
			d.putPart(p)
		case fsm.PartEnded, fsm.PartCollected:
		}
	}

	return d.commit()
}

// CollectParts confirms that the coordinator has the results of parts, which then leave its order.
type CollectParts struct {
	Coordinator `cbor:"coordinator"`
	Numbers     []int `cbor:"numbers"`
}

// Apply implements [fsm.Command].
func (c *CollectParts) Apply(tx *fsm.Tx) (string, error) {
	d, err := c.changeParts(tx)
	if err != nil {
		return "", err
	}

	for _, number := range c.Numbers {
		p := d.part(number)
		if p != nil && p.Status == fsm.PartEnded {
			p.Status = fsm.PartCollected
			p.Result.Data = nil
			d.putPart(p)
		}
	}

	return d.commit()
}
