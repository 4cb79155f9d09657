package kopia

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/restore"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

func TestRestoreExcludes(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	files := []string{"a/x.log", "a/sub/y.log", "a/sub/f", "b/caf\xe9/f", "c.log"}
	for _, name := range files {
		writeFiles(t, dir, map[string]string{name: name})
	}

	one, several := w.backup(dir).ID, w.backup(dir+"/a", dir+"/b", dir+"/c.log").ID
	old := w.rewriteRoot(one, func(root *tree.Directory) { root.Root.Coverage = nil })

	for patterns, restored := range map[string]string{ // a mark for each file
		"*.log":           "--++-",
		"*.log !y.log":    "-+++-",
		"sub/":            "+--++",
		"DIR/a/sub/*":     "+--++",
		"DIR/a DIR/c.log": "---+-",
		"DIR/*/*/f":       "++--+",
	} {
		for _, id := range []backup.SnapshotID{one, several, old} {
			for _, to := range []backup.Target{{Dir: dir}, {ToOrigin: true}} {
				noError(t, os.RemoveAll(dir))
				to.Exclude = strings.Fields(strings.ReplaceAll(patterns, "DIR", dir))
				w.restoreTo(id, "/", to)

				for i, name := range files {
					_, err := os.Stat(filepath.Join(dir, name))
					wantEqual(t, patterns+" restores "+name, err == nil, restored[i] == '+')
				}
			}
		}
	}

	to := backup.Target{Dir: t.TempDir(), Exclude: []string{dir + "/a/sub", "typo"}}
	stats, err := w.engine.Restore(t.Context(), w.repo, one, dir+"/a", to, nil)
	noError(t, err)
	if stats.Files != 1 || stats.ProblemCount != 1 ||
		!strings.Contains(fmt.Sprint(stats.Problems), `[the exclude "ty`) {
		t.Errorf("got %+v, want one file and a warning of the unused pattern", stats)
	}

	_, err = w.engine.Restore(t.Context(), w.repo, one, "/a/sub/f", to, nil)
	wantRefusal(t, "a path in an excluded folder", err, restore.ErrAllExcluded)

	to.Exclude = []string{"*"}
	stats, err = w.engine.Restore(t.Context(), w.repo, one, "/", to, nil)
	if err != nil || !strings.Contains(fmt.Sprint(stats.Problems), "cover all selected files") {
		t.Errorf("got %+v, %v, want a warning that no file is left", stats, err)
	}
}

func TestExactRestoreLeavesExcludesAlone(t *testing.T) {
	for _, divided := range []bool{false, true} {
		g, dir := newReaderGrid(t), t.TempDir()
		writeRandomFiles(t, dir, 100, 10)
		writeFiles(t, dir, map[string]string{"d01/cache/f": "", "d02/x.log": "old", "d03/sub/y.log": "old"})
		noError(t, os.Link(dir+"/d02/x.log", dir+"/d04/link"))
		id := g.backup(dir).ID

		// A reader hands a folder over to the coordinator if a file is in its way.
		noError(t, os.RemoveAll(dir+"/d01/cache"), os.RemoveAll(dir+"/d03/sub"))
		check := addLater(t, dir, map[string]string{
			"d01/cache": "stays",
			"d02/x.log": "stays",
			"d03/sub":   "stays",
			"new/z.log": "stays",
			"new/other": "goes",
			"d02/other": "goes",
		})

		to := exactly
		to.Exclude = []string{"cache/", "[xz].log", dir + "/d03/sub/y.log"}
		if divided {
			_, _, err := g.restoreDivided(t, id, to, g.restorePart(id, to))
			noError(t, err)
		} else {
			g.restoreTo(id, "/", to)
		}

		check()
		for name, content := range map[string]string{"d02/x.log": "stays", "d04/link": "old", "d03/sub/y.log": ""} {
			got, _ := os.ReadFile(filepath.Join(dir, name))
			wantEqual(t, name, string(got), content)
		}
	}
}

func TestReaderThatIgnoresExcludesWritesNothing(t *testing.T) {
	g, source := newReaderGrid(t), t.TempDir()
	writeRandomFiles(t, source, 100, 10)
	id, to := g.backup(source).ID, backup.Target{Dir: t.TempDir()}

	older := g.restorePart(id, to)
	to.Exclude = []string{"f*1"}
	stats, _, err := g.restoreDivided(t, id, to, older)
	noError(t, err)
	wantEqual(t, "files", stats.Files, 90)
}

func TestUnusedExcludeStopsADestructiveRestore(t *testing.T) {
	w := newRepository(t, Options{})
	source, dir := t.TempDir(), t.TempDir()
	writeFiles(t, source, map[string]string{"a/f": "old", "b/f": "old"})
	id := w.backup(source).ID
	writeFiles(t, dir, map[string]string{"a/up/deep/n.log": "stays"})

	for _, to := range []backup.Target{
		{Overwrite: fsm.Always, Exact: true},
		{Overwrite: fsm.Always, Exact: true, DryRun: true},
		{Overwrite: fsm.Always, Exact: true, Only: []string{"a", "b/f"}},
		{Overwrite: fsm.Always},
		{Overwrite: fsm.IfNewer},
	} {
		noError(t, os.RemoveAll(dir+"/b"))
		for _, wrong := range []string{dir + "/a/up", "upp"} {
			to.Dir, to.Exclude = dir, []string{wrong}
			_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
			wantRefusal(t, wrong, err, restore.ErrUnusedExclude)
		}

		_, err := os.Stat(dir + "/b")
		want(t, "a folder of the refused restore", err, os.ErrNotExist)

		to.Exclude = []string{source + "/a/up", "*.log", "!unused"} // only the target has these
		_, err = w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
		_, statErr := os.Stat(dir + "/a/up/deep/n.log")
		noError(t, err, statErr)
	}
}
