package maintenance

import (
	"errors"
	"testing"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/s3"
)

func TestUnsteadyOutageIsNoLoss(t *testing.T) {
	for name, fails := range map[string]func(download int) bool{
		"it ends after the first failure": func(download int) bool { return download == 1 },
		"it pauses for one request":       func(download int) bool { return download != 2 },
		"it pauses twice":                 func(download int) bool { return download != 2 && download != 4 },
	} {
		t.Run(name, func(t *testing.T) {
			withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
				n.put("p1")
				putForeign(t, b, storeKey, "{}", nil)

				downloads := 0
				b.setRefusal(func(kind, key string) error {
					if kind != getRequest || key != storeKey && key != blobs+"p1" {
						return nil
					}
					if downloads++; fails(downloads) {
						return &s3.Error{Kind: s3.ErrUnreadable}
					}

					return nil
				})

				_, err := n.Scrub(t.Context(), ns, "run", true, noThrottle, func(_, _ backend.ScrubReport) {})
				if !errors.Is(err, s3.ErrUnavailable) {
					t.Errorf("got %v, want the scrub to fail", err)
				}

				n.wantLost()
			})
		})
	}
}

func TestRottenIndexSnapshotDoesNotStopARebuild(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		putForeign(t, b, storeKey, "{}", nil)
		noError(t, n.SaveIndexSnapshot(t.Context()))
		b.setRefusal(refusing(getRequest, snapshotKey, &s3.Error{Kind: s3.ErrUnreadable}))

		openNode(t, locked(b)).wantServed("p1")
	})
}
