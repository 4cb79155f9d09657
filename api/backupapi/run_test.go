package backupapi_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"bcm/api/backupapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// The log of a backup contains its attempts with node and reason, its result, and its
// warnings.
func TestBackupLog(t *testing.T) {
	env := resttest.New(t)
	env.Admit(t, "n1", "backup-1", fsm.RoleBackupManager)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c1"}`)
	env.Must(t, "user:admin", &command.CreateBackup{
		ID:     "b1",
		Client: "c1",
		Source: &fsm.Source{Paths: []string{"/srv"}},
	})

	env.Must(t, "plan:place", &command.AssignBackup{ID: "b1", From: fsm.Queued, Node: "n1"})
	env.Must(t, "node:n1", &command.StartBackup{ID: "b1", Attempt: 1})
	env.Must(t, "plan:fail", &command.InterruptBackup{ID: "b1", Attempt: 1, Reason: "node backup-1 is offline"})
	env.Must(t, "plan:place", &command.AssignBackup{
		ID:      "b1",
		From:    fsm.Interrupted,
		Attempt: 1,
		Node:    "m1",
	})

	env.Must(t, "node:m1", &command.StartBackup{ID: "b1", Attempt: 2})
	env.Must(t, "node:m1", &command.FinishBackup{
		ID:      "b1",
		Attempt: 2,
		Outcome: fsm.Outcome{
			Status:   fsm.Warning,
			Snapshot: "s",
			Stats:    fsm.Stats{Files: 20, Warnings: 3},
			Warnings: []string{"/srv/a: gone", "/srv/b: denied"},
		},
	})

	want := []string{
		"info queued by user:admin",
		"info assigned: attempt 1 on node backup-1",
		"info started by node:backup-1",
		"warning interrupted: node backup-1 is offline",
		"info assigned: attempt 2 on node manager-1",
		"info started by node:manager-1",
		"warning warning, reported by node:manager-1",
		"warning /srv/a: gone",
		"warning /srv/b: denied",
		"warning 1 warnings are not kept here; the log of node manager-1 has them",
	}
	if got := logOf(t, env, "b1"); !slices.Equal(got, want) {
		t.Errorf("the log is\n%s\nnot\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}

	env.RunBackup(t, "b2", fsm.Failed)
	if got := logOf(t, env, "b2"); !slices.Contains(got, "error failed, reported by node:manager-1") {
		t.Errorf("log of a failed backup: got %q, want %q in it", got, "error failed, reported by node:manager-1")
	}

	env.Want(t, 404, "GET", "/v1/backups/nope/log", "")
}

// logOf returns the lines of a backup's log as level and text.
func logOf(t *testing.T, env *resttest.Env, id string) (says []string) {
	t.Helper()
	var out backupapi.Lines
	rec := env.Ask(t, "GET", "/v1/backups/"+id+"/log", "")
	err := json.Unmarshal(rec.Body.Bytes(), &out)
	if err != nil || rec.Code != 200 {
		t.Fatalf("got %d %s, want no error and status 200", rec.Code, rec.Body)
	}

	for i, l := range out.Items {
		if i > 0 && l.At.Before(out.Items[i-1].At) {
			t.Errorf("line %d is older than the previous one", i)
		}
		says = append(says, l.Level+" "+l.Text)
	}

	return says
}
