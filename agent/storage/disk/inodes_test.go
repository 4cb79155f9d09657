package disk

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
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
		if is.Free <= fsm.ReservedInodes {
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

func TestSpareFilesGiveInodesForADeletion(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("none", dir, "tmpfs", 0, "size=1g,nr_inodes=300"); err != nil {
		t.Skipf("SKIPPED, not tried without inodes: mounting a tmpfs needs root: %v", err)
	}
	t.Cleanup(func() { noError(t, unix.Unmount(dir, unix.MNT_DETACH)) })

	s := openStore(t, filepath.Join(dir, "storage"), Options{Spare: maxSpare})
	s.tendSpare()
	for i := 0; os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), nil, 0o600) == nil; i++ {
	}

	index := backend.Upload{Namespace: "ns", Name: "xn0", Sum: sha256.Sum256(nil)}
	index.Purpose = blob.Deleting
	_, err := s.Put(index, strings.NewReader(""))
	noError(t, err)

	s.tendSpare()
	wantEqual(t, "the spare files take the inodes back", s.freeInodes() < workingInodes, false)
}
