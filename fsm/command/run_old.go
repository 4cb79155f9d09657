package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// dropOldRuns drops the rows of backups that were deleted and of jobs that ended long ago,
// a few at a time.
func dropOldRuns(tx *fsm.Tx) {
	var backups, jobs []string
	now := tx.SureTime()
	for _, b := range tx.Backups.Walk("gone", false, nil) {
		if len(backups) == 4 || b.UpdatedAt.Add(fsm.KeepDeleted) > now {
			break
		}
		backups = append(backups, b.ID)
	}

	for _, j := range tx.Jobs.Walk("ended", false, nil) {
		if len(jobs) == 4 || j.FinishedAt.Add(fsm.KeepDeleted) > now {
			break
		}
		jobs = append(jobs, j.ID)
	}

	for _, j := range tx.Jobs.Walk("reported", false, nil) {
		if len(jobs) == 8 || j.FinishedAt.Add(fsm.KeepReports) > now {
			break
		}
		jobs = append(jobs, j.ID)
	}

	dropRuns(tx, tx.Backups, backups...)
	dropRuns(tx, tx.Jobs, jobs...)
}

// dropRoutineRuns drops the rows of routine runs that were done with a day before a prune. It waits for the prune,
// because that needs the row of a deleted backup if its snapshot has come back.
func dropRoutineRuns(tx *fsm.Tx, prune *fsm.Job) {
	if !tx.HasFrequentTask(prune.Repository) {
		return
	}

	before := prune.AssignedAt.Add(-fsm.Day)
	for _, volume := range withVolumes(tx, prune.Repository) {
		for _, j := range slices.Collect(tx.Jobs.By("repository", volume.ID)) {
			if j.Status.Ended() && j.FinishedAt < before && tx.IsRoutineJob(j) {
				dropRuns(tx, tx.Jobs, j.ID)
			}
		}
	}

	for c := range tx.Clients.By("repository", prune.Repository) {
		for _, b := range slices.Collect(tx.Backups.By("deleted", c.ID)) {
			if b.Repository == prune.Repository && b.Snapshot == "" && b.UpdatedAt < before && tx.IsRoutineBackup(b) {
				dropRuns(tx, tx.Backups, b.ID)
			}
		}
	}
}

func dropRuns[T any](tx *fsm.Tx, runs table.Table[T], ids ...string) {
	for _, id := range ids {
		fsm.Drop(tx, runs, id)
		fsm.Drop(tx, tx.Divisions, id)
		fsm.Drop(tx, tx.Warnings, id)
		fsm.Drop(tx, tx.WarningLists, id)
	}
}
