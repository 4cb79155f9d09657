package plan

import (
	"slices"
	"time"

	"bcm/fsm"
)

// These plans remember nothing. Those of [All] must make the same decisions.
var (
	Copy     = copyPlan(maxJobRetryPause).decideAll
	EmptyBin = binPlan.decideAll
	Maintain = combine(maintainPlan.decideAll, drillPlan.decideAll)
	Prove    = provePlan.decideAll
	Retain   = retainPlan.decideAll
	Schedule = schedulePlan.decideAll
	Volumes  = volumePlan.decideAll
)

func Place(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) {
	return placeWaiting(v, now, maxRunRetryPause)
}

func Scrub(v *fsm.View, now time.Time) ([]fsm.Command, time.Time) { return incrementalScrub()(v, now) }

// decideAll decides about all objects.
func (o *objectPlan) decideAll(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	decide := o.newDecider(v, now)
	for _, id := range slices.Sorted(o.objectIDs(v, now)) {
		objectCmds, again := decide(id)
		cmds, next = append(cmds, objectCmds...), earlier(next, again)
	}

	return cmds, next
}
