package maintenance

import (
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/s3"
)

func TestProofCostsOneListing(t *testing.T) {
	for _, packs := range []int{3, objectsPerPage} {
		withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
			names := append([]string{blob.KeyName}, packNames(packs)...)
			n.put(names...)
			b.forgetRequests()

			noError(t, n.Confirm(t.Context(), ns, false), n.Confirm(t.Context(), ns, true))
			if len(b.requests) != 1 {
				t.Errorf("%d packs: got the requests %v, want one", packs, b.requests)
			}

			b.destroy(blobs + names[packs])
			noError(t, n.Confirm(t.Context(), ns, true))
			n.wantLost(names[packs])

			b.change(func() { clear(b.objects) })
			noError(t, n.Confirm(t.Context(), ns, true))
			n.wantLost(names...)
		})
	}
}

func TestLostBlobsAreAskedForLessAndLess(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		b.setRefusal(refusing(getRequest, blobs, s3.ErrMissing))
		n.scrub("run", true)
		n.run()

		time.Sleep(10 * time.Second)
		synctest.Wait()
		n.wantLost("p1")
		b.setRefusal(nil)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		n.wantServed("p1")
		n.wantTampering()

		b.destroy(blobs + "p1")
		b.forgetRequests()
		time.Sleep(period)
		synctest.Wait()
		n.wantLost("p1")

		if got := len(b.seen(listRequest, blobs)); got > 20 {
			t.Errorf("got %d listings of the namespace, want at most 20", got)
		}
	})
}

// Older versions of Ceph change the time in the answer to HEAD with each renewal.
func TestEarlierArrivalCounts(t *testing.T) {
	withOwner(t, func(t *testing.T, b *fakeBucket, n *node) {
		n.put("p1")
		stored := time.Now()

		time.Sleep(period / 2)
		b.objects[blobs+"p1"][0].Modified = time.Now()
		b.listing = func(listed *s3.Object) { listed.Modified = stored }

		if _, exists := openNode(t, locked(b)).object("p1").AsOf(stored.Add(time.Minute)); !exists {
			t.Error("as of before the renewal: got no blob, want it")
		}
	})
}
