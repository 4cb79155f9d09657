package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// maxDiskErrorBytes limits the texts about a removable disk.
const maxDiskErrorBytes = 1024

// BeginTurn begins the update of a removable disk.
type BeginTurn struct {
	Storage string `cbor:"storage"`
	Mount   uint64 `cbor:"mount"`
}

// Apply gives each replica whose merge has failed another try.
func (c *BeginTurn) Apply(tx *fsm.Tx) (string, error) {
	err := changeDisk(tx, c.Storage, c.Mount, func(d *fsm.RemovableDisk) {
		d.Wanted, d.Turn = c.Mount, fsm.Turn{Mount: c.Mount, BeganAt: tx.At}
	})
	if err != nil {
		return "", err
	}

	for _, u := range slices.Collect(tx.Usages.By("old", c.Storage)) {
		if u.MergeError != "" {
			changeUsage(tx, u.Repository, c.Storage, func(u *fsm.CopyUsage) { u.MergeError = "" })
		}
	}

	return c.Storage, nil
}

// FinishTurnCopies records that a turn has copied all volumes that it could.
type FinishTurnCopies struct {
	Storage string           `cbor:"storage"`
	Mount   uint64           `cbor:"mount"`
	Failure fsm.TurnFailure  `cbor:"failure,omitzero"`
	Newest  fsm.NewestBackup `cbor:"newest,omitzero"`
}

// Apply cancels the jobs that still wait.
func (c *FinishTurnCopies) Apply(tx *fsm.Tx) (string, error) {
	err := changeDisk(tx, c.Storage, c.Mount, func(d *fsm.RemovableDisk) {
		d.Turn.CopiedAt, d.Turn.Failure = tx.At, c.Failure

		// While data is lost or being healed, no backup counts, although the disk has kept the earlier one.
		earlier, ok := tx.Backups.Get(d.Newest.ID)
		if c.Newest.ID != "" || !ok || !earlier.IsStored() {
			d.Newest = c.Newest
		}
	})
	if err != nil {
		return "", err
	}

	cancelJobs(tx, isTurnOf(c.Storage))

	return c.Storage, nil
}

// EndTurn records the last step of a turn, which stores the state on the disk.
type EndTurn struct {
	Storage  string `cbor:"storage"`
	Mount    uint64 `cbor:"mount"`
	HasState bool   `cbor:"has_state,omitempty"`
	Error    string `cbor:"error,omitempty"`
}

// Apply implements [fsm.Command].
func (c *EndTurn) Apply(tx *fsm.Tx) (string, error) {
	n, ok := tx.Nodes.Get(c.Storage)
	if !ok || !n.Removable.Turn.AwaitsState() {
		return "", fsm.Errorf(fsm.Conflict, "the update of storage %s was interrupted", tx.NodeName(c.Storage))
	}

	return c.Storage, changeDisk(tx, c.Storage, c.Mount, func(d *fsm.RemovableDisk) {
		d.Turn.EndedAt, d.HasState = tx.At, d.HasState || c.HasState
		d.Failure = cmp.Or(d.Turn.Failure, fsm.TurnFailure{Error: fsm.Truncate(c.Error, maxDiskErrorBytes)})
		if d.Failure.Error == "" {
			d.UpdatedAt = tx.At
		}
	})
}

// HoldDisk makes a node open or release its removable disk.
type HoldDisk struct {
	Storage  string `cbor:"storage"`
	Mount    uint64 `cbor:"mount"`
	IsWanted bool   `cbor:"wanted,omitempty"`
}

// Apply interrupts a running turn if it releases the disk.
func (c *HoldDisk) Apply(tx *fsm.Tx) (string, error) {
	err := changeDisk(tx, c.Storage, c.Mount, func(d *fsm.RemovableDisk) {
		if c.IsWanted {
			d.Wanted = c.Mount
		} else {
			stopUsingDisk(tx, c.Storage, d)
		}
	})

	return c.Storage, err
}

// changeDisk changes what is known about a removable disk, unless that has been unmounted since.
func changeDisk(tx *fsm.Tx, storage string, mount uint64, change func(*fsm.RemovableDisk)) error {
	old, ok := tx.Nodes.Get(storage)
	if !ok || mount == 0 || old.Removable.Mount != mount {
		return fsm.Errorf(fsm.Conflict, "the disk of storage %s is no longer mounted", tx.NodeName(storage))
	}

	n := *old
	change(&n.Removable)
	fsm.Put(tx, tx.Nodes, &n)

	return nil
}

// stopUsingDisk ends all work on a removable disk. A turn that ends like this doesn't count as an update.
func stopUsingDisk(tx *fsm.Tx, storage string, d *fsm.RemovableDisk) {
	cancelJobs(tx, func(j *fsm.Job) bool {
		return j.Kind.Role() == fsm.RoleStorage && (j.Storage == storage || j.RequestedNode == storage)
	})
	if d.Turn.IsRunning() {
		d.Turn.EndedAt = tx.At
	}

	d.Wanted = 0
}

func isTurnOf(storage string) func(*fsm.Job) bool {
	return func(j *fsm.Job) bool { return j.IsTurn && j.RequestedNode == storage }
}

// cancelJobs cancels some of the unfinished jobs.
func cancelJobs(tx *fsm.Tx, matches func(*fsm.Job) bool) {
	var ids []string
	for _, j := range tx.Jobs.Walk("open", false, nil) {
		if matches(j) {
			ids = append(ids, j.ID)
		}
	}

	for _, id := range ids {
		_, _ = (&CancelJob{ID: id}).Apply(tx) // it fails only for jobs that have ended
	}
}

// recordDisk records what a node says about its disk in the node's new row.
func recordDisk(tx *fsm.Tx, n *fsm.Node, report fsm.DiskReport) {
	d, before := &n.Removable, n.Removable.DiskReport
	if !report.IsRemovable {
		if before.IsRemovable {
			makeFixed(tx, n)
		}
		return
	}

	d.DiskReport = report
	d.Problem = fsm.Truncate(report.Problem, maxDiskErrorBytes)
	wasUnmounted := before.Mount != 0 && report.Mount != before.Mount
	if wasUnmounted || report.Problem != "" {
		stopUsingDisk(tx, n.ID, d)
	}

	switch wasPulled := before.IsOpen && (report.Mount == 0 || report.Problem != ""); {
	case wasPulled && d.Turn.Mount == before.Mount: // that explains the errors of its jobs
		d.Failure = fsm.TurnFailure{}
	case report.Mount != before.Mount && report.Mount != 0:
		d.ReleasedAt = 0
	case before.IsOpen && !report.IsOpen && d.Wanted == 0:
		d.ReleasedAt = cmp.Or(d.ReleasedAt, tx.At)
	}
}

// makeFixed turns a removable disk into a fixed storage. Its replicas stay as old copies until a user decides.
func makeFixed(tx *fsm.Tx, n *fsm.Node) {
	cancelJobs(tx, isTurnOf(n.ID))
	n.Removable = fsm.RemovableDisk{}
	fsm.Put(tx, tx.Nodes, new(*n))

	for _, u := range slices.Collect(tx.Usages.By("old", n.ID)) {
		changeUsage(tx, u.Repository, n.ID, func(u *fsm.CopyUsage) {
			u.Turn = fsm.TurnRecord{}
			if u.Reclaim == (fsm.Fence{}) {
				u.KeepReason = fsm.KeptUnrecorded
			}
		})
	}
}

// PromoteDisk makes the removable disk from which a grid is recovered the primary storage of all that it has. The
// other storages may be gone for good. If one returns, the disk fetches its newer backups.
func PromoteDisk(tx *fsm.Tx, storage string) {
	old, ok := tx.Nodes.Get(storage)
	if !ok || !old.IsRemovable() {
		return
	}

	makeFixed(tx, new(*old))
	for _, u := range slices.Collect(tx.Usages.By("old", storage)) {
		volume, ok := tx.Repositories.Get(u.Repository)
		if !ok || u.HeldUntil == 0 {
			continue
		}

		changedAt := tx.PrimaryCopy(volume).ChangedAt
		changeUsage(tx, volume.ID, storage, func(u *fsm.CopyUsage) {
			u.MarkCurrent(fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index})
			u.KeepReason = ""
		})
		makePrimary(tx, volume, storage)
		requestVerification(tx, volume.ID)

		if promoted, _ := tx.Repositories.Get(volume.ID); u.HeldUntil <= changedAt {
			recordLoss(tx, promoted, u.HeldUntil, changedAt)
		}
	}
}

// recordRemovableUsage records a report of a removable disk. It returns false for the namespaces that need the rules
// of fixed storages: those that the disk has had as one, and those of removed repositories.
func recordRemovableUsage(tx *fsm.Tx, storage string, report fsm.UsageReport) bool {
	volume, ok := tx.Repositories.Get(report.Repository)
	if !ok || !volume.HasData { // adopting it would make the disk a primary
		return !tx.Usages.Has(fsm.RepositoryCopyID(report.Repository, storage))
	}
	if !tx.CopyOn(volume, storage).IsRemovable() {
		return false
	}

	changeUsage(tx, volume.ID, storage, func(u *fsm.CopyUsage) {
		u.Record(report, true, tx.Index, tx.At)
		u.Reclaim = fsm.Fence{}
	})
	seekLostData(tx, volume.ID)

	return true
}
