package disk_test

import (
	"bytes"
	"crypto/sha256"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
)

func TestOpenFile(t *testing.T) {
	dir := t.TempDir()
	store, err := disk.Open(dir, disk.Options{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	data := []byte("the content")
	_, err = store.Put(backend.Upload{
		Namespace: "ns",
		Name:      "b1",
		Size:      int64(len(data)),
		Sum:       sha256.Sum256(data),
	}, bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}

	paths, err := filepath.Glob(filepath.Join(dir, "blobs/ns/??/b1"))
	if err != nil || len(paths) != 1 {
		t.Fatalf("%q, %v", paths, err)
	}

	read := func(path string) string {
		t.Helper()
		r, err := disk.OpenFile(path)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()

		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}

		return string(data)
	}
	if got := read(paths[0]); got != "the content" {
		t.Errorf("the blob is %q", got)
	}

	for _, content := range []string{"", "short", "any other file"} {
		path := filepath.Join(t.TempDir(), "other")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := read(path); got != content {
			t.Errorf("%q is read as %q", content, got)
		}
	}

	if err := os.Truncate(paths[0], 70); err != nil {
		t.Fatal(err)
	}
	if _, err := disk.OpenFile(paths[0]); err == nil {
		t.Error("a truncated blob was opened")
	}
}
