package dispatch_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestOrders(t *testing.T) {
	env := fsmtest.Populated(t)
	o := dispatch.Orders(env.View(), "b1")
	switch {
	case len(o.Items) != 1:
		t.Errorf("orders of b1: o.Items = %+v, want a length of 1", o.Items)
	case o.Items[0].ID != "live":
		t.Errorf("orders of b1: o.Items[0].ID = %q, want live", o.Items[0].ID)
	case o.Items[0].Task != "web logs":
		t.Errorf("orders of b1: o.Items[0].Task = %q, want %q", o.Items[0].Task, "web logs")
	case o.Items[0].Client != "web":
		t.Errorf("orders of b1: o.Items[0].Client = %q, want web", o.Items[0].Client)
	case !slices.Equal(o.Items[0].Source.Paths, []string{"/var/log"}):
		t.Errorf("orders of b1: o.Items[0].Source.Paths = %v, want [/var/log]", o.Items[0].Source.Paths)
	case o.Items[0].Repository.Namespace != "r1":
		t.Errorf("orders of b1: o.Items[0].Repository.Namespace = %q, want r1", o.Items[0].Repository.Namespace)
	case !slices.Equal(o.Items[0].Repository.Storages, []fsm.Peer{{ID: "s1", Address: "s1:7446"}}):
		t.Errorf("orders of b1: o.Items[0].Repository.Storages = %+v, want %+v",
			o.Items[0].Repository.Storages, []fsm.Peer{{ID: "s1", Address: "s1:7446"}})
	case o.Items[0].Fence.Index == 0:
		t.Error("orders of b1: o.Items[0].Fence.Index is 0, want a value")
	}

	if !slices.Equal(o.Managers, []fsm.Peer{{ID: "m1", Address: "m1:7444"}}) || o.Version == 0 {
		t.Errorf("managers %v, version %d", o.Managers, o.Version)
	}

	env.MustApply("user:op", &command.CreateSchedule{ID: "x", Name: "x", Cron: "@daily"})
	same := dispatch.Orders(env.View(), "b1")
	if same.Version != o.Version || same.Index == o.Index {
		t.Error("an unrelated change changed the version of a node's orders")
	}

	env.MustApply("user:bu", &command.CancelBackup{ID: "live"})
	c := dispatch.Orders(env.View(), "b1")
	if c.Version == o.Version || !c.Items[0].Cancel {
		t.Error("the order is not marked as cancelled")
	}

	o = dispatch.Orders(env.View(), "b2")
	switch {
	case len(o.Items) != 1:
		t.Errorf("orders of b2: o.Items = %+v, want a length of 1", o.Items)
	case o.Items[0].Restore.Target != "/tmp/r":
		t.Errorf("orders of b2: o.Items[0].Restore.Target = %q, want /tmp/r", o.Items[0].Restore.Target)
	case o.Items[0].Snapshot != "snap":
		t.Errorf("orders of b2: o.Items[0].Snapshot = %q, want snap", o.Items[0].Snapshot)
	}
	o = dispatch.Orders(env.View(), "nobody")
	if len(o.Items) != 0 || o.Version != 0 {
		t.Errorf("orders of nobody: got %+v, want no Items and Version 0", o)
	}
}

// maintenanceEnv returns a populated test environment in which repository r2 is on two storages and
// has one backup.
func maintenanceEnv(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c2",
		Managers: []string{"b2"},
		Storages: []string{"s1", "s2"},
	})

	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "wait",
		From:     fsm.Queued,
		Node:     "b2",
		Storages: []string{"s1"},
	})

	env.MustApply("node:b2", &command.FinishBackup{
		ID:      "wait",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "dump"},
	})

	env.MustApply("user:bu", &command.CreateJob{ID: "v0", Kind: fsm.VerifyJob, Backup: "wait"})
	env.MustApply("user:ru", &command.CreateJob{
		ID:      "r0",
		Kind:    fsm.RestoreJob,
		Backup:  "wait",
		Node:    "b2",
		Restore: fsm.Restore{Target: "/r"},
	})

	env.MustApply("plan:place", &command.AssignJob{ID: "r0", From: fsm.Queued, Node: "b2"})
	return env
}

func TestRestoreChecksAllDataOfADamagedBackup(t *testing.T) {
	env := maintenanceEnv(t)
	restore, _ := env.View().Jobs.Get("r0")
	before := dispatch.JobOrder(env.View(), restore).Percent

	env.MustApply("plan:place", &command.AssignJob{ID: "v0", From: fsm.Queued, Node: "b2"})
	env.MustApply("node:b2", &command.FinishJob{
		ID:      "v0",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "repository damaged", DamagedSnapshots: []string{"dump"}},
	})

	after := dispatch.JobOrder(env.View(), restore).Percent
	if before != 0 || after != 100 {
		t.Errorf("got %d percent before the verification and %d after it, want 0 and 100", before, after)
	}
}

// One job at a time maintains a repository, and only the grant of that job allows deleting.
func TestLease(t *testing.T) {
	env := maintenanceEnv(t)
	env.MustApply("user:op", &command.CreateJob{ID: "p1", Kind: fsm.PruneJob, Repository: "db"})
	env.MustApply(
		"plan:maintain",
		&command.CreateJob{ID: "p2", Kind: fsm.PruneJob, Repository: "r2"},
		&command.CreateJob{ID: "v1", Kind: fsm.VerifyJob, Repository: "r2"},
	)

	env.MustApply("plan:place", &command.AssignJob{ID: "p1", From: fsm.Queued, Node: "b1"})
	for _, id := range []string{"p2", "v1", "v0"} {
		_, err := env.Try("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "b2"})
		if fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s beside p1: got %v, want the code %q", id, err, fsm.Conflict)
		}
	}

	var may []string
	for _, g := range dispatch.Orders(env.View(), "s1").Items[0].Grants {
		if slices.Contains(g.May, fsm.MayDelete) {
			may = append(may, g.Peer)
		}
	}

	if !slices.Equal(may, []string{"b1"}) {
		t.Errorf("%v may delete", may)
	}

	env.MustApply("plan:fail", &command.InterruptJob{ID: "p1", Attempt: 1, Reason: "lost"})
	env.MustApply("plan:place", &command.AssignJob{ID: "v1", From: fsm.Queued, Node: "b2"})
	_, err := env.Try("plan:place", &command.AssignJob{
		ID:      "p1",
		From:    fsm.Interrupted,
		Attempt: 1,
		Node:    "b2",
	})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("p1 beside v1: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("node:b2", &command.FinishJob{ID: "v1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	env.MustApply("plan:place", &command.AssignJob{
		ID:      "p1",
		From:    fsm.Interrupted,
		Attempt: 1,
		Node:    "b2",
	})
}
