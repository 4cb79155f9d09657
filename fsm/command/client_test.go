package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestClientCommands(t *testing.T) {
	repo := fsm.NewRepository{ID: "r9", Password: []byte("sealed")}
	runCases(t, []commandCase{
		{
			name: "",
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", Repository: repo},
			code: "",
			want: []string{"+ clients/c9 name=new, repository=r9", "+ repositories/r9 name=new"},
		},
		{
			name: "sharing",
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", SharedRepository: "web"},
			code: "",
			want: []string{"+ clients/c9 name=new, repository=r1"},
		},
		{
			"sharing nothing",
			"user:op",
			&command.CreateClient{ID: "c9", Name: "new", SharedRepository: "x"},
			fsm.Invalid,
			nil,
		},
		{"name taken", "user:op", &command.CreateClient{ID: "c9", Name: "web", Repository: repo}, fsm.Conflict, nil},
		{
			name: "no password",
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", Repository: fsm.NewRepository{ID: "r9"}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "negative quota",
			by:   "user:op",
			cmd: &command.CreateClient{
				ID:         "c9",
				Name:       "new",
				Repository: fsm.NewRepository{ID: "r9", Password: []byte("x"), Quota: -1},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "repository taken",
			by:   "user:op",
			cmd: &command.CreateClient{
				ID:         "c9",
				Name:       "new",
				Repository: fsm.NewRepository{ID: "r1", Password: []byte("x")},
			},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "without the right",
			by:   "user:bu",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", Repository: repo},
			code: fsm.Denied,
			want: nil,
		},

		{
			name: "",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Name: new("www"), Address: new("")},
			code: "",
			want: []string{"~ clients/c1 name: web → www, address: 10.1.1.1 → <nil>"},
		},
		{
			name: "placed",
			by:   "user:op",
			cmd: &command.CreateClient{
				ID:               "c9",
				Name:             "new",
				SharedRepository: "web",
				Copies:           2,
				Placement:        fsm.Placement{Spread: "label:rack"},
			},
			code: "",
			want: []string{"+ clients/c9 copies=2, name=new, placement=map[spread:label:rack], repository=r1"},
		},
		{
			name: "too many copies",
			by:   "user:op",
			cmd: &command.CreateClient{
				ID:               "c9",
				Name:             "new",
				SharedRepository: "web",
				Copies:           9,
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "copies",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Copies: new(3)},
			code: "",
			want: []string{"~ clients/c1 copies: <nil> → 3"},
		},
		{"fewer than none", "user:op", &command.UpdateClient{ID: "c1", Copies: new(-1)}, fsm.Invalid, nil},
		{
			name: "spread",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: new("site")}},
			code: "",
			want: []string{"~ clients/c1 placement: <nil> → map[spread:site]"},
		},
		{
			name: "sites",
			by:   "user:op",
			cmd: &command.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Managers: fsm.ConstraintChange{Sites: new([]string{"fra"})}},
			},
			code: "",
			want: []string{"~ clients/c1 placement: <nil> → map[managers:map[sites:[fra]]]"},
		},
		{
			name: "spread over what",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: new("rack")}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "spread over a label without a key",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: new("label:")}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "no site",
			by:   "user:op",
			cmd: &command.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: new([]string{""})}},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "no label",
			by:   "user:op",
			cmd: &command.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Storages: fsm.ConstraintChange{Labels: new(map[string]string{"": "x"})}},
			},
			code: fsm.Invalid,
			want: nil,
		},
		{"name taken", "user:op", &command.UpdateClient{ID: "c1", Name: new("db")}, fsm.Conflict, nil},
		{"stale", "user:op", &command.UpdateClient{ID: "c1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &command.UpdateClient{ID: "x"}, fsm.NotFound, nil},

		{"with tasks", "user:op", &command.RemoveClient{ID: "c1"}, fsm.Conflict, nil},
		{"stale", "user:op", &command.RemoveClient{ID: "c1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &command.RemoveClient{ID: "x"}, fsm.NotFound, nil},

		{
			name: "",
			by:   "user:op",
			cmd:  &command.UpdateRepository{ID: "r1", Quota: new(int64(7)), Name: new("pool")},
			code: "",
			want: []string{"~ repositories/r1 name: web → pool, quota: <nil> → 7"},
		},
		{"name taken", "user:op", &command.UpdateRepository{ID: "r1", Name: new("db")}, fsm.Conflict, nil},
		{"negative", "user:op", &command.UpdateRepository{ID: "r1", Quota: new(int64(-1))}, fsm.Invalid, nil},
		{"stale", "user:op", &command.UpdateRepository{ID: "r1", IfIndex: 1}, fsm.Precondition, nil},
		{"unknown", "user:op", &command.UpdateRepository{ID: "x"}, fsm.NotFound, nil},

		{
			name: "first",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c2", Managers: []string{"b2"}, Storages: []string{"s2"}},
			code: "",
			want: []string{"+ assignments/c2 managers=[b2], storages=[s2]", "~ repositories/r2 storages: <nil> → [s2]"},
		},
		{
			name: "seen otherwise",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c1", Managers: []string{"b2"}, Storages: []string{"s1"}},
			code: fsm.Conflict,
			want: nil,
		},
		{
			name: "a storage twice",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c2", Managers: []string{"b2"}, Storages: []string{"s2", "s2"}},
			code: fsm.Invalid,
			want: nil,
		},
		{
			name: "nodes that are not there",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c2", Managers: []string{"x"}},
			code: fsm.NotFound,
			want: nil,
		},
		{"no such client", "plan:assign", &command.PutAssignment{Client: "x"}, fsm.NotFound, nil},
		{"by a user", "user:root", &command.PutAssignment{Client: "c2"}, fsm.Denied, nil},

		{
			name: "epoch",
			by:   "system:recover",
			cmd:  &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("2")},
			code: "",
			want: []string{"+ settings/recovery.epoch value=2"},
		},
		{
			name: "any",
			by:   "user:root",
			cmd:  &command.PutSetting{Name: "x", Value: []byte("2")},
			code: "",
			want: []string{"+ settings/x value=2"},
		},
		{
			name: "epoch that is no number",
			by:   "user:root",
			cmd:  &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("two")},
			code: fsm.Conflict,
			want: nil,
		},
		{"what is fixed", "user:root", &command.PutSetting{Name: fsm.CAKey}, fsm.Denied, nil},
		{"no name", "user:root", &command.PutSetting{}, fsm.Invalid, nil},
		{"without the right", "user:adm", &command.PutSetting{Name: "x"}, fsm.Denied, nil},

		{"twice", "system:init", &command.InitCluster{Cluster: "other"}, fsm.Conflict, nil},
		{"by a user", "user:root", &command.InitCluster{Cluster: "other"}, fsm.Denied, nil},
	})
}

// A repository with data moves only when all of its storages are gone for good.
func TestDataDoesNotMove(t *testing.T) {
	env := fsmtest.Populated(t)
	a, _ := env.View().Assignments.Get("c1")
	move := &command.PutAssignment{
		Client:   "c1",
		From:     a.Index,
		Managers: []string{"b1"},
		Storages: []string{"s2"},
	}
	if _, err := env.Try("plan:assign", move); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("data was moved: %v", err)
	}

	env.MustApply("user:root", &command.RemoveNode{ID: "s1", Force: true})
	env.MustApply("plan:assign", move)
}

// Copies can be added and removed. When the primary storage is lost, a remaining one
// replaces it.
func TestChangingCopies(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Join("s3", fsm.RoleStorage)
	put := func(storages ...string) error {
		a, _ := env.View().Assignments.Get("c1")
		_, err := env.Try("plan:assign", &command.PutAssignment{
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
		if r, _ := env.View().Repositories.Get("r1"); !slices.Equal(r.Storages, storages) {
			t.Errorf("the repository is on %v", r.Storages)
		}
	}

	for _, storages := range [][]string{{"s3", "s1"}, {"s2"}, nil} {
		if err := put(storages...); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("to %v: %v", storages, err)
		}
	}

	env.MustApply("user:root", &command.RemoveNode{ID: "s1", Force: true})
	if err := put("s3"); err != nil {
		t.Error(err)
	}

	fsmtest.CheckInvariants(env)
}

// A client can be removed once its backups are deleted. It can be created again under the
// same name, although its old repository still exists.
func TestClientCreatedAgain(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:bu", &command.CancelBackup{ID: "live"}, &command.CancelBackup{ID: "wait"})
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Cancelled},
	})

	env.MustApply(
		"user:op",
		&command.RemoveTask{ID: "t1"},
		&command.RemoveTask{ID: "t2"},
		&command.RemoveTask{ID: "t3"},
	)

	env.MustApply("user:ru", &command.CancelJob{ID: "restore"})
	env.MustApply("user:bu", &command.CancelJob{ID: "verify"})
	env.MustApply("node:b2", &command.FinishJob{ID: "restore", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Cancelled}})

	if _, err := env.Try("user:op", &command.RemoveClient{ID: "c1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a client with backups was removed: %v", err)
	}

	env.MustApply(
		"user:adm",
		&command.DeleteBackup{ID: "done", Job: "f1"},
		&command.DeleteBackup{ID: "live", Job: "f2"},
		&command.DeleteBackup{ID: "wait", Job: "f3"},
	)

	env.MustApply("user:op", &command.RemoveClient{ID: "c1"}, &command.RemoveClient{ID: "c2"},
		&command.CreateClient{
			ID:         "c1again",
			Name:       "web",
			Repository: fsm.NewRepository{ID: "r1again", Password: []byte("x")},
		})

	if _, ok := env.View().Repositories.Get("r2"); ok {
		t.Error("an empty repository was not removed")
	}
	r, ok := env.View().Repositories.Get("r1again")
	if !ok || r.Name != "web-r1again" {
		t.Errorf("repository %+v", r)
	}

	fsmtest.CheckInvariants(env)
}
