package health_test

import (
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestOverdueChecks(t *testing.T) {
	patches := func(path, body string) step {
		return func(t *testing.T, env *resttest.Env) { env.Want(t, 200, "PATCH", path, body) }
	}
	passes := func(t *testing.T, env *resttest.Env) {
		env.FinishDrill(t, "d2", func(r *fsm.Report) { r.Check = &fsm.CheckReport{Result: fsm.CheckPassed} })
	}

	queues := applies("plan:maintain", &command.CreateJob{ID: "d1", Kind: fsm.DrillJob, Backup: "b1"})
	cancels := applies("user:admin", &command.CancelJob{ID: "d1"})
	starts := applies("plan:place", &command.AssignJob{ID: "d1", From: fsm.Queued, Node: "n1"})
	drains := patches("/v1/nodes/n1", `{"mode":"draining"}`)
	hours := waits(2 * time.Hour)
	days := waits(9 * fsm.Day)
	every := func(d string) step { return patches("/v1/settings", `{"maintenance":{"drill_every":"`+d+`"}}`) }

	for name, c := range map[string]struct {
		steps []step
		cause string // "" for no alert
	}{
		"draining":        {[]step{drains, queues, hours}, "Its drill waits: "},
		"just queued":     {[]step{drains, queues, waits(time.Minute)}, ""},
		"each minute":     {[]step{every("1m"), drains, queues, waits(61 * time.Second)}, "Its drill waits: "},
		"no storage":      {[]step{patches("/v1/nodes/n2", `{"mode":"maintenance"}`), queues, hours}, "drill waits: "},
		"replaced":        {[]step{drains, days, queues}, "Its drill waits: "},
		"cancelled":       {[]step{queues, cancels, days}, "No drill has had a result"},
		"not due":         {[]step{waits(7 * fsm.Day)}, ""},
		"running":         {[]step{days, queues, starts}, ""},
		"another passes":  {[]step{queues, days, passes, drains, hours}, ""},
		"drills are off":  {[]step{every("0s"), days}, ""},
		"without a check": {[]step{patches("/v1/tasks/files", `{"drill_check":""}`), days}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			env := newProvedEnv(t)
			env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"drill_check":"true","drill_node":"n1"}`)
			env.Mentions(t, "/v1/nodes/n1/impact", `"drill_tasks":["files"]`, true)
			for _, step := range c.steps {
				step(t, env)
			}

			env.Mentions(t, "/v1/alerts", "drill_check_not_run", c.cause != "")
			env.Mentions(t, "/v1/alerts", c.cause, true)
		})
	}
}
