package kopia

import (
	"os"
	"path/filepath"
	"testing"

	"bcm/agent/backup"
)

func TestVerificationReadsItsShareOfOneLargeFile(t *testing.T) {
	t.Parallel()
	const size = 96 << 20
	dir, w := t.TempDir(), newRepository(t, Options{})
	writeRandomFiles(t, dir, 1, size)
	first := w.backup(dir)

	// Two more versions share nearly all chunks, which must not be read again.
	for name := range listTree(t, dir) {
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_APPEND, 0)
		for i := 0; err == nil && i < 2; i++ {
			_, err = f.WriteString("more")
			noError(t, err)
			w.backup(dir)
		}
		_ = f.Close()
	}

	options := backup.VerifyOptions{Percent: 25}
	report, err := w.engine.Verify(t.Context(), w.repo, options, nil)
	if err != nil || report.Files != 3 || report.ReadBytes < size/10 || report.ReadBytes > size*6/10 {
		t.Errorf("got %+v and %v, want about a quarter of %d bytes of three files", report, err, size)
	}

	for _, pack := range w.packs() {
		data, err := os.ReadFile(pack)
		noError(t, err)
		for at := 1 << 20; at < len(data); at += 1 << 20 {
			data[at]++
		}
		noError(t, os.WriteFile(pack, data, 0o600))
	}

	report, err = w.engine.Verify(t.Context(), w.repo, options, nil)
	want(t, "verifying damaged chunks", err, backup.ErrCorrupt)
	if len(report.Damaged) != 3 {
		t.Errorf("got the damaged snapshots %v, want %s and the two later ones", report.Damaged, first.ID)
	}
}
