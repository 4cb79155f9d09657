package plan_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// newStuckGrid creates a grid whose primary has lost a pack, and fails to fetch it.
func newStuckGrid(t *testing.T, failure fsm.Outcome) *contentGrid {
	g := newContentGrid(t, rand.New(rand.NewPCG(1, 0)))
	g.failures = map[string]fsm.Outcome{g.repository().Primary(): failure}
	g.primary().Put(g.Needs[g.expected()[0]][1], true)
	g.settle()

	return g
}

func (g *contentGrid) wantNoGiveUp(repair *fsm.Repair, reason string) {
	g.t.Helper()

	err := g.try("user:admin", &command.RepairRepository{Repository: "repo-c1", ID: "agreed", GiveUp: repair.ID})
	if err == nil || !strings.Contains(err.Error(), reason) {
		g.t.Errorf("got %v, want a refusal because of %q", err, reason)
	}
}

func TestFailedFetchIsNoLoss(t *testing.T) {
	g := newStuckGrid(t, fsm.Outcome{Status: fsm.Failed, Error: "no route to host"})
	g.wantNoGiveUp(g.repair(""), "no route to host")

	scrub := &command.CreateJob{
		ID:         "scrub",
		Kind:       fsm.ScrubJob,
		Repository: "repo-c1",
		GiveUp:     true,
	}
	scrub.Node = g.repository().Primary()
	if err := g.try("user:admin", scrub); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("got %v, want a refusal of the scrub that gives up", err)
	}

	g.failures = nil
	if repair := g.repair(""); !repair.Intact {
		t.Errorf("got %+v, want an intact repository", repair)
	}

	g.wantEqualCopies()
}

func TestFullDamagedPrimaryIsReplaced(t *testing.T) {
	report := &fsm.CopyReport{Full: true, Lost: 1}
	g := newStuckGrid(t, fsm.Outcome{Status: fsm.Failed, Error: "no room", Copy: report})
	g.wait(time.Hour)

	_, isFull := g.failures[g.repository().Primary()]
	if isFull || len(g.primary().Names(true)) > 0 {
		t.Errorf("got the storages %v after %v, want a whole copy first", g.repository().Storages, g.jobs)
	}
}

func TestPinnedBackupIsNotGivenUp(t *testing.T) {
	g := newContentGrid(t, rand.New(rand.NewPCG(1, 0)))
	for b := range g.view().BackupsIn("repo-c1") {
		g.do("user:admin", &command.ProtectBackup{ID: b.ID, Pinned: new(true)})
	}
	for _, s := range g.blobs {
		s.Put(g.Needs[g.expected()[0]][1], true)
	}

	g.settle()
	g.wantNoGiveUp(g.repair(""), "bcm backup unpin")
}
