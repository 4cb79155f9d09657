package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// assignStorage gives a client a storage, as the plan does.
func assignStorage(env *fsmtest.Env, client, storage string) {
	env.T.Helper()
	a, _ := env.View().Assignments.Get(client)
	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   client,
		From:     a.Index,
		Managers: []string{"b1"},
		Storages: []string{storage},
	})
}

func TestNewRepositoryKeepsTheEarlierBackups(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:root",
		&command.UpdateRepository{ID: "r1", Quota: new(int64(5 << 30))},
		&command.PutACL{Noun: "repositories", Object: "r1", Users: []string{"op"}},
		fsmtest.NewRepository("c1", "fresh"))

	v := env.View()
	old, _ := v.Repositories.Get("r1")
	fresh, _ := v.Repositories.Get("fresh")
	switch {
	case old.Name != "web-old":
		t.Errorf("old.Name = %q, want web-old", old.Name)
	case fresh.Name != "web":
		t.Errorf("fresh.Name = %q, want web", fresh.Name)
	case fresh.Quota != old.Quota:
		t.Errorf("fresh.Quota = %v, want %v", fresh.Quota, old.Quota)
	case fresh.HasData:
		t.Error("fresh.HasData = true, want false")
	}

	client, _ := v.Clients.Get("c1")
	outsider, _ := v.Users.Named("ru")
	if v.BlockingACL(outsider, v.GuardsOf(client)...) == nil {
		t.Error("the access list of the old repository doesn't protect the new one")
	}

	env.MustApply("user:root", &command.CreateJob{ID: "all", Kind: fsm.VerifyJob, Repository: "web-old"})
	env.MustApply("plan:place", &command.AssignJob{ID: "all", From: fsm.Queued, Node: "b2"})
	job, _ := env.View().Jobs.Get("all")
	if got := dispatch.JobOrder(env.View(), job).Expected; !slices.Equal(got, []string{"snap"}) {
		t.Errorf("a verification of the old repository expects %v", got)
	}

	if _, err := env.Try("user:root", fsmtest.NewRepository("c1", "again")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("replacing an unused repository: got %v, want the code %q", err, fsm.Conflict)
	}

	fsmtest.CheckInvariants(env)
}

func TestAttemptStaysInItsRepositoryAndTheNextMoves(t *testing.T) {
	env := fsmtest.Populated(t)
	env.StartTask("late", "t1")
	env.MustApply("user:op", fsmtest.NewRepository("c1", "fresh"))
	env.MustApply("plan:fail",
		&command.InterruptBackup{ID: "live", Attempt: 1},
		&command.InterruptBackup{ID: "late", Attempt: 1})

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "late",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "in-old", Stats: fsm.Stats{Files: 3}},
	})

	again := &command.AssignBackup{
		ID:       "live",
		From:     fsm.Interrupted,
		Attempt:  1,
		Node:     "b1",
		Storages: []string{"s1"},
	}
	if _, err := env.Try("plan:place", again); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a decision from before the change: got %v, want the code %q", err, fsm.Conflict)
	}

	assignStorage(env, "c1", "s2")
	again.Storages = []string{"s2"}
	env.MustApply("plan:place", again)

	for id, want := range map[string]string{"late": "r1", "live": "fresh"} {
		if b, _ := env.View().Backups.Get(id); b.Repository != want {
			t.Errorf("backup %s is in %s, want %s", id, b.Repository, want)
		}
	}

	env.MustApply("user:op", fsmtest.NewRepository("c1", "third"))
	if r, _ := env.View().Repositories.Get("fresh"); r.Name != "web-old-2" {
		t.Errorf("the second former repository is called %s", r.Name)
	}
}

func TestOwnAgentCannotReadAFormerRepositoryThatIsShared(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:op",
		&command.CreateClient{ID: "c3", Name: "mail", SharedRepository: "web"},
		fsmtest.NewRepository("c3", "own"))
	env.Enrol("mail-agent", "c3")

	if r, _ := env.View().Repositories.Get("r1"); r.Name != "web" {
		t.Errorf("the shared repository is now called %s", r.Name)
	}

	_, err := env.Try("user:root", &command.CreateJob{
		ID:      "steal",
		Kind:    fsm.RestoreJob,
		Backup:  "done",
		Node:    "mail-agent",
		Restore: fsm.Restore{Target: "/tmp/r"},
	})
	if fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("the agent gets the password of another client's data: got %v, want the code %q", err, fsm.Invalid)
	}
}
