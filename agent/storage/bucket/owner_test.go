package bucket_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

func TestOnlyTheOwnerChangesTheBucket(t *testing.T) {
	first := newNode(t, s3server.Locking).start()
	first.put("p1", []byte("data"))

	second := first.another()
	second.opt.Patience = 100 * time.Millisecond
	second.open().SetOwnership(&fsm.BucketOwnership{StoreID: "another", Fence: fsm.Fence{Index: 9}})
	first.proxy.Reset()

	err := second.tryPut("p2", nil)
	wantError(t, "storing", err, blob.ErrUnavailable)
	wantText(t, err, "has not elected this node")
	wantError(t, "deleting", second.Delete(ns, "p1", false), blob.ErrUnavailable)
	wantError(t, "releasing", second.StartCountdown(ns, fsm.Fence{Index: 9}), blob.ErrUnavailable)
	wantError(t, "purging", second.Purge(ns), blob.ErrUnavailable)
	first.wantRequests("a node that isn't the owner")

	if got := second.Reports(func(fsm.UsageReport) bool { return true }); len(got) > 0 {
		t.Errorf("got %v, want no reports of repositories", got)
	}
}

func TestOwnershipMovesAndReturns(t *testing.T) {
	first := newNode(t, s3server.Locking).start()
	second := first.another().open()
	first.put("p1", []byte("one"))
	first.stop()

	second.Elect(fsm.Fence{Index: 2})
	second.wantNames("p1") // without waiting for the takeover
	second.put("p2", []byte("two"))
	second.stop()

	first.open().Elect(fsm.Fence{Epoch: uint64(time.Now().Unix())}) // as after a recovery
	first.wantNames("p1", "p2")
	first.put("p3", nil)
	first.wantTampering(false)

	if got := first.bucket.Versions(t, prefix+"owner"); len(got) != 1 {
		t.Errorf("got %d versions of the owner's object, want 1", len(got))
	}
}

func TestOwnerYieldsToLaterFence(t *testing.T) {
	old := newNode(t, s3server.Plain)
	old.opt.LockFor, old.opt.Patience = time.Minute, time.Second // shortens the intervals
	old.start()

	recovered := old.another()
	recovered.opt.Node = "successor"
	recovered.open().Elect(fsm.Fence{Epoch: uint64(time.Now().Unix())})

	eventually(t, "a problem in the report", func() bool {
		return strings.Contains(fmt.Sprint(old.Report().Check.Problems), "successor")
	})

	wantText(t, old.tryPut("p1", nil), "later fence")
	recovered.putEventually("p1")
	recovered.wantTampering(false)
}

func TestForgedOwnerIsOverwritten(t *testing.T) {
	for name, forged := range map[string]string{
		"impossible epoch": `{"epoch":18446744073709551615,"index":1}`,
		"same epoch":       `{"epoch":0,"index":2}`,
		"abandoned":        fmt.Sprintf(`{"epoch":%d}`, time.Now().Unix()),
		"no fence":         "garbage",
		"too large":        strings.Repeat("x", 10_000),
	} {
		t.Run(name, func(t *testing.T) {
			if name == "abandoned" {
				testenv.Long(t, "waits until a claim is abandoned")
			}

			n := newNode(t, s3server.Locking)
			n.opt.LockFor = 48 * time.Second // shortens the intervals
			n.start().overwrite("owner", []byte(forged))

			eventually(t, "tampering in the report", func() bool { return n.Report().Tampering.Objects > 0 })
			eventually(t, "the node's own fence", func() bool {
				got, _, _ := n.direct().ReadAll(t.Context(), "owner", "", mebibyte)
				return string(got) == `{"epoch":0,"index":1,"node":"storage1"}`
			})

			n.putEventually("p1")
		})
	}
}

// A server refuses to serve an object that was encrypted with a key of the uploader's.
func TestUnreadableOwnerIsOverwritten(t *testing.T) {
	n := newNode(t, s3server.Locking).start()
	n.stop()

	var overwritten atomic.Bool
	n.proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/owner") || overwritten.Load() {
			return false
		}
		if r.Method == http.MethodPut {
			overwritten.Store(r.Header.Get("If-None-Match") == "")
			return false
		}

		http.Error(w, "<Error><Code>InvalidRequest</Code></Error>", http.StatusBadRequest)
		return true
	})

	n.start().put("p1", nil)
	n.wantTampering(true)
}

func TestLocksAreRenewedAfterAStartWithAFullBucket(t *testing.T) {
	for name, election := range map[string]uint64{"the same election": 1, "a new election": 2} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, s3server.Locking)
			n.opt.LockFor = time.Minute
			n.start().put("p1", []byte("data"))
			n.stop()

			n.proxy.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
				isUpload := r.Method == http.MethodPut && !r.URL.Query().Has("retention")
				if isUpload {
					w.WriteHeader(http.StatusForbidden)
					fmt.Fprint(w, "<Error><Code>QuotaExceeded</Code></Error>")
				}

				return isUpload
			})

			n.opt.LockFor = time.Hour // the lock is due at once
			n.open().Elect(fsm.Fence{Index: election})
			eventually(t, "a longer lock", func() bool {
				return time.Until(n.Report().Locks.FirstEnd.Time()) > 30*time.Minute
			})
		})
	}
}
