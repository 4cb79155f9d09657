package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
)

// Whatever would write to a primary that is getting its data back waits, and names the source.
func TestWritersWaitForRefill(t *testing.T) {
	tests := []struct {
		name        string
		sourceStore string // empty for a disk
	}{
		{name: "from a disk"},
		{name: "from a bucket", sourceStore: "A"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			g := newBucketGrid(t, 2)
			g.add("s1", "primary", "")
			old := g.backUp()
			g.add("s2", "source", test.sourceStore)
			g.backUp()

			g.mark("s2", fsm.Offline)
			clear(g.content["disk of s1"])
			g.start("s1", "")

			waiting := g.backUp()
			g.wantWaiting(waiting, "source")

			g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "repo-c1"})
			g.do("user:admin", &command.DeleteBackup{ID: old})
			g.do("user:admin", &command.EmptyBin{IDs: []string{old}})
			g.decide()
			g.wantJobsWaiting("source", fsm.PruneJob, fsm.ForgetJob)

			g.mark("s2", fsm.Online)
			g.settle()

			if b, _ := g.view().Backups.Get(waiting); !b.IsStored() {
				t.Errorf("got a backup that is %s after the refill, want a good one", b.Status)
			}
			for j := range g.view().Jobs.By("open", "repo-c1") {
				t.Errorf("got a %s job that is %s after the refill, want all to have ended", j.Kind, j.Status)
			}
		})
	}
}

// wantJobsWaiting checks that the repository has a job of each kind that waits for a reason.
func (g *bucketGrid) wantJobsWaiting(reason string, kinds ...fsm.JobKind) {
	g.t.Helper()
	open := slices.Collect(g.view().Jobs.By("open", "repo-c1"))

	for _, kind := range kinds {
		i := slices.IndexFunc(open, func(j *fsm.Job) bool { return j.Kind == kind })
		if i < 0 {
			g.t.Fatalf("got no open %s job, want one", kind)
		}

		got := placement.JobWait(g.view(), open[i]).Text
		if !open[i].Status.Waits() || !strings.Contains(got, reason) {
			g.t.Errorf("got a %s job that is %s because %q, want it to wait because %q",
				kind, open[i].Status, got, reason)
		}
	}
}

func TestRefillFromBucketComesFirst(t *testing.T) {
	g := newBucketCopy(t)
	g.remove("k1")
	clear(g.content["disk of s1"])
	g.start("s1", "")

	waiting := g.backUp()
	g.wait(72 * time.Hour)
	g.wantWaiting(waiting, "cloud was removed")

	if got := dispatch.StoragesWithData(g.view(), g.repository()); !slices.Equal(got, []string{"k1"}) {
		t.Errorf("got %v to read from, want only k1", got)
	}

	g.add("k2", "cloud", "A")
	g.wantIntact("s1", "k2")
}

// A backup that began before the refill was known must create no repository.
func TestRunningBackupsAreToldOfRefill(t *testing.T) {
	g := newBucketGrid(t, 2)
	g.add("s1", "s1", "")
	g.backUp()
	g.add("s2", "s2", "")
	id := g.backUp()
	b, _ := g.view().Backups.Get(id)

	g.mark("s2", fsm.Offline)
	clear(g.content["disk of s1"])
	g.start("s1", "")

	if !dispatch.BackupOrder(g.view(), b).Repository.Refilling {
		t.Error("got an ordinary order, want one that tells of the refill")
	}

	g.mark("s2", fsm.Online)
	g.settle()
	g.wantIntact("s1", "s2")

	if dispatch.BackupOrder(g.view(), b).Repository.Refilling {
		t.Error("got an order that tells of a refill, want an ordinary one after its end")
	}
}

func TestCopyDoesNotWaitForAFormerPrimary(t *testing.T) {
	g := newBucketGrid(t, 3)
	for _, id := range []string{"s1", "s2", "s3"} {
		g.add(id, id, "")
		g.backUp()
	}

	g.mark("s1", fsm.Offline)
	g.do("plan:copy", &command.CreateJob{
		ID:         "late",
		Kind:       fsm.CopyJob,
		Repository: "repo-c1",
		Node:       "s3",
		Storage:    "s1",
	})
	g.wait(time.Hour)

	id := g.backUp()
	if !g.content["disk of s2"][id] || !g.content["disk of s3"][id] {
		t.Errorf("got the copy jobs %v, want the new backup on both remaining storages", g.copies)
	}
}
