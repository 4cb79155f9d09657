package kopia

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"github.com/kopia/kopia/repo/content"
	"github.com/kopia/kopia/repo/maintenance"
	"github.com/kopia/kopia/repo/manifest"

	"bcm/agent/backup"
	"bcm/agent/storage/backend"
	"bcm/fsm"
)

// omitFromListings makes the storage list no blobs of one kind, although it has them.
func (w *testEnv) omitFromListings(kind string) {
	w.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			if query := r.URL.Query(); query.Get("prefix") == kind {
				query.Set("prefix", "none")
				r.URL.RawQuery = query.Encode()
			}
			next.ServeHTTP(out, r)
		})
	})
}

func TestShortListingGivesNoSnapshotUp(t *testing.T) {
	t.Parallel()
	w, _ := garbage(t, 1000)
	dir := t.TempDir()
	writeRandomFiles(t, dir, 3, 1000)
	good := w.backup(dir)

	w.omitFromListings("q")
	noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, true))

	w.Wrap(nil)
	assertSameTree(t, dir, w.withoutCache().restore(good.ID))
}

func TestShortListingMakesNoHoleInAGoodBackup(t *testing.T) {
	t.Parallel()
	w, _ := garbage(t, 1000)
	dir := t.TempDir()
	writeRandomFiles(t, dir, 3, 1000)
	givenUp, source := w.backup(dir), fsm.Source{Paths: []string{dir}}
	good, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{Client: "c1", Run: "good"}, nil)
	noError(t, err)

	w.omitFromListings("q")
	known := fsm.KnownBackup{ID: givenUp.Run, GivenUp: true}
	_, err = w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone, known)
	want(t, "the prune", err, backup.ErrCorrupt)

	w.Wrap(nil)
	assertSameTree(t, dir, w.withoutCache().restore(good.ID))
}

func TestLostIndexIsForgottenOnlyWhenItIsRebuilt(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"p", "q"} {
		t.Run(kind, func(t *testing.T) {
			w, _ := garbage(t, 1000)
			dir, before := t.TempDir(), w.blobs("xn")
			writeRandomFiles(t, dir, 3, 1000)
			good := w.backup(dir)
			w.lose(slices.DeleteFunc(w.blobs("xn"), func(b string) bool { return slices.Contains(before, b) })...)

			w = w.withoutCache()
			known := fsm.KnownBackup{ID: good.Run, Snapshot: string(good.ID)}
			w.omitFromListings(kind)
			want(t, "at first", w.engine.Mend(t.Context(), w.repo, &lease{}, false, known), backup.ErrCorrupt)

			w.Wrap(nil)
			noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, false, known))
			wantEqual(t, "lost blobs", len(w.Store.Lost(ns)), 0)
			assertSameTree(t, dir, w.withoutCache().restore(good.ID))
		})
	}
}

// Merging the lists of snapshots deletes one content of each older pack with directories.
func TestOldIndexIsRebuiltInALongHistory(t *testing.T) {
	t.Parallel()
	w, _ := garbage(t, 1000)
	dir, before := t.TempDir(), w.blobs("xn")
	writeRandomFiles(t, dir, 3, 1000)
	old := w.backup(dir)
	indexes := slices.DeleteFunc(w.blobs("xn"), func(b string) bool { return slices.Contains(before, b) })

	for range 20 {
		w.backup(t.TempDir())
	}
	w.lose(indexes...)

	w = w.withoutCache()
	known := fsm.KnownBackup{ID: old.Run, Snapshot: string(old.ID)}
	noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, false, known))
	wantEqual(t, "lost blobs", len(w.Store.Lost(ns)), 0)
	assertSameTree(t, dir, w.withoutCache().restore(old.ID))
}

func TestSnapshotsOutliveTheirMergedList(t *testing.T) {
	t.Parallel()
	w, _ := garbage(t, 1000)
	dir := t.TempDir()
	writeRandomFiles(t, dir, 3, 1000)
	first := w.backup(dir)
	for range 20 { // kopia merges 16 lists
		w.backup(dir)
	}

	var largest content.Info
	noError(t, w.engine.withRepository(t.Context(), w.repo, modeWritable, func(ctx context.Context, h *handle) error {
		return h.rep.ContentReader().IterateContents(ctx, content.IterateOptions{}, func(c content.Info) error {
			if c.ContentID.Prefix() == manifest.ContentPrefix && c.PackedLength > largest.PackedLength {
				largest = c
			}
			return nil
		})
	}))
	w.lose(w.blobs(string(largest.PackBlobID))...)

	w = w.withoutCache()
	for _, giveUp := range []bool{false, true} {
		noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, giveUp))
	}
	assertSameTree(t, dir, w.withoutCache().restore(first.ID))
}

// Packs that a prune has replaced look unused, so each repair reads them, and writes the same index.
func TestSecondRepairWritesTheSameIndex(t *testing.T) {
	t.Parallel()
	w, keep := garbage(t, 1000)
	good := w.backup(keep)

	safety := maintenance.SafetyFull
	safety.RewriteMinAge = 0
	_, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, safety)
	noError(t, err)

	for range 3 {
		noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, false, fsm.KnownBackup{ID: "b1", Unchecked: true}))
	}
	assertSameTree(t, keep, w.withoutCache().restore(good.ID))
}

func TestDamagedUnknownSnapshotsStopNothing(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"p", "q"} {
		t.Run(kind, func(t *testing.T) {
			w, keep := garbage(t, 1000)
			whole := w.backup(keep)
			dir, before := t.TempDir(), w.blobs(kind)
			writeRandomFiles(t, dir, 3, 1000)
			w.backup(dir)
			packs := slices.DeleteFunc(w.blobs(kind), func(b string) bool { return slices.Contains(before, b) })
			damaged := w.backup(dir) // its manifest is in another pack
			w.lose(packs...)

			w = w.withoutCache()
			verify := func(expected ...backup.SnapshotID) error {
				_, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{Expected: expected}, nil)
				return err
			}

			noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, false, fsm.KnownBackup{ID: "b1", Unchecked: true}))
			want(t, "before a person gives up", verify(), backup.ErrCorrupt)

			_, err := w.Store.GiveUp(t.Context(), ns, w.Store.Lost(ns), backend.Throttle{})
			noError(t, err)
			noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, true))
			noError(t, verify(whole.ID))
			want(t, "if the state knows it again", verify(damaged.ID), backup.ErrCorrupt)

			_, err = w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
			noError(t, err)
			assertSameTree(t, keep, w.withoutCache().restore(whole.ID))
		})
	}
}

func TestLostListIsGivenUpOnlyWithItsBackups(t *testing.T) {
	t.Parallel()
	w, keep := garbage(t, 1000)
	whole, before := w.backup(keep), w.blobs("q")
	dir := t.TempDir()
	writeRandomFiles(t, dir, 3, 1000)
	hit := w.backup(dir)
	w.lose(slices.DeleteFunc(w.blobs("q"), func(b string) bool { return slices.Contains(before, b) })...)

	w = w.withoutCache()
	options := backup.VerifyOptions{Expected: []backup.SnapshotID{whole.ID, hit.ID}}
	report, err := w.engine.Verify(t.Context(), w.repo, options, nil)
	want(t, "the verification", err, backup.ErrCorrupt)
	if !slices.Equal(report.Damaged, []backup.SnapshotID{hit.ID}) || report.Snapshots != 1 {
		t.Errorf("got %+v, want %s damaged and the other one checked", report, hit.ID)
	}

	_, err = w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{Snapshots: []backup.SnapshotID{whole.ID}}, nil)
	noError(t, err)

	known := []fsm.KnownBackup{{ID: "b1", Snapshot: string(whole.ID)}, {ID: "b2", Snapshot: string(hit.ID)}}
	want(t, "while it is kept", w.engine.Mend(t.Context(), w.repo, &lease{}, true, known...), backup.ErrCorrupt)

	_, err = w.engine.Snapshots(t.Context(), w.repo, backup.Filter{})
	want(t, "the list afterwards", err, backup.ErrCorrupt)

	known[1] = fsm.KnownBackup{ID: "b2", GivenUp: true}
	noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, true, known...))
	assertSameTree(t, keep, w.withoutCache().restore(whole.ID))
}
