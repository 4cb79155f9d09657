package api_test

import (
	"net/http"
	"strings"
	"testing"

	"bcm/api/problem"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// asOperator returns the header of a new member of Operators, who have data:write but not backups:delete.
func asOperator(t *testing.T, env *resttest.Env) []string {
	t.Helper()
	env.Must(t, "system:test", &command.CreateUser{ID: "u-olga", Name: "olga", Groups: []string{fsm.Operators}})

	return []string{"Authorization", "Bearer " + env.SpeaksFor(t, "u-olga")}
}

func TestRetentionDeletesOnlyWithTheRight(t *testing.T) {
	const bulk = `{"items":[{"task":"mail","change":{"retention":{"last":1}}}]}`

	for name, c := range map[string]struct {
		path, body string
		deletes    bool
	}{
		"shorter":                {"/v1/tasks/mail", `{"retention":{"last":1}}`, true},
		"among many":             {"/v1/tasks", bulk, true},
		"another rule":           {"/v1/tasks/mail", `{"retention":{"last":1,"yearly":2}}`, true},
		"another time zone":      {"/v1/schedules/weekly", `{"zone":"Asia/Tokyo"}`, true},
		"longer":                 {"/v1/tasks/mail", `{"retention":{"last":9,"yearly":10}}`, false},
		"shorter, but enough":    {"/v1/tasks/mail", `{"retention":{"last":1,"yearly":8}}`, false},
		"a zone with equal days": {"/v1/schedules/weekly", `{"zone":"Europe/London"}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			env := envWithoutApprovals(t)
			env.Must(t, "user:admin", &command.ProtectBackup{ID: "t2-0", Pinned: new(false)},
				&command.UpdateTask{ID: "t2", Retention: &fsm.Retention{Last: 1, Yearly: 10}})
			for _, k := range fsm.ApplyRetention(fsm.Retention{Last: 1, Yearly: 10}, env.Current().GoodBackups("t2"),
				env.Clock().UTC().Location(), env.Current().At) {
				if !k.Keep {
					env.Must(t, "plan:retain", &command.DeleteBackup{ID: k.Backup.ID})
				}
			}

			operator := asOperator(t, env)
			before := env.Current().Index
			got := env.Ask(t, "PATCH", c.path, c.body, operator...)
			if !c.deletes {
				if got.Code != http.StatusOK {
					t.Errorf("got %d %s, want a success", got.Code, got.Body)
				}
				return
			}
			if got.Code != http.StatusForbidden || !strings.Contains(got.Body.String(), "backups:delete") {
				t.Errorf("got %d %s, want a refusal for the missing right", got.Code, got.Body)
			}

			asked := env.Ask(t, "PATCH", c.path, c.body, problem.KeepBackupsHeader, "true")
			if asked.Code != http.StatusConflict || !strings.Contains(asked.Body.String(), "to the bin") {
				t.Errorf("got %d %s, want a refusal that counts the backups", asked.Code, asked.Body)
			}

			task, _ := env.Current().Tasks.Get("t2")
			if schedule, _ := env.Current().Schedules.Get("s2"); max(task.Index, schedule.Index) > before {
				t.Errorf("got %+v and %+v, want no change", task, schedule)
			}

			env.Want(t, http.StatusOK, "PATCH", c.path, c.body)
		})
	}
}

func TestGrantDeletesOnlyWithTheRight(t *testing.T) {
	env := envWithoutApprovals(t)
	operator := asOperator(t, env)
	env.Must(t, "user:admin", &command.ChangeSettings{Approval: new(true)})

	id := env.Ask(t, "PATCH", "/v1/tasks/mail", `{"retention":{"last":1}}`).Header().Get("Bcm-Approval")
	got := env.Ask(t, "POST", "/v1/approvals/"+id+"/grant", "", operator...)
	if got.Code != http.StatusForbidden || !strings.Contains(got.Body.String(), "backups:delete") {
		t.Errorf("got %d %s, want a refusal for the missing right", got.Code, got.Body)
	}
}
