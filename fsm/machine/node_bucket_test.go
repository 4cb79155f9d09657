package machine

import (
	"math"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
	"bcm/fsm/command/bucketcmd"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/dispatch"
	"bcm/fsm/grid"
	"bcm/fsm/usage"
)

func init() {
	addGoldenStep("buckets", func(l *testEnv) {
		l.fillBucket()
		l.mustApply("user:op", &bucketcmd.AcknowledgeTampering{ID: "store"}, &jobcmd.CreateJob{
			ID:         "full-scrub",
			Kind:       catalog.ScrubJob,
			Repository: "r-cloud",
			Node:       "k1",
			Full:       true,
		})

		l.mustApply("user:root", &gridcmd.RemoveNode{ID: "k1", Force: true})
		l.joinBucket("k2")
		l.mustApply("plan:elect", l.election("k2"))
		l.mustApply("user:root", &gridcmd.RemoveNode{ID: "k2", Force: true}, &bucketcmd.RemoveBucket{ID: "store"})
	})
}

// bucketReport returns a report of the bucket "store", which somebody has tampered with.
func bucketReport() *bucketcmd.ReportBucket {
	return &bucketcmd.ReportBucket{Report: bucket.Report{
		StoreID:   "store",
		Location:  bucket.Location{Endpoint: "https://s3.example.org", Name: "backups", Prefix: "bcm/"},
		Prices:    bucket.Prices{Currency: "EUR", Storage: 5.99},
		Check:     bucket.Check{At: startTime, Capabilities: bucket.Capabilities{ObjectLock: true}},
		Locks:     bucket.Locks{Mode: bucket.Compliance, Period: time.Hour, FirstEnd: startTime.Add(time.Hour)},
		Tampering: bucket.Tampering{LastSeen: startTime, Objects: 1, Examples: []string{"blobs/r-cloud/p1"}},
	}}
}

// joinBucket adds a storage that reports the bucket "store".
func (l *testEnv) joinBucket(id string) {
	l.t.Helper()
	l.join(id, grid.RoleStorage)
	l.mustApply("node:"+id, bucketReport())
}

func (l *testEnv) election(node string) *bucketcmd.ElectOwner {
	b, _ := l.view().Buckets.Get("store")
	return &bucketcmd.ElectOwner{ID: b.ID, Node: node, From: b.Fence}
}

// fillBucket adds k1 as the owner of the bucket "store", which has a backup in repository r-cloud.
func (l *testEnv) fillBucket() {
	l.t.Helper()
	l.joinBucket("k1")
	l.mustApply("plan:elect", l.election("k1"))
	l.mustApply("user:root", &catalogcmd.CreateClient{
		ID:         "c-cloud",
		Name:       "cloud",
		Repository: catalog.NewRepository{ID: "r-cloud", Password: []byte("sealed")},
	}, &catalogcmd.CreateBackup{ID: "in-cloud", Client: "cloud", Source: &fsm.Source{Paths: []string{"/x"}}})

	l.mustApply("plan:test", &catalogcmd.PutAssignment{Client: "c-cloud", Storages: []string{"k1"}},
		&catalogcmd.AssignBackup{
			ID:       "in-cloud",
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{"k1"},
		})

	l.mustApply("node:b1", &catalogcmd.FinishBackup{
		ID:      "in-cloud",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-cloud"},
	})

	l.mustApply("node:k1", &catalogcmd.ReportUsage{Reports: []usage.Report{{
		Repository: "r-cloud",
		Blobs:      3,
		Bucket:     bucket.Share{Locked: 7},
	}}})
}

func bucketEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.upgrade()
	l.fillBucket()

	return l
}

func TestBucketCommandsAreRefused(t *testing.T) {
	report := func(change func(r *bucket.Report)) func(*testEnv) fsm.Command {
		return func(*testEnv) fsm.Command {
			c := bucketReport()
			change(&c.Report)

			return c
		}
	}

	always := func(c fsm.Command) func(*testEnv) fsm.Command { return func(*testEnv) fsm.Command { return c } }
	removeAll := func(l *testEnv) fsm.Command {
		l.mustApply("user:root", &gridcmd.RemoveNode{ID: "k1", Force: true}, &gridcmd.RemoveNode{ID: "k2", Force: true})
		return &bucketcmd.RemoveBucket{ID: "store"}
	}

	for name, c := range map[string]struct {
		by      string
		prepare func(l *testEnv) fsm.Command
		code    fsm.Code
		text    string
	}{
		"report of a backup manager": {"node:b1", always(bucketReport()), fsm.Denied, "not a storage"},
		"report without an id": {
			"node:k1", report(func(r *bucket.Report) { r.StoreID = "" }), fsm.Invalid, "store",
		},
		"impossible price": {
			"node:k1", report(func(r *bucket.Report) { r.Prices.Reads = math.Inf(1) }), fsm.Invalid, "prices",
		},
		"living owner": {
			"plan:elect", func(l *testEnv) fsm.Command { return l.election("k2") }, fsm.Conflict, "online",
		},
		"disk as the owner": {
			"plan:elect", func(l *testEnv) fsm.Command { return l.election("s1") }, fsm.Conflict, "does not use",
		},
		"late election": {
			"plan:elect", always(&bucketcmd.ElectOwner{ID: "store", Node: "k2"}), fsm.Conflict, "changed",
		},
		"usage of a second node": {
			"node:k2", always(&catalogcmd.ReportUsage{Reports: []usage.Report{{Repository: "r-cloud", Blobs: 3}}}),
			fsm.Conflict, "not the owner",
		},
		"bucket in use":       {"user:root", always(&bucketcmd.RemoveBucket{ID: "store"}), fsm.Conflict, "drain"},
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

var fullVerification = &jobcmd.CreateJob{
	ID:     "j",
	Kind:   catalog.VerifyJob,
	Backup: "in-cloud",
	Full:   true,
}

func acknowledgeOnce(l *testEnv) fsm.Command {
	l.mustApply("user:op", &bucketcmd.AcknowledgeTampering{ID: "store"})
	return &bucketcmd.AcknowledgeTampering{ID: "store"}
}

func TestOnlyTheOwnersReportCounts(t *testing.T) {
	l := bucketEnv(t)
	l.joinBucket("k2")
	l.mustApply("user:op", &bucketcmd.AcknowledgeTampering{ID: "store"})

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
		{"k1", grid.PendingBucket, fsm.Capacity{}},
		{"k1", fsm.Capacity{Total: bucket.Unlimited, Used: 5, Free: bucket.Unlimited - 5}, fsm.Capacity{Used: 5}},
		{"k1", limited, limited},
		{"k1", grid.PendingBucket, limited}, // a restart
		{"k2", limited, fsm.Capacity{}},
	} {
		l.mustApply("node:"+step.node, &gridcmd.ReportNode{ID: step.node, Capacity: step.reported})
		if n, _ := l.view().Nodes.Get(step.node); n.Capacity != step.want {
			t.Errorf("%s reported %+v: got %+v, want %+v", step.node, step.reported, n.Capacity, step.want)
		}
	}
}

// The state is restored from before an election, and is then recovered twice.
func TestFencesOfBucketsGrow(t *testing.T) {
	l := bucketEnv(t)
	older := l.view()

	l.mustApply("user:root", &gridcmd.RemoveNode{ID: "k1", Force: true})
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
