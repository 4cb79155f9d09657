package fsm

import (
	"cmp"
	"slices"

	"bcm/fsm/table"
)

// HasOwnBackup reports whether a client has a good backup that is no import.
func (v *View) HasOwnBackup(client string) bool {
	for b := range v.Backups.By("restorable", client) {
		if !b.IsImport() {
			return true
		}
	}

	return false
}

// LastBackupDeletedAt returns when the last good backup of a client was deleted, 0 when the client
// has one or never had one.
func (v *View) LastBackupDeletedAt(client string) (at table.Time) {
	if v.HasOwnBackup(client) {
		return 0
	}

	for b := range v.Backups.By("deleted", client) {
		if b.IsOfPresent() && (b.StatusBeforeDeletion == Succeeded || b.StatusBeforeDeletion == Warning) {
			at = max(at, b.UpdatedAt)
		}
	}

	return at
}

// SuccessorStorage returns a storage that can replace the lost primary of a repository because it
// has a copy, "" when there is none and all data is lost.
func (t *Tables) SuccessorStorage(r *Repository) string {
	for _, id := range r.Storages {
		_, exists := t.StorageNode(id)
		if exists && t.HasCopy(r, id) {
			return id
		}
	}

	return ""
}

// WholeRepository returns the id of the repository of which a namespace is a volume. For a first
// volume, this is the namespace itself.
func (t *Tables) WholeRepository(namespace string) string {
	r, ok := t.Repositories.Get(namespace)
	if ok && r.Parent != "" {
		return r.Parent
	}

	return namespace
}

// WantedCopies returns on how many storages a repository should be. The greatest number
// among its clients counts.
func (t *Tables) WantedCopies(repository string) int {
	wanted := 1
	for c := range t.Clients.By("repository", t.WholeRepository(repository)) {
		wanted = max(wanted, c.WantedCopies())
	}
	return wanted
}

// EnrolledClient returns the client of a repository that has an agent of its own, nil when there is
// none. A former repository that the client has shared doesn't count: its agent must not read that.
func (t *Tables) EnrolledClient(repository string) *Client {
	for c := range t.Clients.By("repository", repository) {
		if c.Node != "" && (c.Repository == repository || t.Clients.Count("repository", repository) == 1) {
			return c
		}
	}

	return nil
}

// WhyOldCopiesNeeded returns why the old copies of a repository must not be deleted now, "" when
// all wanted copies are complete and undamaged.
func (t *Tables) WhyOldCopiesNeeded(repository string) string {
	if t.Clock().Unconfirmed() {
		return "the cluster's time is not confirmed"
	}

	r, ok := t.Repositories.Get(repository)
	if !ok && t.IsRemoved(repository) {
		return ""
	}
	if !ok || len(r.Storages) < t.WantedCopies(repository) {
		return "the repository has fewer copies than it should"
	}
	if storage := t.StorageWithLostData(r); storage != "" {
		return t.NodeName(storage) + " may have data that the repository has lost"
	}
	if why := t.WhyUnmerged(r); why != "" {
		return why
	}
	if !t.ReplaysBefore(14) && len(t.DamagedBackups(t.WholeRepository(r.ID))) > 0 {
		return "the repository has damaged backups"
	}

	for _, id := range r.Storages {
		n, known := t.Nodes.Get(id)
		c, u := t.CopyOn(r, id), t.UsageOf(r.ID, id)

		switch {
		case !known || !n.Up():
			return t.NodeName(id) + " is not online"
		case n.WhyBucketUnusable() != "":
			return n.Name + " can't use its bucket"
		case !t.RepositoryCopies.Has(c.ID) || !c.IsComplete() || c.RefillFrom != "":
			return "the copy on " + n.Name + " is not complete"
		case c.Lost > 0 || c.DifferingBlobs > 0 || c.Suspect || u.Lost > 0:
			return "the copy on " + n.Name + " is damaged"
		case u.Blobs == 0 || u.ReportIndex <= t.ReplacedAtIndex():
			return n.Name + " has not reported data of the repository yet"
		}
	}

	return ""
}

// GoodBackups returns the usable backups of a task, the newest first; see [Condition].
func (v *View) GoodBackups(task string) []*Backup {
	good := slices.DeleteFunc(slices.Collect(v.Backups.By("good", task)), func(b *Backup) bool {
		return !v.Condition(b).Usable
	})

	slices.SortFunc(good, func(a, b *Backup) int { return CompareStart(b, a) })
	return good
}

// TaskZone returns the name of the time zone in which the days of a task begin and end.
func (t *Tables) TaskZone(task *Task) string {
	if s, ok := t.Schedules.Get(task.Schedule); ok {
		return s.Zone
	}
	return "UTC"
}

// HasWriter reports whether a backup, or a job that needs no lease, is writing to the repository.
func (t *Tables) HasWriter(r *Repository) bool {
	whole := cmp.Or(r.Parent, r.ID)
	for j := range t.Jobs.By("open", whole) {
		if j.Kind.Writes() && !j.Kind.NeedsLease() && j.Status.Live() {
			return true
		}
	}

	return t.Backups.Count("written", whole) > 0
}

// HasCopy reports whether a storage has a copy of a repository that was complete at some
// time.
func (t *Tables) HasCopy(r *Repository, storage string) bool {
	replica, ok := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, storage))
	return ok && replica.AsOf != 0
}

// IsBeingChanged reports whether an active run changes the data of a repository, or may do so. No
// other storage can become the primary until it has ended.
func (t *Tables) IsBeingChanged(r *Repository) bool {
	return t.Jobs.Count("lease", cmp.Or(r.Parent, r.ID)) > 0 || t.HasWriter(r)
}

// UsageOf returns what is known about the space of a repository on a storage.
func (t *Tables) UsageOf(repository, storage string) *CopyUsage {
	if u, ok := t.Usages.Get(RepositoryCopyID(repository, storage)); ok {
		return &u.CopyUsage
	}

	return &CopyUsage{UsageReport: UsageReport{Repository: repository}, Storage: storage}
}
