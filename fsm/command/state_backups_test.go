package command_test

import (
	"cmp"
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

func addFarAgain(env *fsmtest.Env) {
	repository := fsm.NewRepository{ID: "unused", Password: []byte("sealed")}
	env.MustApply("user:root", &command.CreateClient{ID: "again", Name: "far", Repository: repository})
}

// repairAndFind runs a repair that heals nothing, and whose verifications find a damaged snapshot.
func repairAndFind(env *fsmtest.Env, repository string, s fsm.UnknownSnapshot) *fsm.Repository {
	env.MustApply("user:root", &command.RepairRepository{Repository: repository, ID: "first"})

	for {
		r, _ := env.View().Repositories.Get(repository)
		if !r.Repair.IsRunning() {
			return r
		}

		for _, id := range r.Repair.Jobs {
			j, _ := env.View().Jobs.Get(id)
			node := cmp.Or(j.RequestedNode, "b1")
			out := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 4, Lost: 1}}
			if j.Kind == fsm.VerifyJob {
				out = outcomeOfSearch([]string{s.ID}, s)
			}

			env.MustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: node})
			env.MustApply("node:"+node, &command.FinishJob{ID: id, Attempt: 1, Outcome: out})
		}

		env.MustApply("plan:repair", &command.ContinueRepair{Repository: r.ID, ID: r.Repair.ID, From: r.Repair.Step})
	}
}

func TestHoldOutlivesItsClient(t *testing.T) {
	// It returns the id of a held backup, after a restore of a state without its client.
	prepare := func(t *testing.T) (env *fsmtest.Env, held string, restoreLater func()) {
		env = fsmtest.Populated(t)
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

	t.Run("a lost snapshot", func(t *testing.T) {
		env, _, _ := prepare(t)
		addFarAgain(env)
		verifyAndFind(env, "r4", nil)

		b := env.Backup(fsm.AdoptedID("snap-far"))
		if b.Hold == nil || env.View().IsProved(b) {
			t.Errorf("got %+v, want it held, and without a proof", b)
		}

		env.MustApply("user:root", &command.ProtectBackup{ID: b.ID, Hold: &fsm.Hold{}})
	})

	t.Run("a repair", func(t *testing.T) {
		env, held, _ := prepare(t)
		env.ReportData("s1", 50, "r4")
		loss := fsm.UsageReport{Repository: "r4", Blobs: 4, Lost: 1}
		env.MustApply("node:s1", &command.ReportUsage{Reports: []fsm.UsageReport{loss}})

		r := repairAndFind(env, "r4", fsm.UnknownSnapshot{ID: "snap-far", Run: held, Client: "far"})
		giveUp := &command.RepairRepository{Repository: r.ID, ID: "second", GiveUp: r.Repair.ID}
		env.Expect("user:root", giveUp, fsm.Conflict, "bcm client add far --repository far")
	})

	t.Run("an adoption", func(t *testing.T) {
		env, held, _ := prepare(t)
		addFarAgain(env)
		verifyAndFind(env, "r4", nil, fsm.UnknownSnapshot{ID: "snap-far", Run: held, Client: "far"})

		adopted := &command.DeleteBackup{ID: fsm.AdoptedID("snap-far"), Job: "forget"}
		env.Expect("user:root", adopted, fsm.Conflict, "lawsuit")
	})
}
