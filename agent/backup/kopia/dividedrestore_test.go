package kopia

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/partstest"
	"bcm/agent/storage"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// readerGrid is a repository with the run's own node n1 and another reader, n2.
type readerGrid struct {
	*testEnv
	nodes map[string]*testEnv
}

func newReaderGrid(t *testing.T) *readerGrid {
	t.Helper()
	w := newRepository(t, Options{claimInterval: time.Nanosecond})
	other := w.as("n2", storage.Read)
	other.engine.opt.claimInterval = time.Nanosecond

	return &readerGrid{w, map[string]*testEnv{"n1": w, "n2": other}}
}

// division returns a division for both nodes, and where its explanation is stored.
func (g *readerGrid) division(t *testing.T, read partstest.Read) (*backup.Division, *partstest.Parts, *string) {
	parts := partstest.New([]string{"n2", "n1"}, read)
	t.Cleanup(parts.Close)
	reason := new(string)

	return &backup.Division{Readers: 2, Parts: parts, Explain: func(s string) { *reason = s }}, parts, reason
}

// restorePart returns readers that work without faults.
func (g *readerGrid) restorePart(id backup.SnapshotID, target backup.Target) partstest.Read {
	return func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
		n := g.nodes[node]
		return n.engine.RestorePart(ctx, n.repo, id, "/", target, part, nil)
	}
}

// restoreDivided restores a snapshot in parts, and checks that the progress ends at its total.
func (g *readerGrid) restoreDivided(
	t *testing.T, id backup.SnapshotID, target backup.Target, read partstest.Read,
) (backup.RestoreStats, *partstest.Parts, error) {
	t.Helper()
	division, parts, reason := g.division(t, read)
	target.Division = division

	var last backup.Event
	stats, err := g.engine.Restore(t.Context(), g.repo, id, "/", target, func(e backup.Event) { last = e })
	if len(parts.Added()) < 2 {
		t.Fatalf("got %d parts (%s, %v), want several", len(parts.Added()), *reason, err)
	}
	if err == nil && last.Files != last.TotalFiles {
		t.Errorf("the progress ends at %d files, want %d", last.Files, last.TotalFiles)
	}

	return stats, parts, err
}

func (g *readerGrid) restoreUndivided(t *testing.T, id backup.SnapshotID, target backup.Target) backup.RestoreStats {
	t.Helper()
	stats, err := g.engine.Restore(t.Context(), g.repo, id, "/", target, nil)
	if err != nil {
		t.Fatal(err)
	}

	return stats
}

func assertSameStats(t *testing.T, got, want backup.RestoreStats) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("statistics:\n got %+v\nwant %+v", got, want)
	}
}

func assertAllPartsComplete(t *testing.T, parts *partstest.Parts) {
	t.Helper()
	for _, result := range parts.Results() {
		if result.Failure != "" {
			t.Errorf("part %d failed with %q, want no failure", result.Number, result.Failure)
		}
	}

	if refused := parts.Refused(); len(refused) > 0 {
		t.Errorf("got the refused readers %v, want none", refused)
	}
}

// smallRandomTree returns a random tree that is quick to restore and compare.
func smallRandomTree(t *testing.T, seed uint64) *randomTree {
	t.Helper()
	f := newRandomTree(t, seed)
	for range 70 {
		f.grow()
	}

	for _, name := range f.files {
		info, err := os.Lstat(name)
		if err == nil && info.Size() > 10_000 {
			f.try(os.Truncate(name, 10_000))
		}
	}

	return f
}

// resetRecentTimes gives all directories that were modified since a time the same time.
func resetRecentTimes(t *testing.T, dir string, since time.Time) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}

		info, err := d.Info()
		if err != nil || info.ModTime().Before(since) || info.ModTime().After(time.Now()) {
			return err
		}

		return os.Chtimes(path, time.Time{}, time.Unix(1, 0))
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestDividedRestoreEqualsUndivided(t *testing.T) {
	g := newReaderGrid(t)
	for seed := range testenv.Seeds(1, 8) {
		f := smallRandomTree(t, seed)
		old := g.backup(f.root)
		for range 40 {
			f.change()
		}

		snap := g.backup(f.root)
		entries, err := g.engine.Browse(t.Context(), g.repo, snap.ID, "/")
		f.try(err)

		var everySecond []string
		for i := 0; i < len(entries); i += 2 {
			everySecond = append(everySecond, entries[i].Name)
		}

		for name, target := range map[string]backup.Target{
			"new":      {OwnersByName: true},
			"never":    {Overwrite: fsm.Never},
			"always":   {Overwrite: fsm.Always},
			"if newer": {Overwrite: fsm.IfNewer},
			"beside":   {Overwrite: fsm.Beside, Stamp: "1"},
			"exact":    {Overwrite: fsm.Always, Exact: true},
			"only":     {Overwrite: fsm.Always, Only: everySecond},
		} {
			t.Run(fmt.Sprint(seed, " ", name), func(t *testing.T) {
				if name == "if newer" || name == "always" {
					testenv.Long(t, "the other rules cover most of it")
				}

				start := time.Now()
				alone, shared := target, target
				alone.Dir, shared.Dir = filepath.Join(t.TempDir(), "to"), filepath.Join(t.TempDir(), "to")
				if name != "new" {
					g.restoreUndivided(t, old.ID, backup.Target{Dir: alone.Dir})
					g.restoreUndivided(t, old.ID, backup.Target{Dir: shared.Dir})
				}

				wanted := g.restoreUndivided(t, snap.ID, alone)
				got, parts, err := g.restoreDivided(t, snap.ID, shared, g.restorePart(snap.ID, shared))
				if err != nil {
					t.Fatal(err)
				}

				assertAllPartsComplete(t, parts)
				assertSameStats(t, got, wanted)
				if name == "new" || name == "exact" {
					sameByRsync(t, f.root, shared.Dir)
					return
				}

				for _, dir := range []string{alone.Dir, shared.Dir} {
					resetRecentTimes(t, dir, start)
					noError(t, os.Chtimes(dir, time.Time{}, start)) // an undivided restore may probe the target
				}

				sameByRsync(t, alone.Dir, shared.Dir)
			})
		}
	}
}

// unevenTree creates a flat folder, nested folders, a read-only folder and hard links between them.
func unevenTree(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	files := map[string]string{"top": "top", "z/locked/file": "locked"}
	for i := range 30 {
		files[fmt.Sprintf("flat/f%02d", i)] = fmt.Sprint("flat ", i)
		files[fmt.Sprintf("nested/d%d/e%d/f%02d", i%5, i%2, i)] = fmt.Sprint("nested ", i)
	}

	writeFiles(t, dir, files)
	err := errors.Join(
		os.Link(filepath.Join(dir, "flat/f03"), filepath.Join(dir, "z/locked/link")),
		os.Chmod(filepath.Join(dir, "z/locked"), 0o555),
	)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = os.Chmod(filepath.Join(dir, "z/locked"), 0o755) })
	return dir
}

// workspaceIn returns the workspace of a running restore.
func workspaceIn(dir string) string {
	found, _ := filepath.Glob(filepath.Join(dir, ".bcm-restore-????????????"))
	return strings.Join(found, "")
}

func TestDividedRestoreWithFaults(t *testing.T) {
	g := newReaderGrid(t)
	source := unevenTree(t)
	snap := g.backup(source)
	wanted := g.restoreUndivided(t, snap.ID, backup.Target{Dir: t.TempDir()})
	errLost := errors.New("lost")

	// Each case returns its readers. Whatever they do, the restore must have the same result.
	cases := map[string]func(t *testing.T, dir string, read partstest.Read) partstest.Read{
		"no reader starts": func(*testing.T, string, partstest.Read) partstest.Read {
			return func(context.Context, string, backup.Part) (backup.PartResult, error) {
				return backup.PartResult{}, errLost
			}
		},
		"all results get lost": func(_ *testing.T, _ string, read partstest.Read) partstest.Read {
			return func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
				_, err := read(ctx, node, part)
				return backup.PartResult{}, errors.Join(err, errLost)
			}
		},
		"a reader crashes before its data has reached the server":           crashingReaders,
		"a reader that was given up begins after the next one has finished": lateReaders,
		"a report is changed": func(t *testing.T, dir string, read partstest.Read) partstest.Read {
			return func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
				result, err := read(ctx, node, part)
				return result, errors.Join(err, os.Truncate(claimOf(dir, part), 10))
			}
		},
	}

	for name, readers := range cases {
		t.Run(name, func(t *testing.T) {
			target := backup.Target{Dir: t.TempDir()}
			read := readers(t, target.Dir, g.restorePart(snap.ID, target))
			got, _, err := g.restoreDivided(t, snap.ID, target, read)
			if err != nil {
				t.Fatal(err)
			}

			assertSameStats(t, got, wanted)
			sameByRsync(t, source, target.Dir)
		})
	}

	t.Run("readers see other folders", func(t *testing.T) {
		target := backup.Target{Dir: t.TempDir()}
		missing, empty := filepath.Join(t.TempDir(), "missing"), t.TempDir()
		before := listTree(t, empty)

		got, parts, err := g.restoreDivided(t, snap.ID, target,
			func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
				seen := map[string]string{"n1": missing, "n2": empty}[node]
				return g.restorePart(snap.ID, backup.Target{Dir: seen})(ctx, node, part)
			})
		refused := parts.Refused()
		if err != nil || len(refused) != 2 {
			t.Errorf("got %v and the refused readers %v, want no error and both", err, refused)
		}

		_, err = os.Lstat(missing)
		want(t, "the missing target of a reader", err, fs.ErrNotExist)
		assertSameListing(t, before, listTree(t, empty))
		assertSameStats(t, got, wanted)
		sameByRsync(t, source, target.Dir)
	})

	t.Run("a repeated restore changes nothing", func(t *testing.T) {
		target := backup.Target{Dir: g.restore(snap.ID)}
		noError(t, os.Chtimes(target.Dir, time.Time{}, time.Unix(1, 0)))
		before := listTree(t, target.Dir)

		got, _, err := g.restoreDivided(t, snap.ID, target, g.restorePart(snap.ID, target))
		if err != nil || got.Unchanged != wanted.Files {
			t.Errorf("got %+v, %v; want %d unchanged files", got, err, wanted.Files)
		}

		assertSameListing(t, before, listTree(t, target.Dir))
	})

	t.Run("a reader is confined", func(t *testing.T) {
		target := backup.Target{Dir: t.TempDir()}
		_, parts, err := g.restoreDivided(t, snap.ID, target,
			func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
				own := target
				if node == "n2" {
					own.Confinement = &backup.Confinement{Folders: []string{source}}
				}

				return g.restorePart(snap.ID, own)(ctx, node, part)
			})
		refused := parts.Refused()
		if err != nil || !slices.Equal(refused, []string{"n2"}) {
			t.Errorf("got %v and the refused readers %v, want no error and n2", err, refused)
		}
	})
}

func claimOf(dir string, part backup.Part) string {
	found, _ := filepath.Glob(fmt.Sprintf("%s/%d-*", workspaceIn(dir), part.Number))
	return strings.Join(found, "")
}

// crashingReaders lose the first attempt of each part. In the flat folder, it leaves a temporary file
// and a file with the right size and time, but without its content.
func crashingReaders(t *testing.T, dir string, read partstest.Read) partstest.Read {
	var begun sync.Map

	return func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
		result, err := read(ctx, node, part)
		_, again := begun.LoadOrStore(part.Number, true)
		if again || err != nil {
			return result, err
		}

		first := filepath.Join(dir, strings.TrimSuffix(part.Name, " and following"))
		info, err := os.Lstat(first)
		if err == nil && strings.HasPrefix(part.Name, "flat/") {
			temporary := filepath.Base(workspaceIn(dir)) + "-" + filepath.Base(claimOf(dir, part)) + "-1"
			err := errors.Join(
				os.WriteFile(filepath.Join(dir, "flat", temporary), nil, 0o600),
				os.WriteFile(first, make([]byte, info.Size()), 0o600),
				os.Chtimes(first, time.Time{}, info.ModTime()),
			)
			if err != nil {
				t.Error(err)
			}
		}

		return backup.PartResult{}, errors.New("crashed")
	}
}

// lateReaders report a part as complete, but another reader has claimed it since, and has stopped
// after it made a folder private again.
func lateReaders(t *testing.T, dir string, read partstest.Read) partstest.Read {
	return func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
		result, err := read(ctx, node, part)
		late := fmt.Sprintf("%s/%d-late", workspaceIn(dir), part.Number)
		if err := os.WriteFile(late, nil, 0o600); err != nil {
			t.Error(err)
		}

		_ = os.Chmod(filepath.Join(dir, strings.TrimSuffix(part.Name, " and following")), os.ModeSticky|0o700)
		return result, err
	}
}
