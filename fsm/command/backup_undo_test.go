package command_test

import (
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

// withReplacingRestore returns a state in which the restore "mend" of the backup "kept" is running.
func withReplacingRestore(t *testing.T, to fsm.Restore) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.AddKeyedClient()
	env.StartKeyed("kept")
	env.FinishKeyed("kept", true)
	env.StartReplacing("mend", "kept", to)

	return env
}

func mayWriteToVault(env *fsmtest.Env) bool {
	return slices.ContainsFunc(dispatch.Grants(env.View(), env.Node("vault")), func(g fsm.Grant) bool {
		return g.Peer == "keyer" && slices.Contains(g.May, fsm.MayWrite)
	})
}

func TestUndoBackupGoesToTheBinAndStaysThere(t *testing.T) {
	env := withReplacingRestore(t, fsm.Restore{Origin: true})
	history := slices.Collect(env.View().History.All())

	begin := &command.BeginUndoBackup{ID: "undo", Job: "mend", Attempt: 1}
	env.Expect("node:vault", begin, fsm.Conflict, "belongs to node")
	env.MustApply("node:keyer", begin)
	env.Expect("user:root", &command.CancelBackup{ID: "undo"}, fsm.Conflict, "bcm job cancel mend")

	orders := dispatch.Orders(env.View(), "keyer").Items
	if len(orders) != 1 || fsm.ValueOf(orders[0].Undo).ID != "undo" || !mayWriteToVault(env) {
		t.Errorf("got the orders %+v, want only the restore, with its undo backup and the right to write", orders)
	}

	env.StoreUndoBackup("mend", "undo")
	env.StoreUndoBackup("mend", "undo") // reports may be repeated
	b := env.Backup("undo")
	if b.Bin == nil || b.IsStored() || mayWriteToVault(env) {
		t.Errorf("got %+v, want a backup in the bin, and no right to write", b)
	}
	if now := slices.Collect(env.View().History.All()); !slices.Equal(now, history) {
		t.Errorf("got the history %+v, want it unchanged", now)
	}

	ids, elsewhere := []string{"undo"}, fsm.Restore{Target: "/tmp/x"}
	env.Expect("user:root", &command.EmptyBin{IDs: ids}, fsm.Conflict, "in use by restore mend")
	env.Expect("user:root", fsmtest.Undo("back", "mend"), fsm.Conflict, "has not ended")

	env.FinishReplacing("mend")
	env.Expect("user:root", &command.UndeleteBackups{IDs: ids}, fsm.Conflict, "bcm restore --undo")
	env.Expect("user:root",
		&command.CreateJob{
			ID:      "read",
			Kind:    fsm.RestoreJob,
			Backup:  "undo",
			Node:    "keyer",
			Restore: elsewhere,
		},
		fsm.Conflict, "nothing stored")

	env.MustApply("user:root", &command.EmptyBin{IDs: ids})
	env.Expect("user:root", fsmtest.Undo("back", "mend"), fsm.Conflict, "have left the bin")
	fsmtest.CheckInvariants(env)
}

func TestUndoCoversAllAttempts(t *testing.T) {
	env := withReplacingRestore(t, fsm.Restore{Origin: true})
	repeat := func(attempt int32) {
		env.MustApply("plan:fail", &command.InterruptJob{ID: "mend", Attempt: attempt, Reason: "offline"})
		env.MustApply("plan:place",
			&command.AssignJob{
				ID:      "mend",
				From:    fsm.Interrupted,
				Attempt: attempt,
				Node:    "keyer",
			})
	}

	env.StoreUndoBackup("mend", "first")
	repeat(1)
	env.MustApply("node:keyer", &command.BeginUndoBackup{ID: "lost", Job: "mend", Attempt: 2})
	repeat(2)

	late := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-lost"}
	env.Expect("node:keyer", &command.FinishBackup{ID: "lost", Attempt: 1, Outcome: late}, fsm.Conflict, "has ended")
	env.StoreUndoBackup("mend", "last")
	env.FinishReplacing("mend")

	env.MustApply("user:root", fsmtest.Undo("back", "mend"))
	undo, _ := env.View().Jobs.Get("back")
	o := dispatch.JobOrder(env.View(), undo)
	if o.Snapshot != "snap-first" || !slices.Equal(o.MoreSnapshots, []string{"snap-last"}) || !o.Undoable {
		t.Errorf("got the order %+v, want both snapshots, the oldest first", o)
	}

	env.Expect("user:root", &command.EmptyBin{IDs: []string{"first"}}, fsm.Conflict, "in use by restore back")
	fsmtest.CheckInvariants(env)
}

func TestTimeForAnUndoCountsFromTheEndOfTheRestore(t *testing.T) {
	for keep, want := range map[time.Duration]time.Duration{3 * fsm.Day: 3 * fsm.Day, 0: fsm.Day} {
		env := withReplacingRestore(t, fsm.Restore{Origin: true})
		env.MustApply("user:root", &command.ChangeSettings{Bin: &fsm.BinRule{Keep: keep}})
		env.StoreUndoBackup("mend", "undo")
		env.Now = env.Now.Add(5 * time.Hour)
		env.FinishReplacing("mend")

		j, _ := env.View().Jobs.Get("mend")
		if got := env.View().UndoUntil(j).Sub(j.FinishedAt); got != want {
			t.Errorf("with a bin of %v: got %v for an undo, want %v", keep, got, want)
		}
	}
}

func TestUndoBackupNeedsItsStorage(t *testing.T) {
	env := withReplacingRestore(t, fsm.Restore{Origin: true})
	env.MustApply("plan:members", &command.MarkNode{ID: "vault", From: fsm.Online, To: fsm.Offline})
	env.Expect("node:keyer",
		&command.BeginUndoBackup{ID: "undo", Job: "mend", Attempt: 1}, fsm.Conflict, "vault is not available")
}

func TestUndoBackupIsNoBackupOfTheClient(t *testing.T) {
	env := withReplacingRestore(t, fsm.Restore{Origin: true})
	env.StoreUndoBackup("mend", "undo")
	env.FinishReplacing("mend")
	env.MustApply("user:root", &command.DeleteBackup{ID: "kept", Job: "forget"})

	v := env.View()
	if v.HasOwnBackup("keyed") || v.LastBackupDeletedAt("keyed") != env.Backup("kept").UpdatedAt {
		t.Error("got a client with a backup, want one whose last backup was deleted")
	}
}

func TestRetentionKeepsTheVersionBeforeASilentChange(t *testing.T) {
	env := withSizedTask(t)
	silent := fsm.Omission{Path: "/a/ledger", Kind: fsm.SilentChange}
	env.FinishLacking("older", "sized")
	env.FinishLacking("healthy", "sized")
	env.FinishWithOmissions("found", "sized", silent)
	env.MustApply("user:root", &command.AcceptBackup{ID: "found"})
	env.FinishWithOmissions("later", "sized", silent)

	var kept []string
	later := env.Now.Add(30 * fsm.Day)
	for _, d := range fsm.ApplyRetention(fsm.Retention{Last: 1}, env.View().GoodBackups("sized"), time.UTC, later) {
		if d.Keep {
			kept = append(kept, d.Backup.ID)
		}
	}
	if !slices.Equal(kept, []string{"later", "healthy"}) {
		t.Errorf("got %v, want the newest backup and the last one before the change", kept)
	}

	// The acceptance ends with that content, so the next damage is reported again.
	env.FinishLacking("mended", "sized")
	if b := env.FinishWithOmissions("again", "sized", silent); !env.View().Condition(b).AwaitsAcceptance() {
		t.Errorf("got %+v, want an omission that nobody has accepted", b.Omissions)
	}
}
