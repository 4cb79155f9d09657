package command

import (
	"slices"

	"bcm/fsm"
)

// This file has the copy jobs that update a removable disk.

// prepareTurnJob checks a job that updates a removable disk, and records that the turn has tried the volume.
func prepareTurnJob(tx *fsm.Tx, j *fsm.Job) error {
	volume, _ := tx.Repositories.Get(j.Repository)
	n, _ := tx.Nodes.Get(j.RequestedNode)
	c, turn := tx.CopyOn(volume, n.ID), n.Removable.Turn
	if !c.IsRemovable() || !turn.IsRunning() || !slices.Contains(volume.Storages, j.Storage) {
		return fsm.Errorf(fsm.Conflict, "storage %s is not being updated from %s", n.Ref(), tx.NodeName(j.Storage))
	}

	last := c.Usage.Turn
	j.Full = last.NeedsFullRead(tx.At)
	if last.CreatedAt < turn.BeganAt {
		last.Jobs = 0
	}

	changeUsage(tx, volume.ID, n.ID, func(u *fsm.CopyUsage) {
		u.Old, u.Reclaim = true, fsm.Fence{}
		u.Turn = fsm.TurnRecord{CreatedAt: tx.At, Jobs: last.Jobs + 1, ReadAt: last.ReadAt}
	})

	return nil
}

// recordTurnJob records up to when a removable disk has a volume.
func recordTurnJob(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	volume, ok := tx.Repositories.Get(j.Repository)
	if !ok || j.CreatedAt != tx.UsageOf(volume.ID, j.RequestedNode).Turn.CreatedAt {
		return
	}

	c, report := tx.CopyOn(volume, j.RequestedNode), fsm.ValueOf(o.Copy)
	if report.Refused > 0 {
		changeRepositoryCopy(tx, volume.ID, j.Storage, func(source *fsm.RepositoryCopy) { source.Suspect = true })
	}
	if !c.IsRemovable() {
		return
	}

	changeUsage(tx, volume.ID, c.Storage, func(u *fsm.CopyUsage) {
		if o.Copy != nil { // the storage's own report may come after the turn
			u.Blobs, u.Bytes = report.Blobs, report.Bytes
			u.Lost, u.Contents = report.Lost, report.Result
		}

		u.Ahead = u.Ahead || report.Ahead
		u.Turn.Error = whyTurnJobFailed(j, o)
		u.Turn.Succeeded = hasSucceeded(j) && u.Turn.Error == ""
		if hasSucceeded(j) && j.Full {
			u.Turn.ReadAt = j.CreatedAt
		}
		if hasSucceeded(j) && !report.Ahead && !c.WasPrunedSince(j.AssignedAt) {
			u.HeldUntil = j.AssignedAt
		}
	})
}

// whyTurnJobFailed returns why a replica is not whole after a job, "" if nothing says so.
func whyTurnJobFailed(j *fsm.Job, o *fsm.Outcome) string {
	switch report := fsm.ValueOf(o.Copy); {
	case !hasSucceeded(j):
		return fsm.Truncate(j.Error, maxDiskErrorBytes)
	case report.Ahead:
		return ""
	case report.Lost > 0:
		return "the disk lacks " + fsm.Plural(int(report.Lost), "blob") + " that its source has lost too"
	case report.Differing > 0:
		return "the disk and its source disagree about " + fsm.Plural(int(report.Differing), "blob")
	}

	return ""
}

// prepareDiskScrub returns an error unless a scrub can read a replica on a removable disk.
func prepareDiskScrub(tx *fsm.Tx, c fsm.Replica, j *fsm.Job) error {
	name := tx.NodeName(c.Storage)

	switch {
	case j.GiveUp:
		return fsm.InvalidField("give_up", "%s is a removable disk, which fetches lost data by itself", name)
	case !c.IsMounted():
		return fsm.Errorf(fsm.Conflict, "the removable disk %s is not in use; mount it first", name)
	}

	return nil
}

// recordDiskScrub begins another turn if a scrub has found damage on a removable disk. That fetches the lost blobs.
func recordDiskScrub(tx *fsm.Tx, c fsm.Replica, j *fsm.Job, report *fsm.CopyReport) {
	if report == nil || !c.Usage.Old {
		return
	}

	changeUsage(tx, c.Repository, c.Storage, func(u *fsm.CopyUsage) {
		u.Lost = report.Lost
		if hasSucceeded(j) {
			u.Turn.ReadAt = j.CreatedAt
		}
	})

	if old, _ := tx.Nodes.Get(c.Storage); report.Lost > 0 {
		n := *old
		n.Removable.Turn.Mount = 0
		fsm.Put(tx, tx.Nodes, &n)
	}
}
