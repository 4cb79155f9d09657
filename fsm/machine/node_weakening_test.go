package machine

import (
	"testing"
	"time"

	"bcm/fsm/bucket"
	"bcm/fsm/command/bucketcmd"
)

func init() {
	addGoldenStep("weakened locks", func(l *testEnv) {
		l.joinBucket("k-weak")
		l.reportLocks("k-weak", bucket.Locks{})
	})
}

func (l *testEnv) reportLocks(node string, locks bucket.Locks) *bucket.Bucket {
	l.t.Helper()
	report := bucketReport()
	report.Report.Locks, report.Report.Tampering = locks, bucket.Tampering{}
	l.mustApply("node:"+node, report)

	b, _ := l.view().Buckets.Get("store")

	return b
}

func TestWeakerLocksAreRecorded(t *testing.T) {
	const prefix = "the locks were changed from compliance for 1h0m0s to "

	l := eventfulEnv(t)
	l.upgrade()
	l.joinBucket("k1")

	for _, step := range []struct {
		mode      bucket.LockMode
		period    time.Duration
		want      string
		isAudited bool
	}{
		{bucket.Compliance, time.Hour, "", false},
		{bucket.Governance, 48 * time.Hour, prefix + "governance for 2d", true},
		{bucket.Compliance, time.Hour, "", false},
		{bucket.Compliance, time.Minute, prefix + "compliance for 1m0s", true},
		{bucket.NoLock, 0, prefix + "none", true},
		{bucket.NoLock, 0, prefix + "none", false},
	} {
		events := l.view().Events.Len()
		got := l.reportLocks("k1", bucket.Locks{Mode: step.mode, Period: step.period}).WeakeningText()

		audited := l.view().Events.Len() > events
		if got != step.want || audited != step.isAudited {
			t.Errorf("%+v: got %q and an audit entry: %v", step, got, audited)
		}
	}

	l.mustApply("user:op", &bucketcmd.AcknowledgeTampering{ID: "store"})
	if got := l.reportLocks("k1", bucket.Locks{}).WeakeningText(); got != "" {
		t.Errorf("after the acknowledgement: got %q, want nothing", got)
	}
}
