package kopia

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
	"bcm/internal/test/testenv/slowfs"
)

func TestEachPathIsWatched(t *testing.T) {
	t.Parallel()
	server := slowfs.StartForTest(t, 0)
	server.MountForTest(t, t.TempDir(), slowfs.Options{}) // skips the test without the right to mount

	top := t.TempDir()
	at := func(rel string) string { return filepath.Join(top, rel) }
	writeFiles(t, top, map[string]string{"a/x": "1", "a/below/hidden": "1", "b/hidden": "1"})
	writeFiles(t, top, map[string]string{"c/x.log": "1", "file": "123"})

	export := gridOfFiles(t, 2, 6)
	var mounts []*slowfs.Mount
	for _, point := range []string{"a/below", "b"} {
		m, err := server.Mount(export, at(point), slowfs.Options{})
		noError(t, err)
		mounts = append(mounts, m)
	}

	w := newRepository(t, Options{})
	source := fsm.Source{Paths: []string{at("a"), at("b"), at("c"), at("file")}}
	measure := func() *fsm.Sizes {
		snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
		noError(t, err)
		return snap.Sizes
	}

	first := measure()
	expect := func(when string, want ...string) {
		t.Helper()
		var got []string
		for _, text := range measure().Anomalies(first) {
			path, _, _ := strings.Cut(strings.TrimPrefix(text, top+"/"), ":")
			got = append(got, path)
		}

		if !slices.Equal(got, want) {
			t.Errorf("%s: got the suspicious paths %q, want %q", when, got, want)
		}
	}

	expect("nothing has changed")
	source.Exclude = []string{"*.log", "below"}
	expect("the files are excluded")

	noError(t, os.Remove(at("c/x.log")))
	expect("a path is empty despite new excludes", "c")

	source.Exclude = nil
	noError(t, os.Remove(at("file")))
	noError(t, mounts[0].Unmount())
	noError(t, mounts[1].Unmount())
	expect("all are lost", "a", "b", "c", "file", "a/below")

	source.Paths = []string{at("b")}
	expect("paths are removed", "b")
}
