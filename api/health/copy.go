package health

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/model"
	"bcm/fsm"
)

// Copy is the copy of a repository on one storage.
type Copy struct {
	// Name of the storage
	Storage string `json:"storage"`

	// written: the primary copy, to which backups are written; whole: complete; copying: being
	// updated; behind: lacks the latest data; ahead: has data that the primary lacks; empty: nothing copied yet;
	// damaged: has lost blobs; gone: its storage has left the grid
	State string `json:"state"`

	// Number of blobs
	Blobs int64 `json:"blobs"`

	Bytes int64 `json:"bytes"`

	// Deleted data that is kept for storage.keep_deleted
	Deleted int64 `json:"deleted_bytes,omitempty"`

	// The copy has all data stored up to this time
	AsOf *time.Time `json:"as_of"`

	// End of the last full scrub
	ScrubbedAt *time.Time `json:"scrubbed_at"`

	// Damaged or missing blobs
	Lost int64 `json:"lost"`

	// Blobs whose content differs from the source; they are kept unchanged
	Differ int64 `json:"differ,omitempty"`

	// Blobs that the source no longer has
	Extra int64 `json:"extra,omitempty"`

	// Error of the last copy or scrub
	Error *string `json:"error"`

	// Absent for a copy on a disk
	Bucket *CopyInBucket `json:"bucket,omitempty"`
}

// CopiesOf describes the copy of a repository on a storage.
func CopiesOf(v *fsm.View, r *fsm.Repository, storage string) Copy {
	c, stored := v.CopyOn(r, storage), reportedSize(v, r.ID, storage)
	out := Copy{
		Storage:    model.NodeName(v, storage),
		State:      string(c.State()),
		Blobs:      stored.Blobs,
		Bytes:      stored.Bytes,
		Deleted:    stored.Deleted,
		AsOf:       model.TimeOrNil(c.AsOf),
		ScrubbedAt: model.TimeOrNil(c.ScrubbedAt),
		Lost:       c.Lost,
		Differ:     c.DifferingBlobs,
		Extra:      c.Extra,
		Bucket:     copyInBucketOf(v, r.ID, storage),
	}
	if c.Error != "" {
		out.Error = &c.Error
	}

	return out
}

// reportedSize returns the figures of a copy as its storage has reported them. Without a report, it
// returns the figures of the last job.
func reportedSize(v *fsm.View, repository, storage string) fsm.UsageReport {
	u := v.UsageOf(repository, storage)
	c, ok := v.RepositoryCopies.Get(fsm.RepositoryCopyID(repository, storage))
	if ok && u.ReportIndex == 0 {
		return fsm.UsageReport{Blobs: c.Blobs, Bytes: c.Bytes}
	}

	return u.UsageReport
}

// lostBackups returns the backups of a repository that its fixed storages have lost, the oldest first.
func lostBackups(v *fsm.View, r *fsm.Repository) (lost []*fsm.Backup) {
	if !hasLostData(v, r) {
		return nil
	}

	for c := range v.Clients.By("repository", r.ID) {
		for b := range v.Backups.By("client", c.ID) {
			if b.Repository == r.ID && v.Condition(b).IsLostOnSite() {
				lost = append(lost, b)
			}
		}
	}

	slices.SortFunc(lost, func(a, b *fsm.Backup) int { return cmp.Compare(a.FinishedAt, b.FinishedAt) })
	return lost
}

func hasLostData(v *fsm.View, r *fsm.Repository) bool {
	for h := range v.RepositoryCopies.By("repository", r.ID) {
		if h.LostTo != 0 {
			return true
		}
	}

	return r.LostTo != 0
}

// UsedBytes returns the bytes of a repository as they count towards the quota: those of the largest
// copy of each volume.
func UsedBytes(v *fsm.View, r *fsm.Repository) int64 {
	if datastore, ok := v.RemoteObjects.Get(r.ID); ok {
		return datastore.Used
	}

	sum := largestCopy(v, r)
	for _, volume := range fsm.FurtherVolumes(v.Tables, r) {
		sum += largestCopy(v, volume)
	}

	return sum
}

func largestCopy(v *fsm.View, volume *fsm.Repository) (largest int64) {
	for _, storage := range volume.Storages {
		largest = max(largest, reportedSize(v, volume.ID, storage).Used())
	}

	return largest
}

// quotaFull reports whether the quota of a repository is used up, or was too small for an upload
// since the last backup. Blobs are large, so uploads fail well below the quota.
func quotaFull(v *fsm.View, r *fsm.Repository) bool {
	if r.Quota == 0 || len(r.Storages) == 0 || r.Parent != "" {
		return false
	}

	backedUpAt := v.PrimaryCopy(r).ChangedAt

	return slices.ContainsFunc(fsm.AllVolumes(v.Tables, r), func(volume *fsm.Repository) bool {
		share := fsm.QuotaShare(v.Tables, volume)
		refusal := v.UsageOf(volume.ID, volume.Primary()).Refusal
		refused := refusal.At >= backedUpAt && refusal.Quota >= share

		return refused || reportedSize(v, volume.ID, volume.Primary()).Used() >= share
	})
}

// DaysUntilQuotaFull returns in how many days the quota of a repository is used up: 0 if it is
// already, nil if there is no quota or the repository does not grow.
func DaysUntilQuotaFull(v *fsm.View, r *fsm.Repository) *int64 {
	if r.Quota == 0 || len(r.Storages) == 0 || r.Parent != "" {
		return nil
	}
	if quotaFull(v, r) {
		return new(int64)
	}

	open := fsm.OpenVolumes(v.Tables, r)
	days, grows := v.PrimaryCopy(open[0]).Usage.FullIn(fsm.QuotaShare(v.Tables, open[0]), v.At)
	if !grows {
		return nil
	}

	return new(max(1, days/int64(len(open))))
}
