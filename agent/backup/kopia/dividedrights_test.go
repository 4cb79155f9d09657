package kopia

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// The backup protects a folder that is open in the target. Until that folder gets its rights, the
// folders that readers restore into it must keep other users out.
func TestDividedRestoreExposesNoFolder(t *testing.T) {
	g := newReaderGrid(t)
	source := unevenTree(t)
	noError(t, os.Chmod(filepath.Join(source, "nested/d1"), 0o700))
	snap := g.backup(source)

	target := backup.Target{Dir: g.restore(snap.ID), Overwrite: fsm.Always, Exact: true}
	noError(t, os.RemoveAll(filepath.Join(target.Dir, "nested/d1")))
	noError(t, os.Mkdir(filepath.Join(target.Dir, "nested/d1"), 0o755))

	read := g.restorePart(snap.ID, target)
	_, _, err := g.restoreDivided(t, snap.ID, target,
		func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
			result, err := read(ctx, node, part)
			restored, _ := filepath.Glob(filepath.Join(target.Dir, "nested/d1/e?"))

			for _, dir := range restored {
				info, err := os.Stat(dir)
				if err != nil || info.Mode().Perm() != 0o700 {
					t.Errorf("during the restore, %s is %v, %v; want it private", dir, info.Mode(), err)
				}
			}

			return result, err
		})

	noError(t, err)
	assertSameTree(t, source, target.Dir)
}

// Readers don't narrow permissions, so they leave a folder that stays too open to the coordinator.
func TestDividedRestoreNarrowsInOpenFolders(t *testing.T) {
	g := newReaderGrid(t)
	source := unevenTree(t)
	shellIn(t, source, "chmod -R go+rX .; chmod 700 flat nested/d1/e1")
	snap := g.backup(source)

	target := backup.Target{Dir: publicDir(t)}
	shellIn(t, target.Dir, "umask 022; mkdir -p flat nested/d1/e1; touch flat/other nested/d1/e1/other")

	_, _, err := g.restoreDivided(t, snap.ID, target, g.restorePart(snap.ID, target))
	noError(t, err)

	for _, file := range []string{"flat/f07", "flat/f29", "nested/d1/e1/f11"} {
		wantEqual(t, file, modeOf(t, target.Dir+"/"+file), "600")
	}
}

// Without root, a read-only folder can't be written to after a reader has finished it.
func TestDividedRestoreWithoutRoot(t *testing.T) {
	testenv.Long(t, "each node takes a while to open the repository")

	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can become another user")
	}

	g := newReaderGrid(t)
	source := t.TempDir()
	writeRandomFiles(t, source, 40, 10)
	noError(t, os.Link(filepath.Join(source, "d01/f00001"), filepath.Join(source, "d30/link")))
	giveToNobody(t, source)

	folders, _ := filepath.Glob(filepath.Join(source, "d*"))
	for _, dir := range folders {
		noError(t, os.Chmod(dir, 0o555))
	}

	snap := g.backup(source)
	empty, used := t.TempDir(), t.TempDir()
	writeFiles(t, used, map[string]string{"other": "file"})
	giveToNobody(t, filepath.Dir(empty))

	noError(t, syscall.Setresuid(-1, nobody, -1))
	defer func() { noError(t, syscall.Setresuid(-1, 0, -1)) }()

	wanted := g.restoreUndivided(t, snap.ID, backup.Target{Dir: filepath.Join(t.TempDir(), "to")})
	for _, dir := range []string{empty, used} {
		target := backup.Target{Dir: dir}
		got, _, err := g.restoreDivided(t, snap.ID, target,
			func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
				result, err := g.restorePart(snap.ID, target)(ctx, node, part)
				if part.Number == 2 {
					return result, errors.Join(err, errors.New("lost"))
				}

				return result, err
			})
		if err != nil || got.Files != wanted.Files || got.ProblemCount != wanted.ProblemCount {
			t.Errorf("got %+v, %v; want %+v", got, err, wanted)
		}

		info, err := os.Stat(filepath.Join(dir, "d30"))
		if err != nil || info.Mode().Perm()&0o222 != 0 {
			t.Errorf("got the folder %v, %v; want it read-only", info, err)
		}
	}
}

func TestDividedRestoreAndMounts(t *testing.T) {
	testenv.Long(t, "each node takes a while to open the repository")

	g := newReaderGrid(t)
	snap := g.backup(unevenTree(t))
	target := backup.Target{Dir: t.TempDir()}

	point := filepath.Join(target.Dir, "other disk")
	noError(t, os.Mkdir(point, 0o755))
	if err := unix.Mount("none", point, "tmpfs", 0, ""); err != nil {
		t.Skip("SKIPPED: can't mount: ", err)
	}
	defer func() { noError(t, unix.Unmount(point, 0)) }()

	t.Run("on the run's own node", func(t *testing.T) {
		division, parts, reason := g.division(t, g.restorePart(snap.ID, target))
		g.restoreUndivided(t, snap.ID, backup.Target{Dir: target.Dir, Division: division})

		if !strings.Contains(*reason, "mounted at "+point) || len(parts.Added()) > 0 {
			t.Errorf("got %q and %d parts, want the mount as the reason for none", *reason, len(parts.Added()))
		}
	})

	t.Run("on a reader", func(t *testing.T) {
		without := backup.Target{Dir: t.TempDir()}
		if err := unix.Mount(target.Dir, without.Dir, "", unix.MS_BIND, ""); err != nil {
			t.Skip("SKIPPED: can't mount: ", err)
		}
		defer func() { noError(t, unix.Unmount(without.Dir, 0)) }()

		_, parts, err := g.restoreDivided(t, snap.ID, without,
			func(ctx context.Context, node string, part backup.Part) (backup.PartResult, error) {
				seen := map[string]backup.Target{"n1": without, "n2": target}[node]
				return g.restorePart(snap.ID, seen)(ctx, node, part)
			})
		refused := parts.Refused()
		if err != nil || !slices.Equal(refused, []string{"n2"}) {
			t.Errorf("got %v and the refused readers %v, want no error and n2", err, refused)
		}
	})
}
