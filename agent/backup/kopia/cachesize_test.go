package kopia

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestMetadataCacheGrowsWithTheIndex(t *testing.T) {
	const dataLimit = 1000

	for _, c := range []struct {
		folder      string
		index, want int64
	}{
		{"indexes", 500, 4000},
		{"indexes", 5000, 20_000},
		{"index-blobs", 5000, 20_000},
		{"contents", 5000, 4000},
	} {
		dir := t.TempDir()
		folder := filepath.Join(dir, c.folder)
		content := make([]byte, c.index)

		err := errors.Join(os.Mkdir(folder, 0o700), os.WriteFile(filepath.Join(folder, "x"), content, 0o600))
		if err != nil {
			t.Fatal(err)
		}

		if got := metadataCacheLimit(dir, dataLimit); got != c.want {
			t.Errorf("with %d bytes in %s: got a limit of %d, want %d", c.index, c.folder, got, c.want)
		}
	}
}
