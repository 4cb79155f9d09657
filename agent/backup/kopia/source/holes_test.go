package source

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
)

// A range that the file system calls a hole is read where such reports can be wrong.
func TestFalseHoles(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "image"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	if _, err := file.WriteAt([]byte{1}, 2*minHoleSize-1); err != nil {
		t.Fatal(err)
	}

	r := &reader{Options: Options{
		Meter:    backup.NewMeter("", nil),
		Stopping: func() bool { return false },
		TestHook: func() {},
	}}

	for name, c := range map[string]struct {
		fileSystem uint32
		age        time.Duration
		from       int64
		want       error
	}{
		"ZFS, zeros": {zfsMagic, 0, 0, nil},
		"ZFS, data":  {zfsMagic, time.Hour, minHoleSize, errFalseHole},
		"NFS, new":   {unix.NFS_SUPER_MAGIC, time.Second, minHoleSize, errFalseHole},
		"NFS, old":   {unix.NFS_SUPER_MAGIC, time.Hour, minHoleSize, nil},
		"ext4":       {unix.EXT4_SUPER_MAGIC, 0, minHoleSize, nil},
	} {
		got := r.skipHole(t.Context(), int(file.Fd()), c.from, minHoleSize, trustsHoles(c.fileSystem, c.age))
		if !errors.Is(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
