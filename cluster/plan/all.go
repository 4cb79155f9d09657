package plan

import (
	"hash/fnv"
	"time"

	"bcm/fsm"
)

// Func is a plan. It returns the commands that are needed now, and when to call it again if the
// state does not change earlier. The zero time means that only a change can require commands.
type Func = func(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time)

// All returns new plans by name. The log names the plan of each command. Call it once per term,
// since some plans remember what they have seen.
func All() map[string]Func { return AllWithMaxPause(maxJobRetryPause) }

// AllWithMaxPause is like [All], but repeats interrupted runs and failed copies after at most
// maxPause.
func AllWithMaxPause(maxPause time.Duration) map[string]Func {
	return map[string]Func{
		"assign":   incrementalAssign(),
		"balance":  occasionalBalance(),
		"bin":      binPlan.incremental(),
		"certify":  Certify,
		"clients":  MoveClients,
		"copy":     copyPlan(maxPause).incremental(),
		"divide":   Divide,
		"drain":    Drain(nil),
		"elect":    Elect,
		"expire":   drillExpiryPlan.incremental(),
		"fail":     Fail,
		"gate":     gatePlan.incremental(),
		"gossip":   Gossip,
		"maintain": combine(maintainPlan.incremental(), drillPlan.incremental()),
		"move":     Move,
		"place":    incrementalPlace(maxPause),
		"prove":    provePlan.incremental(),
		"repair":   Repair,
		"retain":   retainPlan.incremental(),
		"schedule": schedulePlan.incremental(),
		"scrub":    incrementalScrub(),
		"sync":     Sync,
		"turns":    occasionalTurns(),
		"volumes":  volumePlan.incremental(),
	}
}

// hash distributes ids evenly.
func hash(id string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(id))
	return h.Sum64()
}

// earlier returns the earlier of two times. Zero means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() {
		return b
	}
	if !b.IsZero() && b.Before(a) {
		return b
	}

	return a
}
