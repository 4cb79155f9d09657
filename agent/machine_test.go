package agent

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDiskID(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(dir, "link")
	if err := os.Symlink("/proc", link); err != nil {
		t.Fatal(err)
	}

	own, other := DiskID(dir), DiskID(t.TempDir())
	if own == 0 || other != own {
		t.Errorf("got %d and %d for two folders of one file system", own, other)
	}

	got, want := DiskID(link), DiskID("/proc")
	if got != want || got == own {
		t.Errorf("got %d for a link to another file system, want %d", got, want)
	}
	if got := DiskID(filepath.Join(dir, "missing")); got != 0 {
		t.Errorf("got %d for a missing path, want 0", got)
	}
}
