package maintenance

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// wantLocks checks that each version below a prefix has the mode, and at least a time left.
func wantLocks(t *testing.T, b *fakeBucket, prefix string, mode fsm.LockMode, least time.Duration) {
	t.Helper()
	for _, v := range b.versions(prefix) {
		left := v.Lock.Until.Sub(b.Now())
		if v.Lock.Mode != mode || left < least {
			t.Fatalf("%s: got a %q lock with %v left, want %q with at least %v", v.Key, v.Lock.Mode, left, mode, least)
		}
	}
}

// Locks are renewed in time and never needlessly, and the blobs of one backup spread out.
func TestRenewal(t *testing.T) {
	for name, skew := range map[string]time.Duration{"same clocks": 0, "bucket ahead": 14 * time.Minute} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testRenewal(t, skew) }) })
	}
}

func testRenewal(t *testing.T, skew time.Duration) {
	const count = 200

	b := newFakeBucket(true)
	b.skew = skew
	putForeign(t, b, storeKey, "identity", nil)

	n := startOwner(t, locked(b))
	n.put(packNames(count)...)
	n.put("s1", "kopia.maintenance", "xdeleted")
	n.delete("xdeleted")
	n.run()

	time.Sleep(period / 2)
	wantRequests(t, b, extendRequest, blobs, 0)

	time.Sleep(period / 5)
	wantRequests(t, b, extendRequest, blobs+"p", count)

	for range 10 {
		time.Sleep(period / 10)
		wantLocks(t, b, blobs+"p", fsm.ComplianceLock, period*3/10)
		wantLocks(t, b, storeKey, fsm.ComplianceLock, period*3/10)
	}

	perMinute := map[time.Time]int{}
	for _, r := range b.seen(extendRequest, blobs) {
		if r.left >= period/2 || !strings.HasPrefix(r.key, blobs+"p") {
			t.Errorf("got a renewal of %s with %v left, want only packs with less than %v", r.key, r.left, period/2)
		}

		minute := r.at.Truncate(time.Minute)
		perMinute[minute]++
		if perMinute[minute] > count/5 {
			t.Fatalf("got more than %d renewals at %v, want them spread over ten minutes", count/5, r.at)
		}
	}

	if got := len(b.seen(extendRequest, storeKey)); got > 4 {
		t.Errorf("got %d renewals of the store's object, want one for each half of the period", got)
	}

	got := n.Locks()
	left := got.FirstEnd.Time().Sub(b.Now())
	if left < period*3/10 || left > period || got.Unlocked != 0 || got.Failure != "" || got.RenewedAt == 0 {
		t.Errorf("got %+v with %v left, want a report without problems", got, left)
	}

	n.wantTampering()
}

func TestOnlyTheOwnerChangesTheBucket(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2")
		n.delete("p2")
		n.owner.Store(false)
		b.forgetRequests()
		n.run()

		time.Sleep(period + time.Minute)
		b.change(func() {
			if len(b.requests) > 0 {
				t.Errorf("got the requests %v, want none", b.requests)
			}
		})

		if got := n.Locks().FirstEnd.Time(); !got.Before(time.Now()) {
			t.Errorf("first end: got %v, want a time in the past", got)
		}

		// The lock has ended, and is set again.
		n.owner.Store(true)
		time.Sleep(2 * time.Second)
		wantLocks(t, b, blobs, fsm.ComplianceLock, period-time.Minute)
		wantVersions(t, b, blobs, 1)
	})
}

func TestRenewalNamesTheVersion(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		putForeign(t, b, blobs+"p1", "foreign", nil)

		time.Sleep(period * 3 / 4)
		noError(t, n.Renew(t.Context()))

		got := b.versions(blobs)
		if got[0].Lock.Mode != fsm.NoLock || !got[1].Lock.Until.Equal(time.Now().Add(period)) {
			t.Errorf("got %v for the foreign version and %v for the blob, want only the blob locked",
				got[0].Lock, got[1].Lock)
		}
	})
}

// More blobs fail than one pass tolerates in a row, and they come first.
func TestFailedRenewalsStopNoOthers(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put(packNames(maxFailuresInARow + 50)...)
		time.Sleep(time.Minute)
		n.put("q1", "q2")
		b.setRefusal(refusing(extendRequest, blobs+"p", s3.ErrDenied))

		time.Sleep(period * 2 / 3)
		n.run()
		time.Sleep(3 * time.Minute)
		wantLocks(t, b, blobs+"q", fsm.ComplianceLock, period*9/10)

		got := n.Locks()
		if !strings.Contains(got.Failure, "150 of the locks") || time.Until(got.FirstEnd.Time()) > period/3 {
			t.Errorf("got %+v, want the failure of 150 locks and their end", got)
		}

		time.Sleep(period / 3)
		if got := n.Locks().Unlocked; got != 150 {
			t.Errorf("unlocked after the end: got %d, want 150", got)
		}

		b.setRefusal(nil)
		time.Sleep(3 * time.Minute)
		wantLocks(t, b, blobs, fsm.ComplianceLock, period/2)

		got = n.Locks()
		if got.Failure != "" || got.Unlocked != 0 {
			t.Errorf("after the right was granted: got %+v, want no problem", got)
		}
	})
}

func TestRenewalConfirmsALoss(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2")
		b.destroy(blobs + "p2")
		b.setRefusal(refusing(extendRequest, blobs+"p1", s3.ErrMissing))
		time.Sleep(period * 3 / 4)

		if err := n.Renew(t.Context()); !errors.Is(err, s3.ErrMissing) {
			t.Errorf("got %v, want the failure of p1", err)
		}

		n.wantLost("p2")
		n.wantTampering(finding("p2", removed))
	})
}

func TestChangedLockSettings(t *testing.T) {
	type setting struct {
		mode   fsm.LockMode
		period time.Duration
	}

	tests := []struct {
		name          string
		before, after setting
		doneAfter     time.Duration // when all blobs have the new lock
		extensions    int           // requests for each blob until then
	}{
		{"switched on", setting{}, setting{fsm.ComplianceLock, period}, time.Second, 1},
		{"longer", setting{fsm.ComplianceLock, period / 4}, setting{fsm.ComplianceLock, period}, time.Second, 1},
		{"shorter", setting{fsm.ComplianceLock, 2 * period}, setting{fsm.ComplianceLock, period}, period * 17 / 10, 1},
		{"stricter", setting{fsm.GovernanceLock, period}, setting{fsm.ComplianceLock, period}, period + time.Second, 2},
		{"weaker", setting{fsm.ComplianceLock, period}, setting{fsm.GovernanceLock, period}, period + time.Second, 2},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newFakeBucket(true)
				n := startOwner(t, Config{Client: b, Mode: test.before.mode, Period: test.before.period})
				n.put(packNames(10)...)

				n.cfg.Mode, n.cfg.Period = test.after.mode, test.after.period
				n.restart()
				n.run()

				for range 10 {
					time.Sleep(test.doneAfter / 10)

					got := n.Locks()
					if time.Until(got.FirstEnd.Time()) < period/4 || got.Unlocked > 0 || got.Failure != "" {
						t.Fatalf("at %v: got %+v, want no reason for an alert", time.Now(), got)
					}
				}

				wantLocks(t, b, blobs, test.after.mode, period*3/4)
				wantRequests(t, b, extendRequest, blobs, 10*test.extensions)
			})
		})
	}
}

func TestBucketThatNeverChangesAMode(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		b.modesAreFinal = true
		n.put("p1", "p2")
		n.cfg.Mode = fsm.GovernanceLock
		n.restart()
		n.run()

		time.Sleep(period + 5*time.Second)
		wantLocks(t, b, blobs, fsm.ComplianceLock, period*9/10)

		// The locks don't end a second time.
		n.restart()
		n.run()
		b.forgetRequests()

		time.Sleep(period * 7 / 10)
		wantLocks(t, b, blobs, fsm.ComplianceLock, period*3/4)
		wantRequests(t, b, extendRequest, blobs, 2)
	})
}

func TestLockSwitchedOff(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "p2")
		n.delete("p2")
		n.cfg.Mode = fsm.NoLock
		n.restart()
		n.run()

		time.Sleep(period + time.Minute)
		wantRequests(t, b, extendRequest, "", 0)
		wantRequests(t, b, deleteRequest, blobs, 1)
		wantVersions(t, b, blobs, 1)
	})
}

func TestRevivedBlobIsLockedAtOnce(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		n.delete("p1")
		time.Sleep(period - time.Minute)

		n.revive("p1")
		wantLocks(t, b, blobs, fsm.ComplianceLock, period)
		wantVersions(t, b, sessionKey, 1)
	})
}

func TestIntervals(t *testing.T) {
	tests := []struct {
		period              time.Duration
		objects             int
		renewal, comparison time.Duration
	}{
		{30 * day, 10, 5 * time.Minute, 2 * time.Minute},
		{30 * day, 2500, 5 * time.Minute, 6 * time.Minute},
		{20 * time.Second, 10, time.Second / 3, 5 * time.Second},
	}

	for _, test := range tests {
		n := openNode(t, Config{Client: newFakeBucket(true), Mode: fsm.ComplianceLock, Period: test.period})
		n.put(packNames(test.objects)...)

		got := []time.Duration{n.renewalInterval(), n.comparisonInterval()}
		if want := []time.Duration{test.renewal, test.comparison}; !slices.Equal(got, want) {
			t.Errorf("%d objects locked for %v: got %v, want %v", test.objects, test.period, got, want)
		}
	}
}
