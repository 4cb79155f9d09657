package machine

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/dispatch"
	"bcm/fsm/grid"
	"bcm/fsm/usage"
)

func TestGiveUpLostData(t *testing.T) {
	l := copyEnv(t)
	giveUp := jobcmd.CreateJob{
		ID:         "gone",
		Kind:       catalog.ScrubJob,
		Repository: "r4",
		Node:       "s1",
		GiveUp:     true,
	}

	refused := func(why string, code fsm.Code, says string, change ...func(c *jobcmd.CreateJob)) {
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
	l.runJob(jobcmd.CreateJob{
		ID:      "copy",
		Kind:    catalog.CopyJob,
		Node:    "s2",
		Storage: "s1",
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}})

	l.runJob(
		jobcmd.CreateJob{ID: "scrub", Kind: catalog.ScrubJob, Node: "s1"},
		fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1, Found: 1}},
	)

	read := l.holding("s1").ScrubbedAt
	refused("a copy", fsm.Invalid, "is a copy", func(c *jobcmd.CreateJob) { c.Node = "s2" })
	refused("a verification", fsm.Invalid, "cannot give up", func(c *jobcmd.CreateJob) {
		c.Kind, c.Node = catalog.VerifyJob, ""
	})
	refused("a copy of data", fsm.Invalid, "cannot give up", func(c *jobcmd.CreateJob) {
		c.Kind, c.Storage = catalog.CopyJob, "s2"
	})
	refused("a copy may have it", fsm.Conflict, "asked for it automatically")
	l.mustApply("plan:members", &gridcmd.MarkNode{ID: "s2", From: grid.Online, To: grid.Offline})
	refused("a copy that is away may have it", fsm.Conflict, "is offline")
	l.mustApply("plan:members", &gridcmd.MarkNode{ID: "s2", From: grid.Offline, To: grid.Online})

	l.runJob(jobcmd.CreateJob{
		ID:      "mend",
		Kind:    catalog.CopyJob,
		Node:    "s1",
		Storage: "s2",
		Repair:  true,
	}, fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 2, Lost: 1}})

	refused("without a verification", fsm.Conflict, "verify repository")
	l.mustApply("plan:verify", &jobcmd.CreateJob{ID: "look", Kind: catalog.VerifyJob, Repository: "r4"})
	l.mustApply("plan:place", &jobcmd.AssignJob{ID: "look", From: fsm.Queued, Node: "b1"})
	l.mustApply("node:b1", &jobcmd.FinishJob{
		ID:      "look",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-far"}},
	})

	if _, err := l.try("user:bu", &giveUp); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("without the right: %v", err)
	}

	l.upgrade()
	l.mustApply("node:s2", &catalogcmd.ReportUsage{Reports: []usage.Report{{Repository: "r4", Blobs: 3, Bytes: 30}}})
	l.mustApply("user:op", &giveUp)
	l.mustApply("plan:place", &jobcmd.AssignJob{ID: "gone", From: fsm.Queued, Node: "s1"})

	orders := dispatch.Orders(l.view(), "s1").Items
	if len(orders) != 2 || orders[0].ID != "gone" || !orders[0].GiveUp {
		t.Errorf("orders: %+v", orders)
	}

	l.mustApply("node:s1", &jobcmd.FinishJob{
		ID:      "gone",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 2}, Stats: fsm.Stats{Deleted: 1}},
	})

	h := l.holding("s1")
	if h.Lost != 0 || h.ScrubbedAt != read || h.Failures != 0 {
		t.Errorf("after it: %+v", h)
	}
	if got := l.view().UsageOf("r4", "s2").KeepReason; got != usage.AfterLoss {
		t.Errorf("the other copy is kept for the reason %q, want %q", got, usage.AfterLoss)
	}

	checkInvariants(l)
}
