package copies

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/volumes"
)

// UsedBytes returns the bytes of a repository as they count towards the quota: those of the largest
// copy of each volume.
func UsedBytes(v *fsm.View, r *catalog.Repository) int64 {
	sum := largestCopy(v, r)
	for _, volume := range volumes.Further(v.Tables, r) {
		sum += largestCopy(v, volume)
	}

	return sum
}

func largestCopy(v *fsm.View, volume *catalog.Repository) (largest int64) {
	for _, storage := range volume.Storages {
		largest = max(largest, reportedSize(v, volume.ID, storage).Used())
	}

	return largest
}

// QuotaFull reports whether the quota of a repository is used up, or was too small for an upload
// since the last backup. Blobs are large, so uploads fail well below the quota.
func QuotaFull(v *fsm.View, r *catalog.Repository) bool {
	if r.Quota == 0 || len(r.Storages) == 0 || r.Parent != "" {
		return false
	}

	var backedUpAt fsm.Time
	if c, ok := v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, r.Storages[0])); ok {
		backedUpAt = c.ChangedAt
	}

	return slices.ContainsFunc(volumes.All(v.Tables, r), func(volume *catalog.Repository) bool {
		share := volumes.QuotaShare(v.Tables, volume)
		refusal := v.UsageOf(volume.ID, volume.Storages[0]).Refusal
		refused := refusal.At >= backedUpAt && refusal.Quota >= share

		return refused || reportedSize(v, volume.ID, volume.Storages[0]).Used() >= share
	})
}

// DaysUntilQuotaFull returns in how many days the quota of a repository is used up: 0 if it is
// already, nil if there is no quota or the repository does not grow.
func DaysUntilQuotaFull(v *fsm.View, r *catalog.Repository) *int64 {
	if r.Quota == 0 || len(r.Storages) == 0 || r.Parent != "" {
		return nil
	}
	if QuotaFull(v, r) {
		return new(int64)
	}

	newest := volumes.Newest(v.Tables, r)
	days, grows := v.UsageOf(newest.ID, newest.Storages[0]).FullIn(volumes.QuotaShare(v.Tables, newest), v.At)
	if !grows {
		return nil
	}

	return new(max(1, days))
}
