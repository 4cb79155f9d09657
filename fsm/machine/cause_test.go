package machine_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("causes", func(env *fsmtest.Env) {
		env.MustApply("user:root", &command.CreateClient{ID: "c-cause", Name: "cause", SharedRepository: "r1"},
			&command.CreateBackup{ID: "cause", Client: "cause", Source: &fsm.Source{Paths: []string{"/x"}}})

		assign := &command.AssignBackup{ID: "cause", From: fsm.Queued, Node: "b1"}
		assign.Storages = []string{"s1"}
		env.MustApply("plan:place", assign)
		env.MustApply("node:b1", &command.InterruptBackup{ID: "cause", Attempt: 1, Cause: fsm.CauseStall})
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
		{text: "no room on the storage: the disk is full", want: fsm.CauseDiskFull},
		{text: "it made no progress: /srv", want: fsm.CauseStall},
		{text: "the agent was stopped", want: fsm.CauseShutdown},
	} {
		env := fsmtest.Populated(t)
		outcome := fsm.Outcome{Status: fsm.Failed, Error: c.text, Cause: c.reported}
		env.MustApply("node:b1", &command.FinishBackup{ID: "live", Attempt: 1, Outcome: outcome})

		if got := env.Backup("live").Why(); got != c.want {
			t.Errorf("%q with cause %d: got cause %d, want %d", c.text, c.reported, got, c.want)
		}
	}
}

func TestAuditRowStoresResultOfCleanup(t *testing.T) {
	env := fsmtest.Populated(t)

	for failure, want := range map[string]fsm.Status{
		"": fsm.Succeeded,
		"exit status 1: the command after the backup succeeded": fsm.Failed,
	} {
		env.MustApply("node:b1", &command.ReportCleanup{ID: "live", Attempt: 1, Error: failure})
		if got := env.LastEvent().CleanupStatus(); got != want {
			t.Errorf("after the error %q: got %q, want %q", failure, got, want)
		}
	}
}

func TestRowsListTheObjectsThatTheyMention(t *testing.T) {
	env := approvalEnv(t)
	want := func(row string, got, want []fsm.ObjectRef) {
		if !slices.Equal(got, want) {
			t.Errorf("%s mentions %v, want %v", row, got, want)
		}
	}

	env.Expect("user:root", &command.RemoveNode{ID: "s1", Force: true}, fsm.ApprovalRequired, "repository web")
	want("the refused removal", env.LastEvent().Mentions, fsm.AnyOf("repositories"))

	if err := env.RequestApproval("a", "user:root", &command.RemoveNode{ID: "s1", Force: true}); err != nil {
		t.Fatal(err)
	}

	a, _ := env.View().Approvals.Get("a")
	want("the approval", a.Mentions, []fsm.ObjectRef{{Noun: "repositories", ID: "r1"}})

	old := fsm.Approval{Reason: "it removes storage s1, which has data of repository web"}
	want("an old approval", old.Mentioned(), []fsm.ObjectRef{{Noun: "repositories", ID: "web"}})

	env.Expect("user:aud", &command.CreateToken{Enrolment: &fsm.Enrolment{Client: "c1"}}, fsm.Denied, "")
	want("the refused enrolment", env.LastEvent().Mentions, fsm.AnyOf("clients"))
}
