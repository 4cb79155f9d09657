package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Drain marks draining nodes as drained once they have nothing left. [Assign] moves their data
// away, and their running work is completed.
func Drain(v *fsm.View, _ time.Time) (cmds []fsm.Command, next time.Time) {
	for n := range v.Nodes.All() {
		if n.Mode == fsm.Draining && !n.Drained && v.Drained(n) {
			cmds = append(cmds, &command.DrainNode{ID: n.ID})
		}
	}

	return cmds, time.Time{}
}
