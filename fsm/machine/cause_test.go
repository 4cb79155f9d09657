package machine

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func init() {
	addGoldenStep("causes", func(l *testEnv) {
		l.mustApply("user:root", &command.CreateClient{ID: "c-cause", Name: "cause", SharedRepository: "r1"},
			&command.CreateBackup{ID: "cause", Client: "cause", Source: &fsm.Source{Paths: []string{"/x"}}})

		assign := &command.AssignBackup{ID: "cause", From: fsm.Queued, Node: "b1"}
		assign.Storages = []string{"s1"}
		l.mustApply("plan:place", assign)
		l.mustApply("node:b1", &command.InterruptBackup{ID: "cause", Attempt: 1, Cause: fsm.CauseStall})
	})
}

func TestCauseCountsInsteadOfText(t *testing.T) {
	for _, c := range []struct {
		text     string
		reported fsm.Cause
		want     fsm.Cause
	}{
		{text: "any words", reported: fsm.CauseQuota, want: fsm.CauseQuota},
		{text: "source: /repository damaged: gone", reported: fsm.CauseOther, want: fsm.CauseOther},
		{text: "repository damaged: pack p1 is missing", want: fsm.CauseDamage},
		{text: "no repository in the namespace: r1", want: fsm.CauseNoRepository},
		{text: "no room on the storage: raise the quota", want: fsm.CauseQuota},
		{text: "no room on the storage: the disk is full", want: fsm.CauseOther},
		{text: "it made no progress: /srv", want: fsm.CauseStall},
		{text: "the agent was stopped", want: fsm.CauseShutdown},
	} {
		l := populatedEnv(t)
		l.upgrade()
		outcome := fsm.Outcome{Status: fsm.Failed, Error: c.text, Cause: c.reported}
		l.mustApply("node:b1", &command.FinishBackup{ID: "live", Attempt: 1, Outcome: outcome})

		if got := l.backup("live").Why(); got != c.want {
			t.Errorf("%q with cause %d: got cause %d, want %d", c.text, c.reported, got, c.want)
		}
	}
}

func TestAuditRowStoresResultOfCleanup(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()

	for failure, want := range map[string]fsm.Status{
		"": fsm.Succeeded,
		"exit status 1: the command after the backup succeeded": fsm.Failed,
	} {
		l.mustApply("node:b1", &command.ReportCleanup{ID: "live", Attempt: 1, Error: failure})
		if got := l.lastEvent().CleanupStatus(); got != want {
			t.Errorf("after the error %q: got %q, want %q", failure, got, want)
		}
	}
}

func TestRowsListTheObjectsThatTheyMention(t *testing.T) {
	l := controlEnv(t)
	want := func(row string, got, want []fsm.ObjectRef) {
		if !slices.Equal(got, want) {
			t.Errorf("%s mentions %v, want %v", row, got, want)
		}
	}

	l.expect("user:root", &command.RemoveNode{ID: "s1", Force: true}, fsm.ApprovalRequired, "repository web")
	want("the refused removal", l.lastEvent().Mentions, fsm.AnyOf("repositories"))

	if err := l.requestApproval("a", "user:root", &command.RemoveNode{ID: "s1", Force: true}); err != nil {
		t.Fatal(err)
	}

	a, _ := l.view().Approvals.Get("a")
	want("the approval", a.Mentions, []fsm.ObjectRef{{Noun: "repositories", ID: "r1"}})

	old := fsm.Approval{Reason: "it removes storage s1, which has data of repository web"}
	want("an old approval", old.Mentioned(), []fsm.ObjectRef{{Noun: "repositories", ID: "web"}})

	l.expect("user:aud", &command.CreateToken{Enrolment: &fsm.Enrolment{Client: "c1"}}, fsm.Denied, "")
	want("the refused enrolment", l.lastEvent().Mentions, fsm.AnyOf("clients"))
}
