package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// knownToPrune returns what a prune that begins now is told about the backups.
func (g *volumeGrid) knownToPrune() string {
	j := &fsm.Job{Kind: fsm.PruneJob, Repository: repo, AssignedAt: table.At(g.now)}
	j.Node = "b1"

	var all []string
	for _, b := range dispatch.JobOrder(g.view(), j).Known {
		words := []string{b.ID, string(b.State), b.Snapshot, b.Client, b.Task}
		if b.Age > 0 {
			words = append(words, b.Age.String())
		}

		all = append(all, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}

	slices.Sort(all)
	return "[" + strings.Join(all, ", ") + "]"
}

// runLater makes a backup of t1 an hour later.
func (g *volumeGrid) runLater(id string, status fsm.Status) {
	g.t.Helper()
	g.now = g.now.Add(time.Hour)
	g.queue(id, "t1")
	g.run(id, status)
}

var noBin = &command.ChangeSettings{Bin: &fsm.BinRule{}}

func (g *volumeGrid) deleteBackup(id string) {
	g.t.Helper()
	g.do("user:admin", noBin)
	g.do("user:admin", &command.DeleteBackup{ID: id, Job: "forget-" + id})
	if g.job("forget-"+id) != nil {
		finish(g.testGrid, "forget-"+id, fsm.Succeeded)
	}
}

func TestPruneIsToldWhatEachBackupNeeds(t *testing.T) {
	const good = "[backup-1 ended snap-backup-1, "
	retry := func(g *volumeGrid) {
		g.now = g.now.Add(2 * dispatch.KeepResumable)
		g.queue("next", "t1")
		g.assign("next", "b1")
		g.now = g.now.Add(time.Hour)
	}

	for name, c := range map[string]struct {
		then func(g *volumeGrid) // after the backup "failed"
		want string
	}{
		"nothing":          {func(*volumeGrid) {}, good + "failed resumable c1 t1]"},
		"a queued backup":  {func(g *volumeGrid) { g.queue("next", "t1") }, good + "failed resumable c1 t1]"},
		"a running backup": {retry, good + "failed resumable c1 t1, next unfinished 1h0m0s]"},
		"a backup between attempts": {func(g *volumeGrid) {
			retry(g)
			g.do("plan:fail", &command.InterruptBackup{ID: "next", Attempt: 1, Reason: "cut off"})
		}, good + "failed resumable c1 t1, next unfinished 1h0m0s]"},
		"a long time": {func(g *volumeGrid) { g.now = g.now.Add(dispatch.KeepResumable) }, good + "failed ended]"},
		"a long time and another failure": {func(g *volumeGrid) {
			g.now = g.now.Add(dispatch.KeepResumable)
			g.runLater("next", fsm.Failed)
		}, good + "failed resumable c1 t1, next resumable c1 t1]"},
		"a success": {
			func(g *volumeGrid) { g.runLater("next", fsm.Succeeded) },
			good + "failed ended, next ended snap-next]",
		},
		"a new name": {func(g *volumeGrid) {
			name := "t2"
			g.do("user:admin", &command.UpdateTask{ID: "t1", Name: &name})
		}, good + "failed resumable c1 t2]"},
		"the task is removed": {
			func(g *volumeGrid) { g.do("user:admin", &command.RemoveTask{ID: "t1"}) },
			good + "failed ended]",
		},
		"a backup in the bin": {
			func(g *volumeGrid) { g.do("user:admin", &command.DeleteBackup{ID: "backup-1"}) },
			"[backup-1 ended, failed resumable c1 t1]",
		},
		"all is deleted and the client removed": {func(g *volumeGrid) {
			g.deleteBackup("backup-1")
			g.deleteBackup("failed")
			g.do("user:admin", &command.RemoveTask{ID: "t1"})
			g.do("user:admin", &command.RemoveClient{ID: "c1"})
		}, "[backup-1 erased, failed ended]"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newVolumeGrid(t)
			g.runLater("failed", fsm.Failed)
			c.then(g)
			wantText(t, "the order", g.knownToPrune(), c.want)
		})
	}
}

// Nothing changes the repository after the backup has failed.
func TestAbandonedBackupIsPrunedAway(t *testing.T) {
	g, day := newVolumeGrid(t), 24*time.Hour
	upkeep(g.testGrid, fsm.MaintenanceChange{PruneEvery: &day})
	g.runLater("failed", fsm.Failed)

	forgotten, afterwards := false, 0
	for range 90 {
		ids, _ := runFor(g.testGrid, day, plan.Maintain)
		for _, id := range ids {
			out := fsm.Outcome{Status: fsm.Succeeded}
			if forgotten {
				afterwards++
			} else if forgotten = strings.Contains(g.knownToPrune(), "failed ended"); forgotten {
				out.Forgotten = 1
			}

			g.do("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "b1"})
			g.do("node:b1", &command.FinishJob{ID: id, Attempt: 1, Outcome: out})
		}
	}

	if afterwards < 7 || afterwards > 9 {
		t.Errorf("got %d prunes after its snapshots were forgotten (%v), want those of a week", afterwards, forgotten)
	}
}

func TestJobsWaitForTheSafetyOfPrunes(t *testing.T) {
	g := newVolumeGrid(t)
	wantWait := func(job, want string) {
		t.Helper()
		g.runPlans()
		if j := g.job(job); j.Status.Waits() {
			wantText(t, job, placement.JobWait(g.view(), j).Text, want)
		} else if want != "" {
			t.Errorf("%s is %s, want it to wait because %s", job, j.Status, want)
		}
	}

	g.begin()
	g.now = g.now.Add(5 * time.Hour)
	g.do("user:admin", &command.CreateJob{ID: "prune", Kind: fsm.PruneJob, Repository: "c1"})
	wantWait("prune", "")

	g.do("user:admin", noBin)
	g.do("user:admin", &command.DeleteBackup{ID: "backup-1", Job: "forget"})
	wantWait("forget", "the repository is being pruned")

	g.work(nil)
	wantWait("forget", "")
}
