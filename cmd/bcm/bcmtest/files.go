package bcmtest

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// Check ends the test if there is an error.
func Check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// WriteFile writes a file and creates the directories above it. It returns its path.
func WriteFile(t *testing.T, path, text string) string {
	t.Helper()
	Check(t, os.MkdirAll(filepath.Dir(path), 0o700))
	Check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// Contents returns the contents of all files in a directory, to detect changes.
func Contents(t *testing.T, dir string) string {
	t.Helper()
	var b bytes.Buffer
	Check(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == "lock" {
			return err
		}

		data, err := os.ReadFile(path)
		b.WriteString(path + "\n" + string(data) + "\n")
		return err
	}))

	return b.String()
}
