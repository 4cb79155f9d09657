package bucket_test

import (
	"crypto/sha256"
	"net/http"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

func (n *node) wantLocked(name string, want bool) {
	n.t.Helper()
	lock, err := n.direct().GetLock(n.t.Context(), key(name), "")
	if got := time.Until(lock.Until) > 29*24*time.Hour; got != want {
		n.t.Errorf("%s: got %+v, %v; want a lock of 30 days: %v", name, lock, err, want)
	}
}

func TestUploadIsOneLockedRequest(t *testing.T) {
	n := newNode(t, s3server.Locking).start()

	for name, locked := range map[string]bool{
		"p1": true, "q1": true, "xn0_1": true, "_log_1": true, "kopia.repository": true, "kopia.blobcfg": true,
		"s1": false, "kopia.maintenance": false,
	} {
		n.put(name, []byte(name))
		n.wantRequests(name, s3server.Put)
		n.wantLocked(name, locked)
	}

	wantError(t, "deleting a blob", n.Delete(ns, "p1", false), nil)
	n.wantRequests("deleting a blob")

	wantError(t, "deleting a mark", n.Delete(ns, "s1", true), nil)
	n.wantRequests("deleting a mark", s3server.Delete)
	if got := n.versions("s1"); len(got) > 0 {
		t.Errorf("got %v, want no trace of the mark", got)
	}

	share := n.Reports(func(fsm.UsageReport) bool { return true })[0].Bucket
	if share.Locked != 2 || time.Until(share.LockedUntil.Time()) < 29*24*time.Hour {
		t.Errorf("got %+v, want 2 bytes that wait for 30 days", share)
	}

	n.put("p1", []byte("p1"))
	n.wantRequests("storing a deleted blob again", s3server.Head)
}

func TestOtherContentUnderDeletedName(t *testing.T) {
	for name, features := range map[string]s3server.Features{"plain": s3server.Plain, "locked": s3server.Locking} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, features).start()
			n.put("p1", []byte("old"))
			before := time.Now()
			wantError(t, "deleting", n.Delete(ns, "p1", false), nil)

			err := n.tryPut("p1", []byte("new"))
			wantError(t, "while the old blob is kept", err, blob.ErrForbidden)
			wantText(t, err, "with other content until")

			if old, err := n.List(ns, "", before); len(old) != 1 {
				t.Errorf("got %v, %v as of before; want the old blob", old, err)
			}

			n.ahead.Add(int64(n.opt.KeepDeleted))
			if features == s3server.Locking {
				wantError(t, "while the old blob is locked", n.tryPut("p1", []byte("new")), blob.ErrForbidden)
				return
			}

			n.put("p1", []byte("new"))
			n.another().open().wantBlob("p1", []byte("new"))
		})
	}
}

func TestDeletedBlobThatVanishedIsUploadedAgain(t *testing.T) {
	n := newNode(t, s3server.Versioned).start()
	n.put("p1", []byte("data"))
	wantError(t, "deleting", n.Delete(ns, "p1", false), nil)
	wantError(t, "removing", n.direct().Delete(t.Context(), key("p1"), n.versions("p1")[0].VersionID), nil)

	n.put("p1", []byte("data"))
	n.wantBlob("p1", []byte("data"))
	if got := n.Stored(ns); got.Used != 4 {
		t.Errorf("got %+v, want 4 used bytes", got)
	}
}

func TestObjectThatTheIndexLacks(t *testing.T) {
	n := newNode(t, s3server.Locking).start()
	plant := func(name, content, claimed string) {
		object := s3.NewUpload(key(name), []byte(content))
		object.Metadata = index.Object{Created: time.Now(), Sum: sha256.Sum256([]byte(claimed))}.Metadata()
		_, err := n.direct().Put(t.Context(), object)
		wantError(t, "planting "+name, err, nil)
	}

	plant("p1", "data", "data")
	n.put("p1", []byte("data"))
	n.wantLocked("p1", true)
	if got := n.versions("p1"); len(got) != 1 {
		t.Errorf("got %d versions, want the one that was there", len(got))
	}

	plant("p2", "first", "first")
	wantError(t, "other content", n.tryPut("p2", []byte("data")), blob.ErrExists)
	n.wantBlob("p2", []byte("first"))
	n.wantTampering(false)

	plant("p3", "fake", "data")
	wantError(t, "a false checksum", n.tryPut("p3", []byte("data")), blob.ErrForbidden)
	n.overwrite(key("p4"), []byte("data"))
	wantError(t, "other content without metadata", n.tryPut("p4", []byte("more")), blob.ErrForbidden)
	n.put("p4", []byte("data"))

	n.wantNames("p1", "p2", "p4")
	n.wantTampering(true)
}

func TestSlowUploadOutlastsItsCall(t *testing.T) {
	n := newNode(t, s3server.Plain)
	n.opt.Patience = 500 * time.Millisecond
	n.start()

	proceed := make(chan struct{})
	n.proxy.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/p1") {
			<-proceed
		}
		return false
	})

	for range 2 {
		wantError(t, "storing", n.tryPut("p1", []byte("data")), blob.ErrUnavailable)
	}

	n.wantNames()
	close(proceed)
	eventually(t, "the end of the upload", func() bool { return n.Stored(ns).Reserved == 0 })

	wantError(t, "storing again", n.tryPut("p1", []byte("data")), blob.ErrExists)
	n.wantRequests("three calls", s3server.Put)
}

func TestLimitsOfSpace(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	n.put("p1", []byte("12345"))

	want := fsm.Capacity{Total: fsm.UnlimitedBucket, Used: 5, Free: fsm.UnlimitedBucket - 5}
	if got, _ := n.Capacity(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}

	n.opt.Capacity = 8
	n.start()
	wantError(t, "deleting", n.Delete(ns, "p1", false), nil)
	wantText(t, n.tryPut("p2", []byte("1234")), "storage.bucket.capacity")
	n.put("p2", []byte("123"))

	n.opt.Capacity = 100
	o, body := upload("p3", randomBytes(1, 85))
	o.Headroom = true
	_, err := n.start().Put(o, body)
	wantError(t, "without headroom", err, blob.ErrNoRoom)

	n.opt.Capacity, n.opt.KeepFree = 0, 1<<61
	err = n.start().tryPut("p3", nil)
	wantError(t, "with a full disk", err, blob.ErrNoRoom)
	wantText(t, err, "the storage node's disk")
	n.wantBlob("p2", []byte("123"))
}

// The proxy shifts the bucket's time, which looks to the store as if its host's clock was changed.
func TestChangedHostClockAgesNothing(t *testing.T) {
	n := newNode(t, s3server.Plain)
	n.opt.Clock, n.opt.MinAge = nil, 5*time.Minute
	n.start()

	hostIsAhead := func(by time.Duration, name string) {
		n.proxy.SetFaults(s3server.Faults{DateShift: -by})
		_ = n.tryPut(name, nil) // its answer has the new time
	}

	hostIsAhead(-10*time.Minute, "p1")
	n.put("p2", nil)
	if got, _ := n.List(ns, "p2", time.Time{}); time.Until(got[0].Created) < 9*time.Minute {
		t.Errorf("got %v, want the bucket's time", got[0].Created)
	}

	hostIsAhead(10*time.Minute, "p3")
	o, body := upload("p4", nil)
	o.Created = time.Now().Add(-10 * time.Minute)
	_, err := n.Put(o, body)
	wantError(t, "storing", err, nil)
	wantError(t, "deleting a blob that only the host takes for old", n.Delete(ns, "p4", false), blob.ErrTooYoung)

	hostIsAhead(365*24*time.Hour, "p5")
	wantText(t, n.Delete(ns, "p1", false), "set the node's clock")
	wantText(t, n.StartCountdown(ns, fsm.Fence{Index: 1}), "set the node's clock")
}

func TestPurgeFreesUnlockedObjects(t *testing.T) {
	n := newNode(t, s3server.Versioned).start()
	n.put("p1", []byte("data"))
	n.put("x1", []byte("index"))
	wantError(t, "releasing", n.StartCountdown(ns, fsm.Fence{Index: 5}), nil)

	n.start().ahead.Add(int64(n.opt.KeepDeleted))
	wantError(t, "purging after a restart", n.Purge(ns), nil)

	_, err := n.Maintenance().Reap(t.Context())

	left := n.versions("")
	if err != nil || len(left) > 0 || n.Stored(ns).Used != 0 {
		t.Errorf("got %v, %v, %+v; want nothing left", left, err, n.Stored(ns))
	}
	if !n.start().PurgedAfter(ns, fsm.Fence{Index: 4}) {
		t.Error("got no tombstone after a restart, want one")
	}
}
