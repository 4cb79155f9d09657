package plan

import (
	"cmp"
	"fmt"
	"iter"
	"math/bits"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

const (
	// proofSpacing is the least average time between two proofs in the whole grid.
	proofSpacing = 2 * time.Second
	// maxProofsAtOnce limits the proofs that are due together, as after a time without a leader.
	maxProofsAtOnce = 32
	// proofRetryPause is the time after a verification that has left a backup without a proof.
	proofRetryPause = 6 * time.Hour
	// keyRetryPause is the time after which a bad key is looked at again although nothing has changed.
	keyRetryPause = 24 * time.Hour
)

// provePlan creates verifications that read no files. They give a proof to the newest backup of a task if
// its node has supplied none, an older state was restored or blobs were lost, and to undeleted backups. They
// also look for the backups that an older state lacks, and for the right key of a repository whose key is bad.
var provePlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] { return filledRepositories(v) },
	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		return v.Version() == old.Version() && v.Epoch() == old.Epoch() && proofPeriod(v) == proofPeriod(old) &&
			eachChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) {
				touch(cmp.Or(after, before).ID)
			}) &&
			eachChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) {
				touch(cmp.Or(after, before).Repository)
			}) &&
			eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
				if b := cmp.Or(after, before); b.Snapshot != "" {
					touch(b.Repository)
				}
			}) &&
			eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) { touch(cmp.Or(after, before).Repository) })
	},
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		created, searches := 0, &backupSearches{v: v}
		return func(id string) ([]fsm.Command, time.Time) {
			r, ok := v.Repositories.Get(id)
			if !ok {
				return nil, time.Time{}
			}

			m := maintainPass{v: v, now: now}
			job := m.keySearch(r)
			if job == nil {
				job = m.proof(r)
			}
			if job == nil {
				job = searches.next(&m, r)
			}
			if job == nil || created == maxProofsAtOnce {
				return nil, m.next
			}

			created++
			return []fsm.Command{job}, m.next
		}
	},
}

// proofPeriod returns the time over which the proofs are spread. It grows in steps with the grid.
func proofPeriod(v *fsm.View) time.Duration {
	return proofSpacing << bits.Len(uint(v.Repositories.Len()))
}

// proof returns the verification of a backup without a proof, nil if none is due.
func (m *maintainPass) proof(r *fsm.Repository) *command.CreateJob {
	if len(r.Storages) == 0 || m.v.RefillFrom(r, r.Primary()) != "" || hasOpenVerificationOn(m.v, r, "") {
		return nil
	}

	lossAt := m.v.LossWithoutCopyAt(r)
	activation, _ := m.v.Settings.Get(fsm.VersionSetting)
	isUnmerged := primaryLacksData(m.v, r)

	for _, b := range backupsToProve(m.v, r) {
		awaitsMerge := isUnmerged && !slices.Contains(b.Storages, r.Primary())
		if m.v.IsProved(b) && b.ProvedAt >= lossAt || awaitsMerge {
			continue
		}

		neededSince := max(activation.UpdatedAt, m.v.ReplacedAt(), b.UndeletedAt, lossAt)
		since := max(b.FinishedAt, neededSince)
		for j := range m.v.Jobs.By("backup", b.ID) {
			if j.Kind == fsm.VerifyJob && j.FinishedAt > neededSince {
				since = max(since, j.FinishedAt.Add(proofRetryPause))
			}
		}

		period := proofPeriod(m.v)
		if b.UndeletedAt == since { // a person waits for it
			period = proofSpacing
		}

		if since.Time().After(m.now) {
			m.next = earlier(m.next, since.Time())
		} else if id, due := m.dueJob(fsm.VerifyJob, b.ID, period, since); due {
			return &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Backup: b.ID}
		}
	}

	return nil
}

// backupsToProve returns the newest backup of each task in a repository, suspicious ones aside, and then
// those without a proof since they were undeleted.
func backupsToProve(v *fsm.View, r *fsm.Repository) (all []*fsm.Backup) {
	for c := range v.Clients.By("repository", r.ID) {
		for t := range v.Tasks.By("client", c.ID) {
			newest := fsm.FirstUnsuspicious(v.GoodBackups(t.ID))
			if newest != nil && newest.Repository == r.ID {
				all = append(all, newest)
			}
		}
	}

	for b := range v.BackupsIn(r.ID) {
		if b.UndeletedAt > max(b.ProvedAt, b.DamagedAt) {
			all = append(all, b)
		}
	}

	return all
}

// keySearch returns a verification that reports the key on one storage, nil if none is needed. While the
// cluster has no key, the storages without a fault may have it. Once it has one, the faults may be over.
func (m *maintainPass) keySearch(r *fsm.Repository) *command.CreateJob {
	if len(r.CurrentKeyFaults()) == 0 || m.v.CountWriters(r.ID) == 0 {
		return nil
	}

	day := m.now.Truncate(keyRetryPause)
	m.next = earlier(m.next, day.Add(keyRetryPause))

	for _, storage := range r.Storages {
		b := backupOn(m.v, r, storage)
		if b == nil || (r.KeyProblemOn(storage) == "") != (r.Key == nil) {
			continue
		}

		lastJob := m.v.CopyOn(r, storage).TriedAt // may have repaired the key file
		id := fsm.DeriveID("key", r.ID, storage, fmt.Sprint(day.Unix(), int64(lastJob), r.Key != nil))
		if !m.v.Jobs.Has(id) && !hasOpenVerificationOn(m.v, r, storage) {
			job := &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Backup: b.ID}
			job.Storage = storage

			return job
		}
	}

	return nil
}

// backupOn returns the newest backup that a copy of a repository should have, nil if there is none.
func backupOn(v *fsm.View, r *fsm.Repository, storage string) (newest *fsm.Backup) {
	have := v.CopyOn(r, storage)
	for b := range v.BackupsIn(r.ID) {
		stored := storage == r.Primary() || b.FinishedAt < have.AsOf
		if stored && !v.IsBackupLost(b) && (newest == nil || b.FinishedAt > newest.FinishedAt) {
			newest = b
		}
	}

	return newest
}

// hasOpenVerificationOn reports whether a verification is unfinished that names a storage, or none.
func hasOpenVerificationOn(v *fsm.View, r *fsm.Repository, storage string) bool {
	for j := range v.Jobs.By("open", r.ID) {
		if j.Kind == fsm.VerifyJob && j.Storage == storage {
			return true
		}
	}

	return false
}
