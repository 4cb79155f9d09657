package sesamapi_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Lists contain the objects of servers in addition to the cluster's own. A user who exists in
// both places is listed once.
func TestListsIncludeServerObjects(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	s, _ := v.Servers.Get("v1")
	by := "node:" + s.Monitor
	env.Must(
		t,
		by,
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerClient,
			Complete: true,
			Objects:  []fsm.Observed{{Name: "far-away", Remote: "3"}},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerTask,
			Complete: true,
			Objects: []fsm.Observed{{
				Name:      "Backup of it",
				Parent:    "far-away",
				State:     "succeeded",
				Schedules: []string{"LATER", "EVENING", "ODD"},
				Facts:     fsm.Facts{Enabled: true},
			}},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerSchedule,
			Complete: true,
			Objects: []fsm.Observed{
				{
					Name:     "EVENING",
					Zone:     "Europe/Berlin",
					Calendar: []calendar.Rule{{Weekdays: []string{"sat"}, At: []string{"22:00"}}},
					Facts:    fsm.Facts{Enabled: true},
				},
				{
					Name:     "LATER",
					Zone:     "Europe/Berlin",
					Calendar: []calendar.Rule{{Weekdays: []string{"sat"}, At: []string{"23:00"}}},
				},
				{Name: "ODD", Calendar: []calendar.Rule{{At: []string{"late"}}}, Facts: fsm.Facts{Enabled: true}},
			},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerGroup,
			Complete: true,
			Objects:  []fsm.Observed{{Name: "Tape", Facts: fsm.Facts{Enabled: true}}},
		},
	)

	env.AddServer(t, "v2", "sesam-2")
	for path, names := range map[string][]string{
		"/v1/clients":                        {"c1", "far-away"},
		"/v1/clients?origin=cluster":         {"c1"},
		"/v1/clients?origin=sesam-1":         {"far-away"},
		"/v1/clients?q=far":                  {"far-away"},
		"/v1/tasks?origin=sesam-1":           {"Backup of it"},
		"/v1/tasks?schedule=EVENING":         {"Backup of it"},
		"/v1/tasks?schedule=LATER":           {"Backup of it"}, // this task has several schedules
		"/v1/tasks?schedule=nightly":         {"files"},
		"/v1/schedules?sort=-name":           {"ODD", "nightly", "LATER", "EVENING"},
		"/v1/groups?origin=v1":               {"Tape"},
		"/v1/users?origin=sesam-1":           {"ada", "local"}, // ada is also a user of the cluster
		"/v1/users?enabled=true&q=local":     {"local"},
		"/v1/users?q=ada&sort=origin":        {"ada"},
		"/v1/clients?limit=1":                {"c1"},
		"/v1/tasks?enabled=false":            {},
		"/v1/clients?origin=sesam-2&q=far":   {},
		"/v1/schedules?origin=v1&limit=1000": {"EVENING", "LATER", "ODD"},
	} {
		items, _ := env.Want(t, 200, "GET", path, "")["items"].([]any)
		var got []string
		for _, item := range items {
			row, _ := item.(map[string]any)
			got = append(got, row["name"].(string))
		}

		if len(got) != len(names) {
			t.Errorf("%s: %v, want %v", path, got, names)
			continue
		}

		for i := range names {
			if got[i] != names[i] {
				t.Errorf("%s: %v, want %v", path, got, names)
			}
		}
	}

	if p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/clients?origin=nowhere", "")); p.Status != 422 {
		t.Errorf("unknown origin: got %+v, want status 422", p)
	}

	id := fsm.RemoteObjectID("v1", fsm.ServerClient, "far-away")
	row := env.Want(t, 200, "GET", "/v1/clients/"+id, "")
	switch {
	case row["origin"] != "sesam-1":
		t.Errorf("row.origin = %v, want sesam-1", row["origin"])
	case row["stale"] != nil:
		t.Errorf("row.stale = %v, want nil", row["stale"])
	case row["seen_at"] == nil:
		t.Error("row.seen_at is nil, want a value")
	}

	for path, name := range map[string]string{
		"tasks/" + fsm.RemoteObjectID("v1", fsm.ServerTask, "Backup of it"):    "Backup of it",
		"schedules/" + fsm.RemoteObjectID("v1", fsm.ServerSchedule, "EVENING"): "EVENING",
		"groups/" + fsm.RemoteObjectID("v1", fsm.ServerGroup, "Tape"):          "Tape",
		"groups/Tape": "Tape",
		"users/local": "local",
	} {
		row := env.Want(t, 200, "GET", "/v1/"+path, "")
		switch {
		case row["name"] != name:
			t.Errorf("%s: row.name = %v, want %q", path, row["name"], name)
		case row["origin"] != "sesam-1":
			t.Errorf("%s: row.origin = %v, want sesam-1", path, row["origin"])
		case row["seen_at"] == nil:
			t.Errorf("%s: row.seen_at is nil, want a value", path)
		}
	}

	for name, when := range map[string]string{"EVENING": "[map[at:[22:00] weekdays:[sat]]]", "ODD": "[]"} {
		row := env.Want(t, 200, "GET", "/v1/schedules/"+fsm.RemoteObjectID("v1", fsm.ServerSchedule, name), "")
		known := when != "[]"
		if fmt.Sprint(row["calendar"]) != when || (row["next_at"] != nil) != known {
			t.Errorf("schedule %s: calendar %v, next start %v", name, row["calendar"], row["next_at"])
		} else if row["tasks"] != 1.0 {
			t.Errorf("schedule %s has %v tasks, want 1", name, row["tasks"])
		}
	}

	ada := env.Want(t, 200, "GET", "/v1/users/ada", "")
	origins, _ := ada["origins"].([]any)
	switch {
	case len(origins) != 3:
		t.Errorf("a user of the cluster and of servers: origins = %v, want a length of 3", origins)
	case origins[0] != "cluster":
		t.Errorf("a user of the cluster and of servers: origins[0] = %v, want cluster", origins[0])
	case ada["origin"] != "cluster":
		t.Errorf("a user of the cluster and of servers: ada.origin = %v, want cluster", ada["origin"])
	}

	env.Must(t, by, &command.ObserveServer{ID: "v1", Error: "no route to host"})
	if row := env.Want(t, 200, "GET", "/v1/clients/"+id, ""); row["stale"] != true {
		t.Errorf("a client of an unreachable server is not stale: got %v, want stale true", row)
	}
	if p := resttest.ProblemIn(t, env.Ask(t, "PATCH", "/v1/clients/"+id, `{"name":"x"}`)); p.Status != 422 {
		t.Errorf("an object of a server was changed: got %+v, want status 422", p)
	}
}

// Users can be filtered by their synchronisation state with managed servers.
func TestFilterUsersBySyncState(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.AddServer(t, "v2", "sesam-2")
	found := func(query, wanted string) {
		t.Helper()
		items, _ := env.Want(t, 200, "GET", "/v1/users?sort=name&"+query, "")["items"].([]any)
		var got []string
		for _, item := range items {
			row, _ := item.(map[string]any)
			got = append(got, fmt.Sprint(row["name"], " ", row["sync"]))
		}

		if is := strings.Join(got, ", "); is != wanted {
			t.Errorf("%s: %s, want %s", query, is, wanted)
		}
	}

	found("", "ada standalone, admin standalone, bob standalone, local standalone")
	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed","take_over":false}`)
	env.Want(t, 200, "PATCH", "/v1/users/bob", `{"groups":["Operators"]}`)
	found("sync=drift", "ada drift, admin drift, bob drift, local drift")
	has := func(name, fullName string, enabled bool, groups ...string) fsm.Observed {
		return fsm.Observed{Name: name, Facts: fsm.Facts{Enabled: enabled, Comment: fullName, Groups: groups}}
	}

	env.Must(t, "node:"+resttest.MonitorOf(t, env, "v1"), &command.ObserveObjects{
		Server:   "v1",
		Kind:     fsm.ServerUser,
		Complete: true,
		Objects: []fsm.Observed{
			has("ada", "Ada Lovelace", true, "OPERATOR"),
			has("bob", "", true),
			has("admin", "", true, "SUPERUSER"),
			has("local", "", false),
		},
	})

	found("", "ada drift, admin drift, bob drift, local in-step") // a namesake is not the user's account
	for _, name := range []string{"ada", "admin", "bob"} {
		env.Decide(t, fsm.ServerUser, "v1", name, false)
	}

	found("", "ada drift, admin in-step, bob drift, local in-step") // sesam-2 has an ada too
	env.Decide(t, fsm.ServerUser, "v2", "ada", true)
	found("", "ada in-step, admin in-step, bob drift, local in-step")
	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"password":"a new long password"}`)
	found("sync=waiting", "ada waiting")
	found("sync=waiting&sync=drift", "ada waiting, bob drift")
	found("sync=in-step&origin=cluster", "admin in-step")

	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/users?sync=drifted", ""))
	if p.Status != 422 || !strings.Contains(p.Detail, "in-step, waiting, drift, standalone") {
		t.Errorf("unknown state: got %+v, want status 422 and %q in Detail", p, "in-step, waiting, drift, standalone")
	}
}

// The list of backups contains those of the cluster and those of servers, each once,
// regardless of who started them.
func TestBackupsIncludeThoseOfServers(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.AddServer(t, "v2", "sesam-2")
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	s, _ := v.Servers.Get("v1")
	by := "node:" + s.Monitor
	at := func(minute int) table.Time { return table.At(time.Date(2026, 1, 1, 0, minute, 0, 0, time.UTC)) }
	result := func(id, state string, minute int) fsm.Observed {
		return fsm.Observed{
			Name:   id,
			Remote: id,
			Parent: "far",
			State:  state,
			At:     at(minute),
			Facts:  fsm.Facts{Comment: "the message"},
			Doc:    []byte(`{"dataSize":4096,"stopTime":1767225900000}`),
		}
	}

	env.Must(
		t,
		by,
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerClient,
			Complete: true,
			Objects:  []fsm.Observed{{Name: "far-away"}, {Name: "c1"}},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerTask,
			Complete: true,
			Objects: []fsm.Observed{{Name: "far", Parent: "far-away", Facts: fsm.Facts{Enabled: true}},
				{Name: "near", Parent: "c1"}, {Name: "files", Parent: "c1"}, {Name: "both"}},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerDatastore,
			Complete: true,
			Objects:  []fsm.Observed{{Name: "Disk"}},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerResult,
			Complete: true,
			Objects:  []fsm.Observed{result("SV1", "succeeded", 1), result("SV2", "failed", 2)},
		},
	)

	env.Must(t, "node:"+resttest.MonitorOf(t, env, "v2"), &command.ObserveObjects{
		Server:   "v2",
		Kind:     fsm.ServerTask,
		Complete: true,
		Objects:  []fsm.Observed{{Name: "both"}},
	})

	made := env.Want(t, 201, "POST", "/v1/backups", `{"task":"far","level":"incremental"}`)
	id, _ := made["id"].(string)
	switch {
	case made["status"] != "queued":
		t.Errorf("backup started on a server: made.status = %v, want queued", made["status"])
	case made["origin"] != "sesam-1":
		t.Errorf("backup started on a server: made.origin = %v, want sesam-1", made["origin"])
	case made["task"] != "far":
		t.Errorf("backup started on a server: made.task = %v, want far", made["task"])
	case made["client"] != "far-away":
		t.Errorf("backup started on a server: made.client = %v, want far-away", made["client"])
	case made["level"] != "incremental":
		t.Errorf("backup started on a server: made.level = %v, want incremental", made["level"])
	}

	for body, status := range map[string]int{
		`{"task":"far"}`:                 409, // it is already running
		`{"task":"both"}`:                409, // two servers have a task with this name
		`{"task":"nowhere"}`:             404,
		`{"task":"near","level":"half"}`: 422,
	} {
		if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/backups", body)); p.Status != status {
			t.Errorf("%s: got %+v, want status %v", body, p, status)
		}
	}

	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/backups", `{"task":"files"}`))
	if !strings.Contains(p.Detail, "as backup b2") {
		t.Errorf("a task that the cluster has, too: got %+v, want %q in Detail", p, "as backup b2")
	}

	env.Must(t, "plan:sync", &command.AssignJob{ID: id, From: fsm.Queued, Node: s.Monitor})
	env.Must(t, by, &command.StartJob{ID: id, Attempt: 1},
		&command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerResult,
			Objects: []fsm.Observed{result("SV3", "running", 3)},
		})

	ids := func(path string) (all []string) {
		items, _ := env.Want(t, 200, "GET", path, "")["items"].([]any)
		for _, item := range items {
			row, _ := item.(map[string]any)
			all = append(all, fmt.Sprint(row["snapshot"], " ", row["status"]))
		}

		return all
	}

	for path, n := range map[string]int{
		"tasks?client=c1":                 1,
		"tasks?client=c1&origin=sesam-1":  2,
		"tasks?client=c1&origin=cluster":  1,
		"tasks?client=cl1&origin=sesam-1": 0,
	} {
		if items, _ := env.Want(t, 200, "GET", "/v1/"+path, "")["items"].([]any); len(items) != n {
			t.Errorf("%s: %d tasks, want %d", path, len(items), n)
		}
	}

	here := "/v1/backups?origin=sesam-1&sort=started_at"
	if got := fmt.Sprint(ids(here)); got != "[SV1 succeeded SV2 failed  running]" {
		t.Errorf("while the backup runs: got %v, want %q", got, "[SV1 succeeded SV2 failed  running]")
	}

	env.Must(
		t,
		by,
		&command.FinishJob{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{
				Status:   fsm.Succeeded,
				Error:    "saveset SV3: successful",
				Snapshot: "SV3",
				Stats:    fsm.Stats{Bytes: 7},
			},
		},
		&command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerResult,
			Objects: []fsm.Observed{result("SV3", "succeeded", 3)},
		},
	)

	if got := fmt.Sprint(ids(here)); got != "[SV1 succeeded SV2 failed SV3 succeeded]" {
		t.Errorf("after the backup has finished: got %v, want %q", got, "[SV1 succeeded SV2 failed SV3 succeeded]")
	}

	row := env.Want(t, 200, "GET", "/v1/backups/"+id, "")
	for field, want := range map[string]string{"status": "succeeded", "snapshot": "SV3", "node": "sesam-1"} {
		if row[field] != want {
			t.Errorf("the finished backup by its first id: %s = %v, want %s", field, row[field], want)
		}
	}

	if row["error"] != "" && row["error"] != nil {
		t.Errorf("the finished backup has the error %v, want none", row["error"])
	}

	job := env.Want(t, 200, "GET", "/v1/jobs/"+id, "")
	switch {
	case job["error"] != nil:
		t.Errorf("the job of the backup: job.error = %v, want nil", job["error"])
	case job["task"] != "far":
		t.Errorf("the job of the backup: job.task = %v, want far", job["task"])
	case job["server"] != "sesam-1":
		t.Errorf("the job of the backup: job.server = %v, want sesam-1", job["server"])
	}

	row = env.Want(t, 200, "GET", "/v1/backups/"+fsm.RemoteObjectID("v1", fsm.ServerResult, "SV2"), "")
	stats, _ := row["stats"].(map[string]any)
	switch {
	case stats["bytes"] != 4096.0:
		t.Errorf("a backup of the server: stats.bytes = %v, want 4096", stats["bytes"])
	case row["error"] != "the message":
		t.Errorf("a backup of the server: row.error = %v, want %q", row["error"], "the message")
	case row["finished_at"] != "2026-01-01T00:05:00Z":
		t.Errorf("a backup of the server: row.finished_at = %v, want 2026-01-01T00:05:00Z", row["finished_at"])
	}

	for path, n := range map[string]int{
		"/v1/backups?origin=cluster":          2,
		"/v1/backups":                         5,
		"/v1/backups?task=far":                3,
		"/v1/backups?client=far-away":         3,
		"/v1/backups?task=sesam-1/far":        3,
		"/v1/backups?client=sesam-1/far-away": 3,
		"/v1/backups?status=failed":           1,
		"/v1/backups?node=sesam-1&q=far":      3,
		"/v1/repositories?origin=sesam-1":     1,
		"/v1/backups?origin=sesam-2":          0,
	} {
		if got := env.Want(t, 200, "GET", path, "")["total"]; got != float64(n) {
			t.Errorf("%s: %v rows, want %d", path, got, n)
		}
	}
}

// A user or group of several servers is listed once, and the filter finds it by each of them.
func TestOriginsOfUsersAndGroups(t *testing.T) {
	env := resttest.Populated(t)
	for _, server := range []string{"v1", "v2"} {
		env.AddServer(t, server, strings.Replace(server, "v", "sesam-", 1))
		s, _ := env.Current().Servers.Get(server)
		env.Must(
			t,
			"node:"+s.Monitor,
			&command.ObserveObjects{
				Server:   server,
				Kind:     fsm.ServerGroup,
				Complete: true,
				Objects:  []fsm.Observed{{Name: "Both"}},
			},
			&command.ObserveObjects{
				Server:   server,
				Kind:     fsm.ServerUser,
				Complete: true,
				Objects:  []fsm.Observed{{Name: "both", Facts: fsm.Facts{Groups: []string{"Both"}}}, {Name: "ada"}},
			},
		)
	}

	for _, path := range []string{
		"users?origin=sesam-1&q=both", "users?origin=sesam-2&q=both", "users?group=Both", "groups?origin=sesam-1",
		"groups?origin=sesam-2",
	} {
		items, _ := env.Want(t, 200, "GET", "/v1/"+path, "")["items"].([]any)
		if len(items) != 1 || !strings.Contains(fmt.Sprint(items), "origins:[sesam-1 sesam-2]") {
			t.Errorf("%s: %v", path, items)
		}
	}
}
