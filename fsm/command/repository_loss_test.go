package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/placement"
)

func TestGiveUpLostData(t *testing.T) {
	env := fsmtest.WithCopy(t)
	giveUp := command.CreateJob{
		ID:         "gone",
		Kind:       fsm.ScrubJob,
		Repository: "r4",
		Node:       "s1",
		GiveUp:     true,
	}

	refused := func(why string, code fsm.Code, says string, change ...func(c *command.CreateJob)) {
		t.Helper()
		c := giveUp
		for _, do := range change {
			do(&c)
		}

		_, err := env.Try("user:op", &c)
		if fsm.CodeOf(err) != code || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got %v, want the code %q and %q in the error", why, err, code, says)
		}
	}

	refused("nothing is lost", fsm.Conflict, "has no known losses")
	runJob(env, command.CreateJob{
		ID:      "copy",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})

	runJob(
		env,
		command.CreateJob{ID: "scrub", Kind: fsm.ScrubJob, Node: "s1"},
		fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1, Found: 1}},
	)

	read := holding(env, "s1").ScrubbedAt
	refused("a copy", fsm.Invalid, "is a copy", func(c *command.CreateJob) { c.Node = "s2" })
	refused("a verification", fsm.Invalid, "cannot give up", func(c *command.CreateJob) {
		c.Kind, c.Node = fsm.VerifyJob, ""
	})
	refused("a copy of data", fsm.Invalid, "cannot give up", func(c *command.CreateJob) {
		c.Kind, c.Storage = fsm.CopyJob, "s2"
	})
	refused("a copy may have it", fsm.Conflict, "asked for it automatically")
	env.MustApply("plan:members", &command.MarkNode{ID: "s2", From: fsm.Online, To: fsm.Offline})
	refused("a copy that is away may have it", fsm.Conflict, "is offline")
	env.MustApply("plan:members", &command.MarkNode{ID: "s2", From: fsm.Offline, To: fsm.Online})

	runJob(env, command.CreateJob{
		ID:      "mend",
		Kind:    fsm.CopyJob,
		Node:    "s1",
		Storage: "s2",
		Repair:  true,
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1}})

	refused("without a verification", fsm.Conflict, "verify repository")
	env.MustApply("plan:verify", &command.CreateJob{ID: "look", Kind: fsm.VerifyJob, Repository: "r4"})
	env.MustApply("plan:place", &command.AssignJob{ID: "look", From: fsm.Queued, Node: "b1"})
	env.MustApply("node:b1", &command.FinishJob{
		ID:      "look",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-far"}},
	})

	if _, err := env.Try("user:bu", &giveUp); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("without the right: got %v, want the code %q", err, fsm.Denied)
	}

	env.MustApply("node:s2", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r4", Blobs: 3, Bytes: 30}}})
	env.MustApply("user:op", &giveUp)
	env.MustApply("plan:place", &command.AssignJob{ID: "gone", From: fsm.Queued, Node: "s1"})

	orders := dispatch.Orders(env.View(), "s1").Items
	switch {
	case len(orders) != 2:
		t.Errorf("orders: orders = %+v, want a length of 2", orders)
	case orders[0].ID != "gone":
		t.Errorf("orders: orders[0].ID = %q, want gone", orders[0].ID)
	case !orders[0].GiveUp:
		t.Error("orders: orders[0].GiveUp = false, want true")
	}

	env.MustApply("node:s1", &command.FinishJob{
		ID:      "gone",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 2}, Stats: fsm.Stats{Deleted: 1}},
	})

	h := holding(env, "s1")
	switch {
	case h.Lost != 0:
		t.Errorf("after it: h.Lost = %v, want 0", h.Lost)
	case h.ScrubbedAt != read:
		t.Errorf("after it: h.ScrubbedAt = %v, want %v", h.ScrubbedAt, read)
	case h.Failures != 0:
		t.Errorf("after it: h.Failures = %v, want 0", h.Failures)
	}
	if got := env.View().UsageOf("r4", "s2").KeepReason; got != fsm.KeptAfterLoss {
		t.Errorf("the other copy is kept for the reason %q, want %q", got, fsm.KeptAfterLoss)
	}

	fsmtest.CheckInvariants(env)
}

func mover(env *fsmtest.Env) *fsm.Repository {
	r, _ := env.View().Repositories.Get("r-mover")
	return r
}

// runOnMover runs a job about the repository of the client "mover" on a node.
func runOnMover(env *fsmtest.Env, node string, job command.CreateJob, o fsm.Outcome) {
	env.Now = env.Now.Add(time.Second)
	job.ID, job.Repository = fmt.Sprint("job-", env.View().Index), "r-mover"
	env.MustApply("plan:copy", &job)
	env.MustApply("plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: node})
	env.MustApply("node:"+node, &command.FinishJob{ID: job.ID, Attempt: 1, Outcome: o})
}

func fetchToSpare(env *fsmtest.Env, status fsm.Status) {
	runOnMover(env, "spare", command.CreateJob{Kind: fsm.CopyJob, Node: "spare", Storage: "from"},
		fsm.Outcome{Status: status, Stats: fsm.Stats{Files: 3}, Copy: &fsm.CopyReport{Blobs: 3}})
}

// verifyMover runs a verification that finds these snapshots damaged.
func verifyMover(env *fsmtest.Env, storage string, damaged ...string) {
	o := fsm.Outcome{Status: fsm.Succeeded, DamagedSnapshots: damaged}
	if len(damaged) > 0 {
		o.Status, o.Error = fsm.Failed, "repository damaged: 1 problem"
	}

	runOnMover(env, "reader", command.CreateJob{Kind: fsm.VerifyJob, Storage: storage}, o)
}

// lossEnv has two lost backups, of which the old copy on "from" has the first.
func lossEnv(t *testing.T) (env *fsmtest.Env, lost []string) {
	env = moverEnv(t)
	env.Move("from", "to")
	env.BackUpMover("to")
	env.MustApply("user:root", &command.RemoveNode{ID: "to", Force: true})

	if lost = lostBackups(env); len(lost) != 2 {
		t.Fatalf("right after the removal, the lost backups are %q", lost)
	}

	env.AssignMover("spare")
	return env, lost
}

func TestOldCopyBringsLostBackupsBack(t *testing.T) {
	env, lost := lossEnv(t)
	if from := env.View().RefillFrom(mover(env), "spare"); from != "from" {
		t.Fatalf("the new storage fetches from %q", from)
	}
	if placement.RefillWait(env.View(), "r-mover").Text == "" {
		t.Error("backups don't wait for the refill")
	}

	verifyMover(env, "from")
	if got := lostBackups(env); !slices.Equal(got, lost) {
		t.Errorf("after a verification of the old copy, the lost backups are %q", got)
	}

	fetchToSpare(env, fsm.Succeeded)
	if !mover(env).AwaitsVerification() || placement.RefillWait(env.View(), "r-mover").Text != "" {
		t.Errorf("after the refill: %+v", mover(env))
	}

	verifyMover(env, "", lost[1])
	if got := lostBackups(env); !slices.Equal(got, lost[1:]) {
		t.Errorf("the lost backups are %q, want %q", got, lost[1:])
	}

	env.MustApply("user:root", &command.ReclaimCopies{Storage: "from", Repositories: []string{"r-mover"}})
	verifyMover(env, "")
	got := lostBackups(env)
	if len(got) > 0 || mover(env).LostAt != 0 {
		t.Errorf("after a verification of all, %q are lost: got %+v, want none and LostAt 0", got, mover(env))
	}

	fsmtest.CheckInvariants(env)
}

func TestFailedRefillFromAnOldCopyBlocksNothingAndKeepsIt(t *testing.T) {
	env, _ := lossEnv(t)
	fetchToSpare(env, fsm.Failed)
	env.ReportUsage("from", fsm.UsageReport{Blobs: 3})

	if w := placement.RefillWait(env.View(), "r-mover"); w.Text != "" {
		t.Errorf("backups wait: got %s, want none", w.Text)
	}

	_, err := env.Try("user:root", &command.ReclaimCopies{Storage: "from", Repositories: []string{"r-mover"}})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the release of the only data returns %v", err)
	}
}

func TestRemovalLosesOnlyWhatNoCopyHas(t *testing.T) {
	env := moverEnv(t)
	env.AddCopy("from", "to", fsm.CopyReport{})
	env.BackUpMover("from")
	env.MustApply("user:root", &command.RemoveNode{ID: "from", Force: true})
	lost := lostBackups(env)

	env.MustApply("plan:copy", &command.PromoteCopy{Repository: "r-mover", From: mover(env).Index, Storage: "to"})
	env.BackUpMover("to")

	got := lostBackups(env)
	if len(lost) != 1 || !slices.Equal(got, lost) {
		t.Errorf("lost after the removal: %q; after the promotion and a backup: got %q, want len(lost) 1 and %q",
			lost, got, lost)
	}
}

func TestDamageIsRepairedWithoutWaitingForTheNextScrub(t *testing.T) {
	env := moverEnv(t)
	primary := func() *fsm.RepositoryCopy {
		c, _ := env.View().RepositoryCopies.Get(fsm.RepositoryCopyID("r-mover", "from"))
		return c
	}

	env.ReportUsage("from", fsm.UsageReport{Blobs: 2, Lost: 1})
	if primary().Lost != 1 || primary().Suspect {
		t.Errorf("after the storage has noticed a loss: %+v", primary())
	}

	verifyMover(env, "", "any")
	if !primary().Suspect {
		t.Error("damage that a reader has found causes no scrub")
	}
}

// Retention counts and deletes only these.
func TestDamagedBackupsAreNotGood(t *testing.T) {
	env := fsmtest.WithCopy(t)
	env.MustApply("user:root",
		&command.CreateTask{
			ID:     "t4",
			Name:   "far",
			Client: "c4",
			Source: fsm.Source{Paths: []string{"/x"}},
		},
		&command.CreateBackup{ID: "second", Task: "t4"})

	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "second",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	env.MustApply("node:b1",
		&command.FinishBackup{ID: "second", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"}})

	b, _ := env.View().Backups.Get("second")
	isGood := func() bool {
		return slices.ContainsFunc(env.View().GoodBackups(b.Task), func(g *fsm.Backup) bool { return g.ID == b.ID })
	}

	for i, o := range []fsm.Outcome{
		{Status: fsm.Failed, Error: "repository damaged", DamagedSnapshots: []string{b.Snapshot}},
		{Status: fsm.Succeeded},
	} {
		runJob(env, command.CreateJob{ID: fmt.Sprint("look", i), Kind: fsm.VerifyJob, Node: "b2"}, o)
		if isGood() != (o.Status == fsm.Succeeded) {
			t.Errorf("after a verification that has %s, the backup is good: got %t, want %v",
				o.Status, isGood(), (o.Status == fsm.Succeeded))
		}
	}
}
