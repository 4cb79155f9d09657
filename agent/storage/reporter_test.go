package storage

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// reporterEnv is a store in a bucket whose reports the test sets, and the cluster that gets them.
type reporterEnv struct {
	backend.Store // nil: the housekeeper needs only the methods below

	role *Role

	mu        sync.Mutex
	report    fsm.BucketReport
	usage     fsm.UsageReport
	ownership *fsm.BucketOwnership
	refuse    bool
	buckets   int // accepted reports of the bucket
	usages    int // accepted reports of the repository
}

var ownership = &fsm.BucketOwnership{StoreID: "store", Fence: fsm.Fence{Index: 5}}

func newReporterEnv(t *testing.T) *reporterEnv {
	const period = 32 * time.Hour

	e := &reporterEnv{
		report: fsm.BucketReport{
			StoreID: "store",
			Locks:   fsm.BucketLocks{Period: period, FirstEnd: table.At(time.Now().Add(period))},
		},
		usage: fsm.UsageReport{Repository: "r", Blobs: 1},
	}

	keeper := NewHousekeeper(e, e.apply, hclog.NewNullLogger())
	e.role = New(RoleConfig{Store: e, Grants: new(Grants), Housekeeper: keeper})

	var running sync.WaitGroup
	running.Go(func() { _ = keeper.Run(t.Context()) })
	t.Cleanup(running.Wait)

	return e
}

func (*reporterEnv) KeepDeleted() time.Duration { return time.Hour }
func (*reporterEnv) SetPermits(backend.Permits) {}
func (*reporterEnv) Reap() (int, error)         { return 0, nil }

func (e *reporterEnv) locked(do func()) {
	e.mu.Lock()
	defer e.mu.Unlock()

	do()
}

func (e *reporterEnv) Report() (r fsm.BucketReport) {
	e.locked(func() { r = e.report })
	return r
}

func (e *reporterEnv) SetOwnership(o *fsm.BucketOwnership) { e.locked(func() { e.ownership = o }) }

func (e *reporterEnv) Reports(wanted func(fsm.UsageReport) bool) (all []fsm.UsageReport) {
	e.locked(func() {
		if wanted(e.usage) {
			all = append(all, e.usage)
		}
	})

	return all
}

func (e *reporterEnv) apply(_ context.Context, cmd fsm.Command) error {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.refuse {
		return errors.New("refused")
	}

	switch cmd.(type) {
	case *command.ReportBucket:
		e.buckets++
	case *command.ReportUsage:
		e.usages++
	}

	return nil
}

// entriesWithin returns the numbers of reports of the bucket and the repository since the last call.
func (e *reporterEnv) entriesWithin(d time.Duration) (entries [2]int) {
	time.Sleep(d)
	synctest.Wait()

	e.locked(func() {
		entries = [2]int{e.buckets, e.usages}
		e.buckets, e.usages = 0, 0
	})

	return entries
}

func TestOnlyTheOwnerReportsSpace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newReporterEnv(t)
		other := &fsm.BucketOwnership{StoreID: "other", Fence: ownership.Fence}

		for _, step := range []struct {
			name  string
			order *fsm.BucketOwnership
			epoch uint64
			owner bool
			want  [2]int
		}{
			{"first order", nil, 0, false, [2]int{1, 0}},
			{"owner of another bucket", other, 0, false, [2]int{0, 0}},
			{"elected", ownership, 0, true, [2]int{1, 1}},
			{"confirmed", ownership, 0, true, [2]int{0, 0}},
			{"new epoch", ownership, 1, true, [2]int{1, 1}},
			{"replaced", nil, 1, false, [2]int{1, 0}},
		} {
			e.role.Keep(fsm.Order{Bucket: step.order}, fsm.Fence{Epoch: step.epoch})
			if got := e.entriesWithin(time.Minute); got != step.want {
				t.Errorf("%s: got %v reports, want %v", step.name, got, step.want)
			}

			offersSpace := e.role.cfg.Housekeeper.Capacity(fsm.Capacity{Total: 100}) != fsm.PendingBucket
			if offersSpace != step.owner || (e.ownership != nil) != step.owner {
				t.Errorf("%s: got space %v and ownership %v, want both: %v",
					step.name, offersSpace, e.ownership, step.owner)
			}
		}
	})
}

func TestBucketReportsAreTimely(t *testing.T) {
	const atOnce, soon, seldom = 2 * time.Second, time.Minute, 16 * time.Minute

	for name, c := range map[string]struct {
		change func(e *reporterEnv)
		want   time.Duration
	}{
		"outage":        {func(e *reporterEnv) { e.report.Outage.Since = 1 }, atOnce},
		"tampering":     {func(e *reporterEnv) { e.report.Tampering.LastSeen = 1 }, atOnce},
		"failed check":  {func(e *reporterEnv) { e.report.Check.Problems = []string{"no locks"} }, atOnce},
		"renewal fails": {func(e *reporterEnv) { e.report.Locks.Failure = "refused" }, atOnce},
		"missing lock":  {func(e *reporterEnv) { e.report.Locks.Unlocked = 1 }, atOnce},
		"lock ends":     {func(e *reporterEnv) { e.report.Locks.FirstEnd = table.At(time.Now()) }, atOnce},
		"restore":       {func(e *reporterEnv) { e.usage.Bucket.Current.Reads++ }, soon},
		"locks renewed": {func(e *reporterEnv) { e.report.Locks.FirstEnd++ }, seldom},
		"listing":       {func(e *reporterEnv) { e.report.Overhead.Current.Lists++ }, seldom},
		"upkeep":        {func(e *reporterEnv) { e.usage.Bucket.Current.Writes++ }, seldom},
	} {
		synctest.Test(t, func(t *testing.T) {
			e := newReporterEnv(t)
			e.role.Keep(fsm.Order{Bucket: ownership}, fsm.Fence{})
			e.entriesWithin(10 * time.Second)

			if c.want == seldom { // the first report of the repository makes the next one of the bucket due
				e.role.cfg.Housekeeper.bucket.hadWork.Store(false)
			}

			e.locked(func() { c.change(e) })

			var got time.Duration
			for _, got = range []time.Duration{atOnce, soon, seldom, time.Hour} {
				if e.entriesWithin(got) != [2]int{} {
					break
				}
			}

			if got != c.want {
				t.Errorf("%s: got a report within %v, want it within %v", name, got, c.want)
			}
		})
	}
}

func TestIdleBucketCausesFewEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newReporterEnv(t)
		e.locked(func() { e.refuse = true })
		e.role.Keep(fsm.Order{Bucket: ownership}, fsm.Fence{})
		e.entriesWithin(time.Minute)
		e.locked(func() { e.refuse = false })

		if got := e.entriesWithin(time.Minute); got != [2]int{1, 1} {
			t.Errorf("got %v reports after the refusals, want one of each", got)
		}

		for range 360 {
			time.Sleep(10 * time.Second)
			e.locked(func() {
				e.report.Overhead.Current.Reads++
				e.report.Locks.FirstEnd++
				e.usage.Bucket.Current.Writes++
			})
		}

		got := e.entriesWithin(0)
		if max(got[0], got[1]) > 9 || min(got[0], got[1]) < 3 {
			t.Errorf("got %v reports in an hour, want 3 to 9 of each", got)
		}
	})
}
