package plan

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
)

// pruneWindowAfterForget is how long a repository is still pruned after the last snapshot was
// forgotten. The engine first marks unused data, and deletes it in a later prune, once it is so old
// that no running backup can refer to it.
const pruneWindowAfterForget = 7 * 24 * time.Hour

// compactIntervalFactor is the factor by which prunes are less frequent if no snapshot was
// forgotten. Backups still add indexes, which a prune compacts, and interrupted ones leave unused
// data.
const compactIntervalFactor = 7

// maintainPlan and [drillPlan] create maintenance jobs: prunes of changed repositories, verifications of
// repositories, and restore drills with the newest backup of each task. Each object has its own
// times, spread over the interval, and gets one job each time, whatever its result. While a job
// is unfinished, no further one is created.
var maintainPlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] { return filledRepositories(v) },
	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		return v.Maintenance() == old.Maintenance() && v.Version() == old.Version() &&
			eachChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) {
				touch(v.WholeRepository(cmp.Or(after, before).ID))
			}) &&
			eachChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) {
				touch(v.WholeRepository(cmp.Or(after, before).Repository))
			}) &&
			eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
				b := cmp.Or(after, before)
				if endedWithoutResult(b) || b.DamagedAt != 0 || b.Status == fsm.Deleted {
					touch(b.Repository)
				}
			}) &&
			eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) { touch(cmp.Or(after, before).Repository) })
	},
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		settings := v.Maintenance()
		return func(id string) ([]fsm.Command, time.Time) {
			r, ok := v.Repositories.Get(id)
			if !ok || !r.HasData || r.Parent != "" { // a volume is maintained with its repository
				return nil, time.Time{}
			}

			m := maintainPass{
				v:        v,
				now:      now,
				settings: settings,
			}

			m.prune(r)
			m.verify(r)
			m.confirmPrune(r)
			return m.cmds, m.next
		}
	},
}

// filledRepositories returns the ids of the repositories that contain data.
func filledRepositories(v *fsm.View) iter.Seq[string] {
	return func(yield func(string) bool) {
		for r := range v.Repositories.All() {
			if r.HasData && !yield(r.ID) {
				return
			}
		}
	}
}

// drillPlan creates the restore drills of each task.
var drillPlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] {
		return func(yield func(string) bool) {
			for t := range v.Tasks.All() {
				if !yield(t.ID) {
					return
				}
			}
		}
	},
	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		return v.Maintenance() == old.Maintenance() &&
			eachChange(old.Tasks, v.Tasks, func(before, after *fsm.Task) { touch(cmp.Or(after, before).ID) }) &&
			eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
				touch(cmp.Or(after, before).Task)
			}) &&
			eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) {
				touch(taskOf(old, v, cmp.Or(after, before)))
			})
	},
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		settings := v.Maintenance()
		return func(id string) ([]fsm.Command, time.Time) {
			t, ok := v.Tasks.Get(id)
			if !ok {
				return nil, time.Time{}
			}

			m := maintainPass{
				v:        v,
				now:      now,
				settings: settings,
			}

			m.drill(t)
			return m.cmds, m.next
		}
	},
}

// taskOf returns the id of the task whose backup a job uses, or "".
func taskOf(old, v *fsm.View, j *fsm.Job) string {
	if b, ok := v.Backups.Get(j.Backup); ok {
		return b.Task
	}
	if b, ok := old.Backups.Get(j.Backup); ok {
		return b.Task
	}

	return ""
}

// maintainPass decides about one object.
type maintainPass struct {
	v        *fsm.View
	now      time.Time
	settings fsm.MaintenanceSettings
	cmds     []fsm.Command
	next     time.Time
}

// dueJob returns the id of the job that is due, and whether to create it. The job is not created if
// it exists already or was due before the time since. An interval of zero means never.
func (m *maintainPass) dueJob(
	kind fsm.JobKind,
	object string,
	every time.Duration,
	since table.Time,
) (id string, due bool) {
	if every <= 0 {
		return "", false
	}

	offset := time.Duration(hash(fsm.DeriveID(string(kind), object)) % uint64(every))
	last := m.now.Add(-offset).Truncate(every).Add(offset)
	m.next = earlier(m.next, last.Add(every))

	if !last.After(since.Time()) {
		return "", false
	}

	id = fsm.DeriveID(string(kind), object, table.At(last).String())
	_, exists := m.v.Jobs.Get(id)
	return id, !exists
}

func (m *maintainPass) prune(r *fsm.Repository) {
	if len(m.v.LostClients(r.ID)) > 0 {
		return // it stays as it was found, because a storage with newer data may still turn up
	}

	if r.Repair.IsRunning() || m.isConfirming(r) {
		return // a prune would undo their work
	}

	id, due := m.dueSalvage(r)
	if !due {
		id, due = m.duePrune(r)
	}

	if due && !m.hasOpenJob(r, fsm.PruneJob) {
		m.cmds = append(m.cmds, &command.CreateJob{
			ID:         id,
			Kind:       fsm.PruneJob,
			Repository: r.ID,
		})
	}
}

// dueSalvage makes a prune due at once if a primary has lost blobs that no copy has brought back, or a lost volume
// has damaged backups. A prune looks for the data in the packs that earlier prunes have replaced, also in those
// fetched from a copy since.
func (m *maintainPass) dueSalvage(r *fsm.Repository) (id string, due bool) {
	var since table.Time
	if r.VolumeLostAt > r.PrunedAt && len(r.Volumes) > 0 && len(m.v.DamagedBackups(r.ID)) > 0 {
		since = r.VolumeLostAt
	}

	for _, volume := range fsm.AllVolumes(m.v.Tables, r) {
		for c := range m.v.RepositoryCopies.By("lost", volume.ID) {
			if slices.Index(volume.Storages, c.Storage) == 0 && (c.Failures > 0 || len(volume.Storages) == 1) {
				since = max(since, c.LossFoundAt, c.AsOf)
			}
		}
	}

	if since == 0 || r.PrunedAt == 0 || m.settings.PruneEvery <= 0 {
		return "", false
	}

	id = fsm.DeriveID("salvage", r.ID, fmt.Sprint(int64(since)))
	return id, !m.v.Jobs.Has(id)
}

func (m *maintainPass) duePrune(r *fsm.Repository) (id string, due bool) {
	every := m.settings.PruneEvery
	since := max(r.ForgottenAt, r.PrunedAt)
	if r.ForgottenAt == 0 || r.PrunedAt >= r.ForgottenAt.Add(max(pruneWindowAfterForget, 4*every)) {
		if !m.changedSincePrune(r) && !m.mayHaveIncompleteSnapshots(r) {
			return "", false
		}

		// Divided and frequent backups add too many indexes to wait.
		if r.DividedAt <= r.PrunedAt && !m.v.HasFrequentTask(r.ID) {
			every = compactIntervalFactor * every
		}

		since = max(r.CreatedAt, r.PrunedAt)
	}

	return m.dueJob(fsm.PruneJob, r.ID, every, since)
}

// changedSincePrune reports whether data was stored in the repository since the last prune.
func (m *maintainPass) changedSincePrune(r *fsm.Repository) bool {
	if len(r.Storages) == 0 {
		return false
	}

	have, ok := m.v.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, r.Primary()))
	return r.DividedAt > r.PrunedAt || ok && have.ChangedAt > r.PrunedAt
}

// mayHaveIncompleteSnapshots reports whether the last prune may have kept what a failed or cancelled
// backup has stored.
func (m *maintainPass) mayHaveIncompleteSnapshots(r *fsm.Repository) bool {
	for b := range dispatch.AttemptedBackups(m.v, r.ID) {
		if endedWithoutResult(b) && b.FinishedAt.Add(dispatch.KeepResumable) > r.PrunedAt {
			return true
		}
	}

	return false
}

func endedWithoutResult(b *fsm.Backup) bool {
	return b.Result() == fsm.Failed || b.Result() == fsm.Cancelled
}

func (m *maintainPass) verify(r *fsm.Repository) {
	id, due := m.dueJob(fsm.VerifyJob, r.ID, m.settings.VerifyEvery, max(r.CreatedAt, r.VerifiedAt))
	if !due {
		id, due = m.dueAfterUpgrade(r)
	}

	if due && !m.hasOpenJob(r, fsm.VerifyJob) {
		m.cmds = append(m.cmds, &command.CreateJob{
			ID:         id,
			Kind:       fsm.VerifyJob,
			Repository: r.ID,
			Percent:    dispatch.PlannedPercent(m.v, r, m.settings.VerifyPercent),
		})
	}
}

// upgradeCheckWindow is the time over which the verifications after an upgrade are spread.
const upgradeCheckWindow = 6 * time.Hour

// dueAfterUpgrade makes one verification due when a new format is active. Older programs may have overlooked damage.
func (m *maintainPass) dueAfterUpgrade(r *fsm.Repository) (id string, due bool) {
	raised, ok := m.v.Settings.Get(fsm.VersionSetting)
	if !ok || m.settings.VerifyEvery <= 0 || max(r.CreatedAt, r.VerifiedAt) >= raised.UpdatedAt {
		return "", false
	}

	id = fsm.DeriveID("verify upgrade", r.ID, fmt.Sprint(m.v.Version()))
	if at := raised.UpdatedAt.Add(time.Duration(hash(id) % uint64(upgradeCheckWindow))).Time(); at.After(m.now) {
		m.next = earlier(m.next, at)
		return "", false
	}

	return id, !m.v.Jobs.Has(id)
}

// drill creates a restore drill with the newest backup of the task, if there is one.
func (m *maintainPass) drill(t *fsm.Task) {
	if m.v.Backups.Count("good", t.ID) == 0 {
		return
	}

	id, due := m.dueJob(fsm.DrillJob, t.ID, m.settings.DrillEvery, t.CreatedAt)
	if !due {
		id, due = m.dueFirstDrill(t)
	}
	if !due {
		return
	}

	newest := fsm.FirstUnsuspicious(m.v.GoodBackups(t.ID))
	if newest == nil { // all backups of the task are lost or suspicious
		return
	}

	for j := range m.v.Jobs.By("backup", newest.ID) {
		if j.Kind == fsm.DrillJob && !j.Status.Ended() {
			return
		}
	}

	m.cmds = append(m.cmds, &command.CreateJob{
		ID:     id,
		Kind:   fsm.DrillJob,
		Backup: newest.ID,
		Files:  m.settings.DrillFiles,
	})
}

// hasOpenJob reports whether there is an unfinished job of a kind for the whole repository.
func (m *maintainPass) hasOpenJob(r *fsm.Repository, kind fsm.JobKind) bool {
	for j := range m.v.Jobs.By("open", r.ID) {
		if j.Kind == kind && j.Backup == "" {
			return true
		}
	}

	return false
}
