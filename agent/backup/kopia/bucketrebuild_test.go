package kopia

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// A rebuild brings back the deleted blobs that are still in the bucket, and these can be any. Old index
// blobs then name packs that are gone. No backup may rely on those packs.
func TestDeletedBlobsComeBackAfterARebuild(t *testing.T) {
	t.Parallel()

	for seed := range testenv.Seeds(1, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { testDeletedBlobsComeBack(t, seed) })
	}
}

func testDeletedBlobsComeBack(t *testing.T, seed uint64) {
	const day = 24 * time.Hour

	c, b := &clock{}, s3server.NewBucket(t, s3server.Versioned)
	opt := storagetest.BucketOptions(b, fsm.NoLock)
	opt.Clock, opt.KeepDeleted = c.now, 1000*day
	c.advance(-14 * day)

	w := newRepositoryOn(t, storagetest.StartOnBucket(t, opt), Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)

	prune := func() {
		t.Helper()
		c.advance(2 * day)
		_, err := w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
		noError(t, err)
	}

	useless, keep := t.TempDir(), t.TempDir()
	writeRandomFiles(t, useless, 20, 120_000)
	_, err := w.engine.Forget(t.Context(), w.repo, w.backup(useless).ID)
	noError(t, err)

	var kept backup.Snapshot
	for round := range 4 {
		for i := range epochSize {
			c.advance(day / 4)
			writeFiles(t, keep, map[string]string{"f": fmt.Sprint(round, i)})
			kept = w.backup(keep)
		}

		prune()
	}

	prune()
	noError(t, w.bucket().Maintenance().SaveIndexSnapshot(t.Context()))

	// The locks of all deleted packs have ended. Except with the first seed, so have some others.
	random, admin := rand.New(rand.NewPCG(seed, 0)), b.AdminClient(t, "bcm/")
	var packsGone, indexesBack int

	for object, err := range admin.ListVersions(t.Context(), index.BlobsPrefix) {
		noError(t, err)
		_, name, _ := index.ParseKey(object.Key)
		isPack := name[0] == 'p' || name[0] == 'q'

		switch {
		case w.count(name) > 0:
		case isPack || seed > 0 && random.IntN(2) == 0:
			noError(t, admin.Delete(t.Context(), object.Key, object.VersionID))
			if isPack {
				packsGone++
			}
		case strings.HasPrefix(name, "xn"):
			indexesBack++
		}
	}

	if packsGone == 0 || indexesBack == 0 {
		t.Fatalf("got %d removed packs and %d deleted indexes, want some of each", packsGone, indexesBack)
	}

	indexesBefore := w.count("xn")
	w.Dir = t.TempDir()
	w.Reopen()

	if got, want := w.count("xn"), indexesBefore+indexesBack; got != want {
		t.Errorf("got %d indexes after the rebuild, want %d", got, want)
	}

	w = w.withoutCache()
	w.engine = newEngine(t, Options{now: c.now})

	if got := len(w.list(backup.Filter{})); got != 4*epochSize {
		t.Errorf("got %d snapshots, want %d", got, 4*epochSize)
	}

	again := w.backup(useless)
	prune()

	w = w.withoutCache()
	assertSameTree(t, useless, w.restore(again.ID))
	assertSameTree(t, keep, w.restore(kept.ID))
	w.verify()

	got, tampering := w.count("xn0_"), w.bucket().Report().Tampering
	if got > 0 || tampering.Objects > 0 || len(w.Backend.Lost(ns)) > 0 {
		t.Errorf("got %d indexes of the first epoch, %+v and the lost blobs %q, want none",
			got, tampering, w.Backend.Lost(ns))
	}
}
