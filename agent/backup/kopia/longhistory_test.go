package kopia

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/internal/test/testenv"
)

// longHistory is a task that has run so often that all caches of a backup are in use.
type longHistory struct {
	*testEnv
	clock *clock
	dir   string
	runs  int
}

func newLongHistory(t *testing.T) *longHistory {
	t.Helper()

	h := &longHistory{clock: &clock{}, dir: t.TempDir()}
	s := storagetest.Start(t, disk.Options{MinAge: time.Nanosecond, Clock: h.clock.now})
	h.testEnv = newRepositoryOn(t, s, Options{now: h.clock.now})
	h.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)

	for range 40 {
		h.runOn(h.testEnv)
	}

	return h
}

// runOn adds a file, so the newest backup needs the packs of all runs.
func (h *longHistory) runOn(node *testEnv) backup.Snapshot {
	h.t.Helper()

	h.runs++
	writeFiles(h.t, h.dir, map[string]string{fmt.Sprint("log-", h.runs): fmt.Sprint("entry ", h.runs)})

	return node.backup(h.dir)
}

func (h *longHistory) joinedIndexes() []string {
	h.t.Helper()

	found, err := filepath.Glob(filepath.Join(h.repo.CacheDir, "*", "cache", "indexes", "*-sjoined-*"))
	noError(h.t, err)

	return found
}

func TestJoinedIndexStaysOnTheNode(t *testing.T) {
	t.Parallel()

	h := newLongHistory(t)
	wantEqual(t, "joined indexes", len(h.joinedIndexes()), 1)

	h.clock.advance(48 * time.Hour)
	_, err := h.engine.prune(t.Context(), h.repo, &lease{}, nil, maintenance.SafetyNone)
	noError(t, err)

	last := h.runOn(h.testEnv)
	for _, path := range h.blobs("x") {
		if strings.Contains(path, "joined") {
			t.Errorf("the storage has %s", path)
		}
	}

	other := h.withoutCache()
	wantEqual(t, "snapshots", len(other.list(backup.Filter{})), h.runs)
	assertSameTree(t, h.dir, other.restore(last.ID))
	other.verify()
}

func TestCachesNeverMakeABackupGreenThatDoesNotRestore(t *testing.T) {
	t.Parallel()

	for seed := range testenv.Seeds(2, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()

			h, r := newLongHistory(t), rand.New(rand.NewPCG(seed, 0))
			events := h.events(r)

			for range 12 {
				event := events[r.IntN(len(events))]
				t.Log(event.text)
				event.happen()

				last := h.runOn(h.testEnv)
				assertSameTree(t, h.dir, h.withoutCache().restore(last.ID))
			}
		})
	}
}

type historyEvent struct {
	text   string
	happen func()
}

func (h *longHistory) events(r *rand.Rand) []historyEvent {
	other := h.as("n2", storage.Read|storage.Write)
	other.engine = newEngine(h.t, Options{now: h.clock.now})
	putBack := h.image()

	anyBlob := func(kind string) string {
		all := h.blobs(kind)
		return all[r.IntN(len(all))]
	}

	// The storage doesn't know that this pack is missing, and the node has never seen its index.
	loseOthersPack := func() {
		before, ledger := h.packs(), filepath.Join(h.Dir, "ledger")
		h.runOn(other)

		for _, pack := range h.packs() {
			if !strings.Contains(strings.Join(before, "\n"), pack) {
				noError(h.t, os.Remove(pack))
			}
		}

		noError(h.t, os.Remove(ledger))
		h.Reopen()
	}

	forgetAndPrune := func() {
		all := h.list(backup.Filter{})
		_, err := h.engine.Forget(h.t.Context(), h.repo, all[r.IntN(len(all))].ID)
		noError(h.t, err)

		_, err = h.engine.prune(h.t.Context(), h.repo, &lease{}, nil, maintenance.SafetyFull)
		h.t.Log("the prune ends with", err) // it refuses a damaged repository
	}

	return []historyEvent{
		{"a pack vanishes", func() { noError(h.t, os.Remove(anyBlob("p"))) }},
		{"a new index vanishes", func() { noError(h.t, os.Remove(anyBlob("xn"))) }},
		{"another node's pack vanishes without a trace", loseOthersPack},
		{"an older image returns", putBack},
		{"another node runs", func() { h.runOn(other) }},
		{"a snapshot is deleted", forgetAndPrune},
		{"the clock jumps ahead", func() { h.clock.advance(30 * time.Hour) }},
		{"the clock goes back", func() { h.clock.advance(-time.Hour) }},
	}
}
