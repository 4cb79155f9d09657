package source

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"bcm/fsm"
)

func TestOldLookupsAreRepeated(t *testing.T) {
	dir := t.TempDir()
	first, second := filepath.Join(dir, "first"), filepath.Join(dir, "second")
	if err := errors.Join(os.WriteFile(first, nil, 0o600), os.WriteFile(second, nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	src, err := openPaths(fsm.Source{Paths: []string{dir}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer src.Close()

	src.sourcePaths[0].remote = true
	root, err := src.root()
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()

	if err := root.(*dirNode).open(); err != nil {
		t.Fatal(err)
	}

	it := newDirIterator(root.(*dirNode), []string{"first", "second"}, nil)
	defer it.Close()

	if _, err := it.Next(t.Context()); err != nil {
		t.Fatal(err)
	}

	it.running.Wait()
	it.ahead[0].ended = it.ahead[0].ended.Add(-2 * maxLookupAge)
	if err := errors.Join(os.Remove(second), os.Mkdir(second, 0o700)); err != nil {
		t.Fatal(err)
	}

	got, err := it.Next(t.Context())
	if err != nil || !got.IsDir() {
		t.Errorf("got %+v and %v, want the directory that has replaced the file", got, err)
	}
}
