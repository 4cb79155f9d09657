package command_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// newClone backs up a task on the original of b1, shuts that down, and starts a clone on a machine.
func newClone(t *testing.T, m fsm.Machine) (l claims, original, clone fsm.ClaimNode) {
	l = newClaims(t)
	l.AddSizedTask()
	l.ask(fsm.ClaimNode{Instance: "first", Machine: fsmtest.Original})
	l.ReadOn("right", "sized", fsmtest.Original, 100)

	clone = fsm.ClaimNode{Instance: "clone", Before: "first", Machine: m}
	if code := l.alone(clone, time.Minute); code != "" {
		t.Fatalf("the clone got %s", code)
	}

	return l, fsm.ClaimNode{Instance: "again", Before: "first", Machine: fsmtest.Original}, clone
}

func TestBackupsOfACloneDisplaceNothing(t *testing.T) {
	l, original, clone := newClone(t, fsmtest.Clone)
	b := l.ReadOn("wrong", "sized", fsmtest.Clone, 100)
	if !b.Disputed || b.Status != fsm.Warning || b.Host != "web-test" || !l.Node("b1").IsDisputed(l.Now) {
		t.Fatalf("got %+v", b)
	}

	all := []*fsm.Backup{b, l.Backup("right")}
	if !fsm.ApplyRetention(fsm.Retention{Last: 1}, all, time.UTC, l.Now.Add(900*time.Hour))[1].Keep {
		t.Error("the original's backup expires")
	}

	if code := l.ask(original); code != "" {
		t.Fatalf("the original got %s", code)
	}
	if _, code := l.both(original, clone, time.Minute); code != fsm.Denied {
		t.Errorf("the clone got %q", code)
	}
	if l.ReadOn("next", "sized", fsmtest.Original, 100).Disputed || !l.Backup("wrong").Disputed {
		t.Error("only the clone's backup must be disputed")
	}

	l.ReadOn("small", "sized", fsmtest.Original, 3)
	l.ReadOn("late", "sized", fsmtest.Clone, 100)
	l.MustApply("user:root", &command.AcceptBackup{ID: "small"})
	b = l.Backup("late")
	if !b.Disputed || b.Anomaly == "" {
		t.Error("accepting a neighbour has accepted the clone's backup")
	}
}

func TestAcceptMachine(t *testing.T) {
	l, original, clone := newClone(t, fsmtest.Clone)
	l.ReadOn("whole", "sized", fsmtest.Clone, 100)
	l.ReadOn("shrunk", "sized", fsmtest.Clone, 3)

	l.Expect("user:root", &command.UpdateNode{ID: "b1", AcceptMachine: new("web")}, fsm.Conflict, `on "web-test"`)
	l.MustApply("user:root", &command.UpdateNode{ID: "b1", AcceptMachine: new("web-test")})

	b := l.Backup("whole")
	if b.Disputed || b.Status != fsm.Succeeded || b.Error != "" {
		t.Errorf("got %+v", b)
	}

	b = l.Backup("shrunk")
	if b.Disputed || !strings.Contains(b.Anomaly, "only 3 files") {
		t.Errorf("got %+v", b)
	}

	_, code := l.both(clone, original, time.Minute)
	if code != fsm.Denied || l.Node("b1").IsDisputed(l.Now) {
		t.Errorf("the former machine got %q", code)
	}
}

func TestExactCloneIsDisputedOnceBothRun(t *testing.T) {
	l, original, clone := newClone(t, fsmtest.Original)
	l.both(clone, original, time.Minute)
	if !l.ReadOn("unsure", "sized", fsmtest.Original, 100).Disputed {
		t.Error("nobody knows which machine has read the backup")
	}

	l.MustApply("user:root", &command.UpdateNode{ID: "b1", AcceptMachine: new("web")})
	l.both(clone, original, time.Minute)
	if l.Backup("unsure").Disputed || l.Node("b1").IsDisputed(l.Now) {
		t.Error("the dispute goes on")
	}
}

func TestRenamedHostNeedsNobody(t *testing.T) {
	renamed := fsmtest.Original
	renamed.Host = "shop"

	l, _, _ := newClone(t, renamed)
	b := l.ReadOn("next", "sized", renamed, 100)
	if b.Status != fsm.Succeeded || l.Node("b1").Machine != renamed {
		t.Errorf("got %+v", b)
	}
}

func TestRunningNodeReportsItsMachineAfterAnUpgrade(t *testing.T) {
	l := newClaims(t)
	l.ask(fsm.ClaimNode{Instance: "first"})
	l.ask(fsm.ClaimNode{Instance: "first", Machine: fsmtest.Original})

	if got := l.Node("b1").Machine; got != fsmtest.Original {
		t.Errorf("got %+v", got)
	}
}

func TestCloneThatChangesOneTraitAtEachStart(t *testing.T) {
	booted := fsmtest.Original
	booted.ID = fsmtest.Clone.ID

	l, original, _ := newClone(t, booted)
	l.ReadOn("early", "sized", booted, 100)
	l.alone(fsm.ClaimNode{Instance: "renamed", Before: "clone", Machine: fsmtest.Clone}, time.Minute)
	if !l.Node("b1").HasMoved() || !l.Backup("early").Disputed || l.Node("b1").Machine != fsmtest.Original {
		t.Error("the clone has become the original")
	}

	code := l.ask(original)
	if code != "" || !l.Backup("early").Disputed || l.Backup("right").Disputed {
		t.Errorf("the original got %q, and the clone's backup is %+v", code, l.Backup("early"))
	}
}

func TestCloneReadsTheRightFilesOnlyOnAShare(t *testing.T) {
	nas := fsm.Share{Name: "nas:/a", Address: "192.0.2.9"}
	l := newClaims(t)
	l.AddSizedTask()
	l.ask(fsm.ClaimNode{Instance: "first", Machine: fsmtest.Original})
	l.ReadOn("right", "sized", fsmtest.Original, 100, nas)
	l.alone(fsm.ClaimNode{Instance: "clone", Machine: fsmtest.Clone}, time.Minute)

	if l.ReadOn("plain", "sized", fsmtest.Clone, 100, nas).Disputed {
		t.Error("the files of the share are disputed")
	}

	dump := fsm.TaskOptionsChange{Pre: &[]string{"dump"}}
	l.MustApply("user:root", &command.UpdateTask{ID: "sized", TaskOptionsChange: dump})
	if !l.ReadOn("dumped", "sized", fsmtest.Clone, 100, nas).Disputed {
		t.Error("the clone's dump counts")
	}
}
