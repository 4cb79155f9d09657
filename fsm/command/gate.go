package command

import "bcm/fsm"

// This file records the evidence by which the gate permits storages to destroy data.

// beginCheck ties an attempt of a check to the present primary copies.
func beginCheck(tx *fsm.Tx, j *fsm.Job) {
	for _, volume := range withVolumes(tx, j.Repository) {
		changeRepositoryCopy(tx, volume.ID, volume.Primary(), func(c *fsm.RepositoryCopy) { c.Check = j.ID })
	}
}

// recordFullRead records that a job has compared all blobs of a copy with their checksums. A scrub continues where
// its last attempt has stopped, so the reading may have begun with the job.
func recordFullRead(tx *fsm.Tx, c *fsm.RepositoryCopy, j *fsm.Job) {
	if !tx.ReplaysBefore(16) && !tx.ReadsCaches(c.Storage) {
		c.LastRead = fsm.FullRead{From: j.CreatedAt, Until: tx.At}
	}
}

// recordMerged records that the primary needs nothing more of an old copy with some contents.
func recordMerged(tx *fsm.Tx, old fsm.Replica, contents fsm.Digest) {
	if old.Usage.Old && !tx.AwaitsFormat(17) {
		changeUsage(tx, old.Repository, old.Storage, func(u *fsm.CopyUsage) {
			u.Merged = fsm.Merged{Into: old.Volume.Primary(), Contents: contents, At: tx.At}
		})
	}
}

// recordOldCopyMerge records a merge for the gate. A copy that can't be merged counts as ahead, so that an alert names
// it and a repair offers to give it up.
func recordOldCopyMerge(tx *fsm.Tx, j *fsm.Job, report *fsm.CopyReport) {
	switch source := sourceCopy(tx, j); {
	case hasSucceeded(j) && report != nil:
		recordMerged(tx, source, report.Source)
	case j.Answered:
		suspectAhead(tx, source)
	}
}

// suspectAhead has the primary fetch from an old copy before anything else happens to the repository.
func suspectAhead(tx *fsm.Tx, c fsm.Replica) {
	if c.Usage.Old && !c.IsUnmerged() && !tx.AwaitsFormat(17) {
		changeUsage(tx, c.Repository, c.Storage, func(u *fsm.CopyUsage) { u.Ahead = true })
	}
}
