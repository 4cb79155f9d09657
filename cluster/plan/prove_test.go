package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// backUpWithoutProof makes a good backup of a task whose node supplies no proof.
func (g *testGrid) backUpWithoutProof(id, task string) {
	g.t.Helper()
	out := goodOutcome(id)
	out.Proved = false

	g.queue(id, task)
	g.assign(id, "b1")
	g.do("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: out})
}

func TestProveVerifiesNewestBackupWithoutProof(t *testing.T) {
	g := newGridWithBackup(t)
	g.now = g.now.Add(time.Second)
	g.backUpWithoutProof("newest", "t1")

	expect := func(when string, span time.Duration, count int) []string {
		t.Helper()
		ids, _ := runFor(g, span, plan.Prove)
		if len(ids) != count {
			t.Fatalf("%s: %d verifications, want %d", when, len(ids), count)
		}

		return ids
	}

	id := expect("without a proof", time.Minute, 1)[0]
	j, _ := g.view().Jobs.Get(id)
	if j.Backup != "newest" || j.Percent != 0 {
		t.Errorf("got %+v, want Backup newest and Percent 0", j)
	}

	finish(g, id, fsm.Failed)
	expect("soon after a failure", time.Hour, 0)
	finish(g, expect("long after a failure", 6*time.Hour, 1)[0], fsm.Succeeded)
	expect("with a proof", 48*time.Hour, 0)

	g.do("user:admin", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})
	g.now = g.now.Add(time.Second)
	finish(g, expect("after a restore of the state", time.Minute, 1)[0], fsm.Succeeded)

	id = expect("with a new proof", time.Minute, 1)[0]
	if j, _ := g.view().Jobs.Get(id); j.Backup != "" {
		t.Errorf("got %+v, want a search of the whole repository for later backups", j)
	}

	finish(g, id, fsm.Failed)
	expect("after that search", 100*fsm.Day, 0)
}

func TestProveSpreadsItsVerifications(t *testing.T) {
	const clients = 100

	g := newGridAt(t, fsm.Previous)
	for i := range clients {
		name := fmt.Sprint("many", i)
		g.client(name)
		g.task(name, name)
		g.do("plan:assign", &command.PutAssignment{Client: name, Storages: []string{"s1"}})
		g.backUpWithoutProof(name, name)
	}

	g.now = g.now.Add(time.Hour)
	g.upgrade() // it makes all proofs due at one moment

	early, _ := runFor(g, 20*time.Second, plan.Prove)
	g.now = g.now.Add(time.Hour) // without a leader
	atOnce := g.now
	burst, _ := g.plan(plan.Prove)
	rest, _ := runFor(g, time.Hour, plan.Prove)

	switch {
	case len(early) > 20:
		t.Errorf("%d verifications at first, want at most 20", len(early))
	case len(burst) > 32:
		t.Errorf("%d verifications at %v, want at most 32", len(burst), atOnce)
	case len(early)+len(rest) != clients:
		t.Errorf("%d verifications in all, want %d", len(early)+len(rest), clients)
	}
}

func TestProveFindsKeyInCopy(t *testing.T) {
	g := newCopied(t)
	g.apply(plan.Copy)
	g.finishNext(fsm.CopyJob, copySucceeded(fsm.CopyReport{Blobs: 3}))

	g.queue("two", "t1")
	g.assign("two", "b1")
	g.do("node:b1", &command.ReportKey{Run: "two", Storage: "s1", Problem: fsm.KeyMissing})

	for _, storage := range []string{"s2", "s1"} { // the second shows whether the fault is over
		cmds, _ := g.plan(plan.Prove)
		g.expect(plan.Prove, "job.create verify  on  from "+storage)

		id := cmds[0].(*command.CreateJob).ID
		g.do("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "b1"})
		g.do("node:b1", &command.ReportKey{Run: id, Storage: storage, Key: []byte("key")})
		g.do("node:b1", &command.FinishJob{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	}

	g.expect(plan.Prove)
	r, _ := g.view().Repositories.Get(repo)
	if string(r.Key) != "key" || len(r.KeyFaults) > 0 {
		t.Errorf("got %+v, want r.Key key and no KeyFaults", r)
	}
}
