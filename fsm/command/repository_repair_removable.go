package command

import "bcm/fsm"

// checkRemovableDisks notes the removable disks that keep a repair from being complete. One that is away matters only
// while data is missing. Disks that share a mount point can't all answer the same repair, so an earlier answer counts.
func (p *repairRun) checkRemovableDisks(losses fsm.Losses) {
	lacksData := losses.Blobs > 0 || len(losses.Backups) > 0 || !p.Verified

	for _, c := range p.tx.RemovableReplicas(p.volumes()...) {
		name := "the removable disk " + p.tx.NodeName(c.Storage)
		lostAt := max(p.tx.PrimaryCopy(c.Volume).LossFoundAt, c.Volume.LostAt)

		switch {
		case lacksData && !c.IsAvailable() && !hasAnswered(p.tx, c, lostAt):
			p.Skipped = withNotes(p.Skipped, name+" may have the data; mount it, and repair again")
		case !lacksData && c.Usage.Lost > 0:
			p.Skipped = withNotes(p.Skipped, name+" has damaged data, which its next turn fetches again; "+
				"mount it if it is away, and repair again when it is released")
		}
	}
}
