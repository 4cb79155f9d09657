package bucket_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

const mebibyte = 1 << 20

func (n *node) downloaded() int64 {
	return n.Reports(func(fsm.UsageReport) bool { return true })[0].Bucket.Current.Downloaded
}

func TestReadsCostLittle(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	pack, directories := randomBytes(1, 3*mebibyte), randomBytes(2, 100_000)
	n.put("p1", pack)
	n.put("q1", directories)
	n.proxy.Reset()

	_, err := n.read("p1", 0, 0)
	wantError(t, "opening", err, nil)
	n.wantNames("p1", "q1")
	n.wantBlob("q1", directories)
	n.wantRequests("opening, listing, and reading what the node has stored")

	listings := n.downloaded()
	got, err := n.read("p1", mebibyte, mebibyte)
	if err != nil || !bytes.Equal(got, pack[mebibyte:2*mebibyte]) || n.downloaded()-listings != mebibyte {
		t.Errorf("got %v after %d downloaded bytes, want the segment and nothing else", err, n.downloaded())
	}
	n.wantRequests("a segment", s3server.Get)

	n.start().wantBlob("q1", directories)
	n.wantRequests("a cached blob after a restart")

	cached, _ := filepath.Glob(filepath.Join(n.dir, "cache", "*"))
	n.stop()
	wantError(t, "damaging the cache", os.WriteFile(cached[0], randomBytes(3, 100_000), 0), nil)

	n.start().wantBlob("q1", directories)
	n.wantBlob("q1", directories)
	n.wantRequests("a blob that was damaged in the cache", s3server.Get)
}

func TestCacheIsBounded(t *testing.T) {
	n := newNode(t, s3server.Plain)
	n.opt.CacheSize = 250
	n.start()

	blobs := map[string][]byte{"x1": randomBytes(1, 100), "x2": randomBytes(2, 100), "x3": randomBytes(3, 100)}
	for _, name := range []string{"x1", "x2", "x3"} {
		n.put(name, blobs[name])
		n.wantBlob("x1", blobs["x1"])
	}
	n.wantRequests("the blob in use stays", s3server.Put, s3server.Put, s3server.Put)

	n.wantBlob("x2", blobs["x2"])
	n.wantRequests("the other was displaced", s3server.Get)

	n.put("q1", randomBytes(4, 1000))
	if files, _ := os.ReadDir(filepath.Join(n.dir, "cache")); len(files) != 1 {
		t.Errorf("got %d files in the cache, want only the large one", len(files))
	}
}

func TestChangedDownloadsAreNeverServed(t *testing.T) {
	n := newNode(t, s3server.Plain)
	n.opt.CacheSize = 1
	n.start()

	data := randomBytes(1, 200_000)
	changing := s3server.Faults{Rates: map[s3server.Fault]float64{s3server.ChangedDownload: 1}, Only: isAboutBlob}

	for _, name := range []string{"p1", "q1"} {
		n.put(name, data)

		for changing.Limit = range 5 {
			n.put("x"+name+string(rune('0'+changing.Limit)), nil) // empties the cache
			n.proxy.SetFaults(changing)

			got, err := n.read(name, 70_000, 100_000)
			switch {
			case changing.Limit == 0 || changing.Limit == 4 && name == "q1":
				wantError(t, "when all downloads are changed", err, blob.ErrUnavailable)
			case err != nil || !bytes.Equal(got, data[70_000:170_000]):
				t.Errorf("%s after %d changes: got other bytes or %v, want the blob", name, changing.Limit, err)
			}
		}
	}

	if got := n.Lost(ns); len(got) > 0 {
		t.Errorf("got the lost blobs %q, want none", got)
	}
}

func TestLostBlobs(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	names, data := []string{"p1", "p2", "p3", "p4"}, []byte("data")
	for _, name := range names {
		n.put(name, data)
	}

	n.overwrite(key("p1"), []byte("atad"))
	n.overwrite(key("p2"), []byte("da"))
	for _, name := range []string{"p3", "p4"} {
		wantError(t, "removing", n.direct().Delete(t.Context(), key(name), ""), nil)
	}

	for _, name := range names {
		_, err := n.read(name, 0, 4)
		wantError(t, "reading "+name, err, blob.ErrMissing)
	}

	n.start().wantNames()
	if got := n.Lost(ns); !slices.Equal(got, names) {
		t.Errorf("got the lost blobs %q, want %q", got, names)
	}

	for _, name := range []string{"p1", "p3"} {
		n.put(name, data)
		n.wantBlob(name, data)
	}

	wantError(t, "deleting a lost blob", n.Delete(ns, "p2", false), nil)
	givenUp, err := n.GiveUp(t.Context(), ns, names, backend.Throttle{})
	if givenUp != 1 || err != nil || len(n.Lost(ns)) > 0 {
		t.Errorf("got %d given up, %v and %q still lost; want 1 and none", givenUp, err, n.Lost(ns))
	}
}

func TestReadsIgnoreNewerVersionsAndMarkers(t *testing.T) {
	n := newNode(t, s3server.Locking).start()
	n.put("p1", []byte("data"))

	n.overwrite(key("p1"), []byte("fake"))
	n.wantBlob("p1", []byte("data"))

	wantError(t, "hiding", n.direct().Delete(t.Context(), key("p1"), ""), nil)
	n.wantBlob("p1", []byte("data"))
}

func TestReplacedBlob(t *testing.T) {
	for name, features := range map[string]s3server.Features{"plain": s3server.Plain, "locked": s3server.Locking} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, features).start()
			for _, content := range []string{"one", "two", "three"} {
				o, body := upload("kopia.maintenance", []byte(content))
				o.Replace = true
				_, err := n.Put(o, body)
				wantError(t, "replacing", err, nil)
			}

			n.ahead.Add(int64(time.Hour))
			eventually(t, "only the last version", func() bool { // a pass removes one version of a name
				_, err := n.Maintenance().Reap(t.Context())
				return err == nil && len(n.versions("kopia.maintenance")) == 1
			})

			n.another().open().wantBlob("kopia.maintenance", []byte("three"))
		})
	}
}
