package command_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

func bucketEnv(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.FillBucket()

	return env
}

func TestBucketCommandsAreRefused(t *testing.T) {
	report := func(change func(r *fsm.BucketReport)) func(*fsmtest.Env) fsm.Command {
		return func(*fsmtest.Env) fsm.Command {
			c := fsmtest.BucketReport()
			change(&c.Report)

			return c
		}
	}

	always := func(c fsm.Command) func(*fsmtest.Env) fsm.Command { return func(*fsmtest.Env) fsm.Command { return c } }
	removeAll := func(env *fsmtest.Env) fsm.Command {
		env.MustApply("user:root", &command.RemoveNode{ID: "k1", Force: true},
			&command.RemoveNode{ID: "k2", Force: true})
		return &command.RemoveBucket{ID: "store"}
	}

	for name, c := range map[string]struct {
		by      string
		prepare func(env *fsmtest.Env) fsm.Command
		code    fsm.Code
		text    string
	}{
		"report of a backup manager": {"node:b1", always(fsmtest.BucketReport()), fsm.Denied, "not a storage"},
		"report without an id": {
			"node:k1", report(func(r *fsm.BucketReport) { r.StoreID = "" }), fsm.Invalid, "store",
		},
		"impossible price": {
			"node:k1", report(func(r *fsm.BucketReport) { r.Prices.Reads = math.Inf(1) }), fsm.Invalid, "prices",
		},
		"living owner": {
			"plan:elect", func(env *fsmtest.Env) fsm.Command { return env.Election("k2") }, fsm.Conflict, "online",
		},
		"disk as the owner": {
			"plan:elect", func(env *fsmtest.Env) fsm.Command {
				return env.Election("s1")
			}, fsm.Conflict, "does not use",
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
			env := bucketEnv(t)
			env.JoinBucket("k2")
			cmd := c.prepare(env)
			before := fsmtest.Rows(env.View())

			_, err := env.Try(c.by, cmd)
			if fsm.CodeOf(err) != c.code || !strings.Contains(err.Error(), c.text) {
				t.Errorf("got %q (%v), want %q with %q", fsm.CodeOf(err), err, c.code, c.text)
			}

			fsmtest.CheckDifference(t, fsmtest.Difference(before, fsmtest.Rows(env.View())), nil)
		})
	}
}

var fullVerification = &command.CreateJob{
	ID:     "j",
	Kind:   fsm.VerifyJob,
	Backup: "in-cloud",
	Full:   true,
}

func acknowledgeOnce(env *fsmtest.Env) fsm.Command {
	env.MustApply("user:op", &command.AcknowledgeTampering{ID: "store"})
	return &command.AcknowledgeTampering{ID: "store"}
}

func TestOnlyTheOwnersReportCounts(t *testing.T) {
	env := bucketEnv(t)
	env.JoinBucket("k2")
	env.MustApply("user:op", &command.AcknowledgeTampering{ID: "store"})

	again := fsmtest.BucketReport()
	again.Report.Tampering.LastSeen = env.Now
	again.Report.Tampering.Examples = make([]string, 1000)

	for _, node := range []string{"k2", "k1"} {
		env.MustApply("node:"+node, again)

		b, _ := env.View().Buckets.Get("store")
		if got, want := b.IsTamperedWith(), node == "k1"; got != want {
			t.Errorf("after the report of %s: got new tampering %v, want %v", node, got, want)
		}
		if got := len(b.Report.Tampering.Examples); got > 20 {
			t.Errorf("got %d examples, want at most 20", got)
		}
	}

	fsmtest.CheckInvariants(env)
}

func TestCapacityOfBuckets(t *testing.T) {
	env := bucketEnv(t)
	env.JoinBucket("k2")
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
		env.MustApply("node:"+step.node, &command.ReportNode{ID: step.node, Capacity: step.reported})
		if n, _ := env.View().Nodes.Get(step.node); n.Capacity != step.want {
			t.Errorf("%s reported %+v: got %+v, want %+v", step.node, step.reported, n.Capacity, step.want)
		}
	}
}

// The state is restored from before an election, and is then recovered twice.
func TestFencesOfBucketsGrow(t *testing.T) {
	env := bucketEnv(t)
	older := env.View()

	env.MustApply("user:root", &command.RemoveNode{ID: "k1", Force: true})
	env.JoinBucket("k2")
	env.MustApply("plan:elect", env.Election("k2"))

	last := dispatch.Ownership(env.View(), "k2").Fence
	if first := dispatch.Ownership(older, "k1").Fence; !first.Less(last) {
		t.Errorf("got fence %v for the second owner, want more than %v", last, first)
	}

	for day := range 2 {
		v, err := fsmtest.Fork(older).Recover(machine.Recovery{
			Manager: "m1",
			At:      env.Now.Add(time.Duration(day) * 24 * time.Hour),
		})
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
