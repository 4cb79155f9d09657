package maintenance

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

const (
	ns     = "ns1"
	blobs  = index.BlobsPrefix + ns + "/"
	period = time.Hour
)

// node is a storage node: a worker with its index, and the part of a store that tests need.
type node struct {
	*Worker

	t     testing.TB
	cfg   Config
	dir   string
	owner atomic.Bool
	stop  func() // ends the background work
}

// locked returns the configuration of a node with compliance locks.
func locked(client Client) Config {
	return Config{Client: client, Mode: fsm.ComplianceLock, Period: period}
}

// withOwner runs a test in a bubble, with a new bucket that has locks, and its owner.
func withOwner(t *testing.T, test func(*testing.T, *fakeBucket, *node)) {
	synctest.Test(t, func(t *testing.T) {
		b := newFakeBucket(true)
		test(t, b, startOwner(t, locked(b)))
	})
}

// openNode starts a node with an empty directory.
func openNode(t testing.TB, cfg Config) *node {
	t.Helper()
	n := &node{t: t, cfg: cfg, dir: t.TempDir()}
	n.open()
	t.Cleanup(n.crash)

	return n
}

func startOwner(t testing.TB, cfg Config) *node {
	t.Helper()
	n := openNode(t, cfg)
	n.takeOver()

	return n
}

func (n *node) indexFile() string { return filepath.Join(n.dir, "index") }

func (n *node) open() {
	n.t.Helper()

	var err error
	n.cfg.Index, err = index.Open(n.indexFile())
	noError(n.t, err)

	n.cfg.TempDir, n.cfg.Owner = n.dir, n.owner.Load
	n.Worker, err = New(n.cfg)
	noError(n.t, err)

	n.SetPermits(backend.AllPermits())

	n.stop = func() {}
	if n.Incomplete() {
		noError(n.t, n.Rebuild(n.t.Context()))
	}
}

func (n *node) takeOver() {
	n.t.Helper()
	n.owner.Store(true)
	noError(n.t, n.TakeOver(n.t.Context()))
}

// run starts the background work.
func (n *node) run() {
	ctx, cancel := context.WithCancel(context.Background())

	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx) })

	n.stop = func() {
		cancel()
		running.Wait()
	}
}

func (n *node) crash() {
	n.stop()
	n.index.Close()
}

func (n *node) shutDown() {
	n.t.Helper()
	n.stop()
	noError(n.t, n.Close(), n.index.Close())
}

func (n *node) restart() {
	n.t.Helper()
	n.shutDown()
	n.open()
	n.takeOver()
}

// image returns a function that crashes the node and starts it with the index as it is now.
func (n *node) image() (restore func()) {
	n.t.Helper()
	data, err := os.ReadFile(n.indexFile())
	noError(n.t, err)

	return func() {
		n.t.Helper()
		n.crash()
		noError(n.t, os.WriteFile(n.indexFile(), data, 0o600))
		n.open()
		n.takeOver()
	}
}

// newObject describes a blob that is stored now.
func newObject(name, content string) index.Object {
	return index.Object{
		Namespace: ns,
		Name:      name,
		Size:      int64(len(content)),
		Sum:       sha256.Sum256([]byte(content)),
		Created:   time.Now(),
	}
}

// upload stores a blob in the bucket, but not in the index.
func (n *node) upload(o index.Object, content string) index.Object {
	n.t.Helper()
	upload := s3.NewUpload(o.Key(), []byte(content))
	upload.Metadata = o.Metadata()

	if n.cfg.Mode != fsm.NoLock && index.NeedsLock(o.Name) {
		upload.Lock = s3.Lock{Mode: n.cfg.Mode, Until: n.client.Now().Add(n.cfg.Period)}
	}

	n.AnnounceUpload(o)
	stored, err := n.client.Put(n.t.Context(), upload)
	noError(n.t, err)

	o.Version, o.ETag = stored.VersionID, stored.ETag

	return withLock(o, stored.Lock)
}

func contentOf(name string) string { return "content of " + name }

// put stores blobs.
func (n *node) put(names ...string) {
	n.t.Helper()

	var objects []index.Object
	for _, name := range names {
		objects = append(objects, n.upload(newObject(name, contentOf(name)), contentOf(name)))
	}

	noError(n.t, n.index.Put(objects...))
}

func packNames(count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf("p%04d", i))
	}

	return names
}

func (n *node) object(name string) index.Object {
	n.t.Helper()
	o, found, err := n.index.Current(ns, name)
	if err != nil || !found {
		n.t.Fatalf("looking up %s: got found=%v and %v, want the blob", name, found, err)
	}

	return o
}

func (n *node) delete(names ...string) {
	n.t.Helper()

	var objects []index.Object
	for _, name := range names {
		objects = append(objects, n.object(name))
		objects[len(objects)-1].Deleted = n.Worker.cfg.Now()
	}

	noError(n.t, n.index.Put(objects...))
}

// revive stores a deleted blob again.
func (n *node) revive(name string) {
	n.t.Helper()
	known, err := n.index.Get(ns, name)
	noError(n.t, err)

	o, err := n.PrepareRevival(n.t.Context(), known[0])
	o.Deleted = time.Time{}
	noError(n.t, err, n.index.Put(o))
}

func (n *node) compare() {
	n.t.Helper()
	noError(n.t, n.Compare(n.t.Context()))
}

func (n *node) scrub(run string, full bool) backend.ScrubReport {
	n.t.Helper()
	report, err := n.Scrub(n.t.Context(), ns, run, full, backend.Throttle{}, func(_, _ backend.ScrubReport) {})
	noError(n.t, err)

	return report
}

func (n *node) names(selected func(index.Object) bool) (names []string) {
	n.t.Helper()
	for o, err := range n.index.All(ns, "") {
		noError(n.t, err)
		if selected(o) {
			names = append(names, o.Name)
		}
	}

	return names
}

// wantServed checks that exactly these blobs are in use, and have the content that put gave them.
func (n *node) wantServed(want ...string) {
	n.t.Helper()
	if got := n.names(index.Object.InUse); !slices.Equal(got, want) {
		n.t.Fatalf("blobs in use: got %q, want %q", got, want)
	}

	for _, name := range want {
		o, err := n.Verify(n.t.Context(), n.object(name))
		noError(n.t, err)

		data, _, err := n.client.ReadAll(n.t.Context(), o.Key(), o.Version, 1<<20)
		if err != nil || string(data) != contentOf(name) || o.Sum != sha256.Sum256(data) {
			n.t.Errorf("%s: got %q with the checksum %x and %v, want its content", name, data, o.Sum[:4], err)
		}
	}
}

func (n *node) wantLost(want ...string) {
	n.t.Helper()
	got := n.names(func(o index.Object) bool { return o.Lost != "" && !o.IsDeleted() })
	if !slices.Equal(got, want) {
		n.t.Errorf("lost blobs: got %q, want %q", got, want)
	}
}

// wantTampering checks that the report has exactly these examples, in any order.
func (n *node) wantTampering(want ...string) {
	n.t.Helper()
	got := n.Tampering()
	slices.Sort(got.Examples)
	slices.Sort(want)

	if !slices.Equal(got.Examples, want) || got.Objects != int64(len(want)) {
		n.t.Errorf("tampering: got %d objects with %q, want %q", got.Objects, got.Examples, want)
	}
}

func finding(name, what string) string { return blobs + name + ": " + what }

// putForeign stores an object as somebody else would. It has a blob's metadata unless claimed is nil.
func putForeign(t testing.TB, client Client, key, content string, claimed *index.Object) {
	t.Helper()
	upload := s3.NewUpload(key, []byte(content))
	if claimed != nil {
		upload.Metadata = claimed.Metadata()
	}

	_, err := client.Put(t.Context(), upload)
	noError(t, err)
}

// forgeSnapshot stores an index snapshot of a node in which change has edited the objects.
func (n *node) forgeSnapshot(change func(*index.Object)) {
	n.t.Helper()

	var data bytes.Buffer
	writer, err := index.NewSnapshotWriter(&data, fsm.Tampering{})
	noError(n.t, err)

	for o, err := range n.index.All("", "") {
		change(&o)
		noError(n.t, err, writer.Add(o))
	}

	_, err = writer.Close()
	noError(n.t, err)
	putForeign(n.t, n.client, snapshotKey, data.String(), nil)
}

func wantRequests(t testing.TB, b *fakeBucket, kind, prefix string, want int) {
	t.Helper()
	if got := len(b.seen(kind, prefix)); got != want {
		t.Errorf("requests to %s %s: got %d, want %d", kind, prefix, got, want)
	}
}

func wantVersions(t testing.TB, b *fakeBucket, prefix string, want int) {
	t.Helper()
	if got := b.versions(prefix); len(got) != want {
		t.Errorf("versions below %s: got %d, want %d", prefix, len(got), want)
	}
}

// refusing returns a refusal of one kind of request for the keys with a prefix.
func refusing(kind, prefix string, err error) func(string, string) error {
	return func(requested, key string) error {
		if requested == kind && strings.HasPrefix(key, prefix) {
			return err
		}

		return nil
	}
}

func noError(t testing.TB, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatalf("got %v, want no error", err)
		}
	}
}
