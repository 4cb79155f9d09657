package plan

import (
	"cmp"
	"iter"
	"math"
	"slices"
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

		for _, b := range p.waitingLogs() {
			if !yield(waitingBackup(b)) {
				return
			}
		}

		for b := range p.waitingBackups() {
			if p.allFull && !p.hasClientAgents {
				break // a free slot changes the state, and so starts a new pass
			}

			if b.Part != fsm.LogPart && !yield(waitingBackup(b)) {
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

// waitingLogs returns the waiting backups of the logs of databases, the oldest first.
func (p *placePass) waitingLogs() (logs []*fsm.Backup) {
	for _, b := range p.v.Backups.Walk("log", false, nil) {
		if b.Status.Waits() {
			logs = append(logs, b)
		}
	}

	slices.SortStableFunc(logs, func(a, b *fsm.Backup) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })
	return logs
}

// maxPassedOver is the number of waiting backups among which a pass looks for an idle storage.
const maxPassedOver = 2000

// busyStorage is the number of backups from which on storages count as equally busy.
const busyStorage = 8

// waitingBackups returns the waiting backups by priority. Of equal ones, those come first whose storage
// receives the fewest backups, and then the oldest.
func (p *placePass) waitingBackups() iter.Seq[*fsm.Backup] {
	return func(yield func(*fsm.Backup) bool) {
		var later []*fsm.Backup
		for _, b := range p.v.Backups.Walk("waiting", false, nil) {
			if len(later) == maxPassedOver || len(later) > 0 && later[0].Priority != b.Priority {
				if !p.yieldByLoad(later, yield) {
					return
				}
				later = nil
			}

			if p.storageLoad(b) > 0 {
				later = append(later, b)
			} else if !yield(b) {
				return
			}
		}

		p.yieldByLoad(later, yield)
	}
}

// yieldByLoad yields backups in rounds, each for the storages that then have the least load.
func (p *placePass) yieldByLoad(backups []*fsm.Backup, yield func(*fsm.Backup) bool) bool {
	for least := 1; len(backups) > 0; {
		rest, next := backups[:0], math.MaxInt
		for _, b := range backups {
			if load := p.storageLoad(b); load > least {
				rest, next = append(rest, b), min(next, load)
			} else if !yield(b) {
				return false
			}
		}

		backups, least = rest, next
	}

	return true
}

// storageLoad returns the number of backups that the least busy storage of a backup's new data receives.
func (p *placePass) storageLoad(b *fsm.Backup) int {
	p.countRunning()

	least := busyStorage
	for _, storage := range p.receivers(b) {
		least = min(least, p.receiving[storage])
	}
	return least
}

// countRunning fills [placePass.receiving] when it is first needed.
func (p *placePass) countRunning() {
	if p.receiving != nil {
		return
	}

	p.receiving = map[string]int{}
	for _, running := range p.v.Backups.Walk("active", false, nil) {
		p.countReceivers(running)
	}
}

func (p *placePass) countReceivers(b *fsm.Backup) {
	p.countRunning()
	for _, storage := range p.receivers(b) {
		p.receiving[storage]++
	}
}

// receivers returns the storages that get the new data of a backup.
func (p *placePass) receivers(b *fsm.Backup) []string {
	return cached(p.receiversOf, b.Repository, func() (storages []string) {
		if r, ok := p.v.Repositories.Get(b.Repository); ok {
			for _, volume := range fsm.OpenVolumes(p.v.Tables, r) {
				storages = append(storages, volume.Primary())
			}
		}
		return storages
	})
}
