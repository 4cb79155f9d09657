package filename

import (
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"
)

func TestGlob(t *testing.T) {
	dir := t.TempDir() + "/disk[1]"
	if err := errors.Join(os.MkdirAll(dir+"/ab/x.kit", 0o700), os.WriteFile(dir+"/cd", nil, 0o600),
		os.Symlink("unreadable", dir+"/unreadable"), os.Symlink("disk", dir+"/without-disk")); err != nil {
		t.Fatal(err)
	}

	got, err := Glob(dir, "??/*.kit")
	if err != nil || !slices.Equal(got, []string{dir + "/ab/x.kit"}) {
		t.Errorf("got %q, %v", got, err)
	}

	got, err = Glob(dir+"/missing/too", "*")
	if err != nil || got != nil {
		t.Errorf("a missing folder: got %q, %v", got, err)
	}
	if got, err := Glob(dir+"/without-disk/blobs", "*"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a link to an unmounted disk: got %q, %v", got, err)
	}
	if got, err := Glob(dir, "*/*.kit"); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("an unreadable folder: got %q, %v", got, err)
	}
}
