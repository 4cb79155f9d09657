package machine

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func TestGiveUpLostData(t *testing.T) {
	l := copyEnv(t)
	giveUp := command.CreateJob{
		ID:         "gone",
		Kind:       fsm.ScrubJob,
		Repository: "r4",
		Node:       "s1",
		GiveUp:     true,
	}

	refused := func(why string, code fsm.Code, says string, change ...func(c *command.CreateJob)) {
		t.Helper()
		c := giveUp
		for _, do := range change {
			do(&c)
		}

		_, err := l.try("user:op", &c)
		if fsm.CodeOf(err) != code || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v", why, err)
		}
	}

	refused("nothing is lost", fsm.Conflict, "has no known losses")
	l.runJob(command.CreateJob{
		ID:      "copy",
		Kind:    fsm.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})

	l.runJob(
		command.CreateJob{ID: "scrub", Kind: fsm.ScrubJob, Node: "s1"},
		fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1, Found: 1}},
	)

	read := l.holding("s1").ScrubbedAt
	refused("a copy", fsm.Invalid, "is a copy", func(c *command.CreateJob) { c.Node = "s2" })
	refused("a verification", fsm.Invalid, "cannot give up", func(c *command.CreateJob) {
		c.Kind, c.Node = fsm.VerifyJob, ""
	})
	refused("a copy of data", fsm.Invalid, "cannot give up", func(c *command.CreateJob) {
		c.Kind, c.Storage = fsm.CopyJob, "s2"
	})
	refused("a copy may have it", fsm.Conflict, "asked for it automatically")
	l.mustApply("plan:members", &command.MarkNode{ID: "s2", From: fsm.Online, To: fsm.Offline})
	refused("a copy that is away may have it", fsm.Conflict, "is offline")
	l.mustApply("plan:members", &command.MarkNode{ID: "s2", From: fsm.Offline, To: fsm.Online})

	l.runJob(command.CreateJob{
		ID:      "mend",
		Kind:    fsm.CopyJob,
		Node:    "s1",
		Storage: "s2",
		Repair:  true,
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1}})

	refused("without a verification", fsm.Conflict, "verify repository")
	l.mustApply("plan:verify", &command.CreateJob{ID: "look", Kind: fsm.VerifyJob, Repository: "r4"})
	l.mustApply("plan:place", &command.AssignJob{ID: "look", From: fsm.Queued, Node: "b1"})
	l.mustApply("node:b1", &command.FinishJob{
		ID:      "look",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-far"}},
	})

	if _, err := l.try("user:bu", &giveUp); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("without the right: %v", err)
	}

	l.upgrade()
	l.mustApply("node:s2", &command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r4", Blobs: 3, Bytes: 30}}})
	l.mustApply("user:op", &giveUp)
	l.mustApply("plan:place", &command.AssignJob{ID: "gone", From: fsm.Queued, Node: "s1"})

	orders := dispatch.Orders(l.view(), "s1").Items
	if len(orders) != 2 || orders[0].ID != "gone" || !orders[0].GiveUp {
		t.Errorf("orders: %+v", orders)
	}

	l.mustApply("node:s1", &command.FinishJob{
		ID:      "gone",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 2}, Stats: fsm.Stats{Deleted: 1}},
	})

	h := l.holding("s1")
	if h.Lost != 0 || h.ScrubbedAt != read || h.Failures != 0 {
		t.Errorf("after it: %+v", h)
	}
	if got := l.view().UsageOf("r4", "s2").KeepReason; got != fsm.KeptAfterLoss {
		t.Errorf("the other copy is kept for the reason %q, want %q", got, fsm.KeptAfterLoss)
	}

	checkInvariants(l)
}
