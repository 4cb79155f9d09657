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

const (
	// checkRetryPause is the time after a check that has not passed.
	checkRetryPause = time.Hour
	// mergeRetryPause is the least time between two merges of an old copy.
	mergeRetryPause = 5 * time.Minute
)

// gatePlan gets the evidence that storages need to destroy data, and to count as drained; see [fsm.GateRequest].
var gatePlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] { return filledRepositories(v) },

	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		touchWhole := func(volume string) { touch(v.WholeRepository(volume)) }

		return v.Epoch() == old.Epoch() &&
			eachChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) {
				touchWhole(cmp.Or(after, before).ID)
			}) &&
			eachChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) {
				touchWhole(cmp.Or(after, before).Repository)
			}) &&
			eachChange(old.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) {
				touchWhole(cmp.Or(after, before).Repository)
			}) &&
			eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) {
				touchWhole(cmp.Or(after, before).Repository)
			}) &&
			eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) {
				touch(cmp.Or(after, before).Repository)
			}) &&
			eachChange(old.Clients, v.Clients, func(before, after *fsm.Client) {
				touch(cmp.Or(after, before).Repository)
			}) &&
			eachChange(old.Nodes, v.Nodes, func(before, after *fsm.Node) {
				hasStayed := before != nil && after != nil && before.Understands == after.Understands
				if hasStayed && before.Serves() == after.Serves() && before.Mode == after.Mode {
					return
				}
				for u := range old.Usages.By("storage", cmp.Or(after, before).ID) {
					touchWhole(u.Repository)
				}
			})
	},

	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		return func(id string) ([]fsm.Command, time.Time) {
			g := gatePass{v: v, now: now}

			r, ok := v.Repositories.Get(id)
			if ok && r.HasData && r.Parent == "" {
				g.decide(r)
			}

			return g.cmds, g.next
		}
	},
}

// gatePass decides about one repository.
type gatePass struct {
	v    *fsm.View
	now  time.Time
	cmds []fsm.Command
	next time.Time
}

func (g *gatePass) decide(r *fsm.Repository) {
	at, needsCheck := table.At(g.now), false

	for _, q := range g.v.GateRequests(r) {
		g.next = earlier(g.next, g.now.Add(checkRetryPause)) // evidence expires without a change of the state
		// While the cluster's time is ahead, it stands still, and no evidence could be newer than its request.
		if !q.IsInOrder() || r.Repair.IsRunning() || !g.hasCome(g.v.At.Time()) {
			continue
		}

		if old, ok := q.Unmerged(); ok {
			g.merge(old)
			continue
		}

		unread := q.Unread(at)
		for _, c := range unread {
			g.read(c)
		}

		if len(unread) == 0 && !q.Verdict(at).Permits() {
			needsCheck = needsCheck || g.mayRepeat(r, q.Check(at))
		}
	}

	if needsCheck {
		g.check(r)
	}
}

// mayRepeat reports whether it is time for a new check after one that has not permitted, and may be nil.
func (g *gatePass) mayRepeat(r *fsm.Repository, last *fsm.Job) bool {
	if last == nil {
		return true
	}

	mayBeMended := max(r.ForgottenAt, r.PrunedAt, fsm.ValueOf(r.Repair).EndedAt) > last.FinishedAt

	return last.Status.Ended() && (mayBeMended || g.hasCome(last.FinishedAt.Add(checkRetryPause).Time()))
}

// hasCome reports whether a time has come. If not, the plan decides again then.
func (g *gatePass) hasCome(at time.Time) bool {
	if at.After(g.now) {
		g.next = earlier(g.next, at)
	}

	return !at.After(g.now)
}

// read has all blobs of a copy read.
func (g *gatePass) read(c fsm.Replica) {
	job := &command.CreateJob{
		ID:         fsm.DeriveID("read", c.ID, fmt.Sprint(g.v.Epoch(), c.Index)),
		Kind:       fsm.ScrubJob,
		Repository: c.Repository,
		Node:       c.Storage,
		Full:       true,
	}

	for j := range g.v.Jobs.By("open", c.Repository) {
		if j.Kind == fsm.ScrubJob && j.RequestedNode == c.Storage {
			return
		}
	}

	g.create(job, c)
}

// merge has the primary fetch what only an old copy has.
func (g *gatePass) merge(old fsm.Replica) {
	primary := g.v.PrimaryCopy(old.Volume)
	for j := range g.v.Jobs.By("open", old.Repository) {
		if j.Kind == fsm.CopyJob && j.RequestedNode == primary.Storage && j.Storage == old.Storage {
			return
		}
	}

	// After a merge that doesn't count, the storage's report of its contents may be on its way.
	last := old.Usage.Merged
	if last.Into == primary.Storage && !g.hasCome(last.At.Add(mergeRetryPause).Time()) {
		return
	}
	if !old.IsAvailable() {
		return
	}

	g.create(&command.CreateJob{
		ID:         fsm.DeriveID("merge", old.ID, fmt.Sprint(g.v.Epoch(), primary.Index, last.At)),
		Kind:       fsm.CopyJob,
		Repository: old.Repository,
		Node:       primary.Storage,
		Storage:    old.Storage,
		Merge:      true,
	}, primary)
}

// create creates a job on a copy, unless it exists, or the last one there has just failed.
func (g *gatePass) create(job *command.CreateJob, c fsm.Replica) {
	isPlanned := slices.ContainsFunc(g.cmds, func(cmd fsm.Command) bool {
		return cmd.(*command.CreateJob).ID == job.ID
	})
	if !isPlanned && !g.v.Jobs.Has(job.ID) && g.hasCome(jobRetryAt(c, checkRetryPause)) {
		g.cmds = append(g.cmds, job)
	}
}

// check creates a check, unless one is unfinished, or was just cancelled before it began.
func (g *gatePass) check(r *fsm.Repository) {
	last := &fsm.Job{}
	for j := range g.v.Jobs.By("repository", r.ID) {
		if j.IsCheck && !j.Status.Ended() {
			return
		}
		if j.IsCheck && j.Index > last.Index {
			last = j
		}
	}
	if last.Status == fsm.Cancelled && !g.hasCome(last.FinishedAt.Add(checkRetryPause).Time()) {
		return
	}

	g.cmds = append(g.cmds, &command.CreateJob{
		ID:         fsm.DeriveID("check", r.ID, fmt.Sprint(g.v.Epoch(), g.v.PrimaryCopy(r).Index, last.Index)),
		Kind:       fsm.VerifyJob,
		Repository: r.ID,
		IsCheck:    true,
	})
}
