package api

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

const day = 24 * time.Hour

// bucketReport returns the report of a healthy bucket whose first lock ends in 20 days.
func (w *testEnv) bucketReport() fsm.BucketReport {
	now := table.At(w.Clock())

	return fsm.BucketReport{
		StoreID:  "store-1",
		Location: fsm.BucketLocation{Endpoint: "https://s3.example.org", Name: "vault", Prefix: "bcm/"},
		Check:    fsm.BucketCheck{At: now, Capabilities: fsm.BucketCapabilities{Versions: true, ObjectLock: true}},
		Locks:    fsm.BucketLocks{Mode: fsm.ComplianceLock, Period: 30 * day, FirstEnd: now.Add(20 * day)},
	}
}

// ownBucket lets a storage report a bucket without a limit, and makes it the owner.
func (w *testEnv) ownBucket(t *testing.T, storage string, report fsm.BucketReport) {
	t.Helper()

	w.Must(t, "node:"+storage, &command.ReportBucket{Report: report})
	w.Must(t, "plan:elect", &command.ElectOwner{ID: report.StoreID, Node: storage})
	w.Must(t, "node:"+storage, &command.ReportNode{
		ID:          storage,
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: fsm.UnlimitedBucket, Free: fsm.UnlimitedBucket - 3e12, Used: 3e12},
	})
}

// copyInBucket gives c1 a copy on storage-9, in the bucket vault/bcm. change adjusts its report.
func copyInBucket(t *testing.T, w *testEnv, change func(r *fsm.BucketReport)) {
	t.Helper()

	report := w.bucketReport()
	change(&report)
	twoStorages(t, w)
	w.ownBucket(t, "s9", report)
}

func healthy(*fsm.BucketReport) {}

func tamper(r *fsm.BucketReport) {
	r.Tampering = fsm.Tampering{
		LastSeen: r.Check.At,
		Objects:  2,
		Examples: []string{"blobs/r1/p01: a delete marker hides it"},
	}
}

// removeStorage9 removes the storage by force, with an approval if one is needed.
func removeStorage9(t *testing.T, w *testEnv) {
	t.Helper()

	remove := &command.RemoveNode{ID: "s9", Force: true}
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
	w.Must(t, "plan:fail", &command.MarkNode{ID: "s9", From: fsm.Online, To: fsm.Offline})
}

func bucketScenes() []scene {
	reported := func(change func(r *fsm.BucketReport)) func(*testing.T, *testEnv) {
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
		{"a bucket doesn't answer", []string{"bucket_unreachable"}, reported(func(r *fsm.BucketReport) {
			r.Outage = fsm.BucketOutage{Since: r.Check.At, Reason: "the server is unavailable: connection refused"}
		})},
		{"a bucket got a lifecycle rule", []string{"bucket_check_failed"}, reported(func(r *fsm.BucketReport) {
			r.Check.Problems = []string{"the rule cold archives objects; remove it", "versions are off; enable them"}
		})},
		{
			name:  "the keys may not set locks",
			kinds: []string{"bucket_locks_ending", "bucket_locks_missing"},
			do: reported(func(r *fsm.BucketReport) {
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
				report.Locks = fsm.BucketLocks{}
				w.Must(t, "node:s9", &command.ReportBucket{Report: report})
			}),
		},
		{"somebody has changed objects", []string{"bucket_tampered"}, reported(tamper)},
		{"two storages have the same bucket", []string{"bucket_not_owned"}, func(t *testing.T, w *testEnv) {
			copyInBucket(t, w, healthy)
			w.Admit(t, "s10", "storage-10", fsm.RoleStorage)
			w.Must(t, "node:s10", &command.ReportBucket{Report: w.bucketReport()})
		}},
		{"a week of backups at Wasabi", []string{"bucket_retention_short"}, reported(func(r *fsm.BucketReport) {
			r.Location.Endpoint = "https://s3.eu-central-2.wasabisys.com"
		})},
		{"a storage has used its share of a bucket", []string{"storage_nearly_full"}, func(t *testing.T, w *testEnv) {
			copyInBucket(t, w, healthy)
			w.Must(t, "node:s9", &command.ReportNode{ID: "s9", Capacity: fsm.Capacity{Total: 100, Used: 95, Free: 5}})
		}},
	}
}
