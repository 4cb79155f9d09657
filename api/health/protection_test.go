package health_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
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
			env := resttest.Populated(t)
			failed := fsm.Outcome{Status: fsm.Failed, Error: "no route to host"}
			env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: failed})
			env.Must(t, "user:admin", c.change...)

			items, _ := env.Want(t, 200, "GET", "/v1/protection?sort=newest_backup_at", "")["items"].([]any)
			row, _ := items[0].(map[string]any)
			failure, _ := row["failure"].(map[string]any)

			got := fmt.Sprintf("%.19v %v %v", row["newest_backup_at"], failure["task"], failure["backup"])
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// protected returns the protection of each client as status and reason, worst first.
func protected(t testing.TB, env *resttest.Env, query string) (says []string, counts map[string]any) {
	t.Helper()
	out := env.Want(t, 200, "GET", "/v1/protection"+query, "")
	for _, row := range out["items"].([]any) {
		row, _ := row.(map[string]any)
		says = append(says, strings.TrimSpace(fmt.Sprint(row["client"], " ", row["status"], ": ", row["reason"])))
	}

	counts, _ = out["by_status"].(map[string]any)
	return says, counts
}

// The populated env has a client c1 with a nightly task and one good backup, made at noon.
func TestProtection(t *testing.T) {
	age := func(d time.Duration) *command.UpdateTask {
		return &command.UpdateTask{ID: "t1", TaskOptionsChange: fsm.TaskOptionsChange{MaxAge: &d}}
	}
	none := ""
	for name, c := range map[string]struct {
		do   []fsm.Command
		then time.Duration
		want string
	}{
		"a good backup":   {then: 0, want: "protected:"},
		"one missed slot": {then: 30 * time.Hour, want: "protected:"},
		"two missed slots": {
			then: 40 * time.Hour,
			want: "overdue: The newest good backup of files is from 2026-03-01 12:00 UTC. " +
				"A newer one was due by 2026-03-03 01:30 UTC.",
		},
		"younger than the maximum age": {
			do:   []fsm.Command{age(50 * time.Hour)},
			then: 40 * time.Hour,
			want: "protected:",
		},
		"older than the maximum age": {
			do:   []fsm.Command{age(time.Hour)},
			then: 2 * time.Hour,
			want: "overdue: The newest good backup of files is from " +
				"2026-03-01 12:00 UTC. A newer one was due by 2026-03-01 13:00 UTC.",
		},
		"no schedule": {
			do:   []fsm.Command{&command.UpdateTask{ID: "t1", Schedule: &none}},
			then: 0,
			want: "unscheduled: No schedule starts files.",
		},
		"no schedule, but a maximum age": {
			do:   []fsm.Command{age(time.Hour), &command.UpdateTask{ID: "t1", Schedule: &none}},
			then: 0,
			want: "protected:",
		},
		"a paused schedule": {
			do:   []fsm.Command{&command.UpdateSchedule{ID: "s1", Paused: new(true)}},
			then: 0,
			want: "unscheduled: Nothing starts files, because its schedule nightly is paused.",
		},
		"a disabled task": {
			do:   []fsm.Command{&command.UpdateTask{ID: "t1", Enabled: new(bool)}},
			then: 0,
			want: "unscheduled: Nothing starts files, because it is disabled.",
		},
		"the only backup was deleted": {
			do:   []fsm.Command{&command.DeleteBackup{ID: "b1", Job: "forget"}},
			then: 0,
			want: "unprotected: All its backups were deleted.",
		},
		"no second copy": {
			do:   []fsm.Command{&command.UpdateClient{ID: "cl1", Copies: new(2)}},
			then: 0,
			want: "at_risk: Only 1 of 2 copies can be used.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := resttest.Populated(t)
			env.Must(t, "user:admin", &command.CancelBackup{ID: "b2"})
			reads(fsm.VerifyJob, "b1", "")(t, env) // gives b1 its proof
			env.Must(t, "user:admin", c.do...)
			env.Tick(c.then)

			got, _ := protected(t, env, "")
			if len(got) != 1 || got[0] != "c1 "+c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// A client without a task is judged by its newest backup, as long as that can be restored.
func TestProtectionWithoutTask(t *testing.T) {
	env := resttest.Populated(t)
	reads(fsm.VerifyJob, "b1", "")(t, env) // gives b1 its proof
	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"enabled":false}`)
	expect := func(status, backedUpAt string) {
		t.Helper()
		items, _ := env.Want(t, 200, "GET", "/v1/protection", "")["items"].([]any)
		row, _ := items[0].(map[string]any)
		if row["status"] != status || !strings.HasPrefix(fmt.Sprint(row["backed_up_at"]), backedUpAt) {
			t.Errorf("%v, want %s with a backup from %s", row, status, backedUpAt)
		}
	}

	expect("unscheduled", "2026-03-01T12:00:00")
	env.Must(t, "user:admin", &command.CreateJob{ID: "v1", Kind: fsm.VerifyJob, Repository: "r1"})
	env.Must(t, "plan:place", &command.AssignJob{ID: "v1", From: fsm.Queued, Node: "n1"})
	env.Must(t, "node:n1", &command.FinishJob{
		ID:      "v1",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-1"}},
	})

	expect("unprotected", "<nil>")
}

func TestProtectionFollowsStorageAndDrills(t *testing.T) {
	env := resttest.Populated(t)
	reads(fsm.VerifyJob, "b1", "")(t, env) // gives b1 its proof
	expect := func(want string) {
		t.Helper()
		if got, _ := protected(t, env, ""); got[0] != "c1 "+want {
			t.Errorf("%q, want %q", got, want)
		}
	}

	env.StartJob(t, "d1", &command.CreateJob{Kind: fsm.DrillJob})
	env.Must(t, "node:n1", &command.FinishJob{
		ID:      "d1",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "differs"},
	})

	expect("at_risk: The last restore drill of files failed.")
	env.FinishDrill(t, "d2", nil)
	expect("protected:")
	env.Must(t, "plan:fail", &command.MarkNode{ID: "n2", From: fsm.Online, To: fsm.Offline})
	expect("unprotected: Its data can't be restored now, because storage-1 is offline.")
}

// A new task is fine until its first backup is due.
func TestProtectionOfNewTasks(t *testing.T) {
	env := resttest.Populated(t)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"db-1"}`)
	env.Want(t, 201, "POST", "/v1/tasks",
		`{"name":"dump","client":"db-1","source":{"paths":["/var/db"]},"schedule":"nightly"}`)

	got, _ := protected(t, env, "?q=db-1")
	if len(got) != 1 || got[0] != "db-1 new: The first backup of dump is due by 2026-03-03 01:30 UTC." {
		t.Errorf("got %q, want 1 of them and got[0] %q",
			got, "db-1 new: The first backup of dump is due by 2026-03-03 01:30 UTC.")
	}

	env.StartBackup(t, "first", "dump")
	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      "first",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no such host"},
	})

	for _, schedule := range []string{"", "nightly"} {
		env.Want(t, 200, "PATCH", "/v1/tasks/dump", `{"schedule":"`+schedule+`"}`)

		const want = "db-1 unprotected: dump has no backup yet: the last attempt failed at "
		got, _ = protected(t, env, "?q=db-1")
		if len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("with the schedule %q: got %q, want one that begins with %q", schedule, got, want)
		}
	}

	env.Tick(40 * time.Hour)
	got, _ = protected(t, env, "?q=db-1")
	if len(got) != 1 ||
		got[0] != "db-1 unprotected: dump has no backup that can be restored. One was due by 2026-03-03 01:30 UTC." {
		t.Errorf("got %q, want 1 of them and got[0] %q",
			got, "db-1 unprotected: dump has no backup that can be restored. One was due by 2026-03-03 01:30 UTC.")
	}
}

// The list has the worst clients first, can be filtered, and counts all clients.
func TestProtectionList(t *testing.T) {
	env := resttest.Populated(t)
	reads(fsm.VerifyJob, "b1", "")(t, env) // gives b1 its proof
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"db-1"}`)
	got, counts := protected(t, env, "")
	switch {
	case len(got) != 2:
		t.Errorf("got %q, want a length of 2", got)
	case got[0] != "db-1 unprotected: No task backs it up.":
		t.Errorf("got[0] = %q, want %q", got[0], "db-1 unprotected: No task backs it up.")
	case got[1] != "c1 protected:":
		t.Errorf("got[1] = %q, want %q", got[1], "c1 protected:")
	}

	switch {
	case counts["unprotected"] != 1.0:
		t.Errorf("counts.unprotected = %v, want 1", counts["unprotected"])
	case counts["protected"] != 1.0:
		t.Errorf("counts.protected = %v, want 1", counts["protected"])
	case counts["overdue"] != 0.0:
		t.Errorf("counts.overdue = %v, want 0", counts["overdue"])
	}

	got, counts = protected(t, env, "?status=protected")
	if len(got) != 1 || counts["unprotected"] != 1.0 {
		t.Errorf("got %q, %v, want 1 of them and counts.unprotected 1", got, counts)
	}

	env.Want(t, 422, "GET", "/v1/protection?status=fine", "")
	metrics := env.Ask(t, "GET", "/metrics", "").Body.String()
	if !strings.Contains(metrics, `bcm_backup_overdue_timestamp_seconds{client="c1",task="files"} 1.77250`) {
		t.Error("the metrics lack the time at which the backup is too old")
	}
}

// BenchmarkProtection reads the first page of 10,000 clients with a task each.
func BenchmarkProtection(b *testing.B) {
	env := resttest.Populated(b)
	var cmds []fsm.Command
	for i := range 10_000 {
		name := fmt.Sprintf("web-%05d", i)
		cmds = append(
			cmds,
			&command.CreateClient{
				ID:         name,
				Name:       name,
				Repository: fsm.NewRepository{ID: "r-" + name, Password: []byte("x")},
			},
			&command.CreateTask{
				ID:       "t-" + name,
				Name:     name,
				Client:   name,
				Source:   fsm.Source{Paths: []string{"/srv"}},
				Schedule: "nightly",
			},
		)
	}

	env.ApplyMany(b, cmds)
	for b.Loop() {
		env.Ask(b, "GET", "/v1/protection?limit=100", "")
	}
}
