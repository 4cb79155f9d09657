package machine_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() {
	addGoldenStep("weakened locks", func(env *fsmtest.Env) {
		env.JoinBucket("k-weak")
		reportLocks(env, "k-weak", fsm.BucketLocks{})
	})
}

func reportLocks(env *fsmtest.Env, node string, locks fsm.BucketLocks) *fsm.Bucket {
	env.T.Helper()
	report := fsmtest.BucketReport()
	report.Report.Locks, report.Report.Tampering = locks, fsm.Tampering{}
	env.MustApply("node:"+node, report)

	b, _ := env.View().Buckets.Get("store")

	return b
}

func TestWeakerLocksAreRecorded(t *testing.T) {
	const prefix = "the locks were changed from compliance for 1h0m0s to "

	env := eventfulEnv(t)
	env.JoinBucket("k1")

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
		events := env.View().Events.Len()
		got := reportLocks(env, "k1", fsm.BucketLocks{Mode: step.mode, Period: step.period}).WeakeningText()

		audited := env.View().Events.Len() > events
		if got != step.want || audited != step.isAudited {
			t.Errorf("%+v: got %q and an audit entry: %v", step, got, audited)
		}
	}

	env.MustApply("user:op", &command.AcknowledgeTampering{ID: "store"})
	if got := reportLocks(env, "k1", fsm.BucketLocks{}).WeakeningText(); got != "" {
		t.Errorf("after the acknowledgement: got %q, want nothing", got)
	}
}
