package bucket_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/bucket"
	"bcm/agent/storage/bucket/s3"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

const (
	ns     = "r1"
	prefix = "bcm/"
)

// node is a storage node that reaches its bucket through a proxy.
type node struct {
	*storagetest.Bucket // nil until the node starts

	t      *testing.T
	bucket s3server.Bucket // without the proxy
	proxy  *s3server.Proxy
	dir    string
	opt    bucket.Options
	ahead  *atomic.Int64 // by how much the clock of blobs is ahead
}

// newNode returns a node with a new bucket, which has compliance locks if it can. It isn't started.
func newNode(t *testing.T, features s3server.Features) *node {
	t.Helper()
	t.Parallel()

	return newSerialNode(t, features)
}

func newSerialNode(t *testing.T, features s3server.Features) *node {
	t.Helper()
	n := &node{t: t, bucket: s3server.NewBucket(t, features), ahead: new(atomic.Int64)}
	n.proxy, n.dir = n.bucket.Proxy(t), t.TempDir()

	n.opt = storagetest.BucketOptions(n.proxy.Bucket, fsm.NoLock)
	n.opt.KeepDeleted = time.Hour
	n.opt.Clock = func() time.Time { return time.Now().Add(time.Duration(n.ahead.Load())) }
	if features == s3server.Locking {
		n.opt.Lock = fsm.ComplianceLock
	}

	return n
}

// another returns a node with the same configuration and an empty directory.
func (n *node) another() *node {
	other := *n
	other.Bucket, other.dir = nil, n.t.TempDir()

	return &other
}

// open starts the node, or restarts it, without making it the owner.
func (n *node) open() *node {
	n.t.Helper()
	n.stop()
	n.Bucket = storagetest.OpenBucket(n.t, n.dir, n.opt)

	return n
}

func (n *node) stop() {
	n.t.Helper()
	if n.Bucket != nil {
		wantError(n.t, "closing", n.Close(), nil)
	}
}

// own elects the node and waits until it has taken over.
func (n *node) own(index uint64) *node {
	n.t.Helper()
	n.Elect(fsm.Fence{Index: index})
	eventually(n.t, "the takeover", func() bool { return errors.Is(n.Delete(ns, "none", false), blob.ErrMissing) })

	return n
}

func (n *node) start() *node {
	n.t.Helper()
	return n.open().own(1)
}

// wantNoStart checks that the node refuses to start, and says why.
func (n *node) wantNoStart(reason string) {
	n.t.Helper()
	n.stop()

	s, err := bucket.Open(n.t.Context(), n.dir, n.opt, hclog.NewNullLogger())
	if err == nil {
		_ = s.Close()
	}

	wantText(n.t, err, reason)
}

func upload(name string, data []byte) (backend.Upload, io.Reader) {
	return backend.Upload{
		Namespace: ns,
		Name:      name,
		Size:      int64(len(data)),
		Sum:       sha256.Sum256(data),
	}, bytes.NewReader(data)
}

func (n *node) tryPut(name string, data []byte) error {
	_, err := n.Put(upload(name, data))
	return err
}

func (n *node) put(name string, data []byte) {
	n.t.Helper()
	if err := n.tryPut(name, data); err != nil {
		n.t.Fatalf("storing %s: got %v, want no error", name, err)
	}
}

// putEventually stores an empty blob like a client, which repeats its call until it succeeds.
func (n *node) putEventually(name string) {
	n.t.Helper()
	eventually(n.t, "an upload", func() bool {
		err := n.tryPut(name, nil)
		return err == nil || errors.Is(err, blob.ErrExists)
	})
}

// read reads a range of a blob as the blob server does.
func (n *node) read(name string, offset, length int) ([]byte, error) {
	r, err := n.GetAsOf(ns, name, time.Time{})
	if err != nil {
		return nil, err
	}
	defer r.Close()

	if err := r.Prepare(n.t.Context(), int64(offset), int64(length)); err != nil {
		return nil, err
	}

	data := make([]byte, length)
	_, _ = r.Seek(int64(offset), io.SeekStart)
	_, err = io.ReadFull(r, data)

	return data, err
}

func (n *node) wantBlob(name string, want []byte) {
	n.t.Helper()
	got, err := n.read(name, 0, len(want))
	if err != nil || !bytes.Equal(got, want) {
		n.t.Errorf("%s: got %.20q, %v; want %.20q", name, got, err, want)
	}
}

func (n *node) wantNames(want ...string) {
	n.t.Helper()
	all, err := n.List(ns, "", time.Time{})

	var got []string
	for _, info := range all {
		got = append(got, info.Name)
	}

	if err != nil || !slices.Equal(got, want) {
		n.t.Errorf("got the blobs %q, %v; want %q", got, err, want)
	}
}

func (n *node) wantTampering(want bool) {
	n.t.Helper()
	if got := n.Report().Tampering; (got.Objects > 0) != want {
		n.t.Errorf("got %+v, want tampering: %v", got, want)
	}
}

func isAboutBlob(r s3server.Request) bool { return strings.HasPrefix(r.Key, prefix+"blobs/") }

// wantRequests checks the requests about blobs since its last call.
func (n *node) wantRequests(what string, want ...s3server.Operation) {
	n.t.Helper()

	var got []s3server.Operation
	for _, r := range n.proxy.Requests() {
		if isAboutBlob(r) {
			got = append(got, r.Operation)
		}
	}

	if !slices.Equal(got, want) {
		n.t.Errorf("%s: got the requests %v, want %v", what, got, want)
	}

	n.proxy.Reset()
}

func key(name string) string { return "blobs/" + ns + "/" + name }

// versions returns what the bucket has under the name of a blob.
func (n *node) versions(name string) []s3.Object { return n.bucket.Versions(n.t, prefix+key(name)) }

// direct returns a client that changes the bucket without the node.
func (n *node) direct() *s3.Client { return n.bucket.AdminClient(n.t, prefix) }

func (n *node) overwrite(key string, data []byte) {
	n.t.Helper()
	if _, err := n.direct().Put(n.t.Context(), s3.NewUpload(key, data)); err != nil {
		n.t.Fatal(err)
	}
}

func randomBytes(seed byte, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data) // never fails

	return data
}

func wantError(t *testing.T, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

func wantText(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

// eventually waits for work that a store does in the background with a real server.
func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	tick, timeout := time.NewTicker(20*time.Millisecond), time.After(time.Minute)
	defer tick.Stop()

	for !done() {
		select {
		case <-tick.C:
		case <-timeout:
			t.Fatalf("got a timeout, want %s", what)
		}
	}
}
