package machine

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

func init() {
	addGoldenStep("losses", func(l *testEnv) {
		if l.view().Version() < fsm.LossSince {
			return
		}

		l.join("diskless", fsm.RoleStorage)
		l.mustApply("node:diskless", &command.LeaveNode{
			ID:          "diskless",
			MissingDisk: fsm.MissingDisk{Dir: "/srv/bcm", ConfirmFile: "/var/lib/bcm/confirm-new-disk"},
		})
	})
}

func (l *testEnv) mover() *fsm.Repository {
	r, _ := l.view().Repositories.Get("r-mover")
	return r
}

// runOnMover runs a job about the repository of the client "mover" on a node.
func (l *testEnv) runOnMover(node string, job command.CreateJob, o fsm.Outcome) {
	l.now = l.now.Add(time.Second)
	job.ID, job.Repository = fmt.Sprint("job-", l.view().Index), "r-mover"
	l.mustApply("plan:copy", &job)
	l.mustApply("plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: node})
	l.mustApply("node:"+node, &command.FinishJob{ID: job.ID, Attempt: 1, Outcome: o})
}

func (l *testEnv) fetchToSpare(status fsm.Status) {
	l.runOnMover("spare", command.CreateJob{Kind: fsm.CopyJob, Node: "spare", Storage: "from"},
		fsm.Outcome{Status: status, Stats: fsm.Stats{Files: 3}, Copy: &fsm.CopyReport{Blobs: 3}})
}

// verifyMover runs a verification that finds these snapshots damaged.
func (l *testEnv) verifyMover(storage string, damaged ...string) {
	o := fsm.Outcome{Status: fsm.Succeeded, DamagedSnapshots: damaged}
	if len(damaged) > 0 {
		o.Status, o.Error = fsm.Failed, "repository damaged: 1 problem"
	}

	l.mustApply("node:reader", &command.ReportNode{ID: "reader", Version: "test", Understands: fsm.Version})
	l.runOnMover("reader", command.CreateJob{Kind: fsm.VerifyJob, Storage: storage}, o)
}

// lossEnv has two lost backups, of which the old copy on "from" has the first.
func lossEnv(t *testing.T) (l *testEnv, lost []string) {
	l = moverEnv(t)
	l.move("from", "to")
	l.backUpMover("to")
	l.mustApply("user:root", &command.RemoveNode{ID: "to", Force: true})

	if lost = l.lostBackups(); len(lost) != 2 {
		t.Fatalf("right after the removal, the lost backups are %q", lost)
	}

	l.assignMover("spare")
	return l, lost
}

func TestOldCopyBringsLostBackupsBack(t *testing.T) {
	l, lost := lossEnv(t)
	if from := l.view().RefillFrom(l.mover(), "spare"); from != "from" {
		t.Fatalf("the new storage fetches from %q", from)
	}
	if placement.RefillWait(l.view(), "r-mover").Text == "" {
		t.Error("backups don't wait for the refill")
	}

	l.verifyMover("from")
	if got := l.lostBackups(); !slices.Equal(got, lost) {
		t.Errorf("after a verification of the old copy, the lost backups are %q", got)
	}

	l.fetchToSpare(fsm.Succeeded)
	if !l.mover().AwaitsVerification() || placement.RefillWait(l.view(), "r-mover").Text != "" {
		t.Errorf("after the refill: %+v", l.mover())
	}

	l.verifyMover("", lost[1])
	if got := l.lostBackups(); !slices.Equal(got, lost[1:]) {
		t.Errorf("the lost backups are %q, want %q", got, lost[1:])
	}

	l.mustApply("user:root", &command.ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}})
	l.verifyMover("")
	got := l.lostBackups()
	if len(got) > 0 || l.mover().LostAt != 0 {
		t.Errorf("after a verification of all, %q are lost: %+v", got, l.mover())
	}

	checkInvariants(l)
}

func TestFailedRefillFromAnOldCopyBlocksNothingAndKeepsIt(t *testing.T) {
	l, _ := lossEnv(t)
	l.fetchToSpare(fsm.Failed)
	l.reportUsage("from", fsm.UsageReport{Blobs: 3})

	if w := placement.RefillWait(l.view(), "r-mover"); w.Text != "" {
		t.Errorf("backups wait: %s", w.Text)
	}

	_, err := l.try("user:root", &command.ReleaseCopies{Storage: "from", Repositories: []string{"r-mover"}})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the release of the only data returns %v", err)
	}
}

func TestRemovalLosesOnlyWhatNoCopyHas(t *testing.T) {
	l := moverEnv(t)
	l.addCopy("from", "to", fsm.CopyReport{})
	l.backUpMover("from")
	l.mustApply("user:root", &command.RemoveNode{ID: "from", Force: true})
	lost := l.lostBackups()

	l.mustApply("plan:copy", &command.PromoteCopy{Repository: "r-mover", From: l.mover().Index, Storage: "to"})
	l.backUpMover("to")

	got := l.lostBackups()
	if len(lost) != 1 || !slices.Equal(got, lost) {
		t.Errorf("lost after the removal: %q; after the promotion and a backup: %q", lost, got)
	}
}

func TestDamageIsRepairedWithoutWaitingForTheNextScrub(t *testing.T) {
	l := moverEnv(t)
	primary := func() *fsm.RepositoryCopy {
		c, _ := l.view().RepositoryCopies.Get(fsm.RepositoryCopyID("r-mover", "from"))
		return c
	}

	l.reportUsage("from", fsm.UsageReport{Blobs: 2, Lost: 1})
	if primary().Lost != 1 || primary().Suspect {
		t.Errorf("after the storage has noticed a loss: %+v", primary())
	}

	l.verifyMover("", "any")
	if !primary().Suspect {
		t.Error("damage that a reader has found causes no scrub")
	}
}

// Retention counts and deletes only these.
func TestDamagedBackupsAreNotGood(t *testing.T) {
	l := copyEnv(t)
	l.upgrade()
	l.mustApply("user:root",
		&command.CreateTask{
			ID:     "t4",
			Name:   "far",
			Client: "c4",
			Source: fsm.Source{Paths: []string{"/x"}},
		},
		&command.CreateBackup{ID: "second", Task: "t4"})

	l.mustApply("plan:place", &command.AssignBackup{
		ID:       "second",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	l.mustApply("node:b1",
		&command.FinishBackup{ID: "second", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"}})

	b, _ := l.view().Backups.Get("second")
	isGood := func() bool {
		return slices.ContainsFunc(l.view().GoodBackups(b.Task), func(g *fsm.Backup) bool { return g.ID == b.ID })
	}

	l.mustApply("node:b2", &command.ReportNode{ID: "b2", Version: "test", Understands: fsm.Version})
	for i, o := range []fsm.Outcome{
		{Status: fsm.Failed, Error: "repository damaged", DamagedSnapshots: []string{b.Snapshot}},
		{Status: fsm.Succeeded},
	} {
		l.runJob(command.CreateJob{ID: fmt.Sprint("look", i), Kind: fsm.VerifyJob, Node: "b2"}, o)
		if isGood() != (o.Status == fsm.Succeeded) {
			t.Errorf("after a verification that has %s, the backup is good: %t", o.Status, isGood())
		}
	}
}
