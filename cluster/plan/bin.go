package plan

import (
	"cmp"
	"iter"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

const crowdedBin = 2 * fsm.RoutineBatch

// binPlan deletes the backups for good whose time in the bin is over, unless they are pinned or held.
var binPlan = objectPlan{
	objectIDs: func(v *fsm.View, _ time.Time) iter.Seq[string] {
		return func(yield func(string) bool) {
			for _, b := range v.Backups.Walk("bin", false, nil) {
				if !yield(b.ID) {
					return
				}
			}
		}
	},
	reportChanged: func(old, v *fsm.View, touch func(string)) bool {
		return v.Epoch() == old.Epoch() &&
			eachChange(old.Backups, v.Backups, func(before, after *fsm.Backup) { touch(cmp.Or(after, before).ID) })
	},
	newDecider: func(v *fsm.View, now time.Time) decideFunc {
		return func(id string) ([]fsm.Command, time.Time) {
			b, ok := v.Backups.Get(id)
			if !ok || b.Bin == nil || b.Pinned {
				return nil, time.Time{}
			}

			until := max(v.BinUntil(b), fsm.ValueOf(b.Hold).Until).Time()
			if v.Backups.Count("bin", b.Repository) > crowdedBin { // so that one job removes many
				step := min(b.Bin.Keep/crowdedBin, time.Hour)
				until = until.Truncate(step).Add(step)
			}
			if now.Before(until) {
				return nil, until
			}

			if v.RestoreUsing(b) != nil {
				return nil, now.Add(time.Hour)
			}

			return []fsm.Command{&command.EmptyBin{IDs: []string{id}}}, time.Time{}
		}
	},
}
