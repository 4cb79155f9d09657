package kopia

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/slowfs"
)

// packBarrier holds requests for file data until it is opened.
type packBarrier struct {
	http.RoundTripper
	reached func()
	open    chan struct{}
}

func (g packBarrier) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasPrefix(path.Base(r.URL.Path), "p") {
		g.reached()
		<-g.open
	}

	return g.RoundTripper.RoundTrip(r)
}

func TestStoppedReaderLeavesFinishedRestoreAlone(t *testing.T) {
	g := newReaderGrid(t)
	source := unevenTree(t)
	snap := g.backup(source)
	target := backup.Target{Dir: t.TempDir(), Overwrite: fsm.Always}
	writeFiles(t, target.Dir, map[string]string{"flat/other": "so that the folders aren't new"})

	stopped, open := make(chan struct{}), make(chan struct{})
	slow := g.as("n3", storage.Read)
	slow.engine.opt.claimInterval = time.Nanosecond
	client := *slow.repo.HTTP
	client.Transport = packBarrier{client.Transport, sync.OnceFunc(func() { close(stopped) }), open}
	slow.repo.HTTP = &client

	ended := make(chan error, 1)
	var first sync.Once
	_, _, err := g.restoreDivided(t, snap.ID, target,
		func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
			if strings.HasPrefix(part.Name, "flat/") {
				first.Do(func() {
					go func() {
						_, err := slow.engine.RestorePart(t.Context(), slow.repo, snap.ID, "/", target, part, nil)
						ended <- err
					}()
					<-stopped
				})
			}

			return g.restorePart(snap.ID, target)(ctx, node, part)
		})
	if err != nil {
		t.Error(err)
	}

	for i := range 30 {
		writeFiles(t, target.Dir, map[string]string{fmt.Sprintf("flat/f%02d", i): "edited after the restore"})
	}

	before := listTree(t, target.Dir)
	close(open)
	want(t, "the stopped reader", <-ended, backup.ErrOtherFiles)
	assertSameListing(t, before, listTree(t, target.Dir))
}

func TestDividedRestoreCanBeCancelledAndContinued(t *testing.T) {
	g := newReaderGrid(t)
	source := unevenTree(t)
	snap := g.backup(source)
	target := backup.Target{Dir: filepath.Join(t.TempDir(), "to")}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var workspace string
	read := g.restorePart(snap.ID, target)
	cancelling := func(ctx context.Context, node string, p backup.Part) (backup.PartResult, error) {
		if p.Number == 5 {
			workspace = workspaceIn(target.Dir)
			info, err := os.Stat(target.Dir)
			if err != nil || info.Mode().Perm() != 0o700 {
				t.Errorf("during the restore, the target is %v, %v; want it private", info, err)
			}
			cancel()
		}

		return read(ctx, node, p)
	}

	division, parts, _ := g.division(t, cancelling)
	cancelled := target
	cancelled.Division = division
	_, err := g.engine.Restore(ctx, g.repo, snap.ID, "/", cancelled, nil)
	want(t, "a cancelled restore", err, backup.ErrCanceled)
	parts.Close()

	left := workspaceIn(target.Dir)
	if left != "" || workspace == "" {
		t.Fatalf("got the workspace %q, and %q after the end; want one that is removed", workspace, left)
	}

	writeFiles(t, workspace, map[string]string{"plan": "of an attempt that crashed"})
	noError(t, os.Chmod(target.Dir, os.ModeSticky|0o700)) // as a crash leaves it

	g.restoreUndivided(t, snap.ID, target)
	sameByRsync(t, source, target.Dir)
}

func TestDividedRestoreToOrigin(t *testing.T) {
	testenv.Long(t, "each node takes a while to open the repository")

	g := newReaderGrid(t)
	one, two := unevenTree(t), unevenTree(t)
	snap := g.backup(one, two)
	wantOne, wantTwo := listTree(t, one), listTree(t, two)

	linked := filepath.Join(two, "flat/f29")
	writeFiles(t, one, map[string]string{"flat/later": "x", "nested/d1/e1/later": "x", "nested/d2/e0/f02": "changed"})
	err := errors.Join(
		os.RemoveAll(filepath.Join(one, "nested/d3")),
		os.Link(linked, filepath.Join(two, "nested/later")),
		os.RemoveAll(filepath.Join(two, "nested/d4")),
		os.WriteFile(filepath.Join(two, "nested/d4"), nil, 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}

	target := backup.Target{ToOrigin: true, Overwrite: fsm.Always, Exact: true}
	_, parts, err := g.restoreDivided(t, snap.ID, target, g.restorePart(snap.ID, target))
	if err != nil {
		t.Fatal(err)
	}

	assertAllPartsComplete(t, parts)
	assertSameListing(t, wantOne, listTree(t, one))
	assertSameListing(t, wantTwo, listTree(t, two))
}

func TestDividedRestoreSeparatesLaterLinks(t *testing.T) {
	testenv.Long(t, "each node takes a while to open the repository")

	g := newReaderGrid(t)
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"a/file": "equal", "b/file": "equal"})
	a, b := filepath.Join(dir, "a/file"), filepath.Join(dir, "b/file")
	noError(t, os.Chtimes(a, time.Time{}, time.Unix(9, 0)))
	noError(t, os.Chtimes(b, time.Time{}, time.Unix(9, 0)))

	snap := g.backup(dir)
	if err := errors.Join(os.Remove(b), os.Link(a, b)); err != nil {
		t.Fatal(err)
	}

	target := backup.Target{Dir: dir, Overwrite: fsm.Always}
	stats, _, err := g.restoreDivided(t, snap.ID, target, g.restorePart(snap.ID, target))
	if err != nil || stats.Files != 1 || stats.Unchanged != 1 {
		t.Errorf("got %+v, %v; want one file restored and one unchanged", stats, err)
	}
}

func TestDividedRestoreReportsFailuresOnce(t *testing.T) {
	g := newReaderGrid(t)
	source := t.TempDir()
	writeRandomFiles(t, source, 40, 60_000)
	snap := g.backup(source)
	g.lose(g.packs()[0])

	inTheWay := map[string]string{"d07": "a file in place of a folder"}
	alone, shared := backup.Target{Dir: t.TempDir()}, backup.Target{Dir: t.TempDir()}
	writeFiles(t, alone.Dir, inTheWay)
	writeFiles(t, shared.Dir, inTheWay)

	wanted, err := g.engine.Restore(t.Context(), g.repo, snap.ID, "/", alone, nil)
	want(t, "the undivided restore", err, backup.ErrCorrupt)

	var warnings backup.WarningList
	shared.Warn = warnings.AddWarning
	got, parts, err := g.restoreDivided(t, snap.ID, shared, g.restorePart(snap.ID, shared))
	want(t, "the divided restore", err, backup.ErrCorrupt)
	assertAllPartsComplete(t, parts)
	assertSameStats(t, got, wanted)

	if _, n := warnings.All(); n != wanted.ProblemCount {
		t.Errorf("got %d warnings, want %d", n, wanted.ProblemCount)
	}
}

func TestRestoresThatAreNotDivided(t *testing.T) {
	testenv.Long(t, "each node takes a while to open the repository")

	g := newReaderGrid(t)
	source := unevenTree(t)
	snap := g.backup(source)
	noError(t, os.Symlink(unevenTree(t), filepath.Join(source, "link")))
	nested := g.backup(source, filepath.Join(source, "link/flat"))

	for _, c := range []struct {
		id     backup.SnapshotID
		target backup.Target
		auto   bool
		reason string
	}{
		{snap.ID, backup.Target{DryRun: true}, false, "dry run"},
		{snap.ID, backup.Target{}, true, "too small"},
		{snap.ID, backup.Target{Only: []string{"top"}}, false, "too few files"},
		{nested.ID, backup.Target{ToOrigin: true}, false, "inside another"},
	} {
		division, parts, reason := g.division(t, g.restorePart(c.id, c.target))
		division.Auto = c.auto
		c.target.Dir = t.TempDir()
		c.target.Division = division

		stats := g.restoreUndivided(t, c.id, c.target)
		if !strings.Contains(*reason, c.reason) || len(parts.Added()) > 0 || stats.Files+stats.Unchanged == 0 {
			t.Errorf("got %q, %d parts and %+v; want %q, no parts, and files",
				*reason, len(parts.Added()), stats, c.reason)
		}
	}
}

func TestRestoreToNetworkFileSystem(t *testing.T) {
	testenv.Long(t, "it waits for a slow file system")

	server := slowfs.StartForTest(t, 0)
	g := newReaderGrid(t)
	source := t.TempDir()
	writeRandomFiles(t, source, 100, 10)
	snap := g.backup(source)

	t.Run("one node writes many files at once", func(t *testing.T) {
		share := t.TempDir()
		mount := server.MountForTest(t, share, slowfs.Options{Delay: 2 * time.Millisecond})
		g.restoreUndivided(t, snap.ID, backup.Target{Dir: filepath.Join(mount.Dir, "to")})
		assertSameTree(t, source, filepath.Join(share, "to"))

		c, err := mount.Counters()
		if err != nil || c.MostInFlight <= 2*minWorkers {
			t.Errorf("got at most %d operations at once, %v; want more than %d", c.MostInFlight, err, 2*minWorkers)
		}
	})

	t.Run("the run's own node doesn't look at the files of the parts", func(t *testing.T) {
		share := t.TempDir()
		own, other := server.MountForTest(t, share, slowfs.Options{}), server.MountForTest(t, share, slowfs.Options{})
		read := g.restorePart(snap.ID, backup.Target{Dir: filepath.Join(other.Dir, "to")})

		_, parts, err := g.restoreDivided(t, snap.ID, backup.Target{Dir: filepath.Join(own.Dir, "to")}, read)
		if err != nil {
			t.Fatal(err)
		}

		assertAllPartsComplete(t, parts)
		assertSameTree(t, source, filepath.Join(share, "to"))

		c, err := own.Counters()
		if err != nil || c.ByKind["create"] != 1 {
			t.Errorf("got %v, %v; want only the plan created", c.ByKind, err)
		}
	})
}
