package dispatch

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
)

func fillCopyOrder(v *fsm.View, j *catalog.Job, o *fsm.Order) {
	o.Trim = j.Trim
	o.Repair = j.Repair
	o.Doubted = v.UsageOf(j.Repository, j.Wish).Doubted()
}

func fillDrillOrder(_ *fsm.View, j *catalog.Job, o *fsm.Order) { o.Backup, o.Files = j.Backup, j.Files }

// fillPruneOrder lists the snapshots of a client with an agent of its own. The agent can write to
// the repository, and must not be able to let a prune delete older backups.
func fillPruneOrder(v *fsm.View, j *catalog.Job, o *fsm.Order) {
	if v.EnrolledClient(j.Repository) != nil {
		o.Expected = expectedSnapshots(v, j)
	}
}

func fillRestoreOrder(_ *fsm.View, j *catalog.Job, o *fsm.Order) {
	o.Restore = &j.Restore
	if j.Snapshot != "" {
		o.Snapshot = j.Snapshot
	}
	if o.Repository != nil {
		o.Repository.AsOf = j.AsOf
	}
}

func fillScrubOrder(_ *fsm.View, j *catalog.Job, o *fsm.Order) { o.GiveUp = j.GiveUp }

func fillVerifyOrder(v *fsm.View, j *catalog.Job, o *fsm.Order) {
	o.Percent, o.Expected = j.Percent, expectedSnapshots(v, j)
}

// expectedSnapshots returns the snapshots that a repository should have, for a verification of all
// of it. The repository itself cannot tell that a snapshot is missing entirely. Nodes with
// older programs do not understand the list and get none.
func expectedSnapshots(v *fsm.View, j *catalog.Job) (snapshots []string) {
	n, ok := v.Nodes.Get(j.Node)
	if j.Backup != "" || !ok || n.Understands < 2 {
		return nil
	}

	for c := range v.Clients.By("repository", j.Repository) {
		for b := range v.Backups.By("client", c.ID) {
			if b.Repository == j.Repository &&
				b.Status != fsm.Deleted &&
				b.Snapshot != "" &&
				(j.Kind == catalog.VerifyJob || !v.Lost(b)) {
				snapshots = append(snapshots, b.Snapshot)
			}
		}
	}

	slices.Sort(snapshots)
	return snapshots
}
