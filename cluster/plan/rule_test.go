package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

// newGridOfTwoDisks has 520 GiB on s1 at the main site, and on s2.
func newGridOfTwoDisks(t *testing.T, machine, site string) *diskGrid {
	g := newDiskGrid(t, 2)
	g.do("user:admin", &command.ChangeSettings{AutoBalance: new(false)})
	g.addDisk("s1", "h1", "main", 2000)
	g.addDisk("s2", machine, site, 2000)
	g.write("c1", 520)
	g.pass(2)
	g.wantStorages("s1", "s2")

	return g
}

func TestReplacementOfAnOfflineCopy(t *testing.T) {
	type disk struct {
		machine, site string
		size          int64
	}

	for name, c := range map[string]struct {
		others        []disk
		during, after string
	}{
		"not on a small disk":        {[]disk{{"h3", "branch", 450}}, "[s1 s2]", "[s1 s2]"},
		"room counts before a site":  {[]disk{{"h3", "branch", 600}, {"h4", "main", 900}}, "[s1 s4]", "[s1 s4]"},
		"a machine before room":      {[]disk{{"h3", "main", 600}, {"h1", "main", 9000}}, "[s1 s3]", "[s1 s3]"},
		"one machine only meanwhile": {[]disk{{"h1", "main", 9000}}, "[s1 s2 s3]", "[s1 s2]"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGridOfTwoDisks(t, "h2", "main")
			for i, d := range c.others {
				g.addDisk(fmt.Sprint("s", 3+i), d.machine, d.site, d.size)
			}

			g.mark("s2", fsm.Offline)
			g.pass(12)
			wantText(t, "during the outage", g.repository().Storages, c.during)
			g.mark("s2", fsm.Online)
			g.pass(3)
			wantText(t, "afterwards", g.repository().Storages, c.after)
		})
	}
}

func TestAWholeCopyBeatsAnUnfinishedOne(t *testing.T) {
	g := newGridOfTwoDisks(t, "h2", "main")
	g.addDisk("s3", "h3", "branch", 2000)
	g.disks["s3"].stalled = true
	g.mark("s2", fsm.Offline)
	g.pass(12)
	g.write("c1", 10)
	g.wantStorages("s1", "s2", "s3")

	g.mark("s2", fsm.Online)
	g.pass(3)
	g.wantStorages("s1", "s2")
}

func TestATargetWithoutRoomIsReplaced(t *testing.T) {
	g := newGridOfTwoDisks(t, "h2", "main")
	g.addDisk("s3", "h3", "branch", 2000)
	g.mode("s2", fsm.Draining)
	g.decide()
	g.crowd("s3", 300)
	g.pass(3)
	g.wantStorages("s1", "s2", "s3")

	g.addDisk("s4", "h4", "main", 2000)
	g.decide()
	g.wantStorages("s1", "s2", "s4")
	wantText(t, "whether its part is released", g.view().UsageOf(repo, "s3").Reclaimed(0), "true")
	g.pass(3)
	g.wantStorages("s1", "s4")
}

func TestAFullCopyKeepsItsSite(t *testing.T) {
	g := newGridOfTwoDisks(t, "h2", "branch")
	g.addDisk("s3", "h3", "main", 2000)
	g.crowd("s2", 5)
	g.write("c1", 10)
	g.pass(3)
	g.wantStorages("s1", "s2")

	g.addDisk("s4", "h4", "branch", 2000)
	g.pass(3)
	g.wantStorages("s1", "s4")
}

func TestACopyWaitsForRoom(t *testing.T) {
	g := newGridOfTwoDisks(t, "h2", "main")
	g.addDisk("s3", "h3", "main", 1000)
	g.crowd("s3", 400)
	g.constrain(3, fsm.PlacementChange{})
	g.pass(1)
	g.wantStorages("s1", "s2")

	client, _ := g.view().Clients.Get("c1")
	wantText(t, "the reasons", placement.New(g.view(), g.now).Explain(client), "too little room: the copy needs 520")

	g.crowd("s3", 600)
	g.pass(1)
	g.wantStorages("s1", "s2", "s3")
}

func TestDeletedBlobsOfAnOldCopyMakeNoRoom(t *testing.T) {
	g := newGridOfTwoDisks(t, "h2", "main")
	g.addDisk("s3", "h3", "branch", 1000)
	g.disks["s3"].data[repo] = 100
	old := fsm.UsageReport{
		Repository: repo,
		Blobs:      1,
		Bytes:      100 << 30,
		Deleted:    450 << 30,
	}
	g.do("node:s3", &command.ReportUsage{Reports: []fsm.UsageReport{old}})
	g.crowd("s3", 300)

	g.constrain(3, fsm.PlacementChange{})
	g.pass(1)
	g.wantStorages("s1", "s2")

	client, _ := g.view().Clients.Get("c1")
	wantText(t, "the reasons", placement.New(g.view(), g.now).Explain(client), "too little room: the copy needs 420")

	g.crowd("s3", 500) // too little for a whole copy
	g.pass(1)
	g.wantStorages("s1", "s2", "s3")
}

func TestCopiesMoveApart(t *testing.T) {
	g := newGridOfTwoDisks(t, "h1", "main")
	g.addDisk("s3", "h1", "main", 9000)
	g.addDisk("s4", "h4", "main", 600)
	g.add("k1", "cloud", "A")
	g.pass(3)
	g.wantStorages("s1", "s2")

	g.addDisk("s5", "h5", "main", 100_000)
	g.crowd("s5", 7000) // nearly full, but the copy is small for it
	g.decide()
	g.wantStorages("s1", "s2", "s5")
	g.pass(3)
	g.wantStorages("s1", "s5")
}

func TestAnOlderMoveOntoOneMachineIsGivenUp(t *testing.T) {
	g := newGridOfTwoDisks(t, "h2", "main")
	g.addDisk("s3", "h2", "main", 9000)
	g.do("user:admin", command.NewPlanMoves(g.view().Tables, map[string][]fsm.Move{repo: {{From: "s1", To: "s3"}}}))
	g.pass(3)
	g.wantStorages("s1", "s2")
}

func TestThePrimaryReturns(t *testing.T) {
	for name, locks := range map[string]*fsm.BucketLocks{"from a bucket": {}, "from a far disk": nil} {
		t.Run(name, func(t *testing.T) {
			g := newGridWithCopyOn(t, locks)
			for range 3 {
				g.mark("s1", fsm.Offline)
				g.wait(25 * time.Minute)
				g.backUp()
				g.mark("s1", fsm.Online)
				g.wait(25 * time.Minute)
				g.wantIntact("far", "s1")
			}

			g.wait(15 * time.Minute)
			g.wantIntact("s1", "far")
		})
	}
}

func TestOnlyCopyAvoidsTheMachineOfItsData(t *testing.T) {
	g := newDiskGrid(t, 1)
	g.runsOn("b1", machineOf("h1"))
	g.do("user:admin", &command.CreateTask{
		ID:     "local",
		Name:   "local",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/srv"}},
		Nodes:  []string{"b1"},
	})
	g.addDisk("s1", "h1", "main", 9000)
	g.decide()
	g.wantStorages("s1")

	g.addDisk("s3", "h3", "main", 2000)
	g.write("c1", 520)
	g.wantStorages("s3")

	g.addDisk("s5", "h5", "main", 1000)
	g.mode("s3", fsm.Draining)
	g.pass(48) // long enough for balancing
	g.wantStorages("s5")
}
