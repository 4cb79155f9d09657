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
)

func (g *volumeGrid) stripe(stripes int) {
	g.t.Helper()
	g.do("user:admin", &command.UpdateClient{ID: "c1", Stripes: &stripes})
	g.rest()
}

func TestStripes(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(g *volumeGrid)
		open    string
		volumes int
	}{
		"each on another storage":       {func(*volumeGrid) {}, "[s1 s2 s3]", 3},
		"a full one is replaced":        {func(g *volumeGrid) { g.fill(90, "s2") }, "[s1 s3 s4]", 4},
		"or else closed":                {func(g *volumeGrid) { g.fill(90, "s2", "s4") }, "[s1 s3]", 3},
		"all are full":                  {func(g *volumeGrid) { g.fill(90, "s1", "s2", "s3", "s4") }, "[s1 s2 s3]", 3},
		"a drain avoids other stripes":  {func(g *volumeGrid) { g.mode("s2", fsm.Draining) }, "[s1 s3 s4]", 3},
		"back to one":                   {func(g *volumeGrid) { g.stripe(0) }, "[s3]", 3},
		"volumes are used again":        {func(g *volumeGrid) { g.stripe(0); g.stripe(4) }, "[s1 s2 s3 s4]", 4},
		"a user's volume takes a place": {func(g *volumeGrid) { g.extend("s4") }, "[s2 s3 s4]", 4},
		"a freed one opens again": {func(g *volumeGrid) {
			g.mode("s4", fsm.Maintenance)
			b := g.begin()
			g.do("node:"+b.Node, &command.RequestVolume{Backup: b.ID, Full: g.repository("c1.vol2").ID})
			g.settle()
			g.do("user:admin", &command.CreateJob{
				ID:         "free",
				Kind:       fsm.PruneJob,
				Repository: "c1",
				Exclusive:  true,
			})
		}, "[s1 s2 s3]", 3},
		"a storage returns after a takeover": {func(g *volumeGrid) {
			g.mode("s4", fsm.Maintenance)
			g.constrain(2, fsm.PlacementChange{})
			g.rest()
			g.mark("s2", fsm.Offline)
			g.now = g.now.Add(25 * time.Minute)
			g.rest()
			g.mark("s2", fsm.Online)
		}, "[s1 s2 s3]", 3},
	} {
		t.Run(name, func(t *testing.T) {
			g := newVolumeGrid(t)
			g.stripe(3)
			c.change(g)
			g.rest()

			r := g.repository("c1")
			var open []string
			for _, volume := range fsm.OpenVolumes(g.view().Tables, r) {
				open = append(open, volume.Primary())
			}

			slices.Sort(open)
			wantText(t, "open, and all", fmt.Sprint(open, 1+len(r.Volumes)), fmt.Sprint(c.open, " ", c.volumes))
		})
	}
}

func TestABackupOutdatesTheCopiesOfAllItsStripes(t *testing.T) {
	for _, stripesAtTheEnd := range []int{4, 0} {
		g := newVolumeGrid(t)
		g.constrain(2, fsm.PlacementChange{})
		g.stripe(4)
		wantText(t, "the stripes in the order", len(dispatch.BackupOrder(g.view(), g.begin()).Repository.Stripes), "4")

		g.do("user:admin", &command.UpdateClient{ID: "c1", Stripes: &stripesAtTheEnd})
		g.runPlans()
		g.work(nil)
		for _, volume := range fsm.AllVolumes(g.view().Tables, g.repository("c1")) {
			if g.view().HasCompleteCopy(volume, volume.Storages[1]) {
				t.Errorf("the copy of %s counts as complete, want it behind", volume.Name)
			}
		}
	}
}

func TestTooManyStripes(t *testing.T) {
	g := newVolumeGrid(t)
	for stripes, want := range map[int]string{5: "client c1 can use only 4", 17: "between 1 and 16", -1: "between"} {
		wantText(t, fmt.Sprint(stripes), g.try("user:admin", &command.UpdateClient{ID: "c1", Stripes: &stripes}), want)
	}
}

func TestReadersPreferTheirSite(t *testing.T) {
	for here, want := range map[string]string{
		"":         "[s1 s2+ s3+]",
		"b1 s2":    "[s2 s1 s3]",
		"b1 s2 s3": "[s2 s3+ s1]",
		"b1 s1":    "[s1 s2 s3]",
	} {
		g := newVolumeGrid(t)
		g.constrain(3, fsm.PlacementChange{})
		g.settle()
		for id := range strings.FieldsSeq(here) {
			g.do("user:admin", &command.UpdateNode{ID: id, Site: new("here")})
		}

		job(g.testGrid, "restore", fsm.RestoreJob, "backup-1", "b1")
		g.apply(plan.Place) // the primary doesn't change while the restore runs
		g.runPlans()

		var order []string // + marks those that share the reads
		for _, c := range dispatch.JobOrder(g.view(), g.job("restore")).Repository.Copies {
			order = append(order, c.Storage.ID+map[bool]string{true: "+"}[c.Shares])
		}
		wantText(t, "with "+here+" at one site", order, want)
	}
}
