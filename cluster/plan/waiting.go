package plan

import (
	"iter"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// waitingRun is a run that no node works on: either a backup or a job.
type waitingRun struct {
	run    *fsm.Run
	meta   *table.Meta
	backup *fsm.Backup
	job    *fsm.Job
}

func waitingJob(j *fsm.Job) waitingRun {
	return waitingRun{
		run:  &j.Run,
		meta: &j.Meta,
		job:  j,
	}
}

func waitingBackup(b *fsm.Backup) waitingRun {
	return waitingRun{
		run:    &b.Run,
		meta:   &b.Meta,
		backup: b,
	}
}

// windowPassed reports whether the window of a backup has passed.
func (w waitingRun) windowPassed(now time.Time) bool {
	return w.backup != nil && w.backup.StartDeadline != 0 && table.At(now) > w.backup.StartDeadline
}

// waitingRuns returns the runs to place, the most urgent first.
func (p *placePass) waitingRuns() iter.Seq[waitingRun] {
	return func(yield func(waitingRun) bool) {
		var last *table.Position // position of the last restore, as restores come first
		for key, j := range p.v.Jobs.Walk("waiting", false, nil) {
			if j.Kind != fsm.RestoreJob {
				break
			}

			last = &table.Position{Key: key, ID: j.ID}
			if !yield(waitingJob(j)) {
				return
			}
		}

		for _, b := range p.v.Backups.Walk("waiting", false, nil) {
			if p.allFull && !p.hasClientAgents {
				break // a free slot changes the state, and so starts a new pass
			}

			if !yield(waitingBackup(b)) {
				return
			}
		}

		for _, j := range p.v.Jobs.Walk("waiting", false, last) {
			if !yield(waitingJob(j)) {
				return
			}
		}
	}
}
