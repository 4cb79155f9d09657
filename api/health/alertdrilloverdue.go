package health

import (
	"cmp"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// checkOverdueChecks reports tasks whose check should have had a result by now.
func (a *collector) checkOverdueChecks(last LastResults) {
	open := make(map[string]*fsm.Job) // by task: a running drill, or else the newest one that waits
	for _, index := range []string{"waiting", "active"} {
		for _, j := range a.View.Jobs.Walk(index, false, nil) {
			if j.Checked != nil {
				open[j.Checked.Task] = j
			}
		}
	}

	for t := range a.View.Tasks.All() {
		k := TaskResults{t.Client, t.ID}
		if t.Drill.Script != "" && last.NewestGood[t.ID] != nil && last.UnrunChecks[k] == nil && a.Sees(t) {
			drilled := max(t.CreatedAt, last.DrillSucceeded[k], fsm.ValueOf(last.Drills[k]).FinishedAt)
			a.checkOverdueCheck(t, drilled, open[t.ID])
		}
	}
}

// checkOverdueCheck goes by the age of the last result, so that it notices any cause. It reports a drill that
// can't start sooner. open may be nil.
func (a *collector) checkOverdueCheck(t *fsm.Task, drilled table.Time, open *fsm.Job) {
	if open != nil && open.Status.Live() {
		return // it has a time limit, and run_stalled watches its restore
	}

	every := a.View.Maintenance().DrillEvery
	isPast := func(at table.Time, grace time.Duration) bool {
		return at.Add(min(grace, cmp.Or(every, grace))) < table.At(a.Now)
	}

	p := problem{
		severity: warning,
		kind:     alerttype.DrillCheckNotRun,
		impact:   ImpactOther,
		object:   model.ObjectOf(a.View.Tasks.Name(), t.ID, t.Name),
		since:    drilled.Add(every),
		harm:     "The backups of task " + t.Name + " are not tested",
		cause:    "No drill has had a result since " + a.formatTime(drilled),
		nextStep: "Start a drill",
		command:  "bcm backup drill " + advice.Quote(t.Name),
		action:   postAction("Start drill", fsm.BackupsRun, "/v1/backups/"+t.Name+"/drill", nil),
	}
	isOverdue := every > 0 && isPast(p.since, fsm.Day)

	if open != nil && open.CreatedAt >= drilled {
		w := placement.JobWait(a.View, open)
		if !isOverdue && w.Text != "" && !w.InTurn {
			isOverdue, p.since = isPast(open.CreatedAt, lastingQueue), open.CreatedAt
		}

		p.cause, p.causes = withReason("Its drill waits", w.Text), a.outagesOf(w.Node)
		p.nextStep = "Fix the cause, and the drill starts by itself. Or give the task another drill node, and start one"
	}

	if isOverdue {
		a.add(p)
	}
}
