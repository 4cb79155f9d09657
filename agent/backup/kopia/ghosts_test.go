package kopia

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/internal/test/testenv/slowfs"
)

// warnedPaths returns the paths of the warnings that match.
func warnedPaths(snap backup.Snapshot, match func(backup.Warning) bool) (paths []string) {
	for _, w := range snap.Warnings {
		if match(w) {
			paths = append(paths, w.Path)
		}
	}
	return paths
}

func isMissing(w backup.Warning) bool { return w.Missing }

func TestListedNamesThatCannotBeOpenedAreWarnings(t *testing.T) {
	t.Parallel()
	export := gridOfFiles(t, 6, 10)

	var missing, partial []string
	for _, dir := range []string{"", "deep/er/"} {
		writeFiles(t, export, map[string]string{
			dir + "ghost-lookup": "x",
			dir + "ghost-open":   "x",

			dir + "d.ghost-lookup/f": "x",
			dir + "ghost-opendir/f":  "x",
			dir + "ghost-readdir/f":  "x",

			dir + "ghost-listxattr":  "x",
			dir + "ghost-lookup.tmp": "excluded",
		})
		noError(t, os.Symlink("x", filepath.Join(export, dir, "ghost-readlink")))

		for _, name := range strings.Fields("d.ghost-lookup ghost-lookup ghost-open ghost-opendir ghost-readdir") {
			missing = append(missing, dir+name)
		}
		missing, partial = append(missing, dir+"ghost-readlink"), append(partial, dir+"ghost-listxattr")
	}

	writeFiles(t, export, map[string]string{"labelled": "x"})
	if unix.Setxattr(filepath.Join(export, "labelled"), "user.ghost-", []byte("x"), 0) == nil {
		partial = append(partial, "labelled")
	}

	slices.Sort(missing)
	slices.Sort(partial)
	m := slowfs.StartForTest(t, 0).MountForTest(t, export, slowfs.Options{Ghosts: true})
	d := newDividedEnv(t, 2, Options{}, m.Dir)
	d.source.Exclude = []string{"*.tmp"}

	// The second backup must not take the files without attributes as unchanged.
	for _, snap := range []backup.Snapshot{d.divided(), d.divided(), d.undivided()} {
		if got := warnedPaths(snap, isMissing); !slices.Equal(got, missing) {
			t.Errorf("got the missing paths %q, want %q", got, missing)
		}
		if got := warnedPaths(snap, func(w backup.Warning) bool { return !w.Missing }); !slices.Equal(got, partial) {
			t.Errorf("got other warnings for %q, want %q", got, partial)
		}
	}
}

func TestHugeFolderWithManyGhostsIsListedOnceMore(t *testing.T) {
	t.Parallel()
	const ghosts = 300
	export, files := t.TempDir(), map[string]string{"real": "x"}
	for i := range ghosts {
		files[fmt.Sprint(i, ".ghost-lookup")] = ""
	}

	writeFiles(t, export, files)
	m := slowfs.StartForTest(t, 0).MountForTest(t, export, slowfs.Options{Ghosts: true})
	snap := newRepository(t, Options{HugeFolder: 20}).backup(m.Dir)
	counters, err := m.Counters()
	noError(t, err)

	got := len(warnedPaths(snap, isMissing))
	if got != ghosts || snap.Files != 1 {
		t.Errorf("got %d files and %d missing ones, want 1 and %d", snap.Files, got, ghosts)
	}
	if got := counters.ByKind["opendir"]; got > 8 {
		t.Errorf("the folder was opened %d times", got)
	}
}

func TestDeletedNamesAreNoWarnings(t *testing.T) {
	t.Parallel()
	dir := gridOfFiles(t, 5, 30)

	var calls int
	var mu sync.Mutex
	w := newRepository(t, Options{testHook: func() {
		mu.Lock()
		defer mu.Unlock()

		if calls++; calls == 10 {
			folders, _ := filepath.Glob(filepath.Join(dir, "*"))
			for _, folder := range folders {
				_ = os.RemoveAll(folder)
			}
		}
	}})

	snap := w.backup(dir)
	if len(warnedPaths(snap, isMissing)) > 0 || snap.Files >= 150 {
		t.Errorf("got %d files and the warnings %v, want fewer than 150 and none", snap.Files, snap.Warnings)
	}
}
