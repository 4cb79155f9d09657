package resttest

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// MonthStart returns the beginning of a month in the year of the tests.
func MonthStart(month time.Month) table.Time {
	return table.At(time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC))
}

// WithPrices gives a report prices and the requests of a month.
func WithPrices(r *fsm.BucketReport) {
	r.Prices = fsm.BucketPrices{
		Currency: "USD",
		Storage:  20,
		Download: 90,
		Writes:   0.005,
		Reads:    0.0004,
	}

	r.Overhead.Current = fsm.BucketMonth{Start: MonthStart(time.March), BucketUse: fsm.BucketUse{Lists: 2000}}
}

// Day is the unit of locks and retentions.
const Day = 24 * time.Hour

// BucketReport returns the report of a healthy bucket whose first lock ends in 20 days.
func (env *Env) BucketReport() fsm.BucketReport {
	now := table.At(env.Clock())

	return fsm.BucketReport{
		StoreID:  "store-1",
		Location: fsm.BucketLocation{Endpoint: "https://s3.example.org", Name: "vault", Prefix: "bcm/"},
		Check:    fsm.BucketCheck{At: now, Capabilities: fsm.BucketCapabilities{Versions: true, ObjectLock: true}},
		Locks:    fsm.BucketLocks{Mode: fsm.ComplianceLock, Period: 30 * Day, FirstEnd: now.Add(20 * Day)},
	}
}

// OwnBucket lets a storage report a bucket without a limit, and makes it the owner.
func (env *Env) OwnBucket(t *testing.T, storage string, report fsm.BucketReport) {
	t.Helper()

	env.Must(t, "node:"+storage, &command.ReportBucket{Report: report})
	env.Must(t, "plan:elect", &command.ElectOwner{ID: report.StoreID, Node: storage})
	env.Must(t, "node:"+storage, &command.ReportNode{
		ID:          storage,
		Understands: fsm.Version,
		Capacity:    fsm.Capacity{Total: fsm.UnlimitedBucket, Free: fsm.UnlimitedBucket - 3e12, Used: 3e12},
	})
}

// CopyInBucket gives c1 a copy on storage-9, in the bucket vault/bcm. change adjusts its report.
func CopyInBucket(t *testing.T, env *Env, change func(r *fsm.BucketReport)) {
	t.Helper()

	report := env.BucketReport()
	change(&report)
	TwoStorages(t, env)
	env.OwnBucket(t, "s9", report)
}

// Healthy leaves a report as it is.
func Healthy(*fsm.BucketReport) {}

// Tamper makes a report say that somebody has hidden objects.
func Tamper(r *fsm.BucketReport) {
	r.Tampering = fsm.Tampering{
		LastSeen: r.Check.At,
		Objects:  2,
		Examples: []string{"blobs/r1/p01: a delete marker hides it"},
	}
}

// RemoveStorage9 removes the storage by force, with an approval if one is needed.
func RemoveStorage9(t *testing.T, env *Env) {
	t.Helper()

	remove := &command.RemoveNode{ID: "s9", Force: true}
	if _, err := env.Apply(t.Context(), "user:admin", remove); err == nil {
		return
	}

	ask, err := machine.NewApproval("remove-s9", remove)
	if err != nil {
		t.Fatal(err)
	}

	env.Must(t, "user:admin", ask)
	env.Must(t, "user:root", &machine.GrantApproval{ID: "remove-s9"})
}

// StopStorage9 marks the storage of the bucket offline.
func StopStorage9(t *testing.T, env *Env) {
	t.Helper()
	env.Must(t, "plan:fail", &command.MarkNode{ID: "s9", From: fsm.Online, To: fsm.Offline})
}
