package kopia

import (
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"bcm/agent/backup"
)

func TestMixedDirectoriesAreDownloadedOnce(t *testing.T) {
	t.Parallel()

	const files, size, dirs = 512, 32 << 10, 16

	flat, spread := t.TempDir(), t.TempDir()
	random := rand.NewChaCha8([32]byte{1})
	content := make([]byte, size)
	for i := range files {
		_, _ = random.Read(content) // never fails
		writeFiles(t, flat, map[string]string{fmt.Sprintf("f%03d", i): string(content)})
		writeFiles(t, spread, map[string]string{fmt.Sprintf("d%02d/f%03d", i%dirs, i): string(content)})
	}

	// The first backup stores the data, so each pack has files of all directories of the second.
	w := newRepository(t, Options{PackCacheMiB: 6})
	w.backup(flat)
	id := w.backup(spread).ID

	for name, read := range map[string]func(){
		"restore": func() { assertSameTree(t, spread, w.restore(id)) },
		"archive": func() {
			err := w.engine.Walk(t.Context(), w.repo, id, "/",
				func(_ string, _ backup.Entry, open func() (io.ReadCloser, error)) error {
					content, _ := open()
					_, err := io.Copy(io.Discard, content)
					return err
				})
			want(t, "walk", err, nil)
		},
		"verify": func() {
			_, err := w.engine.Verify(t.Context(), w.repo,
				backup.VerifyOptions{Snapshots: []backup.SnapshotID{id}, Percent: 100}, nil)
			want(t, "verify", err, nil)
		},
	} {
		before := w.Server.Traffic().Out.Load()
		read()

		const limit = files * size * 13 / 10
		if got := w.Server.Traffic().Out.Load() - before; got > limit {
			t.Errorf("%s: downloaded %d bytes for %d, want at most %d", name, got, files*size, limit)
		}
	}
}
