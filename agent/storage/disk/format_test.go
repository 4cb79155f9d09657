package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
)

// A power loss can leave an incomplete last line in the ledger.
func TestTruncatedLedger(t *testing.T) {
	for name, tail := range map[string]string{
		"half a name":        "+ns/p0123456789abcdef01",
		"half a namespace":   "+n",
		"a sign":             "-",
		"a removal":          "-ns/p1",
		"zeros":              strings.Repeat("\x00", 200_000),
		"a name and zeros":   "+ns/p01234" + strings.Repeat("\x00", 4096),
		"two lines in one":   "+ns/p0123+ns/p1\n",
		"a line after zeros": strings.Repeat("\x00", 4096) + "+ns/p77\n",
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := openStore(t, dir, Options{})
			mustPut(t, s, "ns", "p1", []byte("data"))
			mustPut(t, s, "ns", "p2", []byte("data"))

			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			f, err := os.OpenFile(filepath.Join(dir, "ledger"), os.O_APPEND|os.O_WRONLY, 0)
			if err != nil {
				t.Fatal(err)
			}

			_, err = f.WriteString(tail)
			if err := errors.Join(err, f.Close(), os.Remove(s.path("ns", "p1"))); err != nil {
				t.Fatal(err)
			}

			s = openStore(t, dir, Options{})
			lost := s.Lost("ns")
			if len(lost) != 1 || lost[0] != "p1" {
				t.Errorf("%q are lost, want only p1", lost)
			}

			u, err := s.Usage()
			if err != nil || u.Lost != 1 {
				t.Errorf("usage %+v, %v", u, err)
			}
		})
	}
}

// A store of the first release opens as version 1. That release can also read what this version
// writes: it ignores lines that name no blob, and unknown files.
func TestStoreWithoutVersionIsOpened(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir, Options{})
	mustPut(t, s, "ns", "p1", []byte("data"))

	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	ledger, err := os.ReadFile(filepath.Join(dir, "ledger"))
	if err != nil {
		t.Fatal(err)
	}

	first, rest, _ := strings.Cut(string(ledger), "\n")
	ns, name, _ := strings.Cut(first[1:], "/")
	if first != "#bcm-ledger 1" || backend.CheckNames(ns, name) == nil {
		t.Errorf("the first line of the ledger is %q", first)
	}

	err = errors.Join(
		os.Remove(filepath.Join(dir, "format")),
		os.WriteFile(filepath.Join(dir, "ledger"), []byte(rest), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}

	s = openStore(t, dir, Options{})
	if !bytes.Equal(content(t, s, "ns", "p1"), []byte("data")) || len(s.Lost("ns")) > 0 {
		t.Error("the blob has changed")
	}
	data, err := os.ReadFile(filepath.Join(dir, "format"))
	if err != nil || string(data) != "bcm-storage 1\n" {
		t.Errorf("format %q, %v", data, err)
	}
}

func TestStoreOfNewerVersionIsRefused(t *testing.T) {
	newer := map[string]func(s *Store) error{
		"store": func(s *Store) error {
			return os.WriteFile(filepath.Join(s.dir, "format"), []byte("bcm-storage 2\nmore"), 0o600)
		},
		"ledger": func(s *Store) error {
			return os.WriteFile(s.ledgerPath(), []byte("#bcm-ledger 2\n+ns/p1 and more\n"), 0o600)
		},
		"blob": func(s *Store) error {
			data, err := os.ReadFile(s.path("ns", "p1"))
			if err != nil {
				return err
			}

			data[7] = '2'
			return os.WriteFile(s.path("ns", "p1"), data, 0o600)
		},
	}

	for name, write := range newer {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := openStore(t, dir, Options{})
			mustPut(t, s, "ns", "p1", []byte("data"))
			err := errors.Join(s.Close(), write(s), os.WriteFile(filepath.Join(s.tmpDir(), "put-1"), nil, 0o600))
			if err != nil {
				t.Fatal(err)
			}

			before := all(t, dir)
			_, err = Open(dir, Options{}, hclog.NewNullLogger())
			if !errors.Is(err, errNewerVersion) || !strings.Contains(err.Error(), "newer version of bcm") {
				t.Errorf("the store was opened: %v", err)
			}
			if after := all(t, dir); after != before {
				t.Errorf("changed:\n%s\nwas\n%s", after, before)
			}
		})
	}
}

// all returns the names and contents of all files below a directory.
func all(t *testing.T, dir string) string {
	t.Helper()
	var text strings.Builder
	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		data, err := os.ReadFile(path)
		text.WriteString(path + " " + string(data) + "\n")
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return text.String()
}
