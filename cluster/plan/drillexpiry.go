package plan

import (
	"cmp"
	"iter"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

const (
	maxDrillWait = 7 * fsm.Day
)

// drillExpiryPlan cancels drills that have waited too long, because they keep their backups from deletion.
var drillExpiryPlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] {
		return func(yield func(string) bool) {
			for _, j := range v.Jobs.Walk("waiting", false, nil) {
				if !yield(j.ID) {
					return
				}
			}
		}
	},
	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		return v.Maintenance() == old.Maintenance() &&
			eachChange(old.Jobs, v.Jobs, func(before, after *fsm.Job) { touch(cmp.Or(after, before).ID) })
	},
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		return func(id string) ([]fsm.Command, time.Time) {
			j, ok := v.Jobs.Get(id)
			if !ok || j.Kind != fsm.DrillJob || !j.Status.Waits() {
				return nil, time.Time{}
			}

			wait := maxDrillWait
			if strings.HasPrefix(j.By, "plan:") { // the next scheduled drill takes its place
				wait = cmp.Or(v.Maintenance().DrillEvery, wait)
			}
			if end := j.UpdatedAt.Add(wait).Time(); now.Before(end) {
				return nil, end
			}

			return []fsm.Command{&command.CancelJob{ID: j.ID, IfIndex: j.Index}}, time.Time{}
		}
	},
}
