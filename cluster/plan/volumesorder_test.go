package plan_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
)

// packModel follows the data of one old backup. Each prune moves it to a new pack of the second volume,
// and deletes the packs that earlier prunes have left.
type packModel struct {
	index map[string]int          // by storage of the first volume: the pack that has the data
	packs map[string]map[int]bool // by storage of the second volume
}

// finish applies what a job does, as late as it can.
func (m *packModel) finish(g *volumeGrid, j *fsm.Job) {
	switch {
	case j.Kind == fsm.PruneJob:
		old := m.index["s1"]
		m.packs[g.repository("c1.vol2").Storages[0]] = map[int]bool{old: true, old + 1: true}
		m.index["s1"] = old + 1
	case j.Kind == fsm.CopyJob && j.Repository == repo:
		m.index[j.Node] = m.index[j.Storage]
	}
}

// start applies what a copy of the second volume does: it works with the listing from its start.
func (m *packModel) start(j *fsm.Job, o fsm.Order) (end func() fsm.CopyReport) {
	listed := maps.Clone(m.packs[j.Storage])

	return func() (report fsm.CopyReport) {
		for pack := range m.packs[j.Node] {
			if !listed[pack] && o.Recorded {
				report.Pruned |= 1 << pack
			}
		}
		if j.Trim != fsm.TrimNone || o.Confirmed != 0 && o.Confirmed == report.Pruned {
			clear(m.packs[j.Node])
			report.Pruned = 0
		}

		maps.Copy(m.packs[j.Node], listed)
		return report
	}
}

// pruneWithoutLists makes prunes leave no deletion lists, as those before format 14 did. A copy may still have to
// follow such a prune.
func (g *volumeGrid) pruneWithoutLists() {
	for n := range g.view().Nodes.By("role", fsm.RoleBackupManager) {
		g.do("node:"+n.ID, &command.ReportNode{ID: n.ID, Understands: 14 - 1})
	}
}

// Prunes, backups and copies begin and end in any order. The copies alone must always have the data.
func TestCopiesOfVolumesNeverLoseAnOldBackup(t *testing.T) {
	for seed := range uint64(12) {
		layout := [][]string{{"s3", "s2"}, {"s3", "s4"}, {"s2", "s1"}}[seed%3]
		t.Run(fmt.Sprint(layout, seed), func(t *testing.T) { testCopiesOfVolumes(t, seed, layout) })
	}
}

func testCopiesOfVolumes(t *testing.T, seed uint64, layout []string) {
	g, random := newVolumeGrid(t), rand.New(rand.NewPCG(seed, 0))
	g.copyToS2()
	g.extend(layout...)
	g.settle()
	if seed%2 == 0 {
		g.pruneWithoutLists()
	}

	offSite := layout[1]
	if offSite == "s1" {
		offSite = "s2"
	}

	m := packModel{
		index: map[string]int{},
		packs: map[string]map[int]bool{layout[0]: {0: true}, layout[1]: {0: true}},
	}

	ends := make(map[string]func() fsm.CopyReport)
	step := func(endChance float64) {
		g.runPlans()
		hold := make(map[string]bool)
		for _, j := range g.view().Jobs.Walk("active", false, nil) {
			if j.Repository != repo && ends[j.ID] == nil {
				ends[j.ID] = m.start(j, dispatch.JobOrder(g.view(), j))
			}
			if hold[j.ID] = random.Float64() >= endChance; hold[j.ID] {
				continue
			}

			out := copySucceeded(fsm.CopyReport{})
			if m.finish(g, j); ends[j.ID] != nil {
				out = copySucceeded(ends[j.ID]())
			}

			g.now = g.now.Add(time.Second)
			g.do("node:"+j.Node, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: out})
		}

		if pack := m.index["s2"]; !m.packs[offSite][pack] {
			t.Fatalf("the copy of the index names pack %d, but %s has %v", pack, offSite, m.packs[offSite])
		}
	}

	for i := range 120 {
		if i%8 < 3 && random.IntN(2) == 0 {
			g.do("user:admin", &command.CreateJob{ID: fmt.Sprint("prune", i), Kind: fsm.PruneJob, Repository: "c1"})
		}

		step(0.4)
	}

	for range 60 {
		step(1)
	}

	if m.index["s1"] < 5 || m.index["s2"] != m.index["s1"] || !maps.Equal(m.packs[layout[0]], m.packs[layout[1]]) {
		t.Errorf("got %+v at the end, want several prunes, all copied and trimmed", m)
	}
}

func TestFirstVolumeIsCopiedLast(t *testing.T) {
	g := newVolumeGrid(t)
	g.copyToS2()
	second := g.extend("s3", "s2")
	g.settle()

	copyOf := func(volume string) *fsm.Job {
		jobs := slices.Collect(g.view().Jobs.By("open", volume))
		if len(jobs) != 1 {
			t.Fatalf("got %d unfinished jobs of %s, want one", len(jobs), volume)
		}

		return jobs[0]
	}

	g.begin()
	g.work(nil)
	g.runPlans()
	wantText(t, "the copy of the first volume", placement.JobWait(g.view(), copyOf(repo)).Text,
		"volume c1.vol2 must be copied first")

	// Another backup ends before the second volume is copied.
	g.now = g.now.Add(time.Second)
	for range 2 {
		running := copyOf(second.ID)
		g.runLater(fmt.Sprint("busy", g.index), fsm.Succeeded)
		g.do("node:s2", &command.FinishJob{ID: running.ID, Attempt: 1, Outcome: copySucceeded(fsm.CopyReport{})})
		g.runPlans()
	}

	first := copyOf(repo)
	if !first.Status.Live() {
		t.Fatalf("the copy of the first volume is %s, want it to run although backups keep coming", first.Status)
	}

	g.do("node:s2", &command.FinishJob{ID: first.ID, Attempt: 1, Outcome: copySucceeded(fsm.CopyReport{})})
	if fsm.HasWholeVolumes(g.view().Tables, g.repository("c1"), "s2") {
		t.Error("the copy is whole, although that of its second volume is behind")
	}

	g.settle()
	if !fsm.HasWholeVolumes(g.view().Tables, g.repository("c1"), "s2") {
		t.Error("the copy isn't whole in the end")
	}
}
