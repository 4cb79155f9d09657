package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/grid"
)

// scrubSoon is the minimum time between two scrubs when damage is suspected.
const scrubSoon = time.Hour

// Scrub makes each storage verify its copies of repositories regularly. The settings define how
// often, and the scrubs are spread evenly. A repository is scrubbed soon after damage was found. A
// storage scrubs one repository at a time.
func Scrub(v *fsm.View, now time.Time) (do []fsm.Command, next time.Time) {
	return new(scrubs).decide(v, now)
}

// incrementalScrub returns [Scrub] as a plan that remembers when each repository is due, and makes
// the same decisions.
func incrementalScrub() Func {
	var mu sync.Mutex // two terms of one manager may overlap
	memory := new(scrubs)
	return func(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
		mu.Lock()
		defer mu.Unlock()
		return memory.decide(v, now)
	}
}

// scrubs stores when each storage has to scrub each of its repositories.
type scrubs struct {
	view    *fsm.View
	every   time.Duration
	turns   map[string]*dueTimes // due times of repositories, by storage
	suspect map[string]bool      // storages that have lost more data than their scrubs explain
}

func (s *scrubs) decide(v *fsm.View, now time.Time) (do []fsm.Command, next time.Time) {
	old, every := s.view, v.Maintenance().ScrubEvery
	s.view = v
	if old == nil || every != s.every || v.Index < old.Index || !s.update(old, v) {
		s.every = every
		s.turns = make(map[string]*dueTimes)
		s.suspect = make(map[string]bool)
		for id := range filled(v) {
			r, _ := v.Repositories.Get(id)
			s.put(r)
		}
	}

	for _, storage := range slices.Sorted(maps.Keys(s.turns)) {
		if v.Jobs.Count("scrub", storage) > 0 || !usable(v, storage) {
			continue
		}

		at := s.turns[storage].first()
		if at.IsZero() || at.After(now) {
			next = earlier(next, at)
			continue
		}

		repository := s.turns[storage].queue[0].id
		do = append(do, &jobcmd.CreateJob{
			Kind:       catalog.ScrubJob,
			Repository: repository,
			Node:       storage,
			ID:         idOf("scrub", repository, storage, scrubState(copyOf(v, repository, storage))),
		})
	}

	return do, next
}

// update applies the changes since the last run. It returns false if they are unknown.
func (s *scrubs) update(old, v *fsm.View) bool {
	lost := make(map[string]bool) // storages whose number of lost blobs has changed
	ok := eachChange(old.Repositories, v.Repositories, func(was, is *catalog.Repository) {
		for r := range versions(was, is) {
			for _, storage := range r.Storages {
				s.set(r.ID, storage, time.Time{})
			}
		}

		if is != nil && is.Filled {
			s.put(is)
		}
	}) && eachChange(old.RepositoryCopies, v.RepositoryCopies, func(was, is *catalog.RepositoryCopy) {
		h := cmp.Or(is, was)
		if was == nil || is == nil || was.Lost != is.Lost {
			lost[h.Storage] = true
		}

		r, ok := v.Repositories.Get(h.Repository)
		if ok && r.Filled && slices.Contains(r.Storages, h.Storage) {
			s.set(r.ID, h.Storage, s.turn(r, h.Storage))
		}
	}) && eachChange(old.Nodes, v.Nodes, func(was, is *grid.Node) {
		if was == nil || is == nil || was.Capacity.Lost != is.Capacity.Lost {
			lost[cmp.Or(is, was).ID] = true
		}
	})

	for storage := range lost {
		was, known := s.suspect[storage]
		if !known || was == unexplained(v, storage) {
			continue
		}

		delete(s.suspect, storage)
		for r := range v.Repositories.By("storage", storage) {
			if r.Filled {
				s.set(r.ID, storage, s.turn(r, storage))
			}
		}
	}

	return ok
}

// put calculates when a repository is due on each of its storages.
func (s *scrubs) put(r *catalog.Repository) {
	for _, storage := range r.Storages {
		s.set(r.ID, storage, s.turn(r, storage))
	}
}

func (s *scrubs) set(repository, storage string, at time.Time) {
	cached(s.turns, storage, func() *dueTimes { return new(dueTimes) }).set(repository, at)
}

// turn returns when a storage should scrub a repository again, or zero for never.
func (s *scrubs) turn(r *catalog.Repository, storage string) (at time.Time) {
	h := copyOf(s.view, r.ID, storage)
	switch {
	case s.every <= 0:
	case h.ScrubbedAt != 0:
		at = h.ScrubbedAt.Add(s.every).Time()
	default:
		at = r.CreatedAt.Add(time.Duration(hash(idOf("scrub", h.ID)) % uint64(s.every))).Time()
	}

	if h.Suspect || cached(s.suspect, storage, func() bool { return unexplained(s.view, storage) }) {
		soon := max(h.ScrubbedAt, h.TriedAt).Add(scrubSoon).Time()
		if at.IsZero() || soon.Before(at) {
			at = soon
		}
	}

	again := repeatAt(h, lastRepeat)
	if !at.IsZero() && again.After(at) {
		at = again
	}

	return at
}

// copyOf returns a storage's copy of a repository, which is empty if the storage has not
// reported it.
func copyOf(v *fsm.View, repository, storage string) *catalog.RepositoryCopy {
	id := catalog.RepositoryCopyID(repository, storage)
	if h, ok := v.RepositoryCopies.Get(id); ok {
		return h
	}
	return &catalog.RepositoryCopy{Meta: fsm.Meta{ID: id}}
}

// scrubState distinguishes a new scrub from the last one in the job's id.
func scrubState(h *catalog.RepositoryCopy) string { return fmt.Sprint(h.ScrubbedAt, h.TriedAt) }

// unexplained reports whether a storage has lost more data than its scrubs explain.
func unexplained(v *fsm.View, storage string) bool {
	n, ok := v.Nodes.Get(storage)
	if !ok || n.Capacity.Lost == 0 {
		return false
	}

	var known int64
	for _, h := range v.RepositoryCopies.Walk("lost", false, nil) {
		if h.Storage == storage {
			known += h.Lost
		}
	}

	return n.Capacity.Lost > known
}
