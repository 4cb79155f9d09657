package dispatch

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
)

// maxBucketPercent is the greatest share of the data that a scheduled verification downloads from a
// bucket. At common prices, 5 % a week would cost as much as the storage itself.
const maxBucketPercent = 1

// PlannedPercent returns the share of the data that a scheduled verification reads from a storage.
func PlannedPercent(v *fsm.View, storage string, wanted int) int {
	if _, inBucket := v.BucketOf(storage); inBucket {
		return min(wanted, maxBucketPercent)
	}

	return wanted
}

// CheapestStorages returns the storages to read a repository from. A complete copy on a disk comes
// before a bucket.
func CheapestStorages(v *fsm.View, r *catalog.Repository) []string {
	ids := readableStorages(v, r.ID, "")
	if len(ids) == 0 {
		return nil
	}

	disk := v.DiskInsteadOf(r, ids[0])
	if disk == "" {
		return ids
	}

	return append([]string{disk}, slices.DeleteFunc(ids, func(id string) bool { return id == disk })...)
}

// jobStorages returns the storages that a job may read; its node uses the first.
func jobStorages(v *fsm.View, j *catalog.Job) []string {
	r, ok := v.Repositories.Get(j.Repository)
	if ok && mayReadCopy(j) {
		return CheapestStorages(v, r)
	}

	return readableStorages(v, j.Repository, j.Storage)
}

// mayReadCopy reports whether a complete copy serves a job as well as the primary storage. It doesn't
// for a user's verification, which asks about the primary, or for a restore of an earlier state, whose
// blobs may never have been copied. A further attempt doesn't rely on the copy again.
func mayReadCopy(j *catalog.Job) bool {
	if j.Storage != "" || j.Attempt > 1 {
		return false
	}

	if j.Kind == catalog.RestoreJob {
		return j.Backup != "" && j.AsOf == 0
	}

	return j.Kind == catalog.DrillJob || j.Kind == catalog.VerifyJob && isPlanned(j)
}

// isPlanned reports whether the cluster has created a job by itself.
func isPlanned(j *catalog.Job) bool {
	class, _ := fsm.SplitAuthor(j.By)
	return class == "plan"
}
