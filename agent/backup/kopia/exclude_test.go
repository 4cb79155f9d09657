package kopia

import (
	"path/filepath"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

func TestExcludes(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	a := filepath.Join(t.TempDir(), "a")
	b := filepath.Join(t.TempDir(), "b")
	for _, dir := range []string{a, b} {
		writeFiles(t, dir, map[string]string{
			"keep":         "k",
			"x.tmp":        "t",
			"sub/y.tmp":    "t",
			"sub/keep":     "k",
			"cache/f":      "c",
			"sub/cache/f":  "k",
			"only/f":       "o",
			"log/1.log":    "l",
			"log/keep.log": "k",
		})
	}

	rules := []string{"*.tmp", "/cache", a + "/only", "*.log", "!keep.log"}
	for name, c := range map[string]struct {
		paths []string
		want  map[string]string
	}{
		"one path": {
			paths: []string{a},
			want:  map[string]string{"/": "keep log sub", "/sub": "cache keep", "/log": "keep.log"},
		},
		"two paths": {
			paths: []string{a, b},
			want:  map[string]string{"/a": "keep log sub", "/b": "keep log only sub", "/b/sub": "cache keep"},
		},
	} {
		snap, err := w.engine.Backup(
			t.Context(),
			w.repo,
			fsm.Source{Paths: c.paths, Exclude: rules},
			backup.BackupOptions{},
			nil,
		)
		if err != nil {
			t.Fatal(err)
		}

		for path, want := range c.want {
			entries, err := w.engine.Browse(t.Context(), w.repo, snap.ID, path)
			got := names(entries)
			if err != nil || got != want {
				t.Errorf("%s: %s has %q, want %q, %v", name, path, got, want, err)
			}
		}
	}

	_, err := w.engine.Backup(
		t.Context(),
		w.repo,
		fsm.Source{Paths: []string{a, b}, Exclude: []string{"[z-a"}},
		backup.BackupOptions{},
		nil,
	)

	want(t, "an invalid exclude", err, backup.ErrSource)
}

// Excludes may contain brackets as part of a name or as a set of characters.
func TestExcludeBrackets(t *testing.T) {
	t.Parallel()

	checkExcludes(
		t,
		map[string]string{
			"Alt 2/f":   "",
			"Alt [2]/f": "",
			"Cache/f":   "",
			"cache/f":   "",
			"x.o":       "",
			"x.a":       "",
			"x.c":       "",
			"[2024]/f":  "",
			"2/f":       "",
		},
		map[string]string{
			"Alt [2]":  "2 Alt 2 Cache [2024] cache x.a x.c x.o",
			"[Cc]ache": "2 Alt 2 Alt [2] [2024] x.a x.c x.o",
			"*.[oa]":   "2 Alt 2 Alt [2] Cache [2024] cache x.c",
			"/[2024]":  "2 Alt 2 Alt [2] Cache cache x.a x.c x.o",
			"*.[a-b]":  "2 Alt 2 Alt [2] Cache [2024] cache x.c x.o",
		},
	)
}

// Macs store letters such as "ü" as two characters. Excludes match both ways to write them, and
// paths that begin with "./".
func TestExcludeSpellings(t *testing.T) {
	t.Parallel()

	checkExcludes(
		t,
		map[string]string{"Bu\u0308ro": "", "Caf\u00e9": "", "cache/f": "", "sub/cache/f": ""},
		map[string]string{
			"B\u00fcro":   "Caf\u00e9 cache sub",
			"Cafe\u0301":  "Bu\u0308ro cache sub",
			"./cache":     "Bu\u0308ro Caf\u00e9 sub",
			"./sub/cache": "Bu\u0308ro Caf\u00e9 cache sub",
		},
	)
}

// checkExcludes backs up files once with each rule, and compares what is left in their folder.
func checkExcludes(t *testing.T, files, left map[string]string) {
	t.Helper()
	w := newRepository(t, Options{})
	dir := t.TempDir()
	writeFiles(t, dir, files)

	for rule, want := range left {
		snap, err := w.engine.Backup(
			t.Context(),
			w.repo,
			fsm.Source{Paths: []string{dir}, Exclude: []string{rule}},
			backup.BackupOptions{},
			nil,
		)
		if err != nil {
			t.Fatal(err)
		}

		entries, err := w.engine.Browse(t.Context(), w.repo, snap.ID, "/")
		got := names(entries)
		if err != nil || got != want {
			t.Errorf("%s leaves %q, want %q, %v", rule, got, want, err)
		}
	}
}
