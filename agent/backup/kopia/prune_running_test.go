package kopia

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/content"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/fsm/table"
)

const oneDay = 24 * time.Hour

// prunedEnv is a repository with a moved clock. Node n1 makes backups, and n2 prunes.
type prunedEnv struct {
	*testEnv
	clock  *clock
	pruner *testEnv
}

func newPrunedEnv(t *testing.T, opt Options) *prunedEnv {
	t.Helper()
	c := &clock{}
	opt.now = c.now
	w := newRepositoryOn(t, storagetest.Start(t, disk.Options{MinAge: time.Hour, Clock: c.now}), opt)

	pruner := w.as("n2", storage.Read|storage.Write|storage.Delete)
	pruner.engine = newEngine(t, Options{now: c.now})

	return &prunedEnv{testEnv: w, clock: c, pruner: pruner}
}

// pruneAfter lets some time pass and prunes.
func (p *prunedEnv) pruneAfter(wait time.Duration, known ...fsm.KnownBackup) (backup.PruneStats, error) {
	p.clock.advance(wait)
	return p.pruner.engine.Prune(p.t.Context(), p.pruner.repo, &lease{}, nil, known...)
}

// pruneDaily prunes often enough to delete all that a prune may delete. It may be called from any
// goroutine.
func (p *prunedEnv) pruneDaily(known ...fsm.KnownBackup) {
	p.t.Helper()
	for range 6 {
		if _, err := p.pruneAfter(oneDay, known...); err != nil {
			p.t.Errorf("prune: %v", err)
		}
	}
}

func (p *prunedEnv) forget(id backup.SnapshotID) {
	p.t.Helper()
	_, err := p.engine.Forget(p.t.Context(), p.repo, id)
	noError(p.t, err)
}

// unfinished describes a backup that begins now.
func (p *prunedEnv) unfinished() fsm.KnownBackup {
	return fsm.KnownBackup{ID: "slow", State: fsm.UnfinishedBackup, Created: table.At(p.clock.now())}
}

// A file is read for days, and no checkpoint names its data.
func TestPrunesKeepTheDataOfASlowFile(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		storedBefore bool          // the backup finds the data, which no snapshot uses any more
		notIndexed   bool          // nothing flushes the index while the prunes run
		clusterAhead time.Duration // of the clock of the nodes
		every        time.Duration
	}{
		"new data":                     {every: oneDay},
		"packs that no index names":    {notIndexed: true, every: oneDay},
		"old data, frequent prunes":    {storedBefore: true, every: 5 * time.Hour},
		"the cluster's clock is ahead": {storedBefore: true, clusterAhead: 30 * oneDay, every: oneDay},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			var hook atomic.Pointer[func()]
			p := newPrunedEnv(t, Options{testHook: func() {
				if call := hook.Load(); call != nil {
					(*call)()
				}
			}})

			dir := t.TempDir()
			writeRandomFiles(t, dir, 1, 8<<20)
			if c.storedBefore {
				p.forget(p.backup(dir).ID)
				p.clock.advance(2 * oneDay)
			}

			slow, began := p.unfinished(), p.clock.now()
			slow.Created = slow.Created.Add(c.clusterAhead)

			var calls atomic.Int32
			var held backup.PruneStats
			pause := func() {
				switch calls.Add(1) {
				case 30: // kopia flushes the index at the next write
					if !c.notIndexed {
						p.clock.advance(time.Hour)
					}
				case 40:
					for range 7 {
						var err error
						slow.Age = p.clock.now().Sub(began) + c.every
						if held, err = p.pruneAfter(c.every, slow); err != nil {
							t.Errorf("prune: %v", err)
						}
					}
				}
			}

			hook.Store(&pause)
			snap := p.backup(dir)
			if held.HeldBy != slow.ID || held.HeldFor < 7*c.every {
				t.Errorf("the last prune reports %+v, want it held back by the backup", held)
			}
			if snap.WarningCount > 0 || snap.NewBytes > 9<<20 || c.storedBefore && snap.NewBytes > 4<<20 {
				t.Errorf("got %+v, want a backup that stored nothing twice", snap)
			}

			assertSameTree(t, dir, p.withoutCache().restore(snap.ID))
			p.pruneDaily(fsm.KnownBackup{ID: slow.ID, State: fsm.EndedBackup, Snapshot: string(snap.ID)})
			p.assertRestorable(dir)
		})
	}
}

func TestPrunesFreeSpaceAlthoughBackupsAlwaysOverlap(t *testing.T) {
	t.Parallel()

	p := newPrunedEnv(t, Options{})
	useless, keep := t.TempDir(), t.TempDir()
	writeRandomFiles(t, useless, 20, 120_000)
	p.forget(p.backup(useless).ID)
	writeRandomFiles(t, keep, 20, 10_000)
	p.backup(keep)

	size := p.used()
	for range 14 {
		running := p.unfinished()
		running.Created = running.Created.Add(-2 * oneDay)
		_, err := p.pruneAfter(oneDay, running)
		noError(t, err)
	}

	if p.used() > size*2/3 {
		t.Errorf("%d bytes became %d", size, p.used())
	}

	p.assertRestorable(keep)
}

// The cluster doesn't know the snapshot, so only the storage can tell that its index is missing.
func TestPruneDeletesNothingWithoutTheWholeIndex(t *testing.T) {
	t.Parallel()

	for name, hide := range map[string]func(p *prunedEnv) (back func()){
		"lost": func(p *prunedEnv) func() { return p.lose(p.blobs("xn")...) },
		"left out of listings": func(p *prunedEnv) func() {
			p.Wrap(func(next http.Handler) http.Handler {
				return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
					r.URL.RawQuery = strings.Replace(r.URL.RawQuery, "prefix=xn", "prefix=none", 1)
					next.ServeHTTP(rw, r)
				})
			})

			return func() { p.Wrap(nil) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			p, dir := newPrunedEnv(t, Options{}), t.TempDir()
			writeRandomFiles(t, dir, 20, 10_000)
			p.backup(dir)

			back := hide(p)
			for range 3 {
				_, err := p.pruneAfter(2 * oneDay)
				want(t, "prune", err, backup.ErrCorrupt)
			}

			back()
			p.pruneDaily()
			p.assertRestorable(dir)
		})
	}
}

// A prune has marked data that a backup then came to need. Its pack is away when the marks are due.
func TestPrunesKeepMarkedDataWhileItsPackIsLost(t *testing.T) {
	t.Parallel()

	p, dir := newPrunedEnv(t, Options{}), t.TempDir()
	writeRandomFiles(t, dir, 20, 10_000)
	p.backup(dir)
	p.markData()

	back := p.lose(p.packs()...)
	p.pruneDaily()
	back()
	p.pruneDaily()
	p.assertRestorable(dir)
}

// markData marks the contents of all files as deleted.
func (w *testEnv) markData() {
	w.t.Helper()
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		cm := rw.(repo.DirectRepositoryWriter).ContentManager()

		return cm.IterateContents(ctx, content.IterateOptions{}, func(c content.Info) error {
			if c.ContentID.HasPrefix() {
				return nil
			}
			return cm.DeleteContent(ctx, c.ContentID)
		})
	})
}
