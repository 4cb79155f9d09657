package disk

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"bcm/agent/storage/blob"
)

// startBound does what a node does at its start, and returns the error of the check.
func startBound(t *testing.T, b Binding) error {
	t.Helper()
	if err := b.Check(); err != nil {
		return err
	}

	s := openStore(t, b.Dir, Options{})
	must(t, errors.Join(b.Record(), s.Close()))

	return nil
}

func TestNodeRefusesAnotherDirectoryUntilConfirmed(t *testing.T) {
	forget := func(b *Binding) { must(t, errors.Join(os.Remove(b.nodeFile()), os.Remove(b.storeFile()))) }
	for name, c := range map[string]struct {
		change  func(b *Binding)
		refused bool
	}{
		"the same":      {func(*Binding) {}, false},
		"a mount point": {func(b *Binding) { b.Dir = t.TempDir() }, true},
		"no directory":  {func(b *Binding) { b.Dir += "-typo" }, true},
		"moved": {func(b *Binding) {
			must(t, os.Rename(b.Dir, b.Dir+"-new"))
			b.Dir += "-new"
		}, false},
		"that of another storage": {func(b *Binding) {
			b.Dir = t.TempDir()
			must(t, startBound(t, Binding{Dir: b.Dir, DataDir: t.TempDir()}))
		}, true},
		"a new node with the old disk": {func(b *Binding) { b.DataDir, b.WasStorage = t.TempDir(), false }, false},
		"upgraded":                     {forget, false},
		"upgraded without its disk": {func(b *Binding) {
			forget(b)
			b.Dir = t.TempDir()
		}, true},
	} {
		b := Binding{Dir: filepath.Join(t.TempDir(), "store"), DataDir: t.TempDir()}
		must(t, startBound(t, b))
		b.WasStorage = true
		c.change(&b)

		for range 2 {
			if _, refused := errors.AsType[*WrongDirError](startBound(t, b)); refused != c.refused {
				t.Fatalf("%s: refused: %t", name, refused)
			}
		}

		must(t, os.WriteFile(b.ConfirmFile(), nil, 0o600))
		must(t, errors.Join(startBound(t, b), startBound(t, b)))

		if b.Dir = t.TempDir(); startBound(t, b) == nil {
			t.Errorf("%s: one confirmation counts twice", name)
		}
	}
}

func TestVanishedDiskLosesNoBlobs(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "store")
	s := openStore(t, dir, Options{})
	mustPut(t, s, "ns", "p1", []byte("data"))
	must(t, errors.Join(os.Rename(dir, dir+"-away"), os.Mkdir(dir, 0o700)))

	_, errGet := s.Get("ns", "p1")
	_, errList := s.List("ns", "", time.Time{})
	for i, err := range []error{errGet, errList, put(s, "ns", "p2", nil), s.Delete("ns", "p1", true)} {
		if !errors.Is(err, blob.ErrUnavailable) {
			t.Errorf("call %d: %v", i, err)
		}
	}

	must(t, s.Close())
	written, _ := os.ReadDir(dir)
	if len(written) > 0 || len(s.Lost("ns")) > 0 {
		t.Errorf("written to the mount point: %v; lost: %q", written, s.Lost("ns"))
	}
}
