package heartbeat

import (
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
)

const (
	probeAfter      = 10 * time.Second // since a storage was last reached
	reachedFor      = 30 * time.Second // how long a successful probe counts
	unreachableTime = 15 * time.Second // of failed probes, in which every node has had its turn
	// probersPerInterval limits how many nodes a manager asks at once. One success is enough for all.
	probersPerInterval = 8
	maxProbeError      = 300
)

// reachability has the results of the probes of storages.
type reachability struct {
	mu       sync.Mutex
	storages map[string]*reach      // those that are online, by id
	due      []fsm.Peer             // storages that nobody has reached lately; replaced, never modified
	asked    int                    // nodes that have got due in this interval
	news     map[probeKey]probeNews // reported to this manager, for its heartbeats
}

// reach is what is known about one address of a storage.
type reach struct {
	address                string
	reachedAt              time.Time
	failingSince, failedAt time.Time // zero after a success
	failure                fsm.AddressProbe
}

type probeKey struct {
	storage string
	reached bool
}

type probeNews struct {
	fsm.AddressProbe
	at time.Time
}

// refresh finds the storages that are due, and returns the results for a heartbeat. It forgets a
// storage that is not online or has another address.
func (r *reachability) refresh(v *fsm.View, now time.Time) (news []fsm.AddressProbe) {
	r.mu.Lock()
	defer r.mu.Unlock()

	online := make(map[string]*reach, len(r.storages))
	r.due, r.asked = nil, 0
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if !n.Up() || n.Addresses.Storage == "" {
			continue
		}

		known := r.storages[n.ID]
		if known == nil || known.address != n.Addresses.Storage {
			known = &reach{address: n.Addresses.Storage}
		}

		online[n.ID] = known
		if now.Sub(known.reachedAt) >= probeAfter {
			r.due = append(r.due, fsm.Peer{ID: n.ID, Address: known.address})
		}
	}

	r.storages = online
	maps.DeleteFunc(r.news, func(_ probeKey, p probeNews) bool { return now.Sub(p.at) > repeatContactsFor })
	for _, p := range r.news {
		news = append(news, p.AddressProbe)
	}

	return news
}

// record stores results. Local ones are passed on to the other managers.
func (r *reachability) record(probes []fsm.AddressProbe, now time.Time, local bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, p := range probes {
		known := r.storages[p.Storage]
		if known == nil || known.address != p.Address || p.Node == p.Storage {
			continue
		}

		if p.Error == "" {
			*known = reach{address: p.Address, reachedAt: now}
		} else {
			if now.Sub(known.failedAt) > reachedFor {
				known.failingSince = now
			}
			known.failedAt, known.failure = now, p
		}

		if local {
			r.news[probeKey{p.Storage, p.Error == ""}] = probeNews{p, now}
		}
	}
}

// ProbesFor returns the storages whose addresses a node should try now.
func (s *State) ProbesFor(node string) []fsm.Peer {
	v, r := s.cfg.CurrentView(), &s.reach
	r.mu.Lock()
	defer r.mu.Unlock()

	if len(r.due) == 0 || r.asked >= probersPerInterval && node != s.cfg.ID {
		return nil
	}

	n, ok := v.Nodes.Get(node)
	if !ok || !n.MayProbe() {
		return nil
	}

	r.asked++
	return slices.DeleteFunc(slices.Clone(r.due), func(p fsm.Peer) bool { return p.ID == node })
}

// RecordProbe records what a node has found. It ignores nodes that are never asked.
func (s *State) RecordProbe(node string, p fsm.AddressProbe) {
	n, ok := s.cfg.CurrentView().Nodes.Get(node)
	if ok && n.MayProbe() {
		p.Node, p.Error = node, fsm.Truncate(p.Error, maxProbeError)
		s.reach.record([]fsm.AddressProbe{p}, time.Now(), true)
	}
}

// Reach says whether another node has lately connected to a storage. If all have failed for a while,
// it returns the last failure. With neither, nothing is known yet.
func (s *State) Reach(storage string, now time.Time) (reached bool, failure *fsm.AddressProbe) {
	s.reach.mu.Lock()
	defer s.reach.mu.Unlock()

	known := s.reach.storages[storage]
	switch {
	case known == nil:
		return false, nil
	case now.Sub(known.reachedAt) < reachedFor:
		return true, nil
	case now.Sub(known.failedAt) < reachedFor && known.failedAt.Sub(known.failingSince) >= unreachableTime:
		return false, new(known.failure)
	}

	return false, nil
}
