package machine

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func init() {
	addGoldenStep("new repository", func(l *testEnv) {
		l.mustApply("user:root", &command.CreateClient{ID: "c-left", Name: "left", SharedRepository: "r1"})
		l.mustApply("user:root", newRepository("c-left", "r-left"))
	})
}

func newRepository(client, id string) *command.UpdateClient {
	return &command.UpdateClient{ID: client, NewRepository: &fsm.NewRepository{ID: id, Password: []byte("new")}}
}

// assignStorage gives a client a storage, as the plan does.
func (l *testEnv) assignStorage(client, storage string) {
	l.t.Helper()
	a, _ := l.view().Assignments.Get(client)
	l.mustApply("plan:assign", &command.PutAssignment{
		Client:   client,
		From:     a.Index,
		Managers: []string{"b1"},
		Storages: []string{storage},
	})
}

func TestNewRepositoryKeepsTheEarlierBackups(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.mustApply("user:root",
		&command.UpdateRepository{ID: "r1", Quota: new(int64(5 << 30))},
		&command.PutACL{Noun: "repositories", Object: "r1", Users: []string{"op"}},
		newRepository("c1", "fresh"))

	v := l.view()
	old, _ := v.Repositories.Get("r1")
	fresh, _ := v.Repositories.Get("fresh")
	if old.Name != "web-old" || fresh.Name != "web" || fresh.Quota != old.Quota || fresh.HasData {
		t.Errorf("old %+v, new %+v", old, fresh)
	}

	client, _ := v.Clients.Get("c1")
	outsider, _ := v.Users.Named("ru")
	if v.BlockingACL(outsider, v.GuardsOf(client)...) == nil {
		t.Error("the access list of the old repository doesn't protect the new one")
	}

	l.mustApply("user:root", &command.CreateJob{ID: "all", Kind: fsm.VerifyJob, Repository: "web-old"})
	l.mustApply("plan:place", &command.AssignJob{ID: "all", From: fsm.Queued, Node: "b2"})
	job, _ := l.view().Jobs.Get("all")
	if got := dispatch.JobOrder(l.view(), job).Expected; !slices.Equal(got, []string{"snap"}) {
		t.Errorf("a verification of the old repository expects %v", got)
	}

	if _, err := l.try("user:root", newRepository("c1", "again")); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("replacing an unused repository: %v", err)
	}

	checkInvariants(l)
}

func TestAttemptStaysInItsRepositoryAndTheNextMoves(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.run("late", "t1")
	l.mustApply("user:op", newRepository("c1", "fresh"))
	l.mustApply("plan:fail",
		&command.InterruptBackup{ID: "live", Attempt: 1},
		&command.InterruptBackup{ID: "late", Attempt: 1})

	l.mustApply("node:b1", &command.FinishBackup{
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
	if _, err := l.try("plan:place", again); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a decision from before the change: %v", err)
	}

	l.assignStorage("c1", "s2")
	again.Storages = []string{"s2"}
	l.mustApply("plan:place", again)

	for id, want := range map[string]string{"late": "r1", "live": "fresh"} {
		if b, _ := l.view().Backups.Get(id); b.Repository != want {
			t.Errorf("backup %s is in %s, want %s", id, b.Repository, want)
		}
	}

	l.mustApply("user:op", newRepository("c1", "third"))
	if r, _ := l.view().Repositories.Get("fresh"); r.Name != "web-old-2" {
		t.Errorf("the second former repository is called %s", r.Name)
	}
}

func TestOwnAgentCannotReadAFormerRepositoryThatIsShared(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.mustApply("user:op",
		&command.CreateClient{ID: "c3", Name: "mail", SharedRepository: "web"},
		newRepository("c3", "own"))
	l.enrol("mail-agent", "c3")

	if r, _ := l.view().Repositories.Get("r1"); r.Name != "web" {
		t.Errorf("the shared repository is now called %s", r.Name)
	}

	_, err := l.try("user:root", &command.CreateJob{
		ID:      "steal",
		Kind:    fsm.RestoreJob,
		Backup:  "done",
		Node:    "mail-agent",
		Restore: fsm.Restore{Target: "/tmp/r"},
	})
	if fsm.CodeOf(err) != fsm.Invalid {
		t.Errorf("the agent gets the password of another client's data: %v", err)
	}
}
