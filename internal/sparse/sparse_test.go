package sparse

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestZerosBecomeHoles(t *testing.T) {
	zeros := make([]byte, 4<<20)
	want := slices.Concat(zeros, []byte("data"), zeros[4:])

	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	var st unix.Stat_t
	w := Writer{File: Descriptor(f.Fd())}
	_, err = w.Write(want)
	if err := errors.Join(err, w.Finish(), unix.Fstat(int(f.Fd()), &st)); err != nil {
		t.Fatal(err)
	}

	got, _ := os.ReadFile(f.Name())
	if !bytes.Equal(got, want) {
		t.Errorf("got %d other bytes, want the %d that were written", len(got), len(want))
	}
	if used := st.Blocks * 512; used > 1<<20 {
		t.Errorf("got %d bytes on the disk, want at most 1 MiB", used)
	}
}
