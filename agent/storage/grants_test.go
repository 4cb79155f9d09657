package storage

import (
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/blob"
)

func TestGrants(t *testing.T) {
	var g Grants
	now := time.Now()
	g.Confirm(blob.Fence{Index: 9}, now) // there is no table to confirm
	decide := func(at time.Time) verdict {
		v, _ := g.decide("n1", "ns", Read, blob.Fence{}, time.Minute, at)
		return v
	}
	if decide(now) != undecided {
		t.Error("a missing table was confirmed")
	}

	mine := []Grant{{Peer: "n1", Namespace: "ns", Rights: Read}}
	g.Set(Table{Version: blob.Fence{Index: 5}, Grants: mine}, now)
	if decide(now) != allowed {
		t.Error("the grant has no effect")
	}
	if decide(now.Add(2*time.Minute)) != undecided {
		t.Error("an old confirmation was accepted")
	}

	g.Confirm(blob.Fence{Index: 7}, now.Add(90*time.Second))
	if decide(now.Add(2*time.Minute)) != allowed {
		t.Error("the confirmation had no effect")
	}

	g.Set(Table{Version: blob.Fence{Index: 8}}, now.Add(2*time.Minute))
	if decide(now.Add(2*time.Minute)) != denied {
		t.Error("the revocation had no effect")
	}

	// the cluster was restored from a snapshot
	g.Set(Table{Version: blob.Fence{Index: 3}, Grants: mine}, now.Add(3*time.Minute))
	if decide(now.Add(3*time.Minute)) != allowed {
		t.Error("the grants of a restored cluster have no effect")
	}
}

func TestRequestWaitsBrieflyForItsGrant(t *testing.T) {
	const lag = 20 * time.Millisecond

	for order, want := range map[uint64]time.Duration{5: 0, 7: lag, 9: catchUpLimit} {
		synctest.Test(t, func(t *testing.T) {
			var g Grants
			begin := time.Now()
			g.Set(Table{Version: blob.Fence{Index: 5}}, begin)

			update := time.AfterFunc(lag, func() { g.Set(Table{Version: blob.Fence{Index: 7}}, time.Now()) })
			defer update.Stop()

			g.catchUp(blob.Fence{Index: order})
			if got := time.Since(begin); got != want {
				t.Errorf("order %d: got a wait of %s, want %s", order, got, want)
			}
		})
	}
}
