package plan_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

var monthOfCompliance = fsm.BucketLocks{Mode: fsm.ComplianceLock, Period: 30 * 24 * time.Hour}

// addAt starts a storage at a site, on a disk or with locks in a bucket.
func (g *bucketGrid) addAt(id, site string, locks *fsm.BucketLocks) {
	g.t.Helper()
	if locks == nil {
		g.add(id, id, "")
	} else {
		g.add(id, id, "bucket-"+id)
		g.report(id, func(r *fsm.BucketReport) { r.Locks = *locks })
		g.use(id, 50)
	}

	g.do("user:admin", &command.UpdateNode{ID: id, Site: &site})
	g.settle()
}

// use reports how many percent of a storage are used.
func (g *bucketGrid) use(id string, percent int64) {
	n, _ := g.view().Nodes.Get(id)
	capacity := n.Capacity
	capacity.Total, capacity.Free = 100<<30, (100-percent)<<30

	g.do("node:"+id, &command.ReportNode{
		ID:          id,
		Addresses:   n.Addresses,
		Understands: fsm.Version,
		Capacity:    capacity,
	})
}

// newGridWithCopyOn creates a grid whose backup is on the disk s1, and on "far" at another site.
func newGridWithCopyOn(t *testing.T, locks *fsm.BucketLocks) *bucketGrid {
	g := newBucketGrid(t, 2)
	g.do("user:admin", &command.UpdateNode{ID: "b1", Site: new("here")})
	g.addAt("s1", "here", nil)
	g.backUp()
	g.addAt("far", "there", locks)
	g.wantIntact("s1", "far")

	return g
}

func TestAutomaticVolumeIsNeverWeaker(t *testing.T) {
	const noLock = "no copy that is locked like that on far"
	governance := fsm.BucketLocks{Mode: fsm.GovernanceLock, Period: monthOfCompliance.Period}
	shorter := fsm.BucketLocks{Mode: fsm.ComplianceLock, Period: time.Hour}

	for name, c := range map[string]struct {
		full, other *fsm.BucketLocks // nil for a disk
		site, loss  string
	}{
		"a disk after a lock":       {&monthOfCompliance, nil, "there", noLock},
		"a bucket without a lock":   {&monthOfCompliance, &fsm.BucketLocks{}, "there", noLock},
		"a lock that can be lifted": {&monthOfCompliance, &governance, "there", noLock},
		"a shorter lock":            {&monthOfCompliance, &shorter, "there", noLock},
		"a disk after a bucket":     {&fsm.BucketLocks{}, nil, "there", "no copy in a bucket"},
		"a disk at the first site":  {nil, nil, "here", "copies at only 1 of 2 sites"},
		"a disk at a third site":    {nil, nil, "elsewhere", ""},
		"a stricter lock":           {&governance, &monthOfCompliance, "there", ""},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGridWithCopyOn(t, c.full)
			g.addAt("other", c.site, c.other)
			g.use("far", 86)
			wantText(t, "the alert", placement.New(g.view(), g.now).WeakerVolume(g.repository()), c.loss)

			g.backUp()
			if got := len(g.repository().Volumes); got == 0 != (c.loss != "") {
				t.Fatalf("got %d further volumes, want one unless it has %q", got, c.loss)
			}

			if c.loss != "" {
				g.do("user:admin", &command.ExtendRepository{ID: repo, Storages: []string{"s1", "other"}})
			}

			v, r := g.view(), g.repository()
			wantText(t, "the new volume", placement.VolumeWeakening(v, r, fsm.NewestVolume(v.Tables, r)), c.loss)
		})
	}
}

func TestAutomaticVolumeFindsTheLock(t *testing.T) {
	g := newGridWithCopyOn(t, &monthOfCompliance)
	for _, id := range []string{"k1", "k2", "k3", "k4"} {
		g.addAt(id, "there", &fsm.BucketLocks{})
	}

	g.addAt("locked", "elsewhere", &monthOfCompliance)
	g.use("far", 86)
	g.backUp()
	wantText(t, "the new volume", fsm.NewestVolume(g.view().Tables, g.repository()).Storages, "[s1 locked]")
}

func TestDrainPrefersAnotherLock(t *testing.T) {
	g := newGridWithCopyOn(t, &monthOfCompliance)
	g.addAt("s2", "there", nil)
	g.addAt("locked", "there", &monthOfCompliance)
	g.mode("far", fsm.Draining)
	g.settle()
	g.wantIntact("s1", "locked")
}

// Two outages leave three copies, of which the locked one is the last in the list.
func TestSurplusCopyIsTheWeakest(t *testing.T) {
	g := newGridWithCopyOn(t, &monthOfCompliance)
	g.addAt("s2", "elsewhere", nil)
	g.mark("far", fsm.Offline)
	g.wait(2 * time.Hour)
	g.wantStorages("s1", "far", "s2")

	g.mark("s1", fsm.Offline)
	g.wait(30 * time.Minute)
	g.wantStorages("s2", "s1", "far")

	g.mark("far", fsm.Online)
	g.mark("s1", fsm.Online)
	g.settle()
	g.wantIntact("s2", "far")
}

func TestCopyReturnsToTheOtherSite(t *testing.T) {
	g := newGridWithCopyOn(t, nil)
	g.addAt("s2", "here", nil)
	g.mark("far", fsm.Offline)
	g.wait(2 * time.Hour)
	g.backUp()
	if !g.view().HasCompleteCopy(g.repository(), "s2") {
		t.Error("s2 has no copy during the outage")
	}

	g.mark("far", fsm.Online)
	g.settle()
	g.wantIntact("s1", "far")
}
