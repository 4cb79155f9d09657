package api

import (
	"fmt"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// The populated env has a client c1 with the task "files", its good backup b1 and its running
// backup b2.
func TestProtectionNamesNewestBackupAndFailure(t *testing.T) {
	for name, c := range map[string]struct {
		change []fsm.Command
		want   string
	}{
		"an older backup of the task": {want: "2026-03-01T12:00:00 files b2"},
		"another task without a backup": {
			change: []fsm.Command{&command.CreateTask{
				ID:     "t9",
				Name:   "dump",
				Client: "cl1",
				Source: fsm.Source{Paths: []string{"/db"}},
			}},
			want: "2026-03-01T12:00:00 files b2",
		},
		"a backup of a disabled task": {
			change: []fsm.Command{&command.UpdateTask{ID: "t1", Enabled: new(false)}},
			want:   "2026-03-01T12:00:00 <nil> <nil>",
		},
		"no good backup": {
			change: []fsm.Command{&command.DeleteBackup{ID: "b1", Job: "forget"}},
			want:   "<nil> files b2",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPopulatedEnv(t)
			failed := fsm.Outcome{Status: fsm.Failed, Error: "no route to host"}
			w.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: failed})
			w.Must(t, "user:admin", c.change...)

			items, _ := w.want(t, 200, "GET", "/v1/protection?sort=newest_backup_at", "")["items"].([]any)
			row, _ := items[0].(map[string]any)
			failure, _ := row["failure"].(map[string]any)

			got := fmt.Sprintf("%.19v %v %v", row["newest_backup_at"], failure["task"], failure["backup"])
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
