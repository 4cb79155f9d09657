package members

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/heartbeat"
)

// Successor returns the id of the manager that should lead instead of self: the most
// up-to-date voter that is alive and can write to its disk. It returns "" if there is none.
func Successor(heartbeats *heartbeat.State, self string, servers []raft.Server, now time.Time) string {
	var candidates []raft.Server
	damaged := Damaged(heartbeats, servers)
	for _, s := range servers {
		id := string(s.ID)
		healthy := heartbeats.CanWrite(id, now) && !damaged[id]
		if s.Suffrage == raft.Voter && id != self && healthy {
			candidates = append(candidates, s)
		}
	}

	if len(candidates) == 0 {
		return ""
	}

	best := slices.MaxFunc(candidates, func(a, b raft.Server) int {
		x, _ := heartbeats.Alive(string(a.ID), now)
		y, _ := heartbeats.Alive(string(b.ID), now)
		return cmp.Compare(x.Applied, y.Applied)
	})

	return string(best.ID)
}

// Damaged returns the ids of the managers that must not lead, since their state differs from
// that of the majority.
func Damaged(heartbeats *heartbeat.State, servers []raft.Server) map[string]bool {
	var ids []string
	for _, s := range servers {
		ids = append(ids, string(s.ID))
	}
	return heartbeats.Damaged(ids)
}
