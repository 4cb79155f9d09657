package plan

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// promoteAfter is how long the primary storage may be offline before a complete copy replaces
// it. It is longer than a running backup waits for the storage.
const promoteAfter = 20 * time.Minute

// copyPlan keeps the secondary copies of a repository up to date with the primary storage: after
// backups, after prunes, and when a storage is new to the repository. A storage that has lost data
// gets it back from another one. If the primary storage is removed, draining or offline for long, a
// complete copy replaces it.
func copyPlan(maxPause time.Duration) *objectPlan {
	return &objectPlan{
		objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] { return filledRepositories(v) },
		reportChanged: func(old, v *fsm.View, touch func(string)) bool {
			return v.Epoch() == old.Epoch() &&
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
					if stayedUp && before.Mode == after.Mode && sameMedium(before, after) {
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

	primary := c.v.PrimaryCopy(r)
	if primary.ChangedAt == 0 || !primary.IsAvailable() {
		return
	}

	if c.v.RefillFrom(r, primary.Storage) != "" {
		// Until the primary has its data back, the other copies would count as complete without being so.
		c.createJob(primary, command.CreateJob{Storage: primary.RefillFrom})
		return
	}

	c.fetchBack(primary)
	for _, secondary := range c.v.Copies(r)[1:] {
		c.update(secondary)
	}
}

// fetchBack lets the primary fetch from a copy that may have what it lacks. After each failure it asks the next.
func (c *copyPass) fetchBack(primary fsm.Replica) {
	sources := slices.DeleteFunc(c.v.Sources(primary.Volume), func(s fsm.Replica) bool {
		mayRepair := primary.Lost > 0 && (s.AsOf != 0 || s.Usage.Blobs > 0)
		return !s.IsAvailable() || !mayRepair && !s.IsUnmerged()
	})
	if len(sources) == 0 {
		return
	}

	source := sources[int(primary.Failures)%len(sources)]
	if i := slices.IndexFunc(sources, awaitsFirstMerge); i >= 0 {
		source = sources[i]
	}

	c.createJob(primary, command.CreateJob{
		Storage: source.Storage,
		Merge:   source.IsUnmerged(),
		Repair:  !source.IsUnmerged(),
	})
}

// awaitsFirstMerge reports whether backups wait for the primary to fetch from a copy.
func awaitsFirstMerge(c fsm.Replica) bool { return c.IsUnmerged() && c.Usage.MergeError == "" }

// update brings a secondary copy up to date. If the primary is in a bucket, a new or damaged copy gets its data
// from a disk. Only the primary shows what to delete.
func (c *copyPass) update(target fsm.Replica) {
	isDue := !target.IsUpToDate() || target.MayDeletePruned() || target.NeedsBoundedTrim() || c.canMakeRoom(target)
	if !isDue || target.IsUnmerged() {
		return
	}

	job := command.CreateJob{Storage: target.Volume.Primary()}
	disk := c.v.DiskInsteadOf(target.Volume, job.Storage)
	lacksMuch := target.AsOf == 0 || target.Lost > 0
	switch {
	case lacksMuch && target.Failures == 0 && disk != "" && c.v.CopyOn(target.Volume, disk).Extra == 0:
		job.Storage = disk
	case target.NeedsBoundedTrim():
		job.Trim = fsm.TrimBounded
	}

	c.createJob(target, job)
}

// sameMedium reports whether two rows of a node agree about its bucket or its removable disk.
func sameMedium(a, b *fsm.Node) bool {
	return a.Bucket == b.Bucket && a.InBucket() == b.InBucket() && a.HasDisk() == b.HasDisk()
}

// createJob creates a job that gives a storage the missing data, unless such a job is unfinished
// or has just failed. Its id depends on the state that the plan saw.
func (c *copyPass) createJob(target fsm.Replica, job command.CreateJob) {
	r, primary := target.Volume, c.v.PrimaryCopy(target.Volume)
	job.Kind, job.Repository = fsm.CopyJob, r.ID
	job.Node = target.Storage
	if c.hasOpenCopyJob(r.ID, &job) || !storageWritable(c.v, job.Node) || c.v.AwaitsReplacement(job.Storage) {
		return
	}

	at := copyRetryAt(c.v, target, c.maxPause)
	isAwaited := job.Merge && awaitsFirstMerge(c.v.CopyOn(r, job.Storage))
	if at.After(c.now) && !isAwaited {
		c.next = earlier(c.next, at)
		return
	}

	job.ID = fsm.DeriveID("copy", target.ID, job.Storage,
		fmt.Sprint(c.v.Epoch(), r.Index, target.Index, primary.ChangedAt, primary.PrunedAt))
	c.cmds = append(c.cmds, &job)
}

// promotionCommand returns the command that makes the best copy replace a lost or draining primary
// storage. It returns nil if the storage is neither, or if no copy is suitable. An incomplete copy
// is suitable only if the primary storage was removed.
func (c *copyPass) promotionCommand(r *fsm.Repository) fsm.Command {
	if whole, ok := c.replacementOfFull(r); ok {
		return &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: whole.Storage}
	}

	first, known := c.v.StorageNode(r.Primary())
	if len(r.Storages) < 2 || known && !c.needsSuccessor(r, first) {
		return nil
	}

	sources := c.v.Sources(r)
	i := slices.IndexFunc(sources, func(s fsm.Replica) bool {
		return s.AsOf != 0 && !s.Usage.Old && storageWritable(c.v, s.Storage) && (!known || s.IsComplete())
	})
	if i < 0 || c.v.IsBeingChanged(r) {
		return nil
	}

	// The newer backups of a bucket that can't be used now would be lost.
	isNewerBucket := func(s fsm.Replica) bool { return s.InBucket() && s.AsOf > sources[i].AsOf }
	if !sources[i].IsComplete() && slices.ContainsFunc(sources, isNewerBucket) {
		return nil
	}

	return &command.PromoteCopy{Repository: r.ID, From: r.Index, Storage: sources[i].Storage}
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
