package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// IsBackupLost reports whether no storage of its repository is known to have the data of a backup,
// because the primary was removed, emptied or rolled back to an older image. A later proof ends that.
func (t *Tables) IsBackupLost(b *Backup) bool {
	r, ok := t.Repositories.Get(b.Repository)
	if !ok || b.Status == Deleted || b.Snapshot == "" {
		return false
	}

	lostIn := func(from, to table.Time) bool {
		return b.FinishedAt > from && b.FinishedAt <= to && b.ProvedAt <= max(to, r.LostAt)
	}

	for replica := range t.RepositoryCopies.By("repository", r.ID) {
		if lostIn(replica.LostFrom, replica.LostTo) {
			return true
		}
	}

	return lostIn(r.LostFrom, r.LostTo)
}

// IsProved reports whether a node has seen all data of a backup on its storage, since the state was
// last replaced. Nothing checks a backup in the bin, so an undeleted one needs a new proof.
func (t *Tables) IsProved(b *Backup) bool {
	return b.ProvedAt != 0 && b.ProvedAt >= max(t.ReplacedAt(), b.UndeletedAt)
}

// LossWithoutCopyAt returns when a repository was found to lack blobs that no copy can bring back, otherwise 0.
func (t *Tables) LossWithoutCopyAt(r *Repository) table.Time {
	primary := t.PrimaryCopy(r)
	if primary.Lost > 0 && len(r.Storages) == 1 {
		return primary.LossFoundAt
	}

	return 0
}

// MayHaveMore reports whether a storage may have data of a repository that the primary lacks, and has
// not fetched from it since the last loss.
func MayHaveMore(r *Repository, u *CopyUsage) bool {
	isPrimary := r.Primary() == u.Storage

	return !isPrimary && u.Blobs > 0 && (u.Old || u.KeepReason != "") && u.FetchedAt <= r.LostAt
}

// MayHaveLostData is like [MayHaveMore], but only while the repository has a loss.
func (t *Tables) MayHaveLostData(r *Repository, u *CopyUsage) bool {
	return r.LostAt != 0 && MayHaveMore(r, u)
}

// StorageWithLostData returns a storage for which [Tables.MayHaveLostData] is true, "" if there is none.
func (t *Tables) StorageWithLostData(r *Repository) string {
	if r.LostAt == 0 {
		return ""
	}

	for u := range t.Usages.By("repository", r.ID) {
		if t.MayHaveLostData(r, &u.CopyUsage) {
			return u.Storage
		}
	}

	return ""
}

// HasDataOf reports whether a storage has a present or an old copy of a repository.
func (t *Tables) HasDataOf(r *Repository, storage string) bool {
	return slices.Contains(r.Storages, storage) || t.UsageOf(r.ID, storage).Old
}

// RefillFrom returns the storage from which another is getting a repository back, "" if there is none.
// Nothing waits for an old copy whose storage is down, which may be for good.
func (t *Tables) RefillFrom(r *Repository, storage string) string {
	c, ok := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, storage))
	if !ok || c.RefillFrom == "" {
		return ""
	}

	n, known := t.Nodes.Get(c.RefillFrom)
	if slices.Contains(r.Storages, c.RefillFrom) || known && n.Serves() && t.UsageOf(r.ID, n.ID).Old {
		return c.RefillFrom
	}

	return ""
}
