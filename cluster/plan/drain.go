package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/fsm/traffic"
)

// Drain returns the plan that marks draining nodes as drained once they have nothing left. [Assign] moves
// their data away, and their running work and transfers are completed. reports may be nil.
func Drain(reports traffic.Reports) Func {
	return func(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
		for n := range v.Nodes.All() {
			switch {
			case n.Drained || !v.IsDrained(n, table.At(now)):
			case reports.Through(v, n).IsIdle():
				cmds = append(cmds, &command.DrainNode{ID: n.ID})
			default:
				next = now.Add(time.Second) // the end of a transfer doesn't change the state
			}
		}

		return cmds, next
	}
}
