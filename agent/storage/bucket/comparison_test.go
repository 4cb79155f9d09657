package bucket_test

import (
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/internal/testenv"
	"bcm/internal/testenv/s3server"
)

func TestSlowProofOutlastsItsCalls(t *testing.T) {
	testenv.Long(t, "waits until calls give up")

	n := newNode(t, s3server.Plain)
	n.opt.Patience = time.Second
	n.start()
	n.putEventually("p1")
	n.putEventually("p2")

	var listings atomic.Int32
	held := make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	defer release()

	n.proxy.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Query().Get("prefix") == prefix+key("") {
			listings.Add(1)
			<-held
		}
		return false
	})

	for range 2 {
		_, err := n.List(ns, "", time.Time{})
		wantError(t, "a listing", err, blob.ErrUnavailable)
	}
	if got := listings.Load(); got > 1 {
		t.Errorf("got %d listings, want one for both calls", got)
	}

	wantError(t, "removing a pack", n.direct().Delete(t.Context(), key("p2"), ""), nil)
	release()
	eventually(t, "the loss, without a further call", func() bool { return slices.Contains(n.Lost(ns), "p2") })
	eventually(t, "a listing", func() bool {
		all, err := n.List(ns, "", time.Time{})
		return err == nil && len(all) == 1
	})
}
