package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/fsm"
)

// An even number of voters tolerates no more failures than the odd number below it. So a single manager
// without a vote stays a spare.
//
// A vote moves to the spare in two steps: its holder loses it, and the spare fills the even group. In this
// order the majority never depends on the spare, and any leader finishes what another one began.

// ballot describes the managers for the decision about their votes.
type ballot struct {
	leader  string
	voters  []string
	working int               // voters that keep up
	lost    []string          // voters that have not kept up for longer than a restart takes
	ready   []string          // managers without a vote that have kept up for long enough
	sites   map[string]string // by manager
}

// streak says since when a manager has kept up, or has failed to.
type streak struct {
	keepsUp, votes bool
	since          time.Time
}

// observe returns the present ballot. Times count only within the term: a new leader starts them again.
func (r *memberReconciler) observe(v *fsm.View, servers []raft.Server, now time.Time) ballot {
	b := ballot{leader: r.ID, sites: make(map[string]string)}
	streaks := make(map[string]streak)

	for _, server := range servers {
		id := string(server.ID)
		if n, ok := v.Nodes.Get(id); ok {
			b.sites[id] = n.Site
		}

		s := streak{r.keepsUp(id, now), !isNonvoter(server), now}
		last, known := r.streaks[id]
		if known && last.keepsUp == s.keepsUp && last.votes == s.votes {
			s = last
		}
		streaks[id] = s

		if s.votes {
			b.voters = append(b.voters, id)
		}

		switch lasted := now.Sub(s.since); {
		case s.votes && s.keepsUp:
			b.working++
		case s.votes && lasted >= restartGrace:
			b.lost = append(b.lost, id)
		case s.keepsUp && lasted >= r.StableFor:
			b.ready = append(b.ready, id)
		}
	}

	r.streaks = streaks
	return b
}

// keepsUp reports whether a manager stores the changes of this leader in time.
func (r *memberReconciler) keepsUp(id string, now time.Time) bool {
	peer, _ := r.Heartbeats.Alive(id, now)
	current := !peer.Diverged && r.Heartbeats.KeepsUp(peer.ReceivedAt, peer.Applied)

	return id == r.ID || current && r.Heartbeats.CanWrite(id, now)
}

// nextChange returns the change that gives or takes a vote, or nil.
func (b ballot) nextChange() *groupChange {
	if len(b.ready) == 0 {
		return nil
	}

	next := slices.MinFunc(b.ready, func(x, y string) int {
		return cmp.Or(cmp.Compare(b.votesAtSiteOf(x), b.votesAtSiteOf(y)), cmp.Compare(x, y))
	})

	switch {
	case len(b.voters)%2 == 0 || len(b.ready) > 1:
		return &groupChange{addVoter, next}
	case len(b.lost) > 0 && b.working > len(b.voters)/2:
		return &groupChange{demoteVoter, b.lost[0]}
	case b.working == len(b.voters):
		return b.spreadOverSites(next)
	}

	return nil
}

// spreadOverSites frees a vote for the spare if no site has the majority afterwards. Otherwise the outage of
// one site could leave the cluster dependent on another one for good.
func (b ballot) spreadOverSites(spare string) *groupChange {
	minority := len(b.voters) / 2
	if b.sites[spare] == "" || b.votesAtSiteOf(spare) >= minority {
		return nil
	}

	for _, id := range b.voters {
		if id != b.leader && b.sites[id] != "" && b.votesAtSiteOf(id) == minority+1 {
			return &groupChange{demoteVoter, id}
		}
	}

	return nil
}

func (b ballot) votesAtSiteOf(id string) (votes int) {
	for _, voter := range b.voters {
		if b.sites[voter] == b.sites[id] {
			votes++
		}
	}

	return votes
}

// markSpares marks the members without a vote that are not about to get one.
func markSpares(members []Member) {
	voters, candidates := 0, 0
	for _, m := range members {
		if m.Voter {
			voters++
		} else if m.Healthy {
			candidates++
		}
	}

	for i, m := range members {
		members[i].Spare = !m.Voter && voters%2 == 1 && (candidates < 2 || !m.Healthy)
	}
}
