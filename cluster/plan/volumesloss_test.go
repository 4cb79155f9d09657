package plan_test

import (
	"slices"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// startEmpty lets a storage start again without its data, as if its disk were not mounted.
func (g *volumeGrid) startEmpty(id string) {
	g.t.Helper()
	n, _ := g.view().Nodes.Get(id)
	report := &command.ReportNode{
		ID:          id,
		Addresses:   n.Addresses,
		Understands: n.Understands,
		Capacity:    n.Capacity,
	}

	for range 2 {
		g.now = g.now.Add(time.Second)
		report.Capacity.Began, report.Capacity.Mark = table.At(g.now), table.At(g.now)
		g.do("node:"+id, report)
	}
}

func TestEmptiedVolumeIsVerified(t *testing.T) {
	g := newVolumeGrid(t)
	g.extend("s2")
	g.backUp()
	g.startEmpty("s2")
	g.settle()

	if n := g.view().Jobs.Count("kind", string(fsm.VerifyJob)); n != 1 {
		t.Errorf("there are %d verifications, want 1", n)
	}
}

// A prune has moved data into the volume, and the older packs may still be there.
func TestDataOfALostVolumeIsSalvaged(t *testing.T) {
	g := newVolumeGrid(t)
	g.extend("s2")
	g.backUp()
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: repo})
	g.settle()
	g.startEmpty("s2")
	g.runPlans()
	g.runPlans()

	for j := range g.view().Jobs.By("kind", string(fsm.VerifyJob)) {
		out := fsm.Outcome{Status: fsm.Failed, Cause: fsm.CauseDamage, DamagedSnapshots: []string{"snap-backup-1"}}
		g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: out})
	}

	upkeep(g.testGrid, fsm.MaintenanceChange{PruneEvery: new(fsm.Day)})
	cmds, _ := plan.Maintain(g.view(), g.now)
	for _, cmd := range cmds {
		g.do("plan:maintain", cmd)
	}
	wantText(t, "the prunes", g.view().Jobs.Count("kind", string(fsm.PruneJob)), "2")
}

// The disk of the first volume may come back. Until then, all packs in the other volumes look unused.
func TestPruneOfVolumesExpectsLostBackups(t *testing.T) {
	g := newVolumeGrid(t)
	g.extend("s2")
	g.backUp()
	g.startEmpty("s1")
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "c1"})
	g.runPlans()

	if b, _ := g.view().Backups.Get("backup-2"); !g.view().IsBackupLost(b) {
		t.Fatal("the backup is not lost, want it lost")
	}

	var got []string
	for _, b := range dispatch.JobOrder(g.view(), g.job("prune")).Known {
		got = append(got, b.Snapshot)
	}

	slices.Sort(got)
	if want := []string{"snap-backup-1", "snap-backup-2"}; !slices.Equal(got, want) {
		t.Errorf("the prune expects the snapshots %v, want %v", got, want)
	}
}

func TestVolumeInBucketIsSpared(t *testing.T) {
	g := newBucketGrid(t, 1)
	g.add("s1", "s1", "")
	g.add("k1", "cloud", "A")
	g.backUp()

	storages, err := placement.New(g.view(), g.now).PlannedVolume(g.repository(), "")
	if err != nil || !slices.Equal(storages, []string{"k1"}) {
		t.Fatalf("got the storages %v, %v; want the bucket", storages, err)
	}

	g.do("user:admin", &command.ExtendRepository{ID: "repo-c1", Storages: storages})
	g.backUp()
	if got := dispatch.PlannedPercent(g.view(), g.repository(), 5); got != 1 {
		t.Errorf("a verification reads %d percent, want 1", got)
	}

	g.add("s2", "s2", "")
	g.constrain(2, fsm.PlacementChange{})
	g.settle()
	if got := dispatch.PlannedPercent(g.view(), g.repository(), 5); got != 5 {
		t.Errorf("with a copy on a disk, a verification reads %d percent, want 5", got)
	}
}
