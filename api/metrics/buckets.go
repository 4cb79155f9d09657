package metrics

import (
	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
)

// maxCostedRepositories is the number of repositories in a bucket up to which each has metrics of
// its use. Each takes eight series.
const maxCostedRepositories = 2000

// collectBuckets sends the metrics of all buckets that have an owner, also a removed one.
func (s *stateCollector) collectBuckets(put emitFunc, v *fsm.View) {
	month := health.CurrentMonth(s.Now())
	for b := range v.Buckets.All() {
		if b.Owner == "" {
			continue
		}

		put := withLabels(put, "bucket", health.UniqueBucketName(v, b), "node", health.BucketOwnerName(v, b))
		collectBucketState(put, v, b)
		collectLocks(put, v, b)
		collectUse(
			put,
			"bcm_bucket_month_",
			"a bucket",
			month.Total(v, b, func(*fsm.RepositoryUsage) bool { return true }),
		)

		if v.Usages.Count("storage", b.Owner) > maxCostedRepositories {
			continue
		}

		for u := range v.Usages.By("storage", b.Owner) {
			collectUse(withLabels(put, "repository", model.RepositoryName(v, u.Repository)),
				"bcm_repository_month_", "a repository in a bucket", month.UseOf(b, u))
		}
	}
}

// withLabels returns a function that adds labels to each value.
func withLabels(put emitFunc, common ...string) emitFunc {
	return func(name, help string, value float64, labels ...string) {
		put(name, help, value, append(labels, common...)...)
	}
}

func collectBucketState(put emitFunc, v *fsm.View, b *fsm.Bucket) {
	put("bcm_bucket_has_storage", "0 for a bucket whose storage was removed and not replaced yet.",
		boolValue(v.Nodes.Has(b.Owner)))
	put("bcm_bucket_reachable", "0 if the storage last reported that its bucket is unavailable.",
		boolValue(b.Report.Outage.Since == 0))
	put("bcm_bucket_check_problems", "Problems that the last check of a bucket has found.",
		float64(len(b.Report.Check.Problems)))
	put("bcm_bucket_tampered", "1 if a bucket has foreign changes that nobody has acknowledged.",
		boolValue(b.IsTamperedWith()))
}

func collectLocks(put emitFunc, v *fsm.View, b *fsm.Bucket) {
	put("bcm_bucket_locked_deleted_bytes", "Deleted data that can't be removed before its lock ends.",
		float64(health.BucketSpaceOf(v, b).Locked))

	locks := &b.Report.Locks
	if locks.Mode == fsm.NoLock {
		return
	}

	put("bcm_bucket_lock_period_seconds", "Length of a new object lock.", locks.Period.Seconds())
	put("bcm_bucket_unlocked_blobs", "Blobs that should have a lock but have none.", float64(locks.Unlocked))

	if locks.FirstEnd != 0 {
		put("bcm_bucket_lock_end_timestamp_seconds", "When the first lock of data in use ends unless it is renewed.",
			unixSeconds(locks.FirstEnd))
	}
}

// collectUse sends the figures of the current month. They begin at 0 in each month, in UTC.
func collectUse(put emitFunc, prefix, subject string, use health.BucketUse) {
	for kind, n := range map[string]int64{
		"write":  use.Writes,
		"list":   use.Lists,
		"read":   use.Reads,
		"delete": use.Deletes,
	} {
		put(prefix+"requests", "Requests of "+subject+" in this month, by kind.", float64(n), "kind", kind)
	}

	put(prefix+"uploaded_bytes", "Uploads of "+subject+" in this month.", float64(use.Uploaded))
	put(prefix+"downloaded_bytes", "Downloads of "+subject+" in this month.", float64(use.Downloaded))
	put(prefix+"stored_bytes", "Average size of "+subject+" in this month.", float64(use.Stored))

	if use.Cost != nil {
		put(prefix+"cost", "Cost of "+subject+" in this month so far, from the configured prices.",
			use.Cost.Amount, "currency", use.Cost.Currency)
	}
}
