package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// suspectScrubPause returns the minimum time between two scrubs when damage is suspected. It limits
// their cost, so it is short for a small copy.
func suspectScrubPause(c fsm.Replica) time.Duration {
	const bytesPerSecond = 1 << 20

	return time.Duration(min(max(cmp.Or(c.Usage.Bytes, c.Bytes)/bytesPerSecond, 30), 3600)) * time.Second
}

// incrementalScrub makes each storage verify its copies of repositories regularly. The settings define how
// often, and the first scrub comes within a day. A repository is scrubbed soon after damage was found. A
// storage scrubs one repository at a time. The plan remembers when each repository is due.
func incrementalScrub() Func {
	var mu sync.Mutex // two terms of one manager may overlap
	memory := new(scrubSchedule)
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		mu.Lock()
		defer mu.Unlock()
		return memory.decide(v, now)
	}
}

// scrubSchedule stores when each storage has to scrub each of its repositories.
type scrubSchedule struct {
	view         *fsm.View
	interval     time.Duration
	dueByStorage map[string]*dueTimes // due times of repositories, by storage
	suspect      map[string]bool      // storages that have lost more data than their scrubs explain
}

func (s *scrubSchedule) decide(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	old, every := s.view, v.Maintenance().ScrubEvery
	s.view = v
	if old == nil || every != s.interval || v.Index < old.Index || !s.update(old, v) {
		s.interval = every
		s.dueByStorage = make(map[string]*dueTimes)
		s.suspect = make(map[string]bool)
		for id := range filledRepositories(v) {
			r, _ := v.Repositories.Get(id)
			s.scheduleAll(r)
		}
	}

	for _, storage := range slices.Sorted(maps.Keys(s.dueByStorage)) {
		if v.Jobs.Count("scrub", storage) > 0 || !storageWritable(v, storage) {
			continue
		}

		at := s.dueByStorage[storage].earliest()
		if at.IsZero() || at.After(now) {
			next = earlier(next, at)
			continue
		}

		repository := s.dueByStorage[storage].queue[0].id
		r, _ := v.Repositories.Get(repository)
		cmds = append(cmds, &command.CreateJob{
			Kind:       fsm.ScrubJob,
			Repository: repository,
			Node:       storage,
			ID:         fsm.DeriveID("scrub", repository, storage, scrubIDSuffix(v.CopyOn(r, storage))),
		})
	}

	return cmds, next
}

// update applies the changes since the last run. It returns false if they are unknown.
func (s *scrubSchedule) update(old, v *fsm.View) bool {
	lost := make(map[string]bool) // storages whose number of lost blobs has changed
	ok := eachChange(old.Repositories, v.Repositories, func(before, after *fsm.Repository) {
		for r := range rowVersions(before, after) {
			for _, storage := range r.Storages {
				s.schedule(r.ID, storage, time.Time{})
			}
		}

		if after != nil && after.HasData {
			s.scheduleAll(after)
		}
	}) && eachChange(old.RepositoryCopies, v.RepositoryCopies, func(before, after *fsm.RepositoryCopy) {
		repoCopy := cmp.Or(after, before)
		if before == nil || after == nil || before.Lost != after.Lost {
			lost[repoCopy.Storage] = true
		}

		s.reschedule(repoCopy.Repository, repoCopy.Storage)
	}) && eachChange(old.Usages, v.Usages, func(before, after *fsm.RepositoryUsage) {
		u := cmp.Or(after, before)
		s.reschedule(u.Repository, u.Storage)
	}) && eachChange(old.Nodes, v.Nodes, func(before, after *fsm.Node) {
		if before == nil || after == nil || before.Capacity.Lost != after.Capacity.Lost {
			lost[cmp.Or(after, before).ID] = true
		}
	})

	for storage := range lost {
		before, known := s.suspect[storage]
		if !known || before == hasUnexplainedLoss(v, storage) {
			continue
		}

		delete(s.suspect, storage)
		for r := range v.Repositories.By("storage", storage) {
			s.reschedule(r.ID, storage)
		}
	}

	return ok
}

func (s *scrubSchedule) reschedule(repository, storage string) {
	r, ok := s.view.Repositories.Get(repository)
	if ok && r.HasData && slices.Contains(r.Storages, storage) {
		s.schedule(r.ID, storage, s.nextScrub(r, storage))
	}
}

// scheduleAll calculates when a repository is due on each of its storages.
func (s *scrubSchedule) scheduleAll(r *fsm.Repository) {
	for _, storage := range r.Storages {
		s.schedule(r.ID, storage, s.nextScrub(r, storage))
	}
}

func (s *scrubSchedule) schedule(repository, storage string, at time.Time) {
	cached(s.dueByStorage, storage, func() *dueTimes { return new(dueTimes) }).set(repository, at)
}

// nextScrub returns when a storage should scrub a repository again, or zero for never.
func (s *scrubSchedule) nextScrub(r *fsm.Repository, storage string) (at time.Time) {
	repoCopy := s.view.CopyOn(r, storage)
	switch {
	case s.interval <= 0:
	case repoCopy.ScrubbedAt != 0:
		at = repoCopy.ScrubbedAt.Add(s.interval).Time()
	default:
		at = r.CreatedAt.Add(time.Duration(hash(fsm.DeriveID("scrub", repoCopy.ID)) % uint64(s.interval))).Time()
		if repoCopy.ChangedAt != 0 || repoCopy.AsOf != 0 { // before the end of a backup, there is little to read
			at = earlier(at, firstCheckAt(r.CreatedAt, repoCopy.ID))
		}
	}

	if repoCopy.Suspect || cached(s.suspect, storage, func() bool { return hasUnexplainedLoss(s.view, storage) }) {
		soon := repoCopy.ScrubbedAt.Add(suspectScrubPause(repoCopy)).Time()
		if at.IsZero() || soon.Before(at) {
			at = soon
		}
	}

	again := jobRetryAt(repoCopy, maxJobRetryPause)
	if !at.IsZero() && again.After(at) {
		at = again
	}

	return at
}

// scrubIDSuffix distinguishes a new scrub from the last one in the job's id.
func scrubIDSuffix(repoCopy fsm.Replica) string {
	return fmt.Sprint(repoCopy.ScrubbedAt, repoCopy.TriedAt)
}

// hasUnexplainedLoss reports whether a storage has lost more data than its scrubs explain.
func hasUnexplainedLoss(v *fsm.View, storage string) bool {
	n, ok := v.Nodes.Get(storage)
	if !ok || n.Capacity.Lost == 0 {
		return false
	}

	var known int64
	for _, repoCopy := range v.RepositoryCopies.Walk("lost", false, nil) {
		if repoCopy.Storage == storage {
			known += repoCopy.Lost
		}
	}

	return n.Capacity.Lost > known
}
