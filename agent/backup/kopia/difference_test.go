package kopia

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/agent/backup"
)

// changeRandomly writes, touches and removes some files, so that some become folders and the reverse.
func changeRandomly(t *testing.T, r *rand.Rand, dir string, count int) {
	isFolder := func(path string) bool {
		info, err := os.Stat(path)
		return err == nil && info.IsDir()
	}

	for range count {
		at := dir
		for range 1 + r.IntN(3) {
			if !isFolder(at) {
				noError(t, os.RemoveAll(at))
			}

			noError(t, os.MkdirAll(at, 0o700))
			at = filepath.Join(at, []string{"a", "a.b", "a-", "B", "ä"}[r.IntN(5)])
		}

		if isFolder(at) && r.IntN(3) > 0 {
			continue
		}

		noError(t, os.RemoveAll(at))
		if r.IntN(4) > 0 {
			noError(t, os.WriteFile(at, []byte(strings.Repeat("x", r.IntN(3))), 0o600))
		}
	}
}

var diffLines = map[*regexp.Regexp][]string{
	regexp.MustCompile(`^Only in old(.*): (.*)$`):       {"deleted $1/$2"},
	regexp.MustCompile(`^Only in new(.*): (.*)$`):       {"new $1/$2"},
	regexp.MustCompile(`^Files old(\S*) and .*$`):       {"changed $1"},
	regexp.MustCompile(`^File old(\S*) is .* while .*`): {"deleted $1", "new $1"},
}

// changesByDiff returns what diff finds between the folders old and new.
func changesByDiff(t *testing.T, dir string) (all []string) {
	cmd := exec.CommandContext(t.Context(), "diff", "-rq", "old", "new")
	cmd.Dir, cmd.Env = dir, []string{"LC_ALL=C.UTF-8"}
	out, _ := cmd.Output() // it exits with 1 if they differ

	for line := range strings.SplitSeq(string(out), "\n") {
		for pattern, changes := range diffLines {
			for _, change := range changes {
				if pattern.MatchString(line) {
					all = append(all, pattern.ReplaceAllString(line, change))
				}
			}
		}
	}

	return all
}

func TestCompareAgreesWithDiff(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		source, restored := t.TempDir(), t.TempDir()

		var ids []backup.SnapshotID
		for i, name := range []string{"old", "new"} {
			changeRandomly(t, r, source, 60-40*i)
			ids = append(ids, w.backup(source).ID)
			noError(t, os.Rename(w.restore(ids[i]), filepath.Join(restored, name)))
		}

		var got []string
		noError(t, w.engine.Compare(t.Context(), w.repo, ids[0], ids[1], "/", func(c backup.Change) {
			got = append(got, fmt.Sprint(c.Kind, " ", c.Path))
		}))

		want := changesByDiff(t, restored)
		slices.Sort(got)
		slices.Sort(want)

		if len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("seed %d: got\n%q\nwant some changes:\n%q", seed, got, want)
		}
	}
}

// changes describes a comparison by the original paths below a folder.
func (w *testEnv) changes(older, newer backup.SnapshotID, at, below string) string {
	w.t.Helper()

	var all []string
	noError(w.t, w.engine.Compare(w.t.Context(), w.repo, older, newer, at, func(c backup.Change) {
		in := newer
		if c.Kind == backup.DeletedEntry {
			in = older
		}

		origins, err := w.engine.Origins(w.t.Context(), w.repo, in, c.Path)
		noError(w.t, err)
		wantEqual(w.t, "origin", c.Origin, origins.Of(c.Path))

		name := strings.TrimPrefix(c.Origin.Original, below)
		all = append(all, strings.TrimSpace(fmt.Sprint(c.Kind, " ", name, " ", c.Link)))
	}))

	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestFilesAreKnownByTheirOriginalPaths(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"a/same": "", "a/sub/edit": "1", "a/gone": "", "b/a/f": "", "b/g": ""})
	store := func(names string) backup.SnapshotID {
		var paths []string
		for name := range strings.FieldsSeq(names) {
			paths = append(paths, filepath.Join(dir, name))
		}
		return w.backup(paths...).ID
	}

	before := map[string]backup.SnapshotID{}
	for _, names := range []string{"a", "a b", "a/sub", "a/sub/edit"} {
		before[names] = store(names)
	}

	shellIn(t, dir, "echo 22 >a/sub/edit; rm a/gone; ln -s same a/link")

	const edit, inA = "changed /a/sub/edit", "changed /a/sub/edit, deleted /a/gone, new /a/link same"
	for _, c := range []struct{ older, newer, at, want string }{
		{"a", "a", "/", inA},
		{"a", "a b", "/", inA + ", new /b"},
		{"a", "a b", "/a", inA},
		{"a", "a b", "/sub", edit},
		{"a", "a b", dir + "/a/sub", edit},
		{"a", "a b", "/b", "new /b/a, new /b/g"},
		{"a", ".", "/", inA + ", new /b"},
		{"a b", "a", "/", edit + ", deleted /a/gone, deleted /b, new /a/link same"},
		{"a b", "a b/a", "/", edit + ", deleted /a/gone, deleted /b/g, new /a/link same"},
		{"a/sub", ".", "/", edit + ", new /a/link same, new /a/same, new /b"},
		{"a/sub/edit", "a/sub", "/", edit},
		{"a/sub", "b/a", "/", "deleted /a/sub/edit, new /b/a/f"},
	} {
		wantEqual(t, fmt.Sprint(c), w.changes(before[c.older], store(c.newer), c.at, dir), c.want)
	}

	ids := []backup.SnapshotID{store("a b"), before["a"]}
	found, err := w.engine.Find(t.Context(), w.repo, backup.Query{Snapshots: ids, Name: "same"})
	noError(t, err)
	wantEqual(t, "files found", len(found.Found), 1)

	for _, at := range []string{"/a/sub/edit", "/sub/edit", dir + "/a/sub/edit"} {
		versions, err := w.engine.History(t.Context(), w.repo, ids, at)
		noError(t, err)
		wantEqual(t, "versions of "+at, len(versions), 2)

		for _, v := range versions {
			_, err := w.engine.Origins(t.Context(), w.repo, v.Snapshots[0], v.Path)
			noError(t, err)
		}
	}
}
