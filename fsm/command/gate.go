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
	if !tx.ReplaysBefore(16) {
		c.LastRead = fsm.FullRead{From: j.CreatedAt, Until: tx.At}
	}
}
