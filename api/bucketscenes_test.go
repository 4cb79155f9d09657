package api

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/command/bucketcmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
	"bcm/fsm/machine"
)

const day = 24 * time.Hour

// bucketReport returns the report of a healthy bucket whose first lock ends in 20 days.
func (w *testEnv) bucketReport() bucket.Report {
	now := fsm.At(w.Clock())

	return bucket.Report{
		StoreID:  "store-1",
		Location: bucket.Location{Endpoint: "https://s3.example.org", Name: "vault", Prefix: "bcm/"},
		Check:    bucket.Check{At: now, Capabilities: bucket.Capabilities{Versions: true, ObjectLock: true}},
		Locks:    bucket.Locks{Mode: bucket.Compliance, Period: 30 * day, FirstEnd: now.Add(20 * day)},
	}
}

// ownBucket lets a storage report a bucket without a limit, and makes it the owner.
func (w *testEnv) ownBucket(t *testing.T, storage string, report bucket.Report) {
	t.Helper()

	w.Must(t, "node:"+storage, &bucketcmd.ReportBucket{Report: report})
	w.Must(t, "plan:elect", &bucketcmd.ElectOwner{ID: report.StoreID, Node: storage})
	w.Must(t, "node:"+storage, &gridcmd.ReportNode{
		ID:          storage,
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: bucket.Unlimited, Free: bucket.Unlimited - 3e12, Used: 3e12},
	})
}

// copyInBucket gives c1 a copy on storage-9, in the bucket vault/bcm. change adjusts its report.
func copyInBucket(t *testing.T, w *testEnv, change func(r *bucket.Report)) {
	t.Helper()

	report := w.bucketReport()
	change(&report)
	twoStorages(t, w)
	w.ownBucket(t, "s9", report)
}

func healthy(*bucket.Report) {}

func tamper(r *bucket.Report) {
	r.Tampering = bucket.Tampering{
		LastSeen: r.Check.At,
		Objects:  2,
		Examples: []string{"blobs/r1/p01: a delete marker hides it"},
	}
}

// removeStorage9 removes the storage by force, with an approval if one is needed.
func removeStorage9(t *testing.T, w *testEnv) {
	t.Helper()

	remove := &gridcmd.RemoveNode{ID: "s9", Force: true}
	if _, err := w.Apply(t.Context(), "user:admin", remove); err == nil {
		return
	}

	ask, err := machine.NewApproval("remove-s9", remove)
	if err != nil {
		t.Fatal(err)
	}

	w.Must(t, "user:admin", ask)
	w.Must(t, "user:root", &machine.GrantApproval{ID: "remove-s9"})
}

func stopStorage9(t *testing.T, w *testEnv) {
	t.Helper()
	w.Must(t, "plan:fail", &gridcmd.MarkNode{ID: "s9", From: grid.Online, To: grid.Offline})
}

func bucketScenes() []scene {
	reported := func(change func(r *bucket.Report)) func(*testing.T, *testEnv) {
		return func(t *testing.T, w *testEnv) { copyInBucket(t, w, change) }
	}

	later := func(d time.Duration, event func(*testing.T, *testEnv)) func(*testing.T, *testEnv) {
		return func(t *testing.T, w *testEnv) {
			copyInBucket(t, w, healthy)
			event(t, w)
			w.Tick(d)
		}
	}

	ending := []string{"bucket_locks_ending"}

	return []scene{
		{"a bucket doesn't answer", []string{"bucket_unreachable"}, reported(func(r *bucket.Report) {
			r.Outage = bucket.Outage{Since: r.Check.At, Reason: "the server is unavailable: connection refused"}
		})},
		{"a bucket got a lifecycle rule", []string{"bucket_check_failed"}, reported(func(r *bucket.Report) {
			r.Check.Problems = []string{"the rule cold archives objects; remove it", "versions are off; enable them"}
		})},
		{
			name:  "the keys may not set locks",
			kinds: []string{"bucket_locks_ending", "bucket_locks_missing"},
			do: reported(func(r *bucket.Report) {
				r.Locks.FirstEnd = r.Check.At.Add(7 * day)
				r.Locks.Unlocked, r.Locks.Failure = 3, "access denied"
			}),
		},
		{"the owner of a bucket has been dead for two weeks", ending, later(14*day, stopStorage9)},
		{
			name:  "the owner of a bucket was removed three weeks ago",
			kinds: []string{"bucket_locks_ending", "bucket_without_storage"},
			do:    later(21*day, removeStorage9),
		},
		{
			name:  "the locks were switched off two weeks ago",
			kinds: []string{"bucket_locks_ending", "bucket_locks_weakened"},
			do: later(14*day, func(t *testing.T, w *testEnv) {
				report := w.bucketReport()
				report.Locks = bucket.Locks{}
				w.Must(t, "node:s9", &bucketcmd.ReportBucket{Report: report})
			}),
		},
		{"somebody has changed objects", []string{"bucket_tampered"}, reported(tamper)},
		{"two storages have the same bucket", []string{"bucket_not_owned"}, func(t *testing.T, w *testEnv) {
			copyInBucket(t, w, healthy)
			w.Admit(t, "s10", "storage-10", grid.RoleStorage)
			w.Must(t, "node:s10", &bucketcmd.ReportBucket{Report: w.bucketReport()})
		}},
		{"a week of backups at Wasabi", []string{"bucket_retention_short"}, reported(func(r *bucket.Report) {
			r.Location.Endpoint = "https://s3.eu-central-2.wasabisys.com"
		})},
		{"a storage has used its share of a bucket", []string{"storage_nearly_full"}, func(t *testing.T, w *testEnv) {
			copyInBucket(t, w, healthy)
			w.Must(t, "node:s9", &gridcmd.ReportNode{ID: "s9", Capacity: fsm.Capacity{Total: 100, Used: 95, Free: 5}})
		}},
	}
}
