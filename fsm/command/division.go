package command

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
)

// This file opens and closes the [fsm.Division] of a run, and has the changes that the commands of divided
// runs have in common. These commands write no audit row, and each may be repeated.
//
// The leader's plan decides from a view that may be outdated, because parts end all the time. So if a command
// of the plan no longer fits the state, it does nothing and returns no error. An error would pause the plan.

// openBackupDivision decides whether the node of a backup's new attempt may divide it.
func openBackupDivision(tx *fsm.Tx, b *fsm.Backup) {
	task, ok := tx.Tasks.Get(b.Task)
	if !ok || task.Readers.Limit() == 1 {
		fsm.Drop(tx, tx.Divisions, b.ID) // of an earlier attempt
		return
	}

	settings := &fsm.DivisionSettings{
		Task:      task.Name,
		Source:    task.Source,
		Bandwidth: task.Bandwidth,
		MaxReads:  task.MaxReads,
	}
	if client, ok := tx.Clients.Get(b.Client); ok {
		settings.Client = client.Name
	}

	d := newDivision(b.ID, &b.Run, task.Readers)
	d.Explanation = fsm.WhySettingsForbidDivision(tx.Tables, task)
	putNewDivision(tx, d, fsm.ReadersOfTask(tx.Tables, task), settings)
}

// openJobDivision decides whether the node of a job's new attempt may divide it.
func openJobDivision(tx *fsm.Tx, j *fsm.Job) {
	if j.Readers.Limit() > 1 {
		putNewDivision(tx, newDivision(j.ID, &j.Run, j.Readers), fsm.ReadersOfJob(tx.Tables, j), nil)
	}
}

func newDivision(id string, r *fsm.Run, requested fsm.Readers) *fsm.Division {
	return &fsm.Division{
		ID:        id,
		Attempt:   r.Attempt,
		Fence:     r.Fence,
		Node:      r.Node,
		Requested: requested,
	}
}

// putNewDivision stores the division of a new attempt. It opens the division, which lets the coordinator add
// parts, unless there is a reason against dividing: one that the caller has put in d.Explanation, a node that
// can't divide runs, or the lack of a second node.
func putNewDivision(tx *fsm.Tx, d *fsm.Division, candidates []*fsm.Node, settings *fsm.DivisionSettings) {
	if n, ok := tx.Nodes.Get(d.Node); ok {
		d.Explanation = cmp.Or(d.Explanation, fsm.WhyNoReader(n))
	}

	available := 1 + countHelpers(d, candidates)
	if available == 1 {
		d.Explanation = cmp.Or(d.Explanation, fsm.UndividedNoOtherNode)
	}

	if d.Explanation == "" {
		d.Open = true
		d.Backup = settings
		d.Limit = d.Requested.Limit()

		if settings.HasLimits() { // the readers split these limits, so don't reserve any for nodes that are missing
			d.Limit = min(d.Limit, available, cmp.Or(settings.MaxReads, available))
		}

		d.Available = min(d.Limit, available)
	}

	fsm.Put(tx, tx.Divisions, d)
}

// countHelpers returns how many of the candidates could get parts besides the coordinator.
func countHelpers(d *fsm.Division, candidates []*fsm.Node) (n int) {
	for _, node := range candidates {
		if node.ID != d.Node && !d.IsRefused(node.ID) {
			n++
		}
	}

	return n
}

// closeDivisionIfEnded drops the parts and ends the readers of a run whose attempt is over. Call it after
// each change of a run.
func closeDivisionIfEnded(tx *fsm.Tx, id string, r *fsm.Run) {
	old, ok := tx.Divisions.Get(id)
	if !ok || !old.Open || r.Status.Live() {
		return
	}

	d := old.Clone()
	dropParts(tx, d)
	d.Open = false
	d.Backup = nil
	fsm.Put(tx, tx.Divisions, d)
}

// dropParts drops all parts, and withdraws the orders of their readers.
func dropParts(tx *fsm.Tx, d *fsm.Division) {
	for _, p := range slices.Collect(tx.Parts.By("run", d.ID)) {
		fsm.Drop(tx, tx.Parts, p.ID)
	}

	for _, r := range d.ActiveReaders() {
		r.Active = false
		r.Held = nil
	}
}

// divisionEdit is a copy of an open division that a command changes.
type divisionEdit struct {
	*fsm.Division
	tx *fsm.Tx
}

// editOpenDivision begins a change of a run's division. It returns nil if there is no open one.
func editOpenDivision(tx *fsm.Tx, run string) *divisionEdit {
	d, ok := tx.Divisions.Get(run)
	if !ok || !d.Open {
		return nil
	}

	return &divisionEdit{d.Clone(), tx}
}

// commit stores the division and returns the result of the command.
func (c *divisionEdit) commit() (string, error) {
	fsm.Put(c.tx, c.tx.Divisions, c.Division)
	return c.ID, nil
}

// part returns a copy of a part, nil if there is none with the number.
func (c *divisionEdit) part(number int) *fsm.Part {
	old, ok := c.tx.Parts.Get(fsm.PartID(c.ID, number))
	if !ok {
		return nil
	}

	p := *old
	return &p
}

func (c *divisionEdit) putPart(p *fsm.Part) { fsm.Put(c.tx, c.tx.Parts, p) }

// endPart records the final result of a part.
func (c *divisionEdit) endPart(p *fsm.Part, result fsm.PartResult) {
	if result.End.IsDone() {
		c.Done++
	} else {
		c.Failed++
	}

	c.LastEndedAt = c.tx.At

	p.Status = fsm.PartEnded
	p.Spec = nil
	p.Result = result
	c.putPart(p)
}

// requeue puts a part back in the queue. If the coordinator has asked to stop the part, it ends as failed
// instead.
func (c *divisionEdit) requeue(p *fsm.Part) {
	if p.StopAt != 0 {
		c.endPart(p, fsm.PartResult{End: fsm.EndFailed, Failure: "it was stopped before a reader had done it"})
		return
	}

	p.Status = fsm.PartQueued
	p.StartedAt = 0
	p.Recalled = false
	c.putPart(p)
}

// failPart repeats a part that has failed, or gives it up.
func (c *divisionEdit) failPart(p *fsm.Part, result fsm.PartResult) {
	p.Failures++
	p.FailedOn = p.Node
	if p.Failures >= fsm.MaxPartFailures {
		c.endPart(p, result)
		return
	}

	c.AddRepeat(fsm.RepeatedPart{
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

// removeHeldPart removes a part from those that a reader holds. If it was the reader's current part, the next
// one becomes current.
func (c *divisionEdit) removeHeldPart(r *fsm.Reader, number int) {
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

// withdrawOrder ends the order of a reader, and queues its parts again.
func (c *divisionEdit) withdrawOrder(r *fsm.Reader) {
	for _, number := range r.Held {
		c.requeue(c.part(number))
	}

	r.Active = false
	r.Held = nil
	r.Slow = false
	r.ChangedAt = c.tx.At
}

// excludeReader withdraws the order of a reader, and gives the node no more parts in this attempt.
func (c *divisionEdit) excludeReader(r *fsm.Reader, reason string) {
	c.withdrawOrder(r)
	r.Refused = true
	r.Reason = reason

	if c.Backup.HasLimits() { // if no node can replace it, the others get its share of bandwidth and reads
		helpers := max(c.Helpers(), countHelpers(c.Division, fsm.ReadersOfRun(c.tx.Tables, c.ID)))
		c.Limit = min(c.Limit, 1+helpers)
	}
}

// countFailure counts a failure of a reader. Without a limit, a broken node would fail one part after the
// other, and faster than the other nodes complete them.
func (c *divisionEdit) countFailure(r *fsm.Reader, reason string) {
	r.Failures++
	if r.Failures >= fsm.MaxPartFailures {
		c.excludeReader(r, shorten("it failed several times in a row: "+reason))
	}
}

// shorten returns a text as the state stores it.
func shorten(text string) string {
	return fsm.Truncate(strings.ToValidUTF8(text, "\uFFFD"), fsm.MaxDivisionText)
}

// reasonOf is like [shorten], but never returns an empty text.
func reasonOf(text string) string { return shorten(cmp.Or(text, "no reason was given")) }
