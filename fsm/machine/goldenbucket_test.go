package machine_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("weakened locks", func(l *fsmtest.Env) {
		l.JoinBucket("k-weak")
		reportLocks(l, "k-weak", fsm.BucketLocks{})
	})
}

func reportLocks(l *fsmtest.Env, node string, locks fsm.BucketLocks) *fsm.Bucket {
	l.T.Helper()
	report := fsmtest.BucketReport()
	report.Report.Locks, report.Report.Tampering = locks, fsm.Tampering{}
	l.MustApply("node:"+node, report)

	b, _ := l.View().Buckets.Get("store")

	return b
}

func TestWeakerLocksAreRecorded(t *testing.T) {
	const prefix = "the locks were changed from compliance for 1h0m0s to "

	l := eventfulEnv(t)
	l.Upgrade()
	l.JoinBucket("k1")

	for _, step := range []struct {
		mode      fsm.LockMode
		period    time.Duration
		want      string
		isAudited bool
	}{
		{fsm.ComplianceLock, time.Hour, "", false},
		{fsm.GovernanceLock, 48 * time.Hour, prefix + "governance for 2d", true},
		{fsm.ComplianceLock, time.Hour, "", false},
		{fsm.ComplianceLock, time.Minute, prefix + "compliance for 1m0s", true},
		{fsm.NoLock, 0, prefix + "none", true},
		{fsm.NoLock, 0, prefix + "none", false},
	} {
		events := l.View().Events.Len()
		got := reportLocks(l, "k1", fsm.BucketLocks{Mode: step.mode, Period: step.period}).WeakeningText()

		audited := l.View().Events.Len() > events
		if got != step.want || audited != step.isAudited {
			t.Errorf("%+v: got %q and an audit entry: %v", step, got, audited)
		}
	}

	l.MustApply("user:op", &command.AcknowledgeTampering{ID: "store"})
	if got := reportLocks(l, "k1", fsm.BucketLocks{}).WeakeningText(); got != "" {
		t.Errorf("after the acknowledgement: got %q, want nothing", got)
	}
}
