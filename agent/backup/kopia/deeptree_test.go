package kopia

import (
	"os"
	"strings"
	"testing"

	"bcm/agent/backup"
)

// writeDeepTree creates folders of one name inside each other, each with a file. It returns the deepest file.
func writeDeepTree(t *testing.T, dir, name string, depth int) string {
	root, err := os.OpenRoot(dir)
	noError(t, err)

	for range depth {
		noError(t, root.Mkdir(name, 0o755))
		below, err := root.OpenRoot(name)
		noError(t, err, root.Close())
		noError(t, below.WriteFile("file", []byte("deep"), 0o644))
		root = below
	}

	noError(t, root.Close())

	return strings.Repeat(name+"/", depth) + "file"
}

func TestRestoreOfPathsBeyondTheKernelsLimit(t *testing.T) {
	t.Parallel()

	w, source := newRepository(t, Options{}), t.TempDir()
	deepest := writeDeepTree(t, source, strings.Repeat("n", 255), 40)
	id := w.backup(source).ID
	restored := w.restore(id)

	root, err := os.OpenRoot(restored)
	noError(t, err)
	defer root.Close()

	content, err := root.ReadFile(deepest)
	noError(t, err)
	wantEqual(t, "the deepest file", string(content), "deep")

	_, err = w.engine.Restore(t.Context(), w.repo, id, "/", backup.Target{Dir: restored}, nil)
	noError(t, err)
}
