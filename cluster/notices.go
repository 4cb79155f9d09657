package cluster

import (
	"context"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
	"bcm/pki"
)

const (
	sightingLasts = time.Minute // after the last call

	// minDistrust is how long agents must keep rejecting a manager. An agent of this cluster does so once if it
	// expects another manager at the address.
	minDistrust = 5 * time.Second
)

// sightings has the callers that this manager has lately refused, one of each kind.
type sightings struct {
	mu     sync.Mutex
	byKind map[fsm.NoticeKind]sighting
}

type sighting struct {
	caller      string
	first, last time.Time
}

// record notes a call, and reports whether it begins a sighting.
func (s *sightings) record(kind fsm.NoticeKind, caller string) (begins bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	seen, now := s.byKind[kind], time.Now()
	caller = fsm.Truncate(caller, fsm.MaxLocationBytes)
	if begins = now.Sub(seen.last) > sightingLasts; begins {
		seen.first = now
	}

	if caller == seen.caller || now.Sub(seen.last) > sightingLasts/2 { // callers must not take turns in the log
		s.byKind[kind] = sighting{caller, seen.first, now}
	}

	return begins
}

func (s *sightings) forget(kind fsm.NoticeKind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byKind, kind)
}

// caller returns who has called for at least so long and still does, or "".
func (s *sightings) caller(kind fsm.NoticeKind, atLeast time.Duration) string {
	s.mu.Lock()
	defer s.mu.Unlock()

	seen := s.byKind[kind]
	if time.Since(seen.last) > sightingLasts || seen.last.Sub(seen.first) < atLeast {
		return ""
	}

	return seen.caller
}

// reportNotices keeps the notices about this manager up to date until ctx ends.
func (n *Node) reportNotices(ctx context.Context) {
	for started := time.Now(); backoff.Sleep(ctx, time.Second) == nil; {
		if n.changedNotice(n.state.Now(), started) == nil {
			continue
		}

		v, err := n.View(ctx, fsm.Linearizable()) // the local state may lack a new secret, or all backups
		if err != nil {
			continue
		}

		if cmd := n.changedNotice(v, started); cmd != nil {
			if _, err := n.Apply(ctx, "system:notice", cmd); err != nil {
				n.log.Debug("cannot record a notice", "kind", cmd.Kind, "error", err)
			}
		}
	}
}

// changedNotice returns the command for one notice that differs from what this manager sees, or nil.
func (n *Node) changedNotice(v *fsm.View, started time.Time) *command.SetNotice {
	self, ok := v.Nodes.Get(n.cfg.ID)
	if !ok {
		return nil
	}

	for kind, detail := range map[fsm.NoticeKind]string{
		fsm.NoticeSecondProcess:  n.sightings.caller(fsm.NoticeSecondProcess, 0),
		fsm.NoticeEarlierCluster: n.earlierNode(v, self),
		fsm.NoticeUnknownSecret:  unknownSecret(v, n.cfg.Secret),
		fsm.NoticeShortTimeouts:  shortTimeout(n.cfg.LeaderLease, v.Nodes.Len()),
	} {
		isAboutCaller := kind == fsm.NoticeSecondProcess || kind == fsm.NoticeEarlierCluster
		mayStillCall := detail == "" && isAboutCaller && time.Since(started) < sightingLasts
		if detail != self.Notices[kind].Detail && !mayStillCall {
			return &command.SetNotice{ID: self.ID, Kind: kind, Detail: detail}
		}
	}

	return nil
}

// earlierNode returns the address of an agent that expects another cluster here, or "". Such a caller proves
// nothing, so only a cluster that is not in use yet begins to report it.
func (n *Node) earlierNode(v *fsm.View, self *fsm.Node) string {
	_, reported := self.Notices[fsm.NoticeEarlierCluster]
	if !reported && (v.Backups.Len() > 0 || v.Servers.Len() > 0 || n.hasTroubledAgent(v)) {
		n.sightings.forget(fsm.NoticeEarlierCluster)
	}

	return n.sightings.caller(fsm.NoticeEarlierCluster, minDistrust)
}

// hasTroubledAgent reports whether an agent of this cluster may be the one that rejects the managers.
func (n *Node) hasTroubledAgent(v *fsm.View) bool {
	for own := range v.Nodes.All() {
		limit := usualSilence
		if own.Has(fsm.RoleClient) {
			limit += fsm.ClientPollTimeout
		}

		if !own.Has(fsm.RoleManager) && time.Since(n.heartbeats.LastSeen(own.ID)) > limit {
			return true
		}
	}

	return len(n.WrongClocks()) > 0
}

// unknownSecret returns the id of a secret that the cluster doesn't know, or "". It still knows a revoked one.
func unknownSecret(v *fsm.View, secret pki.Token) string {
	known, ok := v.Tokens.Get(secret.ID)
	if ok && pki.EqualHash(known.Hash, secret.Hash()) {
		return ""
	}

	return secret.ID
}

// shortTimeout returns raft's shortest timeout if it is too short for the size of the grid, or "". With thousands of
// connections, a busy manager can pause for longer, and an election would only add to the load.
func shortTimeout(lease time.Duration, nodes int) string {
	const manyNodes, needed = 2000, 5 * time.Second

	if nodes <= manyNodes || lease >= needed {
		return ""
	}

	return lease.String() // the other two can't be shorter
}
