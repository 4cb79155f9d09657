package partcmd

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/division"
	"bcm/fsm/grid"
	"bcm/fsm/options"
	"bcm/fsm/readers"
)

// OpenBackup decides whether the node of a backup's new attempt may divide it.
func OpenBackup(tx *fsm.Tx, b *catalog.Backup) {
	task, ok := tx.Tasks.Get(b.Task)
	if !ok || task.Readers.Limit() == 1 {
		fsm.Drop(tx, tx.Divisions, b.ID) // of an earlier attempt
		return
	}

	settings := &division.BackupSettings{
		Task:      task.Name,
		Source:    task.Source,
		Bandwidth: task.Bandwidth,
		MaxReads:  task.MaxReads,
	}
	if client, ok := tx.Clients.Get(b.Client); ok {
		settings.Client = client.Name
	}

	d := newDivision(b.ID, &b.Run, task.Readers)
	d.Explanation = readers.WhyNotSettings(tx.Tables, task)
	open(tx, d, readers.OfTask(tx.Tables, task), settings)
}

// OpenJob decides whether the node of a job's new attempt may divide it.
func OpenJob(tx *fsm.Tx, j *catalog.Job) {
	if j.Readers.Limit() > 1 {
		open(tx, newDivision(j.ID, &j.Run, j.Readers), readers.OfJob(tx.Tables, j), nil)
	}
}

func newDivision(id string, r *fsm.Run, requested options.Readers) *division.Division {
	return &division.Division{
		Meta:      fsm.Meta{ID: id},
		Attempt:   r.Attempt,
		Fence:     r.Fence,
		Node:      r.Node,
		Requested: requested,
	}
}

// open stores a new division. It stays closed if it has or gets a reason against dividing.
func open(tx *fsm.Tx, d *division.Division, candidates []*grid.Node, settings *division.BackupSettings) {
	if n, ok := tx.Nodes.Get(d.Node); ok {
		d.Explanation = cmp.Or(d.Explanation, readers.WhyNotNode(n))
	}

	available := 1 + countHelpers(d, candidates)
	if available == 1 {
		d.Explanation = cmp.Or(d.Explanation, readers.NoOtherNode)
	}

	if d.Explanation == "" {
		d.Open = true
		d.Backup = settings
		d.Limit = d.Requested.Limit()

		if settings.HasLimits() { // a share for a missing node would stay unused
			d.Limit = min(d.Limit, available, cmp.Or(settings.MaxReads, available))
		}

		d.Available = min(d.Limit, available)
	}

	fsm.Put(tx, tx.Divisions, d)
}

// countHelpers returns how many of the candidates could get parts besides the coordinator.
func countHelpers(d *division.Division, candidates []*grid.Node) (n int) {
	for _, node := range candidates {
		if node.ID != d.Node && !d.IsRefused(node.ID) {
			n++
		}
	}

	return n
}

// CloseIfEnded drops the parts and ends the readers of a run whose attempt is over. Call it after
// each change of a run.
func CloseIfEnded(tx *fsm.Tx, id string, r *fsm.Run) {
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
func dropParts(tx *fsm.Tx, d *division.Division) {
	for _, p := range slices.Collect(tx.Parts.By("run", d.ID)) {
		fsm.Drop(tx, tx.Parts, p.ID)
	}

	for _, r := range d.ActiveReaders() {
		r.Active = false
		r.Held = nil
	}
}
