package health_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// problems returns the alerts without the notice that no passphrase for state copies is set.
func problems(t *testing.T, env *resttest.Env) []string {
	t.Helper()
	return fsm.Without(env.Alerts(t), []string{"notice no_state_copies"})
}

// Each problem raises one alert, which disappears when the problem is solved.
func TestAlerts(t *testing.T) {
	env := resttest.New(t)
	env.ThreeManagers(1)
	env.Admit(t, "n1", "backup-1", fsm.RoleBackupManager)
	env.Admit(t, "n2", "storage-1", fsm.RoleStorage)

	expect := func(what string, want ...string) {
		t.Helper()
		if got := problems(t, env); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}

	expect("all is well")
	env.ThreeManagers(0)
	expect("a manager is lost", "critical no_failure_tolerance")
	env.ThreeManagers(1)
	env.ThreeManagers(0)
	env.ClusterStatus.Members[2].Damaged = true
	expect("the state of a manager is not that of the others", "critical no_failure_tolerance",
		"critical state_differs manager-3")
	env.ClusterStatus.Members[0].Healthy = true
	env.ClusterStatus.Members[1].Healthy = true
	expect("it is why no other may be lost", "critical state_differs manager-3")

	env.ClusterStatus.Members[2] = backend.Member{
		ID:    "m3",
		Name:  "manager-3",
		Voter: true,
		Full:  "the disk is full",
	}

	expect("a disk is full", "critical manager_disk_full manager-3")
	env.ClusterStatus.Members[2] = backend.Member{
		ID:    "m3",
		Name:  "manager-3",
		Voter: true,
		Low:   "the disk has 300 MiB free",
	}

	expect("a manager is lost, and its disk was low", "critical no_failure_tolerance",
		"warning manager_disk_low manager-3")
	env.ThreeManagers(0)
	env.Mu.Lock()
	env.ClusterStatus.Leader = ""
	env.Mu.Unlock()
	expect("no leader", "critical no_leader")
	env.Mu.Lock()
	env.ClusterStatus.Leader = "m1"
	env.ClusterStatus.Members = env.ClusterStatus.Members[:1]
	env.Mu.Unlock()
	expect("one manager", "warning single_manager")
	env.ThreeManagers(1)

	env.Must(t, "plan:fail", &command.MarkNode{ID: "n1", From: fsm.Online, To: fsm.Offline})
	expect("a node is offline", "critical node_offline backup-1")
	env.Want(t, 200, "PATCH", "/v1/nodes/n1", `{"mode":"maintenance"}`)
	expect("a node in maintenance")
	env.Tick(-time.Hour)
	expect("the state has a time in the future", "critical clock_ahead")
	env.Tick(time.Hour)

	env.Must(t, "plan:fail", &command.MarkNode{
		ID:     "n2",
		From:   fsm.Online,
		To:     fsm.Degraded,
		Reason: "disk",
	})

	env.Must(t, "node:n2", &command.ReportNode{
		ID:          "n2",
		Version:     "test",
		Understands: fsm.Version,
		Capacity: fsm.Capacity{
			Total:     100,
			Free:      100,
			Files:     1000,
			FreeFiles: 50,
		},
	})

	said := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
	if !strings.Contains(said, "storage-1 has 50 free inodes left of 1000") {
		t.Errorf("no alert for few free inodes: got %s, want %q in it",
			said, "storage-1 has 50 free inodes left of 1000")
	}

	env.Must(t, "node:n2", &command.ReportNode{
		ID:          "n2",
		Version:     "test",
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: 100, Used: 91, Free: 9},
	})

	expect("a nearly full storage", "warning node_degraded storage-1", "warning storage_nearly_full storage-1")
	env.Tick(22 * time.Hour)
	expect("a certificate was not renewed", "warning certificate_ends storage-1",
		"warning node_degraded storage-1", "warning storage_nearly_full storage-1")
	env.Tick(2 * time.Hour)
	expect("the certificate has expired", "critical certificate_ended storage-1",
		"warning node_degraded storage-1", "warning storage_nearly_full storage-1",
		"warning node_in_maintenance backup-1")
}

// A task has an alert when its last backup failed or its schedule was missed.
func TestAlertsOfTasks(t *testing.T) {
	env := resttest.New(t)
	env.ThreeManagers(1)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c1"}`)
	env.Want(t, 201, "POST", "/v1/schedules", `{"name":"hourly","cron":"0 * * * *"}`)
	env.Want(t, 201, "POST", "/v1/tasks",
		`{"name":"web","client":"c1","source":{"paths":["/srv"]},"schedule":"hourly"}`)
	missing := 0

	run := func(id string, status fsm.Status) {
		t.Helper()
		env.Must(t, "user:admin", &command.CreateBackup{ID: id, Task: "web"})
		env.Must(t, "plan:place", &command.AssignBackup{ID: id, From: fsm.Queued, Node: "m1"})
		env.Must(t, "node:m1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{
				Status:   status,
				Snapshot: "s",
				Stats:    fsm.Stats{Files: 9},
				Error:    "no space",
				Missing:  missing,
			},
		})
	}

	expect := func(what string, want ...string) {
		t.Helper()
		if got := problems(t, env); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}

	expect("a new task")
	env.Tick(time.Hour + time.Minute)
	expect("one missed run")
	env.Tick(time.Hour)
	expect("two missed runs", "critical backup_overdue web")
	run("b1", fsm.Failed)
	expect("a backup failed, too", "critical backup_failed web", "critical backup_overdue web")
	run("b2", fsm.Warning)
	expect("a successful backup")
	missing = 1
	run("half", fsm.Warning)
	expect("a source path was missing", "warning source_missing web")
	missing = 0
	env.Must(t, "user:admin", &command.CreateBackup{ID: "unread", Task: "web"})
	env.Must(t, "plan:place", &command.AssignBackup{ID: "unread", From: fsm.Queued, Node: "m1"})

	env.Must(t, "node:m1", &command.FinishBackup{
		ID:      "unread",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:      fsm.Warning,
			Snapshot:    "s",
			Stats:       fsm.Stats{Files: 9},
			AllWarnings: &fsm.PackedWarnings{Missing: 7, Paths: []string{"home/ada", "home/bob"}},
		},
	})

	expect("a folder could not be read", "warning files_unread web")
	said := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
	if !strings.Contains(said, "manager-1 could not read: home/ada, home/bob and 5 more") {
		t.Errorf("no alert for unreadable folders: got %s, want %q in it",
			said, "manager-1 could not read: home/ada, home/bob and 5 more")
	}

	run("b3", fsm.Failed)
	expect("the last backup failed", "critical backup_failed web")
	first := failingSince(t, env)
	env.Tick(10 * time.Minute)
	run("b4", fsm.Failed)
	if got := failingSince(t, env); !got.Equal(first) {
		t.Errorf("got an alert since %v after another attempt, want since %v", got, first)
	}

	env.Want(t, 204, "DELETE", "/v1/backups/b3", "")
	env.Want(t, 204, "DELETE", "/v1/backups/b4", "")
	expect("the failed backup was deleted")
	env.Tick(3 * time.Hour)
	env.Want(t, 200, "PATCH", "/v1/tasks/web", `{"enabled":false}`)
	expect("a disabled task", "warning task_stopped web")

	env.Must(t, "user:admin", &command.CreateGroup{ID: "g", Name: "blind"},
		&command.CreateUser{
			ID:       "u-blind",
			Name:     "blind",
			Groups:   []string{"blind"},
			Password: resttest.AdminHash(),
		})

	env.Want(t, 200, "PATCH", "/v1/tasks/web", `{"enabled":true}`)
	expect("the task was enabled again", "critical backup_overdue web")
	if got := env.Alerts(t, "Authorization", "Bearer "+env.SpeaksFor(t, "u-blind")); len(got) != 0 {
		t.Errorf("a user without rights sees %q", got)
	}
}

// failingSince returns the start of the first alert.
func failingSince(t *testing.T, env *resttest.Env) time.Time {
	t.Helper()

	var alerts struct{ Items []struct{ Since time.Time } }
	if err := json.Unmarshal(env.Ask(t, "GET", "/v1/alerts", "").Body.Bytes(), &alerts); err != nil {
		t.Fatal(err)
	}

	return alerts.Items[0].Since
}

// Backups that a verification found damaged have an alert until they are deleted or a later
// verification succeeds.
func TestAlertsOfDamage(t *testing.T) {
	env := resttest.Populated(t)
	verify := func(id string, status fsm.Status, hit ...string) {
		t.Helper()
		env.Must(t, "user:admin", &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Repository: "r1"})
		env.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "n1"})
		env.Must(t, "node:n1", &command.FinishJob{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: status, Error: "damaged", DamagedSnapshots: hit},
		})
	}

	expect := func(what string, want bool) {
		t.Helper()
		if got := slices.Contains(env.Alerts(t), "critical backups_damaged c1"); got != want {
			t.Errorf("%s: got %v, want %v", what, env.Alerts(t), want)
		}
	}

	expect("nothing was verified", false)
	verify("v1", fsm.Failed, "snap-1", "snap-of-nothing-known")
	expect("damage", true)
	body := env.Ask(t, "GET", "/v1/verifications/v1", "").Body.String()
	if !strings.Contains(body, `"damaged_backups":["b1"]`) {
		t.Errorf("got %s, want %q in it", body, `"damaged_backups":["b1"]`)
	}

	verify("v2", fsm.Succeeded)
	expect("a later verification succeeded", false)
	verify("v3", fsm.Failed, "snap-1")
	expect("damage again", true)
	env.Must(t, "user:admin", &command.DeleteBackup{ID: "b1", Job: "d1"})
	expect("the damaged backup was deleted", false)
}

// Missing, failed or differing copies and damaged storages have alerts until they are
// repaired.
func TestAlertsOfCopies(t *testing.T) {
	env := resttest.Populated(t)
	env.Admit(t, "s9", "storage-9", fsm.RoleStorage)
	a, _ := env.State.Now().Assignments.Get("cl1")
	r, _ := env.State.Now().Repositories.Get("r1")

	env.Must(t, "plan:assign", &command.PutAssignment{
		Client:   "cl1",
		From:     a.Index,
		Managers: a.Managers,
		Storages: append(slices.Clone(r.Storages), "s9"),
	})

	trim := fsm.TrimBounded
	finish := func(id string, kind fsm.JobKind, out fsm.Outcome) {
		t.Helper()
		job := command.CreateJob{
			ID:         id,
			Kind:       kind,
			Repository: "r1",
			Node:       "s9",
		}
		if kind == fsm.CopyJob {
			job.Storage, job.Trim = r.Storages[0], trim
		}

		env.Must(t, "plan:copy", &job)
		env.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "s9"})
		env.Must(t, "node:s9", &command.FinishJob{ID: id, Attempt: 1, Outcome: out})
	}

	wrong := func() (kinds []string) {
		for _, line := range env.Alerts(t) {
			for _, kind := range []string{"copy_", "storage_damaged", "storage_fills_up"} {
				if strings.Contains(line, kind) {
					kinds = append(kinds, strings.Join(strings.Fields(line)[:2], " "))
				}
			}
		}

		return kinds
	}

	expect := func(what string, want ...string) {
		t.Helper()
		if got := wrong(); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", what, got, want)
		}
	}

	two := 2
	env.Must(t, "user:admin", &command.UpdateClient{ID: "cl1", Copies: &two})
	expect("a pending copy")
	env.Tick(25 * time.Hour)
	expect("an overdue copy", "warning copy_missing")
	two = 3
	env.Must(t, "user:admin", &command.UpdateClient{ID: "cl1", Copies: &two})
	expect("a copy without a suitable storage", "warning copy_missing")
	two = 2
	env.Must(t, "user:admin", &command.UpdateClient{ID: "cl1", Copies: &two})

	for i := range 3 {
		finish(fmt.Sprint("f", i), fsm.CopyJob, fsm.Outcome{Status: fsm.Failed, Error: "no room"})
	}

	expect("three failures", "warning copy_failed")
	finish("good", fsm.CopyJob, fsm.Outcome{
		Status: fsm.Succeeded,
		Copy:   &fsm.CopyReport{Blobs: 3, Extra: 9, Differing: 1},
	})

	expect("the source differs from its copy", "critical copy_differs", "warning copy_untrimmed")
	finish("better", fsm.CopyJob, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})
	expect("a successful copy")

	untrimmed := []string{"warning copy_untrimmed"}
	extra := &fsm.CopyReport{Blobs: 12, Extra: 9}
	for i, step := range []struct {
		what string
		trim fsm.Trim
		out  fsm.Outcome
		want []string
	}{
		{"a copy during a prune", fsm.TrimNone, fsm.Outcome{Status: fsm.Succeeded, Copy: extra}, nil},
		{"a refused trim", fsm.TrimBounded, fsm.Outcome{Status: fsm.Warning, Copy: extra}, untrimmed},
		{"the next copy", fsm.TrimNone, fsm.Outcome{Status: fsm.Succeeded, Copy: extra}, untrimmed},
		{"the data is back", fsm.TrimNone, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 12}}, nil},
	} {
		env.Tick(time.Minute)
		trim = step.trim
		finish(fmt.Sprint("t", i), fsm.CopyJob, step.out)
		expect(step.what, step.want...)
	}

	env.Must(t, "node:s9", &command.ReportNode{
		ID:          "s9",
		Understands: fsm.Version,
		Capacity: fsm.Capacity{
			Total:       100,
			Used:        50,
			Free:        50,
			DailyGrowth: 10,
			Lost:        2,
		},
	})

	expect("a storage that fills up and has damage", "critical storage_damaged", "warning storage_fills_up")
}
