package plan_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// newRestoredGrid creates a grid with three copies, whose state doesn't know a backup on s3.
func newRestoredGrid(t *testing.T) *bucketGrid {
	g := newBucketGrid(t, 3)
	for _, id := range []string{"s1", "s2", "s3"} {
		g.add(id, id, "")
		g.backUp()
	}

	g.content["disk of s3"]["newer"], g.copies = true, nil
	g.do("system:recover", &command.PutSetting{Name: fsm.RecoveryEpoch, Value: []byte("1")})

	return g
}

func (g *bucketGrid) wantNewerOn(storages ...string) {
	g.t.Helper()
	for _, id := range storages {
		if !g.content[g.stores[id]]["newer"] {
			g.t.Errorf("got the copy jobs %v, want the newer backup on %s", g.copies, id)
		}
	}
}

func TestCopiesAreMergedOnceBeforeAnyWrite(t *testing.T) {
	g := newRestoredGrid(t)
	g.queueOf("first", "c1")
	g.decide()
	g.wantWaiting("first", "s2")

	g.settle()
	g.wantNewerOn("s1", "s2")
	g.wantIntact("s1", "s2", "s3")

	g.copies = nil
	g.backUp()
	if slices.Sort(g.copies); !slices.Equal(g.copies, []string{"s1>s2", "s1>s3"}) {
		t.Errorf("got the copy jobs %v, want no second merge", g.copies)
	}
}

func TestOnlyPrunesWaitForAnUnmergedCopyThatIsDown(t *testing.T) {
	g := newRestoredGrid(t)
	g.decide() // the restored state still takes s2 for online
	g.mark("s2", fsm.Offline)

	id := g.backUp()
	if b, _ := g.view().Backups.Get(id); !b.IsStored() {
		t.Errorf("got a backup that is %s, want a good one", b.Status)
	}

	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "repo-c1"})
	g.settle()
	g.wantJobsWaiting("s2 may have backups", fsm.PruneJob)
	g.wantNewerOn("s1")

	g.remove("s2")
	for j := range g.view().Jobs.By("open", "repo-c1") {
		t.Errorf("got a %s job that is %s, want all to have ended", j.Kind, j.Status)
	}
}

func TestOldCopyIsMergedBeforeItIsReclaimed(t *testing.T) {
	g := newRestoredGrid(t)
	g.add("s4", "s4", "")
	g.content["disk of s4"]["moved"] = true
	g.do("node:s4", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "repo-c1", Blobs: 9}}})

	reclaim := &command.ReclaimCopies{Storage: "s4", Repositories: []string{"repo-c1"}}
	if err := g.try("user:admin", reclaim); err == nil {
		t.Error("got a release before the merge")
	}

	g.settle()
	g.do("user:admin", reclaim)
	if !g.content["disk of s1"]["moved"] {
		t.Errorf("got the copy jobs %v, want one from s4", g.copies)
	}
}

func TestCopyStaysAsItIsUntilItsBackupsAreGivenUp(t *testing.T) {
	g := newRestoredGrid(t)
	g.decide()
	g.work()
	g.decide()

	g.refusing = "s3"
	g.work()

	if g.content["disk of s3"][g.backUp()] {
		t.Errorf("got the copy jobs %v, want none to s3", g.copies)
	}

	err := g.try("user:admin", &command.CreateJob{
		ID:         "trim",
		Kind:       fsm.CopyJob,
		Repository: "repo-c1",
		Node:       "s3",
		Storage:    "s1",
		Trim:       fsm.TrimAll,
	})
	if err == nil || !strings.Contains(err.Error(), "s3 "+fsm.MayBeNewer) {
		t.Errorf("got %v, want a refusal of the trim", err)
	}

	for _, repair := range []command.RepairRepository{{ID: "first"}, {ID: "second", GiveUp: "first"}} {
		repair.Repository = "repo-c1"
		g.do("user:admin", &repair)
		g.settle()
	}
	g.wantIntact("s1", "s2", "s3")

	if why := fsm.WhyNoPrune(g.view().Tables, g.repository()); why != "" {
		t.Errorf("got prunes that wait because %s", why)
	}
}
