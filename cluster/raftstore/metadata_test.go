package raftstore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/internal/jsonfile"
)

func TestMetadata(t *testing.T) {
	dir := t.TempDir()
	if _, err := Load(dir); !errors.Is(err, ErrNoMember) {
		t.Errorf("an empty directory: %v", err)
	}
	if err := Create(dir, Metadata{Cluster: "c", ID: "i"}); err == nil {
		t.Error("a member without a name was created")
	}

	want := Metadata{Cluster: "c", ID: "i", Name: "n"}
	if err := Create(dir, want); err != nil {
		t.Fatal(err)
	}
	if err := Create(dir, want); !errors.Is(err, fs.ErrExist) {
		t.Errorf("created twice: %v", err)
	}

	want.Format = firstFormat
	got, err := Load(dir)
	if err != nil || got != want {
		t.Errorf("loaded %+v, %v", got, err)
	}

	left, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(left) != 1 {
		t.Errorf("files left: %v, %v", left, err)
	}

	for text, want := range map[string]error{
		`{"format":99,"cluster":"c","id":"i","name":"n"}`: jsonfile.ErrNewer,
		`{"format":1}`: ErrDamaged,
		`{`:            ErrDamaged,
		``:             ErrDamaged,
	} {
		if err := os.WriteFile(filepath.Join(dir, metadataFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(dir); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", text, err, want)
		}
	}
}

// A member that rewrites its metadata keeps the keys that a newer version has added.
func TestMetadataKeepsUnknownKeys(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, metadataFile)
	err := os.WriteFile(path, []byte(`{"format":1,"cluster":"c","id":"i","name":"n","later":"kept"}`), 0o600)
	if err != nil {
		t.Fatal(err)
	}

	m, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	m.Log = WAL
	if err := m.Save(dir); err != nil {
		t.Fatal(err)
	}

	data, err := os.ReadFile(path)
	if err != nil ||
		!strings.Contains(string(data), `"later": "kept"`) ||
		!strings.Contains(string(data), string(WAL)) {
		t.Errorf("it became %s, %v", data, err)
	}
}
