package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/blob"
)

// If a file system has free bytes but no free inodes, the error says so.
func TestStoreWithoutInodes(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("none", dir, "tmpfs", 0, "size=64m,nr_inodes=300"); err != nil {
		t.Skipf("SKIPPED, not tried without inodes: mounting a tmpfs needs root: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	s := openStore(t, filepath.Join(dir, "store"), Options{})
	mustPut(t, s, "ns", "first", []byte("x"))

	for i := 0; ; i++ {
		is, err := s.Inodes()
		if err != nil || is.Total != 300 {
			t.Fatalf("%+v, %v", is, err)
		}
		if is.Free <= minFreeInodes {
			break
		}
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	err := put(s, "ns", "second", []byte("x"))
	if !errors.Is(err, blob.ErrNoRoom) || !strings.Contains(err.Error(), "free inodes") {
		t.Errorf("without a free inode: %v", err)
	}
	if err := os.Remove(filepath.Join(dir, "0")); err != nil {
		t.Fatal(err)
	}

	mustPut(t, s, "ns", "second", []byte("x"))
}
