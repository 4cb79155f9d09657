package plan

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// repairPatience is how long a repair waits for jobs that can't start.
const repairPatience = time.Minute

// Repair takes each running repair to its next step when the jobs of the present one have ended. It skips jobs
// that wait for something other than their turn.
func Repair(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time) {
	for _, r := range v.Repositories.Walk("repairing", false, nil) {
		cmd := &command.ContinueRepair{Repository: r.ID, ID: r.Repair.ID, From: r.Repair.Step}
		busy, changedAt := false, table.Time(0)
		for _, id := range r.Repair.Jobs {
			j, ok := v.Jobs.Get(id)
			if !ok {
				continue
			}

			changedAt = max(changedAt, j.UpdatedAt)
			w := placement.JobWait(v, j)
			if j.Status.Waits() && w.Text != "" && !w.InTurn && (w.Node != "" || !isBusy(v, j)) {
				cmd.Skipped = append(cmd.Skipped, w.Text)
			} else {
				busy = busy || !j.Status.Ended()
			}
		}

		switch until := changedAt.Add(repairPatience).Time(); {
		case busy:
		case len(cmd.Skipped) > 0 && until.After(now):
			next = earlier(next, until)
		default:
			cmds = append(cmds, cmd)
		}
	}

	return cmds, next
}

// isBusy reports whether another job of the same volume is running, which may be what a job waits for.
func isBusy(v *fsm.View, j *fsm.Job) bool {
	for other := range v.Jobs.By("open", j.Repository) {
		if other.Status.Live() {
			return true
		}
	}

	return false
}
