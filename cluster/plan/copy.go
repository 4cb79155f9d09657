package plan

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// promoteAfter is how long the primary storage may be offline before a complete copy replaces
// it. It is longer than a running backup waits for the storage.
const promoteAfter = 20 * time.Minute

// Copy keeps the secondary copies of a repository up to date with the primary storage: after
// backups, after prunes, and when a storage is new to the repository. A storage that has lost data
// gets it back from another one. If the primary storage is removed, draining or offline for long, a
// complete copy replaces it.
func Copy(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	return copyPlan(maxJobRetryPause).decideAll(v, now)
}

// copyPlan considers each repository that has data on several storages.
func copyPlan(maxPause time.Duration) *objectPlan {
	return &objectPlan{
		objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] { return filledRepositories(v) },
		reportChanged: func(old, v *fsm.View, touch func(string)) bool {
			return v.Version() == old.Version() && v.Epoch() == old.Epoch() &&
				eachChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) {
					touchWithVolumes(v, cmp.Or(after, before).ID, touch)
				}) &&
				eachChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) {
					touchWithVolumes(v, cmp.Or(after, before).Repository, touch)
				}) &&
				eachChange(old.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) {
					touch(cmp.Or(after, before).Repository)
				}) &&
				eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) {
					touchWithVolumes(v, cmp.Or(after, before).Repository, touch)
				}) &&
				eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
					touchWithVolumes(v, cmp.Or(after, before).Repository, touch)
				}) &&
				eachChange(old.Nodes, v.Nodes, func(before, after *fsm.Node) {
					stayedUp := before != nil && after != nil && before.Works() && after.Works()
					if stayedUp && before.Mode == after.Mode && sameBucket(before, after) {
						return // the node has only sent a routine report
					}

					for r := range v.Repositories.By("storage", cmp.Or(after, before).ID) {
						touchWithVolumes(v, r.ID, touch)
					}

					for u := range v.Usages.By("old", cmp.Or(after, before).ID) {
						touch(u.Repository)
					}
				})
		},
		newDecider: func(v *fsm.View, now time.Time) decideFunc {
			return func(id string) ([]fsm.Command, time.Time) {
				c := copyPass{
					v:        v,
					now:      now,
					maxPause: maxPause,
				}

				r, ok := v.Repositories.Get(id)
				if ok && r.HasData && len(r.Storages) > 0 {
					c.decide(r)
				}

				return c.cmds, c.next
			}
		},
	}
}

// copyPass decides about one repository.
type copyPass struct {
	v        *fsm.View
	now      time.Time
	maxPause time.Duration // after a failed job
	cmds     []fsm.Command
	next     time.Time
}

func (c *copyPass) decide(r *fsm.Repository) {
	if promote := c.promotionCommand(r); promote != nil {
		c.cmds = append(c.cmds, promote)
		return
	}

	first := r.Storages[0]
	primary, ok := c.v.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, first))
	if !ok || primary.ChangedAt == 0 || !storageUsable(c.v, first) {
		return
	}

	if c.v.RefillFrom(r, first) != "" {
		// Restore the primary's missing data first. Until then, the other copies must not be
		// compared with it: they would count as complete, or lose data that it lacks.
		c.createJob(r, primary, command.CreateJob{Node: first, Storage: primary.RefillFrom}, primary)
		return
	}

	if source := c.repairSource(r, primary); source != "" {
		c.createJob(r, primary, command.CreateJob{
			Node:    first,
			Storage: source,
			Repair:  true,
		}, primary)
	}

	c.merge(r, primary)

	for _, id := range r.Storages[1:] {
		have, ok := c.v.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, id))
		if !ok {
			have = &fsm.RepositoryCopy{Meta: table.Meta{ID: fsm.RepositoryCopyID(r.ID, id)}}
		}

		// Data that the source has lost must not be trimmed as pruned.
		trim := primary.PrunedAt >= have.TrimmedAt && primary.PrunedAt != 0 && primary.Lost == 0 &&
			!c.mayHaveLostData(r, have) && fsm.MayTrim(c.v.Tables, r, id)
		if have.AsOf > primary.ChangedAt && (have.Lost == 0 || c.v.OnlySharesLoss(have)) && !trim {
			continue
		}

		c.createJob(r, have, c.updateJob(r, id, have, trim), primary)
	}
}

// merge lets the primary fetch the backups that a copy has got since a restored state was saved.
func (c *copyPass) merge(r *fsm.Repository, primary *fsm.RepositoryCopy) {
	copies := slices.DeleteFunc(c.v.UnmergedCopies(r), func(u *fsm.CopyUsage) bool {
		return !storageUsable(c.v, u.Storage)
	})
	if len(copies) == 0 || len(c.cmds) > 0 { // the primary runs one job at a time
		return
	}

	source, target := copies[int(primary.Failures)%len(copies)], *primary
	if i := slices.IndexFunc(copies, func(u *fsm.CopyUsage) bool { return u.MergeError == "" }); i >= 0 {
		source, target.Failures = copies[i], 0 // backups wait for the first attempt, so it has no pause
	}

	c.createJob(r, &target, command.CreateJob{
		Node:    primary.Storage,
		Storage: source.Storage,
		Merge:   true,
	}, primary)
}

// mayHaveLostData reports whether a secondary copy may have what the repository has lost. A storage
// that is new to the repository may have it from earlier times.
func (c *copyPass) mayHaveLostData(r *fsm.Repository, have *fsm.RepositoryCopy) bool {
	return r.LostAt != 0 && (have.AsOf == 0 || c.v.MayHaveLostData(r, c.v.UsageOf(r.ID, have.Storage)))
}

// updateJob returns the job that brings a secondary copy up to date. If the primary is in a bucket, a
// new or damaged copy gets its data from a disk. Only the primary shows what to trim.
func (c *copyPass) updateJob(
	r *fsm.Repository,
	storage string,
	have *fsm.RepositoryCopy,
	trim bool,
) command.CreateJob {
	job := command.CreateJob{Node: storage, Storage: r.Storages[0]}
	disk := c.v.DiskInsteadOf(r, job.Storage)
	lacksMuch := have.AsOf == 0 || have.Lost > 0

	switch {
	case lacksMuch && have.Failures == 0 && disk != "" && copyOf(c.v, r.ID, disk).Extra == 0:
		job.Storage = disk
	case trim:
		job.Trim = fsm.TrimBounded
	}

	return job
}

// sameBucket reports whether two rows of a node agree about its bucket.
func sameBucket(a, b *fsm.Node) bool { return a.Bucket == b.Bucket && a.InBucket() == b.InBucket() }

// createJob creates a job that gives a storage the missing data, unless such a job is unfinished
// or has just failed. Its id depends on the state that the plan saw.
func (c *copyPass) createJob(
	r *fsm.Repository,
	have *fsm.RepositoryCopy,
	job command.CreateJob,
	primary *fsm.RepositoryCopy,
) {
	if c.hasOpenCopyJob(r.ID, &job) || !storageWritable(c.v, job.Node) || c.v.AwaitsReplacement(job.Storage) {
		return
	}

	if at := jobRetryAt(have, c.maxPause); at.After(c.now) {
		c.next = earlier(c.next, at)
		return
	}

	job.ID = fsm.DeriveID("copy", have.ID, job.Storage,
		fmt.Sprint(c.v.Epoch(), r.Index, have.Index, primary.ChangedAt, primary.PrunedAt))
	job.Kind, job.Repository = fsm.CopyJob, r.ID
	c.cmds = append(c.cmds, &job)
}

// repairSource returns another storage that may have the data that the primary one has lost, or ""
// if there is none. After each failure it returns the next one.
func (c *copyPass) repairSource(r *fsm.Repository, primary *fsm.RepositoryCopy) string {
	if primary.Lost == 0 {
		return ""
	}

	var all []string
	for _, id := range disksFirst(c.v, r.Storages[1:]) {
		repoCopy, ok := c.v.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, id))
		if ok && repoCopy.AsOf != 0 && storageUsable(c.v, id) {
			all = append(all, id)
		}
	}

	for u := range c.v.Usages.By("repository", r.ID) {
		if u.Old && u.Blobs > 0 && storageUsable(c.v, u.Storage) && c.v.Version() >= fsm.LossSince {
			all = append(all, u.Storage)
		}
	}

	if len(all) == 0 {
		return ""
	}

	return all[int(primary.Failures)%len(all)]
}

// promotionCommand returns the command that makes the best copy replace a lost or draining primary
// storage. It returns nil if the storage is neither, or if no copy is suitable. An incomplete copy
// is suitable only if the primary storage was removed.
func (c *copyPass) promotionCommand(r *fsm.Repository) fsm.Command {
	first, known := c.v.StorageNode(r.Storages[0])
	if len(r.Storages) < 2 || known && !c.needsSuccessor(r, first) {
		return nil
	}

	var best *fsm.RepositoryCopy
	for _, id := range disksFirst(c.v, r.Storages[1:]) {
		repoCopy, ok := c.v.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, id))
		if !ok || repoCopy.AsOf == 0 || !storageWritable(c.v, id) {
			continue
		}
		if known && !c.v.HasCompleteCopy(r, id) {
			continue
		}

		if best == nil || repoCopy.AsOf > best.AsOf && !c.sparesBucket(r, best.Storage, id) {
			best = repoCopy
		}
	}

	if best == nil || c.v.IsBeingChanged(r) || c.bucketHasMore(r, best) {
		return nil
	}

	return &command.PromoteCopy{
		Repository: r.ID,
		From:       r.Index,
		Storage:    best.Storage,
	}
}

// needsSuccessor reports whether a complete copy should replace the primary storage of a repository.
func (c *copyPass) needsSuccessor(r *fsm.Repository, primary *fsm.Node) bool {
	since := primary.OfflineSince()
	if primary.Works() {
		since = primary.Bucket.Outage.Since
	}

	switch {
	case primary.Mode == fsm.Draining:
		return true
	case primary.Mode == fsm.Maintenance || since == 0:
		return false
	case (primary.Sick || c.v.AwaitsReplacement(primary.ID)) && hasWaitingBackup(c.v, r):
		return true
	}

	back := since.Add(promoteAfter).Time()
	if back.After(c.now) {
		c.next = earlier(c.next, back)
	}

	return !back.After(c.now)
}

func hasWaitingBackup(v *fsm.View, r *fsm.Repository) bool {
	for _, b := range v.Backups.Walk("waiting", false, nil) {
		if b.Repository == cmp.Or(r.Parent, r.ID) {
			return true
		}
	}

	return false
}

// sparesBucket reports whether a storage on a disk has all data, while the other one is in a bucket.
func (c *copyPass) sparesBucket(r *fsm.Repository, storage, other string) bool {
	return !ownsBucket(c.v, storage) && ownsBucket(c.v, other) && c.v.HasCompleteCopy(r, storage)
}

// bucketHasMore reports whether a bucket that can't be used now has backups that a copy lacks. They
// would be lost if that copy became the primary.
func (c *copyPass) bucketHasMore(r *fsm.Repository, than *fsm.RepositoryCopy) bool {
	return !c.v.HasCompleteCopy(r, than.Storage) && slices.ContainsFunc(r.Storages[1:], func(id string) bool {
		return ownsBucket(c.v, id) && copyOf(c.v, r.ID, id).AsOf > than.AsOf
	})
}

func ownsBucket(v *fsm.View, storage string) bool {
	_, ok := v.BucketOf(storage)
	return ok
}

// disksFirst returns the storages with those in buckets at the end, because their downloads cost money.
func disksFirst(v *fsm.View, storages []string) []string {
	var disks, buckets []string
	for _, id := range storages {
		if ownsBucket(v, id) {
			buckets = append(buckets, id)
		} else {
			disks = append(disks, id)
		}
	}

	return append(disks, buckets...)
}

// storageUsable reports whether jobs can use a storage.
func storageUsable(v *fsm.View, id string) bool {
	n, ok := v.Nodes.Get(id)
	return ok && n.Serves()
}

// storageWritable reports whether runs can write to a storage.
func storageWritable(v *fsm.View, id string) bool {
	n, ok := v.Nodes.Get(id)
	return ok && n.TakesData()
}

// hasOpenCopyJob reports whether there is an unfinished copy job to the same storage. One from another
// source doesn't count while that source is down, which may be for good.
func (c *copyPass) hasOpenCopyJob(repository string, wanted *command.CreateJob) bool {
	for j := range c.v.Jobs.By("open", repository) {
		stalled := j.Storage != wanted.Storage && !storageUsable(c.v, j.Storage)
		if j.Kind == fsm.CopyJob && j.RequestedNode == wanted.Node && !stalled {
			return true
		}
	}

	return false
}
