package machine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/clustercmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/grid"
	"bcm/fsm/options"
)

func TestClientCommands(t *testing.T) {
	repo := catalog.NewRepository{ID: "r9", Password: []byte("sealed")}
	runCases(t, []commandCase{
		{
			name: "",
			by:   "user:op",
			cmd:  &catalogcmd.CreateClient{ID: "c9", Name: "new", Repository: repo},
			code: "",
			want: []string{"+ clients/c9 name=new, repository=r9", "+ repositories/r9 name=new"},
		},
		{
			name: "sharing",
			by:   "user:op",
			cmd:  &catalogcmd.CreateClient{ID: "c9", Name: "new", Share: "web"},
			code: "",
			want: []string{"+ clients/c9 name=new, repository=r1"},
		},
		{"sharing nothing", "user:op", &catalogcmd.CreateClient{ID: "c9", Name: "new", Share: "x"}, fsm.Invalid, nil},
		{"name taken", "user:op", &catalogcmd.CreateClient{ID: "c9", Name: "web", Repository: repo}, fsm.Conflict, nil},
		{
			name: "no password",
			by:   "user:op",
			cmd:  &catalogcmd.CreateClient{ID: "c9", Name: "new", Repository: catalog.NewRepository{ID: "r9"}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "negative quota",
			by:   "user:op",
			cmd: &catalogcmd.CreateClient{
				ID:         "c9",
				Name:       "new",
				Repository: catalog.NewRepository{ID: "r9", Password: []byte("x"), Quota: -1},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "repository taken",
			by:   "user:op",
			cmd: &catalogcmd.CreateClient{
				ID:         "c9",
				Name:       "new",
				Repository: catalog.NewRepository{ID: "r1", Password: []byte("x")},
			},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "without the right",
			by:   "user:bu",
			cmd:  &catalogcmd.CreateClient{ID: "c9", Name: "new", Repository: repo},
			code: fsm.Denied,
			want: nil,
		},

		{
			name: "",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateClient{ID: "c1", Name: ptr("www"), Address: ptr("")},
			code: "",
			want: []string{"~ clients/c1 name: web → www, address: 10.1.1.1 → <nil>"},
		},
		{
			name: "placed",
			by:   "user:op",
			cmd: &catalogcmd.CreateClient{
				ID:        "c9",
				Name:      "new",
				Share:     "web",
				Copies:    2,
				Placement: fsm.Placement{Spread: "label:rack"},
			},
			code: "",
			want: []string{"+ clients/c9 copies=2, name=new, placement=map[spread:label:rack], repository=r1"},
		},
		{
			name: "too many copies",
			by:   "user:op",
			cmd: &catalogcmd.CreateClient{
				ID:     "c9",
				Name:   "new",
				Share:  "web",
				Copies: 9,
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "copies",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateClient{ID: "c1", Copies: ptr(3)},
			code: "",
			want: []string{"~ clients/c1 copies: <nil> → 3"},
		},
		{"fewer than none", "user:op", &catalogcmd.UpdateClient{ID: "c1", Copies: ptr(-1)}, fsm.Invalid, nil},
		{
			name: "spread",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: ptr("site")}},
			code: "",
			want: []string{"~ clients/c1 placement: <nil> → map[spread:site]"},
		},
		{
			name: "sites",
			by:   "user:op",
			cmd: &catalogcmd.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Managers: fsm.ConstraintChange{Sites: ptr([]string{"fra"})}},
			},
			code: "",
			want: []string{"~ clients/c1 placement: <nil> → map[managers:map[sites:[fra]]]"},
		},
		{
			name: "spread over what",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: ptr("rack")}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "spread over a label without a key",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: ptr("label:")}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "no site",
			by:   "user:op",
			cmd: &catalogcmd.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: ptr([]string{""})}},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "no label",
			by:   "user:op",
			cmd: &catalogcmd.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Storages: fsm.ConstraintChange{Labels: ptr(map[string]string{"": "x"})}},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{"name taken", "user:op", &catalogcmd.UpdateClient{ID: "c1", Name: ptr("db")}, fsm.Conflict, nil},
		{"stale", "user:op", &catalogcmd.UpdateClient{ID: "c1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &catalogcmd.UpdateClient{ID: "x"}, fsm.NotFound, nil},

		{"with tasks", "user:op", &catalogcmd.RemoveClient{ID: "c1"}, fsm.Conflict, nil},
		{"stale", "user:op", &catalogcmd.RemoveClient{ID: "c1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &catalogcmd.RemoveClient{ID: "x"}, fsm.NotFound, nil},

		{
			name: "",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateRepository{ID: "r1", Quota: ptr(int64(7)), Name: ptr("pool")},
			code: "",
			want: []string{"~ repositories/r1 name: web → pool, quota: <nil> → 7"},
		},
		{"name taken", "user:op", &catalogcmd.UpdateRepository{ID: "r1", Name: ptr("db")}, fsm.Conflict, nil},
		{"negative", "user:op", &catalogcmd.UpdateRepository{ID: "r1", Quota: ptr(int64(-1))}, fsm.Invalid, nil},
		{"stale", "user:op", &catalogcmd.UpdateRepository{ID: "r1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &catalogcmd.UpdateRepository{ID: "x"}, fsm.NotFound, nil},

		{
			name: "first",
			by:   "plan:assign",
			cmd:  &catalogcmd.PutAssignment{Client: "c2", Managers: []string{"b2"}, Storages: []string{"s2"}},
			code: "",
			want: []string{"+ assignments/c2 managers=[b2], storages=[s2]", "~ repositories/r2 storages: <nil> → [s2]"},
		},
		{
			name: "seen otherwise",
			by:   "plan:assign",
			cmd:  &catalogcmd.PutAssignment{Client: "c1", Managers: []string{"b2"}, Storages: []string{"s1"}},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "a storage twice",
			by:   "plan:assign",
			cmd:  &catalogcmd.PutAssignment{Client: "c2", Managers: []string{"b2"}, Storages: []string{"s2", "s2"}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "nodes that are not there",
			by:   "plan:assign",
			cmd:  &catalogcmd.PutAssignment{Client: "c2", Managers: []string{"x"}},
			code: fsm.NotFound,
			want: nil,
		},
		{"no such client", "plan:assign", &catalogcmd.PutAssignment{Client: "x"}, fsm.NotFound, nil},
		{"by a user", "user:root", &catalogcmd.PutAssignment{Client: "c2"}, fsm.Denied, nil},

		{
			name: "epoch",
			by:   "system:recover",
			cmd:  &clustercmd.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("2")},
			code: "",
			want: []string{"+ settings/recovery.epoch value=2"},
		},
		{
			name: "any",
			by:   "user:root",
			cmd:  &clustercmd.PutSetting{Name: "x", Value: []byte("2")},
			code: "",
			want: []string{"+ settings/x value=2"},
		},
		{
			name: "epoch that is no number",
			by:   "user:root",
			cmd:  &clustercmd.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("two")},
			code: fsm.Conflict,
			want: nil,
		},
		{"what is fixed", "user:root", &clustercmd.PutSetting{Name: fsm.CAKey}, fsm.Denied, nil},
		{"no name", "user:root", &clustercmd.PutSetting{}, fsm.Invalid, nil},
		{"without the right", "user:adm", &clustercmd.PutSetting{Name: "x"}, fsm.Denied, nil},

		{"twice", "system:init", &clustercmd.InitCluster{Cluster: "other"}, fsm.Conflict, nil},
		{"by a user", "user:root", &clustercmd.InitCluster{Cluster: "other"}, fsm.Denied, nil},
	})
}

// A repository with data moves only when all of its storages are gone for good.
func TestDataDoesNotMove(t *testing.T) {
	l := furnished(t)
	a, _ := l.view().Assignments.Get("c1")
	move := &catalogcmd.PutAssignment{
		Client:   "c1",
		From:     a.Index,
		Managers: []string{"b1"},
		Storages: []string{"s2"},
	}
	if _, err := l.try("plan:assign", move); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("data was moved: %v", err)
	}

	l.do("user:root", &gridcmd.RemoveNode{ID: "s1", Force: true})
	l.do("plan:assign", move)
}

// Copies can be added and removed. When the primary storage is lost, a remaining one
// replaces it.
func TestChangingCopies(t *testing.T) {
	l := furnished(t)
	l.join("s3", grid.RoleStorage)
	put := func(storages ...string) error {
		a, _ := l.view().Assignments.Get("c1")
		_, err := l.try("plan:assign", &catalogcmd.PutAssignment{
			Client:   "c1",
			From:     a.Index,
			Managers: []string{"b1"},
			Storages: storages,
		})

		return err
	}

	for _, storages := range [][]string{{"s1", "s2"}, {"s1", "s3"}, {"s1"}, {"s1", "s3", "s2"}} {
		if err := put(storages...); err != nil {
			t.Fatalf("to %v: %v", storages, err)
		}
		if r, _ := l.view().Repositories.Get("r1"); !slices.Equal(r.Storages, storages) {
			t.Errorf("the repository is on %v", r.Storages)
		}
	}

	for _, storages := range [][]string{{"s3", "s1"}, {"s2"}, nil} {
		if err := put(storages...); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("to %v: %v", storages, err)
		}
	}

	l.do("user:root", &gridcmd.RemoveNode{ID: "s1", Force: true})
	if err := put("s3"); err != nil {
		t.Error(err)
	}

	sound(l)
}

// A client can be removed once its backups are deleted. It can be created again under the
// same name, although its old repository still exists.
func TestClientCreatedAgain(t *testing.T) {
	l := furnished(t)
	l.do("user:bu", &catalogcmd.CancelBackup{ID: "live"}, &catalogcmd.CancelBackup{ID: "wait"})
	l.do("node:b1", &catalogcmd.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})
	l.do(
		"user:op",
		&catalogcmd.RemoveTask{ID: "t1"},
		&catalogcmd.RemoveTask{ID: "t2"},
		&catalogcmd.RemoveTask{ID: "t3"},
	)

	l.do("user:ru", &jobcmd.CancelJob{ID: "restore"})
	l.do("user:bu", &jobcmd.CancelJob{ID: "verify"})
	l.do("node:b2", &jobcmd.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})

	if _, err := l.try("user:op", &catalogcmd.RemoveClient{ID: "c1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a client with backups was removed: %v", err)
	}

	l.do(
		"user:adm",
		&catalogcmd.DeleteBackup{ID: "done", Job: "f1"},
		&catalogcmd.DeleteBackup{ID: "live", Job: "f2"},
		&catalogcmd.DeleteBackup{ID: "wait", Job: "f3"},
	)

	l.do("user:op", &catalogcmd.RemoveClient{ID: "c1"}, &catalogcmd.RemoveClient{ID: "c2"},
		&catalogcmd.CreateClient{
			ID:         "c1again",
			Name:       "web",
			Repository: catalog.NewRepository{ID: "r1again", Password: []byte("x")},
		})

	if _, ok := l.view().Repositories.Get("r2"); ok {
		t.Error("an empty repository was not removed")
	}
	r, ok := l.view().Repositories.Get("r1again")
	if !ok || r.Name != "web-r1again" {
		t.Errorf("repository %+v", r)
	}

	sound(l)
}

func TestTaskCommands(t *testing.T) {
	task := func(change func(*catalogcmd.CreateTask)) *catalogcmd.CreateTask {
		c := &catalogcmd.CreateTask{
			ID:     "t9",
			Name:   "new",
			Client: "web",
			Source: fsm.Source{Paths: []string{"/data"}},
		}
		if change != nil {
			change(c)
		}

		return c
	}

	source := func(s fsm.Source) *catalogcmd.CreateTask {
		return task(func(c *catalogcmd.CreateTask) { c.Source = s })
	}
	runCases(t, []commandCase{
		{"", "user:op", task(nil), "", []string{"+ tasks/t9 client=c1, enabled=true, last_slot="}},
		{"with all", "user:op", task(func(c *catalogcmd.CreateTask) {
			c.Client = "c2"
			c.Schedule = "nightly"
			c.Nodes = []string{"name-b1"}
			c.Level = fsm.Full
			c.Disabled = true
		}), "", []string{"+ tasks/t9 client=c2, enabled=false"}},
		{
			name: "paths are cleaned",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"/a//b/../c/"}}),
			code: "",
			want: []string{"+ tasks/t9"},
		},
		{"no client", "user:op", task(func(c *catalogcmd.CreateTask) { c.Client = "x" }), fsm.Invalid, nil},
		{"no schedule", "user:op", task(func(c *catalogcmd.CreateTask) { c.Schedule = "x" }), fsm.Invalid, nil},
		{
			name: "not a backup manager",
			by:   "user:op",
			cmd:  task(func(c *catalogcmd.CreateTask) { c.Nodes = []string{"s1"} }),
			code: fsm.Invalid,
			want: nil,
		},
		{"level", "user:op", task(func(c *catalogcmd.CreateTask) { c.Level = "some" }), fsm.Invalid, nil},
		{"retention", "user:op", task(func(c *catalogcmd.CreateTask) { c.Retention.Daily = -1 }), fsm.Invalid, nil},
		{"name taken", "user:op", task(func(c *catalogcmd.CreateTask) { c.Name = "db dump" }), fsm.Conflict, nil},
		{"no source", "user:op", source(fsm.Source{}), fsm.Invalid, nil},
		{
			name: "two sources",
			by:   "user:op",
			cmd:  source(fsm.Source{Paths: []string{"/a"}, Command: []string{"b"}, Name: "c"}),
			code: fsm.Invalid,
			want: nil,
		},
		{"a relative path", "user:op", source(fsm.Source{Paths: []string{"a"}}), fsm.Invalid, nil},
		{"paths that overlap", "user:op", source(fsm.Source{Paths: []string{"/a/b", "/a"}}), fsm.Invalid, nil},
		{"a command without a name", "user:op", source(fsm.Source{Command: []string{"b"}}), fsm.Invalid, nil},
		{"an empty command", "user:op", source(fsm.Source{Command: []string{""}, Name: "c"}), fsm.Invalid, nil},
		{
			name: "a script",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"a | b"}, Shell: true, Name: "c"}),
			code: "",
			want: []string{"+ tasks/t9"},
		},
		{
			name: "a script with arguments",
			by:   "user:op",
			cmd:  source(fsm.Source{Command: []string{"a", "b"}, Shell: true, Name: "c"}),
			code: fsm.Invalid,
			want: nil,
		},
		{"a name with a path", "user:op", source(fsm.Source{Command: []string{"b"}, Name: "../c"}), fsm.Invalid, nil},
		{"without the right", "user:ru", task(nil), fsm.Denied, nil},

		{
			name: "",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateTask{ID: "t1", Retention: &fsm.Retention{Daily: 7}},
			code: "",
			want: []string{"~ tasks/t1 retention"},
		},
		{
			name: "another schedule begins with its next slot",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateTask{ID: "t2", Schedule: ptr("nightly")},
			code: "",
			want: []string{"~ tasks/t2 last_slot: 12:00:"},
		},
		{
			name: "no schedule",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateTask{ID: "t1", Schedule: ptr("")},
			code: "",
			want: []string{"~ tasks/t1 last_slot: 12:00:"},
		},
		{
			name: "nodes",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateTask{ID: "t1", Nodes: &[]string{"b2", "b1"}},
			code: "",
			want: []string{"~ tasks/t1 nodes: <nil> → [b1 b2]"},
		},
		{"not a backup manager", "user:op", &catalogcmd.UpdateTask{ID: "t1", Nodes: &[]string{"s1"}}, fsm.Invalid, nil},
		{"stale", "user:op", &catalogcmd.UpdateTask{ID: "t1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &catalogcmd.UpdateTask{ID: "x"}, fsm.NotFound, nil},

		{"", "user:op", &catalogcmd.RemoveTask{ID: "t1"}, "", []string{"- tasks/t1"}},
		{"at work", "user:op", &catalogcmd.RemoveTask{ID: "t3"}, fsm.Conflict, nil},
		{"stale", "user:op", &catalogcmd.RemoveTask{ID: "t1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &catalogcmd.RemoveTask{ID: "x"}, fsm.NotFound, nil},
	})

	l := furnished(t)
	l.do("user:root", &gridcmd.RemoveNode{ID: "b2", Force: true})
	l.do("user:op", &catalogcmd.UpdateTask{ID: "t2", Enabled: ptr(false)}) // though its node is gone
}

func TestScheduleCommands(t *testing.T) {
	runCases(t, []commandCase{
		{
			name: "",
			by:   "user:op",
			cmd:  &catalogcmd.CreateSchedule{ID: "s9", Name: "new", Cron: "@daily"},
			code: "",
			want: []string{"+ schedules/s9 cron=@daily, enabled=true, missed=run_once, name=new, zone=UTC"},
		},
		{"no expression", "user:op", &catalogcmd.CreateSchedule{ID: "s9", Name: "new"}, fsm.Invalid, nil},
		{
			name: "rule",
			by:   "user:op",
			cmd: &catalogcmd.CreateSchedule{
				ID:     "s9",
				Name:   "new",
				Cron:   "@daily",
				Missed: "twice",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "name taken",
			by:   "user:op",
			cmd:  &catalogcmd.CreateSchedule{ID: "s9", Name: "nightly", Cron: "@daily"},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "without the right",
			by:   "user:aud",
			cmd:  &catalogcmd.CreateSchedule{ID: "s9", Name: "new", Cron: "@daily"},
			code: fsm.Denied,
			want: nil,
		},

		{
			name: "its tasks begin with the next slot",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateSchedule{ID: "nightly", Cron: ptr("@hourly")},
			code: "",
			want: []string{"~ schedules/nightly cron", "~ tasks/t1 last_slot"},
		},
		{
			name: "name",
			by:   "user:op",
			cmd:  &catalogcmd.UpdateSchedule{ID: "nightly", Name: ptr("late")},
			code: "",
			want: []string{"~ schedules/nightly name"},
		},
		{"stale", "user:op", &catalogcmd.UpdateSchedule{ID: "nightly", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &catalogcmd.UpdateSchedule{ID: "x"}, fsm.NotFound, nil},

		{"in use", "user:op", &catalogcmd.RemoveSchedule{ID: "nightly"}, fsm.Conflict, nil},
		{"stale", "user:op", &catalogcmd.RemoveSchedule{ID: "nightly", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &catalogcmd.RemoveSchedule{ID: "x"}, fsm.NotFound, nil},
	})

	l := furnished(t)
	l.do("user:op", &catalogcmd.UpdateTask{ID: "t1", Schedule: ptr("")}, &catalogcmd.RemoveSchedule{ID: "nightly"})
	sound(l)
}

func TestBackupCommands(t *testing.T) {
	src := &fsm.Source{Paths: []string{"/x"}}
	slot := startTime.Add(10 * time.Minute)
	runCases(t, []commandCase{
		{
			name: "of a task",
			by:   "user:bu",
			cmd:  &catalogcmd.CreateBackup{ID: "b9", Task: "web files"},
			code: "",
			want: []string{"+ backups/b9 attempt=0, client=c1"},
		},
		{
			name: "of a source",
			by:   "user:bu",
			cmd:  &catalogcmd.CreateBackup{ID: "b9", Client: "web", Source: src},
			code: "",
			want: []string{"+ backups/b9 attempt=0, client=c1"},
		},
		{
			name: "of a slot",
			by:   "plan:schedule",
			cmd:  &catalogcmd.CreateBackup{ID: "b9", Task: "t3", Slot: startTime.Add(4 * time.Minute)},
			code: "",
			want: []string{"+ backups/b9", "~ tasks/t3 last_slot"},
		},
		{
			name: "of a slot too far ahead",
			by:   "plan:schedule",
			cmd:  &catalogcmd.CreateBackup{ID: "b9", Task: "t1", Slot: slot},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "of a slot that has passed",
			by:   "plan:schedule",
			cmd:  &catalogcmd.CreateBackup{ID: "b9", Task: "t1", Slot: startTime},
			code: fsm.Conflict,
			want: nil,
		},
		{"at work already", "user:bu", &catalogcmd.CreateBackup{ID: "b9", Task: "t3"}, fsm.Conflict, nil},
		{"waiting already", "user:bu", &catalogcmd.CreateBackup{ID: "b9", Task: "t2"}, fsm.Conflict, nil},
		{"id taken", "user:bu", &catalogcmd.CreateBackup{ID: "done", Task: "t1"}, fsm.Conflict, nil},
		{"of nothing", "user:bu", &catalogcmd.CreateBackup{ID: "b9"}, fsm.Invalid, nil},
		{"of a client and nothing", "user:bu", &catalogcmd.CreateBackup{ID: "b9", Client: "web"}, fsm.Invalid, nil},
		{
			name: "of a task and a source",
			by:   "user:bu",
			cmd:  &catalogcmd.CreateBackup{ID: "b9", Task: "t1", Source: src},
			code: fsm.Invalid,
			want: nil,
		},
		{"no such task", "user:bu", &catalogcmd.CreateBackup{ID: "b9", Task: "x"}, fsm.NotFound, nil},
		{"no such level", "user:bu", &catalogcmd.CreateBackup{ID: "b9", Task: "t1", Level: "half"}, fsm.Invalid, nil},
		{"without the right", "user:ru", &catalogcmd.CreateBackup{ID: "b9", Task: "t1"}, fsm.Denied, nil},

		{
			name: "",
			by:   "plan:place",
			cmd: &catalogcmd.AssignBackup{
				ID:       "wait",
				From:     fsm.Queued,
				Node:     "b2",
				Storages: []string{"s1"},
			},
			code: "",
			want: []string{"~ backups/wait attempt: 0 → 1", "~ repositories/r2 filled"},
		},
		{
			name: "seen otherwise",
			by:   "plan:place",
			cmd:  &catalogcmd.AssignBackup{ID: "wait", From: fsm.Interrupted, Node: "b2"},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "another attempt",
			by:   "plan:place",
			cmd: &catalogcmd.AssignBackup{
				ID:      "wait",
				From:    fsm.Queued,
				Attempt: 1,
				Node:    "b2",
			},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "at work",
			by:   "plan:place",
			cmd: &catalogcmd.AssignBackup{
				ID:      "live",
				From:    fsm.Running,
				Attempt: 1,
				Node:    "b2",
			},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "no such node",
			by:   "plan:place",
			cmd:  &catalogcmd.AssignBackup{ID: "wait", From: fsm.Queued, Node: "x"},
			code: fsm.NotFound,
			want: nil,
		},
		{
			name: "no such storage",
			by:   "plan:place",
			cmd: &catalogcmd.AssignBackup{
				ID:       "wait",
				From:     fsm.Queued,
				Node:     "b2",
				Storages: []string{"x"},
			},
			code: fsm.NotFound,
			want: nil,
		},
		{"unknown", "plan:place", &catalogcmd.AssignBackup{ID: "x"}, fsm.NotFound, nil},
		{"by a user", "user:root", &catalogcmd.AssignBackup{ID: "wait", From: fsm.Queued, Node: "b2"}, fsm.Denied, nil},

		{"again", "node:b1", &catalogcmd.StartBackup{ID: "live", Attempt: 1}, "", nil},
		{"not its node", "node:b2", &catalogcmd.StartBackup{ID: "live", Attempt: 1}, fsm.Conflict, nil},
		{"not its attempt", "node:b1", &catalogcmd.StartBackup{ID: "live", Attempt: 2}, fsm.Conflict, nil},
		{"ended", "node:b1", &catalogcmd.StartBackup{ID: "done", Attempt: 1}, fsm.Conflict, nil},
		{"by a user", "user:root", &catalogcmd.StartBackup{ID: "live", Attempt: 1}, fsm.Denied, nil},

		{
			name: "",
			by:   "node:b1",
			cmd: &catalogcmd.FinishBackup{
				ID:      "live",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Warning, Snapshot: "s", Warnings: []string{"one file"}},
			},
			code: "",
			want: []string{
				"~ backups/live error: <nil> → one file, finished_at: 0 → 12:00:",
				"~ holdings/r1/s1 changed_at",
				"+ warnings/live texts=[one file]",
			},
		},
		{
			name: "again",
			by:   "node:b1",
			cmd: &catalogcmd.FinishBackup{
				ID:      "done",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap"},
			},
			code: "",
			want: nil,
		},
		{
			name: "a second end",
			by:   "node:b1",
			cmd:  &catalogcmd.FinishBackup{ID: "done", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "no end",
			by:   "node:b1",
			cmd:  &catalogcmd.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Running}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "not its node",
			by:   "node:b2",
			cmd:  &catalogcmd.FinishBackup{ID: "live", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "not its attempt",
			by:   "node:b1",
			cmd:  &catalogcmd.FinishBackup{ID: "live", Attempt: 0, Outcome: fsm.Outcome{Status: fsm.Failed}},
			code: fsm.Conflict,
			want: nil,
		},

		{
			name: "",
			by:   "plan:fail",
			cmd:  &catalogcmd.InterruptBackup{ID: "live", Attempt: 1, Reason: "gone"},
			code: "",
			want: []string{"~ backups/live error: <nil> → gone, status: running → interrupted"},
		},
		{"not at work", "plan:fail", &catalogcmd.InterruptBackup{ID: "wait"}, fsm.Conflict, nil},
		{"not its node", "node:b2", &catalogcmd.InterruptBackup{ID: "live", Attempt: 1}, fsm.Conflict, nil},

		{
			name: "waiting",
			by:   "user:bu",
			cmd:  &catalogcmd.CancelBackup{ID: "wait"},
			code: "",
			want: []string{"~ backups/wait finished_at: 0 → 12:00:"},
		},
		{
			name: "at work",
			by:   "user:bu",
			cmd:  &catalogcmd.CancelBackup{ID: "live"},
			code: "",
			want: []string{"~ backups/live cancel: <nil> → true"},
		},
		{"ended", "user:bu", &catalogcmd.CancelBackup{ID: "done"}, fsm.Conflict, nil},
		{"stale", "user:bu", &catalogcmd.CancelBackup{ID: "live", IfIndex: 1}, fsm.Precondition, nil},

		{"in use", "user:adm", &catalogcmd.DeleteBackup{ID: "done", Job: "f"}, fsm.Conflict, nil},
		{"at work", "user:adm", &catalogcmd.DeleteBackup{ID: "live", Job: "f"}, fsm.Conflict, nil},
		{"stale", "user:adm", &catalogcmd.DeleteBackup{ID: "done", Job: "f", IfIndex: 1}, fsm.Precondition, nil},
		{"without the right", "user:op", &catalogcmd.DeleteBackup{ID: "done", Job: "f"}, fsm.Denied, nil},
		{"unknown", "user:adm", &catalogcmd.DeleteBackup{ID: "x", Job: "f"}, fsm.NotFound, nil},
	})
}

func TestJobCommands(t *testing.T) {
	restore := func(r fsm.Restore, node string) *jobcmd.CreateJob {
		return &jobcmd.CreateJob{
			ID:      "j9",
			Kind:    catalog.RestoreJob,
			Backup:  "done",
			Node:    node,
			Restore: r,
		}
	}

	runCases(t, []commandCase{
		{
			name: "restore",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r"}, "name-b1"),
			code: "",
			want: []string{"+ jobs/j9 attempt=0, backup=done, by=user:ru"},
		},
		{
			name: "verify",
			by:   "user:bu",
			cmd: &jobcmd.CreateJob{
				ID:      "j9",
				Kind:    catalog.VerifyJob,
				Backup:  "done",
				Percent: 10,
			},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{"restore without the right", "user:bu", restore(fsm.Restore{Target: "/r"}, "b1"), fsm.Denied, nil},
		{
			name: "verify without the right",
			by:   "user:ru",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Backup: "done"},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "another kind",
			by:   "user:root",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.ForgetJob, Backup: "done"},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "nothing stored",
			by:   "user:ru",
			cmd: &jobcmd.CreateJob{
				ID:      "j9",
				Kind:    catalog.RestoreJob,
				Backup:  "live",
				Node:    "b1",
				Restore: fsm.Restore{Target: "/r"},
			},
			code: fsm.Conflict,
			want: nil,
		},
		{"no backup", "user:ru", &jobcmd.CreateJob{ID: "j9", Kind: catalog.RestoreJob, Backup: "x"}, fsm.NotFound, nil},
		{"no node", "user:ru", restore(fsm.Restore{Target: "/r"}, ""), fsm.Invalid, nil},
		{"not a backup manager", "user:ru", restore(fsm.Restore{Target: "/r"}, "s1"), fsm.Invalid, nil},
		{"a relative target", "user:ru", restore(fsm.Restore{Target: "r"}, "b1"), fsm.Invalid, nil},
		{
			name: "a path that climbs",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Path: "/a/../../b"}, "b1"),
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "restore to the origin",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Origin: true, Overwrite: fsm.Beside, DryRun: true}, ""),
			code: "",
			want: []string{"+ jobs/j9 attempt=0, backup=done, by=user:ru"},
		},
		{
			name: "to the origin and elsewhere",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Origin: true, Target: "/r"}, ""),
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "one of several paths climbs",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Only: []string{"a", "b/../../c"}}, "b1"),
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "too many paths",
			by:   "user:ru",
			cmd:  restore(fsm.Restore{Target: "/r", Only: make([]string, options.MaxOnly+1)}, "b1"),
			code: fsm.Invalid,
			want: nil,
		},
		{"overwrite", "user:ru", restore(fsm.Restore{Target: "/r", Overwrite: "perhaps"}, "b1"), fsm.Invalid, nil},
		{
			name: "percent",
			by:   "user:bu",
			cmd: &jobcmd.CreateJob{
				ID:      "j9",
				Kind:    catalog.VerifyJob,
				Backup:  "done",
				Percent: 101,
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "of a repository",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Repository: "web"},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{
			name: "of an empty one",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Repository: "db"},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "of none",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob, Repository: "x"},
			code: fsm.NotFound,
			want: nil,
		},
		{"of nothing", "user:bu", &jobcmd.CreateJob{ID: "j9", Kind: catalog.VerifyJob}, fsm.Invalid, nil},
		{
			name: "of both",
			by:   "user:bu",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.VerifyJob,
				Backup:     "done",
				Repository: "web",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a restore from a repository",
			by:   "user:root",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				AsOf:       startTime,
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{
			name: "a restore from a repository without the right to all",
			by:   "user:ru",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "a restore as of a time to come",
			by:   "user:root",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Snapshot:   "s",
				AsOf:       startTime.Add(time.Hour),
				Node:       "b1",
				Restore:    fsm.Restore{Target: "/r"},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a verify of a snapshot",
			by:   "user:root",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.VerifyJob,
				Repository: "web",
				Snapshot:   "s",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a restore of all",
			by:   "user:ru",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.RestoreJob,
				Repository: "web",
				Node:       "b1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a prune of one",
			by:   "user:op",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.PruneJob, Backup: "done"},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a prune without the right",
			by:   "user:bu",
			cmd:  &jobcmd.CreateJob{ID: "j9", Kind: catalog.PruneJob, Repository: "web"},
			code: fsm.Denied,
			want: nil,
		},
		{
			name: "a copy to nowhere",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy from nowhere",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "s2",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy to itself",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "s1",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy to where it does not belong",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "s2",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a scrub of nothing",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.ScrubJob,
				Repository: "web",
				Node:       "s2",
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a scrub",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.ScrubJob,
				Repository: "web",
				Node:       "s1",
			},
			code: "",
			want: []string{"+ jobs/j9"},
		},
		{
			name: "a scrub that trims",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.ScrubJob,
				Repository: "web",
				Node:       "s1",
				Trim:       catalog.TrimAll,
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "a copy to no storage",
			by:   "user:op",
			cmd: &jobcmd.CreateJob{
				ID:         "j9",
				Kind:       catalog.CopyJob,
				Repository: "web",
				Node:       "b1",
				Storage:    "s1",
			},
			code: fsm.Invalid,
			want: nil,
		},

		{
			name: "",
			by:   "plan:place",
			cmd:  &jobcmd.AssignJob{ID: "verify", From: fsm.Queued, Node: "b1"},
			code: "",
			want: []string{"~ jobs/verify assigned_at"},
		},
		{
			name: "seen otherwise",
			by:   "plan:place",
			cmd:  &jobcmd.AssignJob{ID: "verify", From: fsm.Interrupted, Node: "b1"},
			code: fsm.Conflict,
			want: nil,
		},
		{"unknown", "plan:place", &jobcmd.AssignJob{ID: "x", From: fsm.Queued, Node: "b1"}, fsm.NotFound, nil},
		{"", "node:b2", &jobcmd.StartJob{ID: "restore", Attempt: 1}, "", []string{"~ jobs/restore started_at"}},
		{"not its node", "node:b1", &jobcmd.StartJob{ID: "restore", Attempt: 1}, fsm.Conflict, nil},
		{
			name: "",
			by:   "node:b2",
			cmd: &jobcmd.FinishJob{
				ID:      "restore",
				Attempt: 1,
				Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no room"},
			},
			code: "",
			want: []string{"~ jobs/restore error: <nil> → no room"},
		},
		{
			name: "no end",
			by:   "node:b2",
			cmd:  &jobcmd.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Deleted}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "",
			by:   "plan:fail",
			cmd:  &jobcmd.InterruptJob{ID: "restore", Attempt: 1, Reason: "gone"},
			code: "",
			want: []string{"~ jobs/restore error: <nil> → gone"},
		},
		{"not at work", "plan:fail", &jobcmd.InterruptJob{ID: "verify"}, fsm.Conflict, nil},
		{"waiting", "user:bu", &jobcmd.CancelJob{ID: "verify"}, "", []string{"~ jobs/verify finished_at"}},
		{"at work", "user:ru", &jobcmd.CancelJob{ID: "restore"}, "", []string{"~ jobs/restore cancel"}},
		{"without the right", "user:bu", &jobcmd.CancelJob{ID: "restore"}, fsm.Denied, nil},
		{"stale", "user:ru", &jobcmd.CancelJob{ID: "restore", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:ru", &jobcmd.CancelJob{ID: "x"}, fsm.NotFound, nil},
	})
}

// When somebody asks for a job that only the cluster creates, the error says so.
func TestInternalJobKinds(t *testing.T) {
	l := furnished(t)
	for kind, want := range map[catalog.JobKind]string{
		catalog.SyncJob:    "only the cluster itself creates",
		catalog.ForgetJob:  "only the cluster itself creates",
		catalog.LaunchJob:  "only the cluster itself creates",
		catalog.CertifyJob: "only the cluster itself creates",
		"odd":              `"odd" is not one of`,
	} {
		_, err := l.try("user:root", &jobcmd.CreateJob{ID: "j9", Kind: kind})
		if fsm.CodeOf(err) != fsm.Invalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", kind, err)
		}
	}
}
