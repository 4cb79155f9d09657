package dispatch

import (
	"slices"

	"bcm/fsm"
)

// This file derives the orders and permissions of a divided run; see [fsm.Division]. The order of the run's
// own node carries the results of the parts. Each reader gets an order of its own, which lists its parts.

// addDivision adds to a run's order what its node needs to divide the run, if the division is open.
func addDivision(v *fsm.View, o *fsm.Order) {
	d, ok := v.Divisions.Get(o.ID)
	if !ok || !d.Open {
		return
	}

	o.Division = &fsm.Coordination{
		Readers: d.Available,
		Auto:    d.Requested == fsm.AutoReaders,
		Epoch:   v.Epoch(),
		Session: d.Session,
	}

	for p := range v.Parts.By("ended", d.ID) {
		if len(o.Division.Results) == fsm.MaxResultsInOrder {
			break
		}

		ended := fsm.EndedPart{Number: p.Number, Node: p.Node, Result: p.Result}
		o.Division.Results = append(o.Division.Results, ended)
	}

	s := d.Backup
	if s != nil && o.Options != nil {
		o.Client = s.Client
		o.Task = s.Task
		o.Source = &s.Source
		o.Options.Bandwidth = s.Bandwidth
		o.Options.MaxReads = s.MaxReads
	}
}

// ReaderOrder returns the order for an active reader of a run. It has what the run's own order says
// about the data, but no commands and none of their secrets.
func ReaderOrder(v *fsm.View, d *fsm.Division, r *fsm.Reader) fsm.Order {
	var whole fsm.Order
	if b, ok := v.Backups.Get(d.ID); ok {
		whole = BackupOrder(v, b)
	} else if j, ok := v.Jobs.Get(d.ID); ok {
		whole = JobOrder(v, j)
		PreferNear(v, whole.Repository, r.Node)
		withholdUnguarded(v, &whole, r.Node)
	}

	o := fsm.Order{
		ID:         d.ReaderID(r.Node),
		Kind:       fsm.PartsOrder,
		Role:       fsm.RoleBackupManager,
		Attempt:    r.Attempt,
		Fence:      r.Fence,
		Snapshot:   whole.Snapshot,
		Restore:    whole.Restore,
		Percent:    whole.Percent,
		Level:      whole.Level,
		Client:     whole.Client,
		Repository: whole.Repository,
		Reading: &fsm.Reading{
			Kind:    string(whole.Kind),
			Run:     d.ID,
			Attempt: d.Attempt,
			Fence:   d.Fence,
			Shares:  d.Limit,
			Parts:   heldParts(v, d, r, whole.Cancel),
		},
	}

	if s := d.Backup; s != nil {
		o.Client = s.Client
		o.Task = s.Task
		o.Source = &s.Source
		o.Options = &fsm.TaskOptions{Bandwidth: s.Bandwidth, MaxReads: s.MaxReads}
	}

	if a := o.Repository; a != nil { // only the coordinator's storage, since other copies may differ
		a.Storages = slices.DeleteFunc(a.Storages, func(s fsm.Peer) bool { return s.ID != d.Storage })
	}

	return o
}

func heldParts(v *fsm.View, d *fsm.Division, r *fsm.Reader, cancel bool) (held []fsm.HeldPart) {
	for _, number := range r.Held {
		if p, ok := v.Parts.Get(fsm.PartID(d.ID, number)); ok {
			held = append(held, fsm.HeldPart{
				PartWork: p.PartWork,
				Try:      p.Try,
				Stop:     cancel || p.StopAt != 0,
				Recalled: p.Recalled,
			})
		}
	}

	return held
}

// readersUse reports whether the readers of a run use a storage. Most use only that of the run's own node.
func readersUse(v *fsm.View, d *fsm.Division, storage string) bool {
	j, isJob := v.Jobs.Get(d.ID)
	return d.Storage == storage || isJob && readsAnyCopy(j) && ReadsFrom(v, j, storage)
}

// grantReaders gives the readers of a run the same permissions as the run's own node, on the storages
// that they use.
func grantReaders(given fsm.GrantSet, v *fsm.View, run, storage, repository string, may ...fsm.Permission) {
	d, ok := v.Divisions.Get(run)
	if !ok || !readersUse(v, d, storage) {
		return
	}

	for _, r := range d.ActiveReaders() {
		given.Add(r.Node, repository, r.Fence, may...)
	}
}
