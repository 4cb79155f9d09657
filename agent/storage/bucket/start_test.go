package bucket_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

func TestFailedFirstCheckStoresNothing(t *testing.T) {
	for reason, spoil := range map[string]func(*node){
		"default retention": func(n *node) { n.bucket.SetDefaultRetention(n.t) },
		"secret":            func(n *node) { n.opt.S3.SecretKey = "wrong" },
		"s3:PutObject":      func(n *node) { n.opt.S3 = n.bucket.Reader(n.t).Config(prefix) },
	} {
		t.Run(reason, func(t *testing.T) {
			n := newNode(t, s3server.Locking)
			spoil(n)
			n.wantNoStart(reason)

			if got := n.bucket.Versions(t, ""); len(got) > 0 {
				t.Errorf("got %v in the bucket, want nothing", got)
			}

			s, err := disk.Open(n.dir, disk.Options{}, hclog.NewNullLogger())
			if err != nil {
				t.Fatalf("going back to a disk: got %v, want no error", err)
			}
			_ = s.Close()
		})
	}
}

func TestUnsafeBucketStaysRestorable(t *testing.T) {
	for reason, spoil := range map[string]func(*node){
		"default retention": func(n *node) { n.bucket.SetDefaultRetention(n.t) },
		"s3:PutObject":      func(n *node) { n.opt.S3 = n.bucket.Reader(n.t).Config(prefix) },
	} {
		t.Run(reason, func(t *testing.T) {
			first := newNode(t, s3server.Locking).start()
			first.put("p1", []byte("data"))
			first.stop()
			spoil(first)

			for i, n := range []*node{first.another(), first} {
				n.opt.Patience = 8 * time.Second
				n.open().Elect(fsm.Fence{Index: uint64(2 + i)})
				eventually(t, "a listing", func() bool {
					_, err := n.List(ns, "", time.Time{})
					return err == nil
				})

				n.wantBlob("p1", []byte("data"))

				err := n.tryPut("p2", nil)
				wantError(t, "storing", err, blob.ErrForbidden)
				wantText(t, err, reason)

				if got := n.Report().Check.Problems; len(got) == 0 {
					t.Errorf("got no problem in the report, want %q", reason)
				}
				n.stop()
			}
		})
	}
}

func TestCheckIsRepeated(t *testing.T) {
	n := newNode(t, s3server.Locking)
	n.opt.CheckEvery = time.Second
	n.start().put("p1", []byte("data"))

	n.bucket.SetLifecycle(t, "<Rule><ID>old</ID><Status>Enabled</Status><Filter></Filter>"+
		"<Expiration><Days>30</Days></Expiration></Rule>")
	eventually(t, "a problem in the report", func() bool { return len(n.Report().Check.Problems) > 0 })

	wantText(t, n.tryPut("p2", nil), "remove the rule")
	n.wantBlob("p1", []byte("data"))
}

func TestStartDuringOutage(t *testing.T) {
	n := newNode(t, s3server.Locking).start()
	n.put("p1", []byte("data"))
	n.put("x1", []byte("index"))
	n.stop()

	n.proxy.SetDown(true)
	n.opt.Patience, n.opt.S3.Patience.RetryFor = time.Second, 100*time.Millisecond
	n.another().wantNoStart(n.proxy.Bucket.Endpoint)
	n.open().Elect(fsm.Fence{Index: 1})

	n.wantNames("p1", "x1")
	n.wantBlob("x1", []byte("index"))

	_, err := n.read("p1", 0, 4)
	wantError(t, "reading", err, blob.ErrUnavailable)
	wantError(t, "storing", n.tryPut("p2", nil), blob.ErrUnavailable)

	eventually(t, "an outage in the report", func() bool { return n.Report().Outage.Reason != "" })
	if problems, lost := n.Report().Check.Problems, n.Lost(ns); len(problems)+len(lost) > 0 {
		t.Errorf("got the problems %q and the lost blobs %q, want none", problems, lost)
	}

	n.proxy.SetDown(false)
	eventually(t, "the end of the outage", func() bool { return n.Report().Outage == fsm.BucketOutage{} })
	n.putEventually("p2")
}

func TestDataOfOthersIsRefused(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	n.put("p1", []byte("data"))
	n.stop()

	otherCluster := n.another()
	otherCluster.opt.Cluster = "other"
	otherCluster.wantNoStart("belongs to the cluster")

	otherPrefix := *n
	otherPrefix.opt.S3.Prefix = "elsewhere/"
	otherPrefix.wantNoStart("bcm storage drain")

	_, err := disk.Open(n.dir, disk.Options{}, hclog.NewNullLogger())
	wantText(t, err, "belongs to a storage in a bucket")

	onDisk := n.another()
	s, err := disk.Open(onDisk.dir, disk.Options{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	_, err = s.Put(upload("p1", nil))
	wantError(t, "storing on the disk", err, nil)
	wantError(t, "closing the disk", s.Close(), nil)
	onDisk.wantNoStart("has the blobs of a storage on a disk")

	n.opt.S3.Endpoint = n.bucket.Endpoint // another address of the same bucket
	n.start().wantBlob("p1", []byte("data"))

	n.overwrite("store", []byte(`{"format":2,"id":"a","cluster":"test"}`))
	n.another().wantNoStart("newer version")
}

func TestEmptyMachineFindsTheStore(t *testing.T) {
	n := newNode(t, s3server.Locking).start()
	n.put("p1", []byte("data"))
	want := n.Report().StoreID
	n.stop()

	n.overwrite("store", []byte(`{"format":1,"id":"forged","cluster":"other"}`))
	wantError(t, "hiding the object", n.direct().Delete(t.Context(), "store", ""), nil)
	wantError(t, "damaging the index", os.WriteFile(filepath.Join(n.dir, "index.db"), randomBytes(1, 40_000), 0), nil)

	for i, next := range []*node{n.another(), n} {
		next.open().own(uint64(2+i)).wantBlob("p1", []byte("data"))
		if got := next.Report().StoreID; got != want {
			t.Errorf("got the store %q, want %q", got, want)
		}
		next.stop()
	}
}

func TestDamagedIndexIsRebuilt(t *testing.T) {
	for name, damage := range map[string]func([]byte) []byte{
		"too short":     func(file []byte) []byte { return file[:5000] },
		"without pages": func(file []byte) []byte { return file[:8192] },
		"wiped pages":   func(file []byte) []byte { return append(file[:8192], make([]byte, len(file)-8192)...) },
		"one value":     func(file []byte) []byte { return bytes.ReplaceAll(file, []byte(`{"at"`), []byte(`?"at"`)) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, s3server.Plain).start()
			n.put("p1", []byte("data"))
			n.damageIndex(damage)
			n.start().wantBlob("p1", []byte("data"))
		})
	}
}

func TestDamageThatShowsLaterIsReported(t *testing.T) {
	n := newNode(t, s3server.Plain).start()
	n.put("p1", []byte("data"))
	n.damageIndex(func(file []byte) []byte { return bytes.ReplaceAll(file, []byte("r1/p1\x00"), []byte("r1/p1?")) })

	_, err := n.open().List(ns, "", time.Time{})
	wantText(t, err, "restart the storage node")
	if got := n.Report().Check.Problems; len(got) != 1 {
		t.Errorf("got the problems %q, want the damaged index", got)
	}

	n.start().wantBlob("p1", []byte("data"))
}

func (n *node) damageIndex(damage func([]byte) []byte) {
	n.t.Helper()
	n.stop()

	path := filepath.Join(n.dir, "index.db")
	file, err := os.ReadFile(path)
	wantError(n.t, "reading the index", err, nil)
	wantError(n.t, "damaging the index", os.WriteFile(path, damage(file), 0), nil)
}
