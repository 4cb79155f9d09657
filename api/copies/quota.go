package copies

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
)

// UsedBytes returns the bytes of the largest copy of a repository, as they count towards the quota.
func UsedBytes(v *fsm.View, r *catalog.Repository) (largest int64) {
	for _, storage := range r.Storages {
		largest = max(largest, reportedSize(v, r.ID, storage).Used())
	}

	return largest
}

// QuotaFull reports whether the quota of a repository is used up, or was too small for an upload
// since the last backup. Blobs are large, so uploads fail well below the quota.
func QuotaFull(v *fsm.View, r *catalog.Repository) bool {
	if r.Quota == 0 || len(r.Storages) == 0 {
		return false
	}
	if reportedSize(v, r.ID, r.Storages[0]).Used() >= r.Quota {
		return true
	}

	refusal := v.UsageOf(r.ID, r.Storages[0]).Refusal
	c, ok := v.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, r.Storages[0]))
	if ok && c.ChangedAt > refusal.At {
		return false
	}

	return refusal.Quota >= r.Quota
}

// DaysUntilQuotaFull returns in how many days the quota of a repository is used up: 0 if it is
// already, nil if there is no quota or the repository does not grow.
func DaysUntilQuotaFull(v *fsm.View, r *catalog.Repository) *int64 {
	if r.Quota == 0 || len(r.Storages) == 0 {
		return nil
	}
	if QuotaFull(v, r) {
		return new(int64)
	}

	days, grows := v.UsageOf(r.ID, r.Storages[0]).FullIn(r.Quota, v.At)
	if !grows {
		return nil
	}

	return new(max(1, days))
}
