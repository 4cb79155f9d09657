package maintenance

import (
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

func TestRemovalWaitsForKeepingAndLock(t *testing.T) {
	tests := []struct {
		name        string
		mode        fsm.LockMode
		hasVersions bool
		keep, want  time.Duration
	}{
		{"the lock is longer", fsm.ComplianceLock, true, period / 4, period},
		{"keeping is longer", fsm.ComplianceLock, true, period * 3 / 2, period * 3 / 2},
		{"no lock", fsm.NoLock, true, period / 4, period / 4},
		{"no versions", fsm.NoLock, false, period / 4, period / 4},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := newFakeBucket(test.hasVersions)
				cfg := locked(b)
				cfg.Mode, cfg.KeepDeleted = test.mode, test.keep

				n := startOwner(t, cfg)
				n.put("p1", "p2", "p3")
				noError(t, n.SaveIndexSnapshot(t.Context()))
				n.delete("p1", "p2", "p3")
				n.revive("p3")
				n.run()

				time.Sleep(test.want - time.Second)
				wantRequests(t, b, deleteRequest, blobs, 0)

				time.Sleep(6 * time.Minute)
				wantRequests(t, b, deleteRequest, blobs, 2)
				wantVersions(t, b, blobs, 1)
				wantVersions(t, b, ownPrefix, 2)
				n.wantTampering()

				// The index snapshot no longer lists the removed blobs.
				rebuilt := openNode(t, cfg)
				rebuilt.wantServed("p3")
				rebuilt.wantLost()
				rebuilt.wantTampering()
			})
		})
	}
}

func TestSpaceThatWaitsForLocks(t *testing.T) {
	withOwner(t, func(t *testing.T, _ *fakeBucket, n *node) {
		size := int64(len(contentOf("p1")))
		want := func(wantBytes int64, wantUntil time.Time) {
			t.Helper()
			bytes, until := n.LockedDeletedBytes(ns)
			if bytes != wantBytes || !until.Equal(wantUntil) {
				t.Errorf("got %d bytes until %v, want %d until %v", bytes, until, wantBytes, wantUntil)
			}
		}

		n.put("p1", "p3")
		time.Sleep(period / 4)
		n.put("p2")
		lastEnd := time.Now().Add(period)
		want(0, time.Time{})

		n.delete("p1", "p2")
		want(2*size, lastEnd)

		time.Sleep(period * 4 / 5)
		want(size, lastEnd)
	})
}

func TestRemovalLearnsOfLongerLock(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		longer := s3.Lock{Mode: fsm.ComplianceLock, Until: time.Now().Add(2 * period)}
		noError(t, b.ExtendLock(t.Context(), blobs+"p1", "", longer))
		n.delete("p1")
		n.run()

		time.Sleep(2*period - time.Minute)
		wantRequests(t, b, deleteRequest, blobs, 1)
		if _, got := n.LockedDeletedBytes(ns); !got.Equal(longer.Until) {
			t.Errorf("locked until: got %v, want %v", got, longer.Until)
		}

		time.Sleep(3 * time.Minute)
		wantVersions(t, b, blobs, 0)
	})
}

func TestRemovalWithoutTheRight(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1", "q1")
		n.delete("p1", "q1")
		b.setRefusal(refusing(deleteRequest, blobs+"p", s3.ErrDenied))
		time.Sleep(period + time.Minute)

		for _, want := range []int{1, 0, 0} {
			got, err := n.Reap(t.Context())
			if got != want || err != nil {
				t.Errorf("got %d and %v, want %d and no error", got, err, want)
			}

			time.Sleep(time.Minute)
		}

		wantRequests(t, b, deleteRequest, blobs+"p", 1)

		b.setRefusal(nil)
		n.run()
		time.Sleep(period / 4)
		wantVersions(t, b, blobs, 0)
	})
}

func TestFullBucketDoesNotPreventRemoval(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		n.delete("p1")
		b.setRefusal(refusing(putRequest, "", s3.ErrFull))
		time.Sleep(period + time.Minute)

		got, err := n.Reap(t.Context())
		if got != 1 || err != nil {
			t.Errorf("got %d and %v, want 1 and no error", got, err)
		}
	})
}
