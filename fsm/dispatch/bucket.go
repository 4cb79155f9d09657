package dispatch

import (
	"slices"

	"bcm/fsm"
)

// maxBucketPercent is the greatest share of the data that a scheduled verification downloads from a
// bucket. At common prices, 5 % a week would cost as much as the storage itself.
const maxBucketPercent = 1

// PlannedPercent returns the share of the data that a scheduled verification of a repository reads.
func PlannedPercent(v *fsm.View, r *fsm.Repository, wanted int) int {
	wanted = percentFromVolumes(v, r.ID, sourceChoice{use: fsm.VolumesChecked, cheapest: true}, wanted)

	return percentFrom(v, cheapestStorages(v, r), wanted)
}

// percentFrom limits the share of the data to read if the first of the storages is in a bucket.
func percentFrom(v *fsm.View, storages []string, wanted int) int {
	if len(storages) == 0 {
		return wanted
	}

	if isInBucket(v, storages[0]) {
		return min(wanted, maxBucketPercent)
	}

	return wanted
}

// cheapestStorages returns the storages to read a repository from. A complete copy on a disk comes
// before a bucket.
func cheapestStorages(v *fsm.View, r *fsm.Repository) []string {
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
func jobStorages(v *fsm.View, j *fsm.Job) []string {
	r, ok := v.Repositories.Get(j.Repository)
	if ok && (j.OnPrimary || j.Kind.Writes()) {
		return []string{r.Primary()}
	}
	if ok && len(r.Storages) == 0 { // only leftovers, such as those on removable disks, can serve a restore
		return StoragesForJob(v, r, j)
	}
	if ok && mayReadCopy(j) {
		return withoutLagging(v, j, cheapestStorages(v, r))
	}

	return withoutLagging(v, j, readableStorages(v, j.Repository, j.Storage))
}

// mayReadCopy reports whether a complete copy serves a job as well as the primary storage. It doesn't
// for a user's verification, which asks about the primary, or for a restore of an earlier state, whose
// blobs may never have been copied. A further attempt doesn't rely on the copy again.
func mayReadCopy(j *fsm.Job) bool {
	if j.Storage != "" || j.OnPrimary || j.Attempt > 1 {
		return false
	}

	if j.Kind == fsm.RestoreJob {
		return j.Backup != "" && j.AsOf == 0
	}

	return j.Kind == fsm.DrillJob || j.Kind == fsm.VerifyJob && isPlanned(j)
}

// isPlanned reports whether the cluster has created a job by itself.
func isPlanned(j *fsm.Job) bool {
	class, _ := fsm.SplitAuthor(j.By)
	return class == "plan"
}

func isInBucket(v *fsm.View, storage string) bool {
	_, ok := v.BucketOf(storage)
	return ok
}
