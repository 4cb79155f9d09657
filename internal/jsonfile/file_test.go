package jsonfile

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

type peer struct{ ID, Address string }

type content struct {
	Name  string `json:"name"`
	Gone  string `json:"gone,omitempty"`
	Size  uint64 `json:"size"`
	Inner struct {
		Port int `json:"port"`
	} `json:"inner"`
	Peers []peer   `json:"peers,omitempty"`
	Keys  [][]byte `json:"keys,omitempty"`
}

func TestKeysOfNewerVersionsSurvive(t *testing.T) {
	f := File[content]{filepath.Join(t.TempDir(), "x.json"), 0o600, 3}
	if _, err := f.Read(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a file: %v", err)
	}

	put(t, f.Path, `{"format": 2, "name": "a", "gone": "x", "size": 18446744073709551615, "new": {"deep": [1.50]},
		"inner": {"port": 1, "host": "h"}, "keys": ["AA==", "BB=="],
		"peers": [{"ID": "1", "Address": "old", "Site": "s"}, {"ID": "2", "Address": "b", "Site": "t"}]}`)
	v, err := f.Read()
	if err != nil || v.Size != 1<<64-1 {
		t.Fatalf("%+v, %v", v, err)
	}

	v.Name = "b"
	v.Gone = ""
	v.Inner.Port = 2
	v.Peers = []peer{{"3", "c"}, {"1", "new"}}

	v.Keys = v.Keys[:1]
	if err := f.Write(v); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(f.Path)
	if err != nil {
		t.Fatal(err)
	}

	var got, want any
	if err := errors.Join(
		json.Unmarshal(data, &got),
		json.Unmarshal([]byte(`{"format": 3, "name": "b", "size": 18446744073709551615,
		"new": {"deep": [1.5]}, "inner": {"port": 2, "host": "h"}, "keys": ["AA=="],
		"peers": [{"ID": "3", "Address": "c"}, {"ID": "1", "Address": "new", "Site": "s"}]}`), &want),
	); err != nil {
		t.Fatal(err)
	}

	if !reflect.DeepEqual(got, want) {
		t.Errorf("the file became\n%s", data)
	}
	if !strings.Contains(string(data), "18446744073709551615") {
		t.Errorf("a large number was rounded:\n%s", data)
	}
}

func TestFilesThatAreRefusedStayAsTheyAre(t *testing.T) {
	f := File[content]{filepath.Join(t.TempDir(), "x.json"), 0o600, 3}
	for text, says := range map[string]string{
		`{"format": 4, "name": "a"}`: "newer version of bcm (it has format 4, " +
			"this version supports up to 3); install that version",
		`{"name": `: "is damaged",
		``:          "is damaged",
		`[]`:        "is damaged",
	} {
		put(t, f.Path, text)
		_, err := f.Read()
		for _, err := range []error{err, f.Write(content{Name: "b"})} {
			if err == nil || !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), f.Path) {
				t.Errorf("%q: %v", text, err)
			}
			if newer := strings.Contains(says, "newer"); errors.Is(err, ErrNewer) != newer {
				t.Errorf("%q: %v", text, err)
			}
		}

		data, err := os.ReadFile(f.Path)
		if err != nil || string(data) != text {
			t.Errorf("%q became %q, %v", text, data, err)
		}
	}
}

func put(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestCreateKeepsAnExistingFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	if err := Create(path, []byte("first"), 0o600); err != nil {
		t.Fatal(err)
	}

	err := Create(path, []byte("second"), 0o600)
	got, _ := os.ReadFile(path)
	if !errors.Is(err, os.ErrExist) || string(got) != "first" {
		t.Errorf("got %v and %q, want an error and the first text", err, got)
	}
}
