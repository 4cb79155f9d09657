package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// Jobs of moves that one server runs at once. Clients without a server are in a hurry.
const (
	maxMoveChanges   = 8
	maxMoveBackups   = 2
	maxRescueBackups = 16
)

// MoveClients takes the moves of clients between SEP sesam servers from one job to the next.
func MoveClients(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	type queue struct {
		server   string
		isBackup bool
	}

	running := make(map[queue]int)
	for _, m := range v.ClientMoves.Walk("open", false, nil) {
		if j, ok := v.Jobs.Get(m.Job); ok {
			running[queue{j.Server, j.Kind == fsm.LaunchJob}]++
		}
	}

	for _, m := range v.ClientMoves.Walk("open", false, nil) {
		step := sesamclient.NextOf(v.Tables, m)
		q := queue{step.Server, step.Do == fsm.BackUpTask}

		switch {
		case sesamclient.Settle(v.Tables, m, table.At(now)) != nil:
			cmds = append(cmds, &command.ContinueClientMove{ID: m.ID})
		case m.Job != "" || step.Do == "":
		case m.RetryAt > table.At(now) && m.RetryAt.Time().Sub(now) < time.Hour: // else the clock was set back
			next = earlier(next, m.RetryAt.Time())
		case running[q] < moveLimit(m, q.isBackup):
			running[q]++
			cmds = append(cmds, &command.ContinueClientMove{ID: m.ID})
		}
	}

	return cmds, next
}

func moveLimit(m *fsm.ClientMove, isBackup bool) int {
	switch {
	case !isBackup:
		return maxMoveChanges
	case m.Rescue:
		return maxRescueBackups
	}

	return maxMoveBackups
}
