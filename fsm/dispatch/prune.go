package dispatch

import (
	"iter"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// KeepResumable is how long after the last run of a task its incomplete snapshots are kept for the
// next one. It is enough for a monthly task.
const KeepResumable = 35 * 24 * time.Hour

// fillPruneOrder tells a prune which snapshots must exist, which it may forget, and which backups are
// unfinished.
func fillPruneOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	if r, ok := v.Repositories.Get(j.Repository); ok {
		o.KeepMoved, o.MaxMoved = fsm.OutdatedFirstVolume(v.Tables, r) != "", maxMoved(v, r)
	}

	o.Exclusive = j.Exclusive
	o.Binned = binnedSnapshots(v, j)
	o.Repair, o.GiveUp = j.Repair, j.GiveUp
	histories := make(map[string]taskHistory)
	for b := range AttemptedBackups(v, j.Repository) {
		histories[b.Task] = histories[b.Task].with(b, j.AssignedAt)
	}

	for b := range AttemptedBackups(v, j.Repository) {
		o.Known = append(o.Known, describeForPrune(v, b, histories[b.Task], j.AssignedAt))
	}

	for _, u := range v.Unlisted().Protected { // a repair must not give these up
		if u.Repository == j.Repository && !v.Backups.Has(u.Snapshot.Run) {
			o.Known = append(o.Known, fsm.KnownBackup{ID: u.Snapshot.Run, State: fsm.EndedBackup, Unchecked: true})
		}
	}
}

// AttemptedBackups yields the backups of a repository that have had an attempt, including deleted ones.
func AttemptedBackups(v *fsm.View, repository string) iter.Seq[*fsm.Backup] {
	return func(yield func(*fsm.Backup) bool) {
		for _, client := range clientsOf(v, repository) {
			for b := range v.Backups.By("client", client) {
				if b.Repository == repository && b.Attempt > 0 && !yield(b) {
					return
				}
			}
		}
	}
}

// clientsOf returns the ids of the clients of a repository. If none is left, it returns all removed
// clients, because the state doesn't say which of them used it.
func clientsOf(v *fsm.View, repository string) (ids []string) {
	for c := range v.Clients.By("repository", repository) {
		ids = append(ids, c.ID)
	}

	if len(ids) > 0 {
		return ids
	}

	for t := range v.Tombstones.All() {
		if t.Object.Noun == fsm.ClientSchema.Name {
			ids = append(ids, t.Object.ID)
		}
	}

	return ids
}

// hasResult reports whether a backup has stored a complete snapshot, even if that was deleted since.
func hasResult(b *fsm.Backup) bool {
	return b.Result() == fsm.Succeeded || b.Result() == fsm.Warning
}

// taskHistory sums up the runs of a task. The backups without a task share one.
type taskHistory struct {
	lastResult table.Time // when the last complete backup ended
	lastRun    table.Time // when a backup last ran
}

func (h taskHistory) with(b *fsm.Backup, now table.Time) taskHistory {
	switch {
	case !b.Status.Ended():
		h.lastRun = max(h.lastRun, now)
	case !hasResult(b):
		h.lastRun = max(h.lastRun, b.FinishedAt)
	case b.Task != "": // backups without a task have different sources
		h.lastResult = max(h.lastResult, b.FinishedAt)
	}

	return h
}

// describeForPrune returns what a prune has to know about a backup.
func describeForPrune(v *fsm.View, b *fsm.Backup, history taskHistory, now table.Time) fsm.KnownBackup {
	known := fsm.KnownBackup{ID: b.ID, State: fsm.EndedBackup, GivenUp: b.GivenUp}
	known.Unchecked = b.IsUnchecked()
	client, hasClient := v.Clients.Get(b.Client)
	task, hasTask := v.Tasks.Get(b.Task)
	stillTried := b.FinishedAt > history.lastResult && now.Sub(history.lastRun) < KeepResumable

	switch {
	case !b.Status.Ended():
		known.State = fsm.UnfinishedBackup
		known.Created, known.Age = b.CreatedAt, now.Sub(b.CreatedAt)
	case b.Bin != nil || b.GivenUp && b.Status != fsm.Deleted: // its snapshot stays, but may be missing
	case b.Status == fsm.Deleted:
		// A restored state may call a backup failed that has succeeded. Its snapshot has to stay.
		if hasResult(b) || b.IsUndo { // no restore has relied on an undo backup whose report was lost
			known.State, known.Epoch = fsm.ErasedBackup, b.Fence.Epoch
		}
	case b.Snapshot != "":
		// If the first volume gets a lost snapshot back, its packs must still be in the others.
		if !v.IsBackupLost(b) || hasVolumes(v, b.Repository) {
			known.Snapshot = b.Snapshot
		}
	case stillTried && hasClient && hasTask:
		known.State = fsm.ResumableBackup
		known.Client, known.Task = client.Name, task.Name
	case stillTried && hasClient && b.Task == "":
		known.State, known.Client = fsm.ResumableBackup, client.Name
	}

	return known
}

// maxMoved returns [fsm.Order.MaxMoved]. With further volumes, replaced packs stay until all copies have the new ones.
// So a prune must leave them room, although other prunes share it, and although its report may be old.
func maxMoved(v *fsm.View, r *fsm.Repository) (limit int64) {
	const shareOfRoom = 8

	if len(r.Volumes) == 0 {
		return 0
	}

	for _, c := range v.Copies(fsm.OpenVolumes(v.Tables, r)...) {
		n, ok := v.Nodes.Get(c.Storage)
		if !ok || c.IsPrimary() || n.Capacity.Total == 0 {
			continue
		}

		room := n.Capacity.Free/shareOfRoom + 1
		if limit == 0 || room < limit {
			limit = room
		}
	}

	return limit
}
