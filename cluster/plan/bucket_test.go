package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/machine"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// losses are the ways in which k1 is lost, each with the name of the node that replaces it.
var losses = map[string]struct {
	lose func(g *bucketGrid)
	name string
}{
	"same name":             {func(g *bucketGrid) { g.mark("k1", fsm.Offline) }, "cloud"},
	"shut down":             {func(g *bucketGrid) { g.mark("k1", fsm.Left) }, "cloud"},
	"other name":            {func(g *bucketGrid) { g.mark("k1", fsm.Offline) }, "sky"},
	"removed":               {func(g *bucketGrid) { g.remove("k1") }, "cloud"},
	"removed, other name":   {func(g *bucketGrid) { g.remove("k1") }, "sky"},
	"cluster was recovered": {recoverCluster, "cloud"},
}

func recoverCluster(g *bucketGrid) {
	v, err := g.state.Recover(machine.Recovery{Manager: "m1", At: table.At(g.now)})
	if err != nil {
		g.t.Fatal(err)
	}

	g.index, g.plans = v.Index, plan.All()
	g.mark("k1", fsm.Offline)
}

func TestLostBucketNodeIsReplaced(t *testing.T) {
	for _, layout := range []struct {
		name       string
		create     func(t *testing.T) *bucketGrid
		soon, late []string // the storages afterwards, if the new node comes at once or after days
	}{
		{
			name:   "only copy",
			create: func(t *testing.T) *bucketGrid { return newBucketPrimary(t) },
			soon:   []string{"k2"},
			late:   []string{"k2"},
		},
		{
			name:   "primary",
			create: func(t *testing.T) *bucketGrid { return newBucketPrimary(t, "s1") },
			soon:   []string{"k2", "s1"},
			late:   []string{"s1", "k2"},
		},
		{
			name:   "copy",
			create: newBucketCopy,
			soon:   []string{"s1", "k2"},
			late:   []string{"s1", "k2"},
		},
	} {
		for name, loss := range losses {
			for _, late := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%s/late %v", layout.name, name, late), func(t *testing.T) {
					g, want := layout.create(t), layout.soon
					g.add("spare", "spare", "")
					loss.lose(g)
					g.wait(2 * time.Minute)

					if late {
						want = layout.late
						g.wait(72 * time.Hour)
						g.backUp()
					}

					g.add("k2", loss.name, "A")
					g.wantOwner("A", "k2")
					g.backUp()
					g.wantIntact(want...)

					if got := g.view().CurrentStorage("k1"); got != "k2" {
						t.Errorf("got %s in place of k1, want k2", got)
					}
				})
			}
		}
	}
}

func TestReplacementGetsSettingsUsageAndJobs(t *testing.T) {
	g := newBucketPrimary(t)
	labels := map[string]string{"tier": "offsite"}
	g.do("user:admin", &command.UpdateNode{ID: "k1", Labels: &labels, Site: new("cloud")})
	g.do("node:k1", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "repo-c1", Blobs: 5}}})
	g.queue("running", "t1")
	g.do("user:admin", &command.CreateJob{
		ID:         "scrub",
		Kind:       fsm.ScrubJob,
		Repository: "repo-c1",
		Node:       "k1",
		Full:       true,
	})

	g.decide()
	if err := g.tryJoin("k2", "sky"); err != nil {
		t.Fatal(err)
	}

	g.stores["k2"] = "A"
	g.mark("k2", fsm.Online)
	g.report("k2", func(*fsm.BucketReport) {})
	g.mark("k1", fsm.Offline)
	g.now = g.now.Add(time.Minute)
	g.apply(plan.Elect)

	v := g.view()
	n, _ := v.Nodes.Get("k2")
	b, _ := v.Backups.Get("running")
	j, _ := v.Jobs.Get("scrub")
	got := fmt.Sprintln(n.Labels, n.Site, v.UsageOf("repo-c1", "k2").Blobs, v.Usages.Count("storage", "k1"),
		b.Status, j.Status, j.RequestedNode, dispatch.JobOrder(v, j).Full)
	if want := "map[tier:offsite] cloud 5 0 interrupted interrupted k2 true\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOwnerIsNotTakenOver(t *testing.T) {
	g := newBucketPrimary(t)
	if err := g.tryJoin("k2", "cloud"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("joining under the name of a living owner: got %v, want a conflict", err)
	}

	g.add("k2", "second", "A")
	g.do("user:admin", &command.UpdateClient{ID: "c1", Copies: new(2)})
	g.wait(time.Hour)
	g.wantOwner("A", "k1")
	g.wantStorages("k1")

	g.mark("k1", fsm.Offline)
	g.wait(30 * time.Second)
	g.wantOwner("A", "k1")

	g.mode("k1", fsm.Maintenance)
	g.wait(time.Hour)
	g.wantOwner("A", "k1")

	g.mode("k1", fsm.Active)
	g.wait(time.Minute)
	g.start("k1", "A")
	g.wantOwner("A", "k2")
	g.wantIntact("k2")
}

func TestBucketIsGivenUp(t *testing.T) {
	g := newBucketPrimary(t)
	g.add("s1", "s1", "")
	g.remove("k1")

	waiting := g.backUp()
	g.wait(72 * time.Hour)
	g.wantWaiting(waiting, "cloud was removed, but its bucket A still has the data of c1")

	g.do("user:admin", &command.RemoveBucket{ID: "A"})
	g.settle()
	g.wantStorages("s1")

	if !g.content["disk of s1"][waiting] {
		t.Errorf("got %v on s1, want %s", g.content["disk of s1"], waiting)
	}
}

func TestDrainedBucketIsForgotten(t *testing.T) {
	g := newBucketPrimary(t)
	g.add("s1", "s1", "")
	g.mode("k1", fsm.Draining)
	g.settle()
	g.remove("k1")
	g.wantIntact("s1")

	if got := g.view().Buckets.Len(); got != 0 {
		t.Errorf("got %d buckets, want none", got)
	}
}

// The bucket has a backup that the copy on the disk lacks.
func TestOlderCopyDoesNotReplaceBucket(t *testing.T) {
	g := newBucketPrimary(t, "s1")
	g.mode("s1", fsm.Maintenance)
	g.backUp()
	g.remove("k1")
	g.mode("s1", fsm.Active)

	waiting := g.backUp()
	g.wait(72 * time.Hour)
	g.wantWaiting(waiting, "was removed")

	g.add("k2", "cloud", "A")
	g.wantIntact("s1", "k2")
}

func TestBucketOutlastsAllMachines(t *testing.T) {
	for name, create := range map[string]func(t *testing.T) *bucketGrid{
		"copy": newBucketCopy,
		"former primary": func(t *testing.T) *bucketGrid {
			g := newBucketPrimary(t, "s1")
			g.mark("k1", fsm.Offline)
			g.wait(time.Hour)
			g.wantStorages("s1", "k1")

			return g
		},
		"with an older copy on a disk": func(t *testing.T) *bucketGrid {
			g := newBucketCopy(t)
			g.do("user:admin", &command.UpdateClient{ID: "c1", Copies: new(3)})
			g.add("old", "old", "")
			g.mode("old", fsm.Maintenance)
			g.backUp()

			return g
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := create(t)
			g.remove("k1")
			g.remove("s1")

			want := []string{"s2", "k2"}
			if g.view().Nodes.Has("old") {
				want = []string{"old", "k2", "s2"}
				g.mode("old", fsm.Active)
			}

			g.add("s2", "s2", "")
			g.node("b2", fsm.RoleBackupManager)
			waiting := g.backUp()
			g.wait(72 * time.Hour)
			g.wantWaiting(waiting, "removed")

			g.add("k2", "cloud", "A")
			if g.repository().LostAt != 0 {
				want = []string{"k2", "s2"} // the primary stays until a verification has ruled out a loss
			}

			g.wantIntact(want...)
		})
	}
}

// The new node finds the bucket at another address, where it lacks the last backup.
func TestOlderReplicaOfBucketCatchesUp(t *testing.T) {
	for name, g := range map[string]*bucketGrid{"primary": newBucketPrimary(t, "s1"), "copy": newBucketCopy(t)} {
		last := g.backUp()
		g.report("k1", func(r *fsm.BucketReport) { r.Location.Endpoint = "https://old.example.org" })
		g.remove("k1")
		delete(g.content["A"], last)

		g.add("k2", "cloud", "A")
		if !g.content["A"][last] {
			t.Errorf("%s: got %v in the bucket, want %s too", name, g.content["A"], last)
		}
	}
}

func TestStorageChangesItsStore(t *testing.T) {
	isLost := func(g *bucketGrid, id string) bool {
		b, _ := g.view().Backups.Get(id)
		return g.view().IsBackupLost(b)
	}

	for _, to := range []string{"B", ""} {
		t.Run("with a copy to "+to, func(t *testing.T) {
			g := newBucketPrimary(t, "s1")
			g.start("k1", to)
			g.wantOwner("A", "")
			g.wantIntact("k1", "s1")
		})
	}

	t.Run("from a disk", func(t *testing.T) {
		g := newBucketCopy(t)
		g.start("s1", "B")
		g.wantIntact("s1", "k1")
	})

	t.Run("from a disk to the bucket of another node", func(t *testing.T) {
		g := newBucketCopy(t)
		g.add("s2", "s2", "")
		g.start("s1", "A")
		g.backUp()
		g.wantIntact("s2", "k1")
	})

	t.Run("there and back", func(t *testing.T) {
		g := newBucketPrimary(t)
		g.start("k1", "B")
		if !isLost(g, "backup-1") {
			t.Error("got a good backup in the bucket that was left, want it lost")
		}

		second := g.backUp()
		g.start("k1", "A")
		g.do("node:k1", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "repo-c1", Blobs: 3}}})
		g.decide()
		for _, j := range g.view().Jobs.Walk("active", false, nil) { // the verification that follows by itself
			found := fsm.Outcome{Status: fsm.Failed, Cause: fsm.CauseDamage, DamagedSnapshots: []string{second}}
			g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: found})
		}

		if got := fmt.Sprint(isLost(g, "backup-1"), isLost(g, second)); got != "false true" {
			t.Errorf("got lost backups: %s, want only the second", got)
		}
	})
}

func TestUnusableBucketGetsNoData(t *testing.T) {
	outage := func(r *fsm.BucketReport) { r.Outage = fsm.BucketOutage{Since: table.At(noon), Reason: "no answer"} }
	for reason, spoil := range map[string]func(g *bucketGrid){
		"no answer": func(g *bucketGrid) { g.report("k1", outage) },
		"no locks": func(g *bucketGrid) {
			g.report("k1", func(r *fsm.BucketReport) { r.Check.Problems = []string{"no locks"} })
		},
		"version 8": func(g *bucketGrid) {
			g.remove("k1")
			g.node("k1b", fsm.RoleStorage)
			g.reportNode(command.ReportNode{ID: "k1b", Capacity: fsm.PendingBucket})
		},
	} {
		g := newBucketGrid(t, 1)
		g.client("c2")
		g.add("k1", "cloud", "A")
		spoil(g)
		g.queueOf("other", "c2")
		g.settle()
		g.wantWaiting("other", "no storage is available")

		c, _ := g.view().Clients.Get("c2")
		verdicts := placement.New(g.view(), g.now).Explain(c)
		if !strings.Contains(fmt.Sprint(verdicts), reason) {
			t.Errorf("got verdicts %v, want one with %q", verdicts, reason)
		}
	}
}

func TestBackupsWaitDuringOutage(t *testing.T) {
	g := newBucketPrimary(t, "s1")
	g.report(
		"k1",
		func(r *fsm.BucketReport) { r.Outage = fsm.BucketOutage{Since: table.At(g.now), Reason: "no answer"} },
	)
	g.wantWaiting(g.backUp(), "its bucket A is unavailable: no answer")

	g.wait(20 * time.Minute)
	g.report("k1", func(*fsm.BucketReport) {})
	g.settle()
	g.wantIntact("s1", "k1")
}

func TestVolumeInBucketAwaitsReplacement(t *testing.T) {
	g := newBucketGrid(t, 1)
	g.add("s1", "s1", "")
	g.add("k1", "cloud", "A")
	g.backUp()
	g.do("user:admin", &command.ExtendRepository{ID: "repo-c1", Storages: []string{"k1"}})
	g.remove("k1")

	waiting := g.backUp()
	g.wait(72 * time.Hour)
	g.wantWaiting(waiting, "cloud was removed")

	g.add("k2", "cloud", "A")
	g.wantIntact("s1")

	volume, _ := g.view().Repositories.Get(g.repository().Volumes[0])
	lostAt := g.repository().VolumeLostAt
	if !slices.Equal(volume.Storages, []string{"k2"}) || lostAt != 0 {
		t.Errorf("got the volume on %v, lost at %v; want it on k2 and not lost", volume.Storages, lostAt)
	}
}

// The state is older than the copy in the bucket.
func TestUnrecordedCopyInBucketIsUsed(t *testing.T) {
	g := newBucketGrid(t, 1)
	g.add("s1", "s1", "")
	g.add("k1", "cloud", "A")
	g.content["A"][g.backUp()] = true
	recoverCluster(g)

	g.add("k2", "cloud", "A")
	g.do("node:k2", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "repo-c1", Blobs: 5, Bytes: 50}}})
	g.add("s2", "s2", "")
	g.remove("s1")
	g.wantIntact("k2")
}
