package machine

import (
	"math"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func init() {
	addGoldenStep("buckets", func(l *testEnv) {
		l.fillBucket()
		l.mustApply("user:op", &command.AcknowledgeTampering{ID: "store"}, &command.CreateJob{
			ID:         "full-scrub",
			Kind:       fsm.ScrubJob,
			Repository: "r-cloud",
			Node:       "k1",
			Full:       true,
		})

		l.mustApply("user:root", &command.RemoveNode{ID: "k1", Force: true})
		l.joinBucket("k2")
		l.mustApply("plan:elect", l.election("k2"))
		l.mustApply("user:root", &command.RemoveNode{ID: "k2", Force: true}, &command.RemoveBucket{ID: "store"})
	})
}

// bucketReport returns a report of the bucket "store", which somebody has tampered with.
func bucketReport() *command.ReportBucket {
	return &command.ReportBucket{Report: fsm.BucketReport{
		StoreID:   "store",
		Location:  fsm.BucketLocation{Endpoint: "https://s3.example.org", Name: "backups", Prefix: "bcm/"},
		Prices:    fsm.BucketPrices{Currency: "EUR", Storage: 5.99},
		Check:     fsm.BucketCheck{At: startTime, Capabilities: fsm.BucketCapabilities{ObjectLock: true}},
		Locks:     fsm.BucketLocks{Mode: fsm.ComplianceLock, Period: time.Hour, FirstEnd: startTime.Add(time.Hour)},
		Tampering: fsm.Tampering{LastSeen: startTime, Objects: 1, Examples: []string{"blobs/r-cloud/p1"}},
	}}
}

// joinBucket adds a storage that reports the bucket "store".
func (l *testEnv) joinBucket(id string) {
	l.t.Helper()
	l.join(id, fsm.RoleStorage)
	l.mustApply("node:"+id, bucketReport())
}

func (l *testEnv) election(node string) *command.ElectOwner {
	b, _ := l.view().Buckets.Get("store")
	return &command.ElectOwner{ID: b.ID, Node: node, From: b.Fence}
}

// fillBucket adds k1 as the owner of the bucket "store", which has a backup in repository r-cloud.
func (l *testEnv) fillBucket() {
	l.t.Helper()
	l.joinBucket("k1")
	l.mustApply("plan:elect", l.election("k1"))
	l.mustApply("user:root", &command.CreateClient{
		ID:         "c-cloud",
		Name:       "cloud",
		Repository: fsm.NewRepository{ID: "r-cloud", Password: []byte("sealed")},
	}, &command.CreateBackup{ID: "in-cloud", Client: "cloud", Source: &fsm.Source{Paths: []string{"/x"}}})

	l.mustApply("plan:test", &command.PutAssignment{Client: "c-cloud", Storages: []string{"k1"}},
		&command.AssignBackup{
			ID:       "in-cloud",
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{"k1"},
		})

	l.mustApply("node:b1", &command.FinishBackup{
		ID:      "in-cloud",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-cloud"},
	})

	l.mustApply("node:k1", &command.ReportUsage{Reports: []fsm.UsageReport{{
		Repository: "r-cloud",
		Blobs:      3,
		Bucket:     fsm.BucketShare{Locked: 7},
	}}})
}

func bucketEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.upgrade()
	l.fillBucket()

	return l
}

func TestBucketCommandsAreRefused(t *testing.T) {
	report := func(change func(r *fsm.BucketReport)) func(*testEnv) fsm.Command {
		return func(*testEnv) fsm.Command {
			c := bucketReport()
			change(&c.Report)

			return c
		}
	}

	always := func(c fsm.Command) func(*testEnv) fsm.Command { return func(*testEnv) fsm.Command { return c } }
	removeAll := func(l *testEnv) fsm.Command {
		l.mustApply("user:root", &command.RemoveNode{ID: "k1", Force: true}, &command.RemoveNode{ID: "k2", Force: true})
		return &command.RemoveBucket{ID: "store"}
	}

	for name, c := range map[string]struct {
		by      string
		prepare func(l *testEnv) fsm.Command
		code    fsm.Code
		text    string
	}{
		"report of a backup manager": {"node:b1", always(bucketReport()), fsm.Denied, "not a storage"},
		"report without an id": {
			"node:k1", report(func(r *fsm.BucketReport) { r.StoreID = "" }), fsm.Invalid, "store",
		},
		"impossible price": {
			"node:k1", report(func(r *fsm.BucketReport) { r.Prices.Reads = math.Inf(1) }), fsm.Invalid, "prices",
		},
		"living owner": {
			"plan:elect", func(l *testEnv) fsm.Command { return l.election("k2") }, fsm.Conflict, "online",
		},
		"disk as the owner": {
			"plan:elect", func(l *testEnv) fsm.Command { return l.election("s1") }, fsm.Conflict, "does not use",
		},
		"late election": {
			"plan:elect", always(&command.ElectOwner{ID: "store", Node: "k2"}), fsm.Conflict, "changed",
		},
		"usage of a second node": {
			"node:k2", always(&command.ReportUsage{Reports: []fsm.UsageReport{{Repository: "r-cloud", Blobs: 3}}}),
			fsm.Conflict, "not the owner",
		},
		"bucket in use":       {"user:root", always(&command.RemoveBucket{ID: "store"}), fsm.Conflict, "drain"},
		"giving up backups":   {"user:op", removeAll, fsm.Denied, "backups:delete"},
		"full verification":   {"user:root", always(fullVerification), fsm.Invalid, "full"},
		"acknowledging twice": {"user:op", acknowledgeOnce, fsm.Conflict, "nothing to acknowledge"},
	} {
		t.Run(name, func(t *testing.T) {
			l := bucketEnv(t)
			l.joinBucket("k2")
			cmd := c.prepare(l)
			before := rows(l.view())

			_, err := l.try(c.by, cmd)
			if fsm.CodeOf(err) != c.code || !strings.Contains(err.Error(), c.text) {
				t.Errorf("got %q (%v), want %q with %q", fsm.CodeOf(err), err, c.code, c.text)
			}

			checkDifference(t, difference(before, rows(l.view())), nil)
		})
	}
}

var fullVerification = &command.CreateJob{
	ID:     "j",
	Kind:   fsm.VerifyJob,
	Backup: "in-cloud",
	Full:   true,
}

func acknowledgeOnce(l *testEnv) fsm.Command {
	l.mustApply("user:op", &command.AcknowledgeTampering{ID: "store"})
	return &command.AcknowledgeTampering{ID: "store"}
}

func TestOnlyTheOwnersReportCounts(t *testing.T) {
	l := bucketEnv(t)
	l.joinBucket("k2")
	l.mustApply("user:op", &command.AcknowledgeTampering{ID: "store"})

	again := bucketReport()
	again.Report.Tampering.LastSeen = l.now
	again.Report.Tampering.Examples = make([]string, 1000)

	for _, node := range []string{"k2", "k1"} {
		l.mustApply("node:"+node, again)

		b, _ := l.view().Buckets.Get("store")
		if got, want := b.IsTamperedWith(), node == "k1"; got != want {
			t.Errorf("after the report of %s: got new tampering %v, want %v", node, got, want)
		}
		if got := len(b.Report.Tampering.Examples); got > 20 {
			t.Errorf("got %d examples, want at most 20", got)
		}
	}

	checkInvariants(l)
}

func TestCapacityOfBuckets(t *testing.T) {
	l := bucketEnv(t)
	l.joinBucket("k2")
	limited := fsm.Capacity{Total: 100, Used: 30, Free: 70}

	for _, step := range []struct {
		node           string
		reported, want fsm.Capacity
	}{
		{"k1", fsm.PendingBucket, fsm.Capacity{}},
		{"k1", fsm.Capacity{Total: fsm.UnlimitedBucket, Used: 5, Free: fsm.UnlimitedBucket - 5}, fsm.Capacity{Used: 5}},
		{"k1", limited, limited},
		{"k1", fsm.PendingBucket, limited}, // a restart
		{"k2", limited, fsm.Capacity{}},
	} {
		l.mustApply("node:"+step.node, &command.ReportNode{ID: step.node, Capacity: step.reported})
		if n, _ := l.view().Nodes.Get(step.node); n.Capacity != step.want {
			t.Errorf("%s reported %+v: got %+v, want %+v", step.node, step.reported, n.Capacity, step.want)
		}
	}
}

// The state is restored from before an election, and is then recovered twice.
func TestFencesOfBucketsGrow(t *testing.T) {
	l := bucketEnv(t)
	older := l.view()

	l.mustApply("user:root", &command.RemoveNode{ID: "k1", Force: true})
	l.joinBucket("k2")
	l.mustApply("plan:elect", l.election("k2"))

	last := dispatch.Ownership(l.view(), "k2").Fence
	if first := dispatch.Ownership(older, "k1").Fence; !first.Less(last) {
		t.Errorf("got fence %v for the second owner, want more than %v", last, first)
	}

	for day := range 2 {
		v, err := fork(older).Recover(Recovery{Manager: "m1", At: l.now.Add(time.Duration(day) * 24 * time.Hour)})
		if err != nil {
			t.Fatal(err)
		}

		got := dispatch.Ownership(v, "k1").Fence
		if !last.Less(got) {
			t.Errorf("got fence %v after a recovery, want more than %v", got, last)
		}

		last = got
	}
}
