package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// saveState returns a function that restores the present state.
func saveState(t *testing.T, env *fsmtest.Env) (restore func()) {
	pieces, sum := fsmtest.SnapshotPieces(t, env.View(), 1<<20)

	return func() {
		env.Stage("saved", pieces)
		env.MustApply("system:restore", &command.ReplaceState{Upload: "saved", Sum: sum})
		fsmtest.CheckInvariants(env)
	}
}

func holdForYears(env *fsmtest.Env, id string) {
	hold := &fsm.Hold{Until: env.Now.Add(3650 * fsm.Day), Reason: "lawsuit"}
	env.MustApply("user:root", &command.ProtectBackup{ID: id, Hold: hold})
}

func TestRestoreKeepsLaterBackups(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Upgrade()
	restore := saveState(t, env)

	slot := env.Now
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "live",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-live", Stats: fsm.Stats{Files: 1}},
	})
	env.MustApply("plan:schedule", &command.CreateBackup{ID: "nightly", Task: "t1", Slot: slot})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "nightly",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "nightly",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-nightly", Stats: fsm.Stats{Files: 3}},
	})
	env.FinishLacking("held", "t1", "/srv/locked")
	holdForYears(env, "held")
	env.FinishLacking("binned", "t1")
	env.MustApply("user:root", &command.DeleteBackup{ID: "binned", Job: "forget"})

	restore()

	v := env.View()
	task, _ := v.Tasks.Get("t1")
	r, _ := v.Repositories.Get("r1")
	for what, isKept := range map[string]bool{
		"result of a running backup": env.Backup("live").IsStored(),
		"used slot":                  env.Backup("nightly").IsStored() && task.LastSlot == slot,
		"hold":                       env.Backup("held").Hold != nil,
		"omission":                   len(env.Backup("held").Omissions) == 1,
		"backup in the bin":          v.CanUndelete(env.Backup("binned")),
		"need for a new proof":       !v.IsProved(env.Backup("held")),
		"knowledge of all backups":   v.MayLackBackupsSince(r) == 0,
	} {
		if !isKept {
			t.Errorf("the restore has lost the %s", what)
		}
	}
}

func TestRestoreHidesTheBackupsOfARestrictedTask(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Upgrade()
	restore := saveState(t, env)

	env.MustApply("user:root", &command.CreateTask{
		ID:     "pay",
		Name:   "payroll",
		Client: "web",
		Source: fsm.Source{Paths: []string{"/pay"}},
	})
	env.FinishLacking("secret", "pay")
	env.MustApply("user:root", &command.PutACL{Noun: "tasks", Object: "pay"})

	restore()

	v := env.View()
	if _, ok := v.ACL(fsm.ObjectRef{Noun: "repositories", ID: "r1"}); !ok {
		t.Error("got no access list in place of the task's")
	}
	if got := fsm.NameOf(v.Tombstones, v.Tasks, env.Backup("secret").Task); got != "payroll" {
		t.Errorf("got %q as the name of the backup's task", got)
	}
}

func TestHoldOutlivesItsClient(t *testing.T) {
	// It returns the id of a held backup, after a restore of a state without its client.
	prepare := func(t *testing.T) (env *fsmtest.Env, held string, restoreLater func()) {
		env = fsmtest.Populated(t)
		env.Upgrade()
		env.StoreMover()
		restoreEarlier := saveState(t, env)

		repository := fsm.NewRepository{ID: "r4", Password: []byte("sealed")}
		env.MustApply("user:root", &command.CreateClient{ID: "c4", Name: "far", Repository: repository})
		env.MustApply("plan:assign", &command.PutAssignment{Client: "c4", Storages: []string{"s1"}})
		env.BackupOf("far")
		restoreLater = saveState(t, env)

		holdForYears(env, "far")
		restoreEarlier()
		restoreEarlier()

		return env, "far", restoreLater
	}

	t.Run("a second restore", func(t *testing.T) {
		env, held, restoreLater := prepare(t)
		restoreLater()

		env.Expect("user:root", &command.DeleteBackup{ID: held, Job: "forget"}, fsm.Conflict, "lawsuit")
		if left := env.View().Unlisted().Protected; len(left) > 0 {
			t.Errorf("got %+v, want nothing to be remembered", left)
		}
	})

	t.Run("a removal of the repository", func(t *testing.T) {
		env, _, _ := prepare(t)
		env.Expect("user:root", &command.RemoveRepository{ID: "r4"}, fsm.Conflict, "lawsuit")
	})

	t.Run("an adoption", func(t *testing.T) {
		env, held, _ := prepare(t)
		repository := fsm.NewRepository{ID: "unused", Password: []byte("sealed")}
		env.MustApply("user:root", &command.CreateClient{ID: "again", Name: "far", Repository: repository})
		verifyAndFind(env, "r4", nil, fsm.UnknownSnapshot{ID: "snap-far", Run: held, Client: "far"})

		adopted := &command.DeleteBackup{ID: fsm.AdoptedID("snap-far"), Job: "forget"}
		env.Expect("user:root", adopted, fsm.Conflict, "lawsuit")
	})
}
