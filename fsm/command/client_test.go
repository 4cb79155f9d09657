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
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", Repository: repo},
			want: []string{"+ clients/c9 name=new, repository=r9", "+ repositories/r9 name=new"},
		},
		{
			name: "sharing",
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", SharedRepository: "web"},
			want: []string{"+ clients/c9 name=new, repository=r1"},
		},
		{
			name: "sharing nothing",
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", SharedRepository: "x"},
			code: fsm.Invalid,
		},
		{
			name: "name taken",
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "web", Repository: repo},
			code: fsm.Conflict,
		},
		{
			name: "no password",
			by:   "user:op",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", Repository: fsm.NewRepository{ID: "r9"}},
			code: fsm.Invalid,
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
		},
		{
			name: "without the right",
			by:   "user:bu",
			cmd:  &command.CreateClient{ID: "c9", Name: "new", Repository: repo},
			code: fsm.Denied,
		},

		{
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Name: new("www"), Address: new("")},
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
		},
		{
			name: "copies",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Copies: new(3)},
			want: []string{"~ clients/c1 copies: <nil> → 3"},
		},
		{
			name: "fewer than none",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Copies: new(-1)},
			code: fsm.Invalid,
		},
		{
			name: "spread",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: new("site")}},
			want: []string{"~ clients/c1 placement: <nil> → map[spread:site]"},
		},
		{
			name: "sites",
			by:   "user:op",
			cmd: &command.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Managers: fsm.ConstraintChange{Sites: new([]string{"fra"})}},
			},
			want: []string{"~ clients/c1 placement: <nil> → map[managers:map[sites:[fra]]]"},
		},
		{
			name: "spread over what",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: new("rack")}},
			code: fsm.Invalid,
		},
		{
			name: "spread over a label without a key",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Placement: fsm.PlacementChange{Spread: new("label:")}},
			code: fsm.Invalid,
		},
		{
			name: "no site",
			by:   "user:op",
			cmd: &command.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Storages: fsm.ConstraintChange{Sites: new([]string{""})}},
			},
			code: fsm.Invalid,
		},
		{
			name: "no label",
			by:   "user:op",
			cmd: &command.UpdateClient{
				ID:        "c1",
				Placement: fsm.PlacementChange{Storages: fsm.ConstraintChange{Labels: new(map[string]string{"": "x"})}},
			},
			code: fsm.Invalid,
		},
		{
			name: "name taken",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", Name: new("db")},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "c1", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.UpdateClient{ID: "x"},
			code: fsm.NotFound,
		},

		{
			name: "with tasks",
			by:   "user:op",
			cmd:  &command.RemoveClient{ID: "c1"},
			code: fsm.Conflict,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.RemoveClient{ID: "c1", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.RemoveClient{ID: "x"},
			code: fsm.NotFound,
		},

		{
			by:   "user:op",
			cmd:  &command.UpdateRepository{ID: "r1", Quota: new(int64(7)), Name: new("pool")},
			want: []string{"~ repositories/r1 name: web → pool, quota: <nil> → 7"},
		},
		{
			name: "name taken",
			by:   "user:op",
			cmd:  &command.UpdateRepository{ID: "r1", Name: new("db")},
			code: fsm.Conflict,
		},
		{
			name: "negative",
			by:   "user:op",
			cmd:  &command.UpdateRepository{ID: "r1", Quota: new(int64(-1))},
			code: fsm.Invalid,
		},
		{
			name: "stale",
			by:   "user:op",
			cmd:  &command.UpdateRepository{ID: "r1", IfIndex: 1},
			code: fsm.Precondition,
		},
		{
			name: "unknown",
			by:   "user:op",
			cmd:  &command.UpdateRepository{ID: "x"},
			code: fsm.NotFound,
		},

		{
			name: "first",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c2", Managers: []string{"b2"}, Storages: []string{"s2"}},
			want: []string{"+ assignments/c2 managers=[b2], storages=[s2]", "~ repositories/r2 storages: <nil> → [s2]"},
		},
		{
			name: "seen otherwise",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c1", Managers: []string{"b2"}, Storages: []string{"s1"}},
			code: fsm.Conflict,
		},
		{
			name: "a storage twice",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c2", Managers: []string{"b2"}, Storages: []string{"s2", "s2"}},
			code: fsm.Invalid,
		},
		{
			name: "nodes that are not there",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "c2", Managers: []string{"x"}},
			code: fsm.NotFound,
		},
		{
			name: "no such client",
			by:   "plan:assign",
			cmd:  &command.PutAssignment{Client: "x"},
			code: fsm.NotFound,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  &command.PutAssignment{Client: "c2"},
			code: fsm.Denied,
		},

		{
			name: "epoch",
			by:   "system:recover",
			cmd:  &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("2")},
			want: []string{"+ settings/recovery.epoch value=2"},
		},
		{
			name: "any",
			by:   "user:root",
			cmd:  &command.PutSetting{Name: "x", Value: []byte("2")},
			want: []string{"+ settings/x value=2"},
		},
		{
			name: "epoch that is no number",
			by:   "user:root",
			cmd:  &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("two")},
			code: fsm.Conflict,
		},
		{
			name: "what is fixed",
			by:   "user:root",
			cmd:  &command.PutSetting{Name: fsm.CAKey},
			code: fsm.Denied,
		},
		{
			name: "no name",
			by:   "user:root",
			cmd:  &command.PutSetting{},
			code: fsm.Invalid,
		},
		{
			name: "without the right",
			by:   "user:adm",
			cmd:  &command.PutSetting{Name: "x"},
			code: fsm.Denied,
		},

		{
			name: "twice",
			by:   "system:init",
			cmd:  &command.InitCluster{Cluster: "other"},
			code: fsm.Conflict,
		},
		{
			name: "by a user",
			by:   "user:root",
			cmd:  &command.InitCluster{Cluster: "other"},
			code: fsm.Denied,
		},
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
		t.Errorf("data was moved: got %v, want the code %q", err, fsm.Conflict)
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
			t.Errorf("to %v: got %v, want the code %q", storages, err, fsm.Conflict)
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
		t.Errorf("a client with backups was removed: got %v, want the code %q", err, fsm.Conflict)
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
