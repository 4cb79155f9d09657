package testenv

import (
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

var goRoot = sync.OnceValues(func() ([]byte, error) { return exec.Command("go", "env", "GOROOT").Output() })

// GoSource returns the folder of Go's standard library, which has real files of many kinds.
func GoSource(t testing.TB) string {
	t.Helper()

	root, err := goRoot()
	if err != nil {
		t.Fatal(err)
	}

	return filepath.Join(strings.TrimSpace(string(root)), "src")
}
