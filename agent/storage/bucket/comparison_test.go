package bucket_test

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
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

func TestProofOfSeveralPages(t *testing.T) {
	testenv.Long(t, "stores more than a thousand objects")

	const objects = 1040

	n := newNode(t, s3server.Plain).start()
	for i := range objects {
		n.put(fmt.Sprintf("p%04d", i), []byte("data"))
	}

	for i, name := range []string{"p0500", "p1030"} {
		wantError(t, "removing a pack", n.direct().Delete(t.Context(), key(name), ""), nil)
		n.proxy.Reset()

		all, err := n.List(ns, "", time.Time{})
		if err != nil || len(all) != objects-i-1 || !slices.Contains(n.Lost(ns), name) {
			t.Errorf("got %d blobs, %v, and %q as lost; want %s lost", len(all), err, n.Lost(ns), name)
		}

		t.Log("requests:", n.proxy.Counts())
	}
}
