package kopia

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/fsm"
)

func TestPruneSalvagesFromOlderPacks(t *testing.T) {
	t.Parallel()

	for _, kind := range []string{"p", "q"} {
		t.Run(kind, func(t *testing.T) {
			w, _ := garbage(t, 1000)
			sources := map[backup.SnapshotID]string{}
			for i := range 3 {
				dir := t.TempDir()
				writeRandomFiles(t, dir, 3, 20_000)
				writeFiles(t, dir, map[string]string{"text": strings.Repeat(fmt.Sprint("line ", i), 5000)})
				sources[w.backup(dir).ID] = dir
			}

			prune := func(safety maintenance.SafetyParameters) {
				w = w.withoutCache()
				if _, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, safety); err != nil {
					t.Fatal(err)
				}
			}

			old, keepOldPacks := w.blobs(kind), maintenance.SafetyNone
			keepOldPacks.PackDeleteMinAge = time.Hour
			prune(keepOldPacks)

			joined := slices.DeleteFunc(w.blobs(kind), func(pack string) bool { return slices.Contains(old, pack) })
			if w.lose(joined...); len(w.Store.Lost(ns)) == 0 {
				t.Fatal("the prune has joined no packs")
			}

			prune(maintenance.SafetyNone)
			wantEqual(t, "lost blobs", len(w.Store.Lost(ns)), 0)
			for id, dir := range sources {
				assertSameTree(t, dir, w.withoutCache().restore(id))
			}
		})
	}
}

func TestPruneJoinsTheRemainsOfTwoCopies(t *testing.T) {
	t.Parallel()
	c := newTwoCopies(t)
	rewriteBlobs(t, c.Storage, "p", flipAt(20))
	rewriteBlobs(t, c.second, "p", flipAt(60))
	_, err := c.Scrub(t.Context(), ns, "scrub")
	noError(t, err)

	c.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	r := c.reader(quickSwitch)
	_, err = r.engine.Prune(t.Context(), r.repo, &lease{}, nil)
	noError(t, err)

	wantEqual(t, "lost blobs", len(c.Store.Lost(ns)), 0)
	assertSameTree(t, c.source, c.withoutCache().restore(c.snapshot))
}

// The blobs of the first of two backups, which share a folder, are lost.
func TestLifeGoesOnAfterALoss(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prefix string
		giveUp bool
	}{
		"an index is rebuilt":                    {"xn", false},
		"an index is given up":                   {"xn", true},
		"manifests and directories are given up": {"q", true},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := garbage(t, 1000)
			dir, before := t.TempDir(), w.blobs(c.prefix)
			writeFiles(t, dir, map[string]string{"shared/a": "first"})
			first := w.backup(dir)
			lost := slices.DeleteFunc(w.blobs(c.prefix), func(b string) bool { return slices.Contains(before, b) })
			writeFiles(t, dir, map[string]string{"b": "second"})
			second := w.backup(dir)

			w.lose(lost...)
			w = w.withoutCache()
			known := fsm.KnownBackup{ID: second.Run, GivenUp: c.giveUp}
			noError(t, w.engine.Mend(t.Context(), w.repo, &lease{}, c.giveUp, known))
			if c.giveUp {
				_, err := w.Store.GiveUp(t.Context(), ns, w.Store.Lost(ns), backend.Throttle{})
				noError(t, err)
				_, err = w.engine.Prune(t.Context(), w.repo, &lease{}, nil)
				wantEqual(t, "a prune stops at unknown holes", err != nil, true)
			}

			_, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone, known)
			noError(t, err)

			if w = w.withoutCache(); c.giveUp {
				second = w.backup(dir)
			} else {
				w.restore(first.ID)
			}

			assertSameTree(t, dir, w.restore(second.ID))
		})
	}
}

func TestRestoreOutlivesIndexesThatItFindsDamaged(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	writeRandomFiles(t, dir, 3, 1000)
	first, needed := w.backup(dir), w.blobs("xn")
	for range 20 {
		w.backup(t.TempDir())
	}

	for _, file := range w.blobs("xn") {
		if !slices.Contains(needed, file) {
			rewriteBlobs(t, w.Storage, filepath.Base(file), flipAt(90))
		}
	}

	assertSameTree(t, dir, w.withoutCache().restore(first.ID))
}
