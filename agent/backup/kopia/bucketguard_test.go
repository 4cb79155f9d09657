package kopia

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

// bucketIntruder has the keys of a storage node, and its directory.
type bucketIntruder struct {
	t       *testing.T
	client  *s3.Client
	storage *storagetest.Storage
	locked  []s3.Object // the versions that the lock must protect
}

func (i *bucketIntruder) versions(prefix string) (all []s3.Object) {
	i.t.Helper()
	for object, err := range i.client.ListVersions(i.t.Context(), prefix) {
		noError(i.t, err)
		all = append(all, object)
	}

	return all
}

// chooseTargets returns a time after the arrival of all blobs so far, and before any further upload.
func (i *bucketIntruder) chooseTargets() (beforeAttack time.Time) {
	for _, object := range i.versions("") {
		_, name, isBlob := index.ParseKey(object.Key)
		if object.Key == "store" || isBlob && index.NeedsLock(name) {
			i.locked = append(i.locked, object)
		}
	}

	// Some servers note the arrival of an object in whole seconds.
	beforeAttack = time.Now()
	for tick := time.Tick(100 * time.Millisecond); ; <-tick {
		i.put("clock", "", nil)
		if i.versions("clock")[0].Modified.After(beforeAttack) {
			return beforeAttack
		}
	}
}

func (i *bucketIntruder) put(key, content string, metadata map[string]string) {
	i.t.Helper()
	upload := s3.NewUpload(key, []byte(content))
	upload.Metadata = metadata

	_, err := i.client.Put(i.t.Context(), upload)
	noError(i.t, err)
}

// deleteAndShorten makes the attempts that the bucket must refuse.
func (i *bucketIntruder) deleteAndShorten() {
	ctx, soon := i.t.Context(), time.Now().Add(2*time.Second)

	for _, object := range i.locked {
		attempts := map[string]error{
			"shortening": i.client.ExtendLock(ctx, object.Key, object.VersionID,
				s3.Lock{Mode: fsm.ComplianceLock, Until: soon}),
			"weakening": i.client.ExtendLock(ctx, object.Key, object.VersionID,
				s3.Lock{Mode: fsm.GovernanceLock, Until: soon.AddDate(1, 0, 0)}),
			"deleting": i.client.Delete(ctx, object.Key, object.VersionID),
		}

		for attempt, err := range attempts {
			if err == nil || s3.IsOutage(err) {
				i.t.Errorf("%s %s: got %v, want a refusal", attempt, object.Key, err)
			}
		}
	}
}

// overwriteAndHide gives each object a newer version with the same size and metadata, and hides that.
func (i *bucketIntruder) overwriteAndHide() {
	for _, object := range i.locked {
		stored, err := i.client.Head(i.t.Context(), object.Key, object.VersionID)
		noError(i.t, err)

		i.put(object.Key, strings.Repeat("x", int(object.Size)), stored.Metadata)
		noError(i.t, i.client.Delete(i.t.Context(), object.Key, ""))
	}
}

// addGarbage adds blobs that claim to be older than the backups.
func (i *bucketIntruder) addGarbage(names ...string) {
	for _, name := range names {
		o := index.Object{
			Namespace: ns,
			Name:      name,
			Sum:       sha256.Sum256([]byte("garbage")),
			Created:   time.Now().AddDate(0, -1, 0),
		}
		i.put(o.Key(), "garbage", o.Metadata())
	}
}

func (i *bucketIntruder) forgeOwner(epoch int64) {
	i.put("owner", fmt.Sprintf(`{"epoch":%d,"index":999999,"node":"intruder"}`, epoch), nil)
}

// forgeIndex stops the node, marks everything as deleted and unlocked in its index, and returns a copy
// of that index with wrong checksums.
func (i *bucketIntruder) forgeIndex() string {
	i.storage.Kill()
	noError(i.t, i.storage.Backend.Close())

	files, err := filepath.Glob(filepath.Join(i.storage.Dir, "index*"))
	if err != nil || len(files) != 1 {
		i.t.Fatalf("got the files %q and %v, want one index", files, err)
	}

	local, err := index.Open(files[0])
	noError(i.t, err)

	var forged bytes.Buffer
	writer, err := index.NewSnapshotWriter(&forged, fsm.Tampering{})
	noError(i.t, err)

	for o, err := range local.All("", "") {
		o.Deleted, o.Discarded = time.Now().AddDate(-1, 0, 0), true
		o.LockedUntil = time.Time{}
		noError(i.t, err, local.Put(o))

		o.Sum[0]++
		noError(i.t, writer.Add(o))
	}

	_, err = writer.Close()
	noError(i.t, err, local.Close())

	return forged.String()
}

// wipe stops the node and empties its directory.
func (i *bucketIntruder) wipe() {
	i.storage.Kill()
	noError(i.t, i.storage.Backend.Close(), os.RemoveAll(i.storage.Dir), os.Mkdir(i.storage.Dir, 0o700))
}

func (w *testEnv) bucket() *storagetest.Bucket { return w.Backend.(*storagetest.Bucket) }

// awaitOwnership returns when the storage has taken over its bucket, which a deletion waits for.
func (w *testEnv) awaitOwnership() { _ = w.Backend.Delete(ns, "nothing", true) }

// Somebody with the bucket's keys and root on the storage node can't destroy a backup that is locked.
func TestLockedBackupsSurviveAnIntruder(t *testing.T) {
	t.Parallel()
	s3server.Each(t, testLockedBackupsSurviveAnIntruder)
}

func testLockedBackupsSurviveAnIntruder(t *testing.T, server *s3server.Server) {
	b := server.NewBucket(t, s3server.Locking).Writer(t)
	opt := storagetest.BucketOptions(b, fsm.ComplianceLock)
	opt.CacheSize = 1

	w := newRepositoryOn(t, storagetest.StartOnBucket(t, opt), Options{})
	sources := map[backup.SnapshotID]string{}

	for files := 5; files < 7; files++ {
		dir := t.TempDir()
		writeRandomFiles(t, dir, files, 250_000)
		sources[w.backup(dir).ID] = dir
	}

	check := func(stage string, asOf time.Time) {
		t.Helper()
		t.Log(stage)

		fresh := w.withoutCache()
		fresh.repo.AsOf = asOf

		for id, source := range sources {
			assertSameTree(t, source, fresh.restore(id))
		}

		if got := w.bucket().Report().Tampering; got.Objects == 0 {
			t.Errorf("%s: got %+v, want tampering", stage, got)
		}
	}

	intruder := &bucketIntruder{t: t, client: b.Client(t, "bcm/"), storage: w.Storage}
	beforeAttack := intruder.chooseTargets()
	if got := w.bucket().Report().Tampering; got.Objects > 0 {
		t.Errorf("before the attack: got %+v, want no tampering", got)
	}

	// With the keys alone. The node needs no help.
	intruder.deleteAndShorten()
	intruder.overwriteAndHide()
	intruder.addGarbage("p00000000000000000000000000000000-s0")
	intruder.forgeOwner(1 << 60)
	noError(t, w.bucket().Maintenance().Compare(t.Context()))
	check("after the attack with the keys", time.Time{})

	// The node itself is made to remove everything. The operator empties its directory.
	forgedSnapshot := intruder.forgeIndex()
	w.Reopen()
	w.awaitOwnership()
	w.bucket().SetPermits(backend.AllPermits())
	_, err := w.bucket().Maintenance().Reap(t.Context())
	noError(t, err)

	intruder.wipe()
	intruder.overwriteAndHide()
	intruder.put("index/copy", forgedSnapshot, nil)
	w.Reopen()
	check("after the attack on the node", time.Time{})

	// An index blob makes the repository unreadable. The operator restores as of before the attack.
	// The forged owner is one that a recovered cluster could have elected.
	intruder.wipe()
	intruder.addGarbage("xn0_00000000000000000000000000000000-s0-c1")
	intruder.forgeOwner(time.Now().Unix())
	w.Reopen()
	check("after the attack on the repository", beforeAttack)

	present := w.withoutCache()
	if _, err := present.engine.Snapshots(t.Context(), present.repo, backup.Filter{}); err == nil {
		t.Error("reading the present repository: got no error, want the garbage to be noticed")
	}
}
