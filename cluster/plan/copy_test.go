package plan_test

import (
	"slices"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/table"
)

// newCopied creates a grid with a client whose repository is stored on s1 and s2 and contains one
// backup.
func newCopied(t *testing.T) *testGrid {
	t.Helper()
	g := newGrid(t)
	g.node("s2", fsm.RoleStorage)
	g.do("plan:assign", &command.PutAssignment{
		Client:   "c1",
		Managers: []string{"b1"},
		Storages: []string{"s1", "s2"},
	})

	g.queue("one", "t1")
	g.run("one", fsm.Succeeded)
	g.now = g.now.Add(time.Second)

	return g
}

// finishNext assigns the waiting job of a kind to its node and finishes it.
func (g *testGrid) finishNext(kind fsm.JobKind, out fsm.Outcome) {
	g.t.Helper()
	for j := range g.view().Jobs.By("status", string(fsm.Queued)) {
		if j.Kind != kind {
			continue
		}
		node := j.RequestedNode
		if node == "" {
			node = "b1"
		}

		g.do("plan:place", &command.AssignJob{ID: j.ID, From: fsm.Queued, Node: node})
		g.now = g.now.Add(time.Second)
		g.do("node:"+node, &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: out})
		g.now = g.now.Add(time.Second)

		return
	}

	g.t.Fatalf("no %s job is waiting", kind)
}

func copySucceeded(report fsm.CopyReport) fsm.Outcome {
	return fsm.Outcome{Status: fsm.Succeeded, Copy: &report}
}

func TestCopyFollowsBackupsAndPrunes(t *testing.T) {
	g := newCopied(t)
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
	g.queue("two", "t1")
	g.run("two", fsm.Succeeded)
	g.expect(plan.Copy) // one job at a time
	g.now = g.now.Add(time.Second)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.expect(plan.Copy)
	g.queue("three", "t1")
	g.run("three", fsm.Succeeded)
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
	g.now = g.now.Add(time.Second)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 6}))

	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "repo-c1"})
	g.finishNext(fsm.PruneJob, fsm.Outcome{Status: fsm.Succeeded})
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 4}))
	g.expect(plan.Copy)
}

func TestCopyWaitsForStoragesAndAfterFailures(t *testing.T) {
	g := newCopied(t)
	g.mark("s1", fsm.Offline)
	g.expect(plan.Copy)
	g.mark("s1", fsm.Online)
	g.mode("s2", fsm.Maintenance)
	g.expect(plan.Copy)
	g.mode("s2", fsm.Active)

	for _, wait := range []time.Duration{time.Minute, 2 * time.Minute, 4 * time.Minute} {
		g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
		g.finishNext(fsm.CopyJob, fsm.Outcome{Status: fsm.Failed, Error: "no room"})
		_, next := g.plan(plan.Copy)
		if got := next.Sub(g.now) + time.Second; got != wait {
			t.Errorf("retries after %v instead of %v", got, wait)
		}

		g.expect(plan.Copy)
		g.now = next
	}

	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
}

func TestCopyRepairsLostData(t *testing.T) {
	g := newCopied(t)
	g.apply(plan.Copy)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "repo-c1"})
	g.finishNext(fsm.PruneJob, fsm.Outcome{Status: fsm.Succeeded})

	g.do("user:admin", &command.CreateJob{
		ID:         "scrub",
		Kind:       fsm.ScrubJob,
		Repository: "repo-c1",
		Node:       "s1",
	})

	g.finishNext(fsm.ScrubJob, fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 4, Lost: 1, Found: 1}})

	// Data that s1 has lost must not be deleted from s2 as pruned.
	g.expect(plan.Copy, "job.create copy repo-c1 on s1 from s2 repair", "job.create copy repo-c1 on s2 from s1")
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.expect(plan.Copy)
}

func TestCopyReplacesLostStorage(t *testing.T) {
	g := newCopied(t)
	g.apply(plan.Copy)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.mark("s1", fsm.Offline)

	_, next := g.plan(plan.Copy)
	if away := next.Sub(g.now); away < 15*time.Minute {
		t.Errorf("a storage that restarts is replaced after %v", away)
	}

	g.expect(plan.Copy)
	g.now = next
	g.expect(plan.Copy, "repository.promote repo-c1 to s2")
	g.mark("s1", fsm.Online)
	g.expect(plan.Copy, "job.create copy repo-c1 on s1 from s2")

	g = newCopied(t)
	g.apply(plan.Copy)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.queue("two", "t1")
	g.run("two", fsm.Succeeded)
	g.mark("s1", fsm.Offline)
	g.now = g.now.Add(24 * time.Hour)
	g.expect(plan.Copy) // s2 lacks the second backup, and s1 may come back
	g.do("user:admin", &command.RemoveNode{ID: "s1", Force: true})
	g.expect(plan.Copy, "repository.promote repo-c1 to s2")
}

// Runs that write to a storage wait while it may come back. When it is removed, they are
// interrupted, so that the copy can replace it, and retried there.
func TestRemovedStorageInterruptsRuns(t *testing.T) {
	g := newCopied(t)
	g.apply(plan.Copy)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.queue("two", "t1")
	g.assign("two", "b1")
	g.do("node:b1", &command.StartBackup{ID: "two", Attempt: 1})
	g.do("user:admin", noBin)
	g.do("user:admin", &command.DeleteBackup{ID: "one", Job: "forget"})
	g.do("plan:place", &command.AssignJob{ID: "forget", From: fsm.Queued, Node: "b2"})
	g.do("node:b2", &command.StartJob{ID: "forget", Attempt: 1})
	g.mark("s1", fsm.Offline)
	g.expect(plan.Fail)
	g.do("user:admin", &command.RemoveNode{ID: "s1", Force: true})
	g.expect(plan.Fail, "backup.interrupt two/1 storage s1 was removed from the grid",
		"job.interrupt forget/1 storage s1 was removed from the grid")

	if left := dispatch.Orders(g.view(), "b1").Items; len(left) != 0 {
		t.Errorf("its node still has the orders %v", left)
	}

	g.expect(plan.Copy, "repository.promote repo-c1 to s2")
	g.now = g.now.Add(time.Minute)
	runPlans(g, plan.All())
	b, _ := g.view().Backups.Get("two")
	switch {
	case b.Attempt != 2:
		t.Errorf("b.Attempt = %v, want 2", b.Attempt)
	case b.Status != fsm.Assigned:
		t.Errorf("b.Status = %q, want %q", b.Status, fsm.Assigned)
	case !slices.Equal(b.Storages, []string{"s2"}):
		t.Errorf("b.Storages = %v, want [s2]", b.Storages)
	}

	j, _ := g.view().Jobs.Get("forget")
	if j.Attempt != 2 || j.Status != fsm.Assigned {
		t.Errorf("the deletion is %s in attempt %d", j.Status, j.Attempt)
	}
}

// A repository keeps its primary storage while a snapshot is being forgotten, and the plan does not
// propose a change that would be refused.
func TestNoPromotionDuringForget(t *testing.T) {
	g := newCopied(t)
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.do("user:admin", noBin)
	g.do("user:admin", &command.DeleteBackup{ID: "one", Job: "forget"})
	g.do("plan:place", &command.AssignJob{ID: "forget", From: fsm.Queued, Node: "b1"})
	g.mode("s1", fsm.Draining)
	g.expect(plan.Copy)
}

func TestScrubRegularlyAndAfterDamage(t *testing.T) {
	g := newCopied(t)
	do, next := g.plan(plan.Scrub)
	if len(do) != 0 || next.Sub(g.now) > 7*24*time.Hour {
		t.Fatalf("%v, then at %v", describe(do), next)
	}

	g.now = g.now.Add(7 * 24 * time.Hour)
	if got := g.apply(plan.Scrub); len(got) != 2 {
		t.Fatalf("after a week: got %v, want 2 of them", got)
	}

	g.finishNext(fsm.ScrubJob, copySucceeded(fsm.CopyReport{}))
	g.finishNext(fsm.ScrubJob, copySucceeded(fsm.CopyReport{}))
	g.expect(plan.Scrub)
	g.reportNode(command.ReportNode{ID: "s2", Capacity: fsm.Capacity{Lost: 2}})
	g.expect(plan.Scrub)
	g.now = g.now.Add(time.Hour)
	g.expect(plan.Scrub, "job.create scrub repo-c1 on s2")
	g.finishNext(fsm.ScrubJob, fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Lost: 2}})
	g.now = g.now.Add(time.Hour)
	g.expect(plan.Scrub)

	g.now = g.now.Add(7 * 24 * time.Hour)
	if got := g.apply(plan.Scrub); len(got) != 2 {
		t.Errorf("a week later: got %v, want 2 of them", got)
	}
}

func TestPauseBetweenScrubsFollowsTheSize(t *testing.T) {
	pauses := map[int64]time.Duration{0: 30 * time.Second, 600 << 20: 10 * time.Minute, 1 << 40: time.Hour}
	for size, want := range pauses {
		g := newCopied(t)
		g.now = g.now.Add(7 * 24 * time.Hour)
		for range g.apply(plan.Scrub) {
			g.finishNext(fsm.ScrubJob, copySucceeded(fsm.CopyReport{Bytes: size}))
		}

		g.reportNode(command.ReportNode{ID: "s2", Capacity: fsm.Capacity{Lost: 2}})
		scrubbed, _ := g.view().RepositoryCopies.Get(fsm.RepositoryCopyID("repo-c1", "s2"))
		_, next := g.plan(plan.Scrub)
		if got := next.Sub(scrubbed.ScrubbedAt.Time()); got != want {
			t.Errorf("%d bytes: got a pause of %v, want %v", size, got, want)
		}
	}
}

// The settings define the interval. If scrubs are turned off, a storage only scrubs after damage.
func TestScrubInterval(t *testing.T) {
	g := newCopied(t)
	set := func(every time.Duration) {
		g.do("user:admin", &command.ChangeSettings{Maintenance: fsm.MaintenanceChange{ScrubEvery: &every}})
	}
	set(24 * time.Hour)

	g.now = g.now.Add(24 * time.Hour)
	if do, _ := g.plan(plan.Scrub); len(do) != 2 {
		t.Errorf("after a day: got %v, want len(do) 2", describe(do))
	}

	set(0)
	do, next := g.plan(plan.Scrub)
	if len(do) != 0 || !next.IsZero() {
		t.Errorf("without scrubs: %v, then at %v", describe(do), next)
	}

	g.reportNode(command.ReportNode{ID: "s2", Capacity: fsm.Capacity{Lost: 2}})
	g.now = g.now.Add(2 * time.Hour)
	g.expect(plan.Scrub, "job.create scrub repo-c1 on s2")
}

// A storage that was restored from an older image first gets the missing data. Until then, no other
// copy is compared with it.
func TestCopyHealsStorageRestoredFromImage(t *testing.T) {
	g := newCopied(t)
	report := command.ReportNode{
		ID:          "s1",
		Addresses:   fsm.Addresses{Storage: "s1:7446"},
		Version:     "test",
		Understands: fsm.Version,
	}

	tell := func(found, began, mark table.Time) {
		report.Capacity = fsm.Capacity{Found: found, Began: began, Mark: mark}
		g.do("node:s1", &report)
	}

	at := table.At(g.now)
	tell(0, at, at.Add(time.Hour))
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "repo-c1"})
	g.finishNext(fsm.PruneJob, fsm.Outcome{Status: fsm.Succeeded})
	tell(at, at.Add(2*time.Hour), at.Add(2*time.Hour))
	g.expect(plan.Copy, "job.create copy repo-c1 on s1 from s2")
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 5}))
	g.expect(plan.Copy, "job.create copy repo-c1 on s2 from s1")
}
