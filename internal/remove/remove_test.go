package remove_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"bcm/internal/remove"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func create(path string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600))
}

func wantExists(t *testing.T, want bool, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if _, err := os.Lstat(path); (err == nil) != want {
			t.Errorf("%s exists: got %v, want %v", path, !want, want)
		}
	}
}

func TestLinksAreNotFollowed(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, create("disk/file"), create("tree/a/b"), os.Symlink("../disk", "tree/link"), os.Symlink("disk", "link"))
	must(t, remove.Tree("tree"), remove.Tree("link/"), remove.Tree("missing/too"))
	if remove.Tree("") == nil {
		t.Error("an empty path is accepted")
	}

	wantExists(t, true, "disk/file")
	wantExists(t, false, "tree", "link")
}

func TestMountsStay(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, create("disk/file"), create("tree/a"), create("tree/mount/hidden"), create("tree/z"))
	if err := syscall.Mount("disk", "tree/mount", "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("can't mount: %v", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount("tree/mount", 0)) })

	root, err := os.OpenRoot(".")
	must(t, err)
	for _, err := range []error{remove.Tree("tree/mount"), remove.Tree("tree"), remove.TreeIn(root, "tree/mount")} {
		if !errors.Is(err, syscall.EBUSY) {
			t.Errorf("got %v, want EBUSY", err)
		}
	}

	must(t, root.Close())
	wantExists(t, true, "tree/mount/file")
	wantExists(t, false, "tree/a", "tree/z")
}

func TestClosedFoldersWithoutRoot(t *testing.T) {
	t.Chdir(t.TempDir())
	if os.Geteuid() == 0 {
		must(t, os.Chmod(".", 0o777), syscall.Seteuid(65533))
		t.Cleanup(func() { must(t, syscall.Seteuid(0)) })
	}

	must(t, create("tree/a/b/c"), os.Chmod("tree/a/b", 0o500), os.Chmod("tree/a", 0), remove.Tree("tree"))
	wantExists(t, false, "tree")
}

func TestLeftoversOnLinkedDisk(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, create("disk/put-1/a"), create("disk/put-2"), create("disk/put-aside"), os.Symlink("disk", "tmp"))

	n, err := remove.Leftovers("tmp", regexp.MustCompile(`^put-\d+$`))
	if n != 2 || err != nil {
		t.Errorf("got %d, %v; want 2", n, err)
	}
	wantExists(t, true, "tmp/put-aside")
	wantExists(t, false, "tmp/put-1", "tmp/put-2")
}
