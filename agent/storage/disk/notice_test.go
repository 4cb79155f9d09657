package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"bcm/agent/storage/blob"
)

// damages are the ways in which the file of a blob goes wrong.
var damages = map[string]func(path string) error{
	"missing": os.Remove,
	"empty":   func(path string) error { return os.Truncate(path, 0) },
	"changed": func(path string) error {
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}

		data[len(data)-1] ^= 1
		return os.WriteFile(path, data, 0o600)
	},
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func reopen(t *testing.T, s *Store) *Store {
	t.Helper()
	must(t, s.Close())

	return openStore(t, s.dir, s.opt)
}

func listed(t *testing.T, s *Store, name string) bool {
	t.Helper()
	all, err := s.List("ns", "", time.Time{})
	must(t, err)

	return slices.ContainsFunc(all, func(info blob.Info) bool { return info.Name == name })
}

func TestKeyNameIsNeverGivenToOtherContent(t *testing.T) {
	afterwards := map[string]func(t *testing.T, s *Store) *Store{
		"at once":   func(_ *testing.T, s *Store) *Store { return s },
		"restarted": func(t *testing.T, s *Store) *Store { return reopen(t, reopen(t, s)) },
		"deleted": func(t *testing.T, s *Store) *Store {
			must(t, s.Delete("ns", blob.KeyName, true))
			return reopen(t, s)
		},
	}

	for damage, do := range damages {
		for when, then := range afterwards {
			t.Run(damage+", "+when, func(t *testing.T) {
				s := openStore(t, t.TempDir(), Options{})
				mustPut(t, s, "ns", blob.KeyName, []byte("the key"))
				must(t, do(s.path("ns", blob.KeyName)))
				s = then(t, s)

				copied := offer("ns", blob.KeyName, []byte("another"))
				copied.Created = time.Now()
				_, errCopy := s.Put(copied, bytes.NewReader([]byte("another")))
				errPut := put(s, "ns", blob.KeyName, []byte("another"))
				if !errors.Is(errPut, blob.ErrForbidden) || !errors.Is(errCopy, blob.ErrForbidden) {
					t.Fatalf("another key: %v; by a copy: %v", errPut, errCopy)
				}

				mustPut(t, s, "ns", blob.KeyName, []byte("the key"))
				got := content(t, s, "ns", blob.KeyName)
				if string(got) != "the key" || len(s.Lost("ns")) > 0 {
					t.Errorf("the key is %q, and %q are lost", got, s.Lost("ns"))
				}
			})
		}
	}
}

// Earlier versions recorded only the name of a key.
func TestKeyThatAnEarlierVersionLost(t *testing.T) {
	for _, inTrash := range []bool{false, true} {
		s := openStore(t, t.TempDir(), Options{KeepDeleted: time.Hour, MinAge: time.Nanosecond})
		mustPut(t, s, "ns", blob.KeyName, []byte("the key"))
		ledger := "+ns/" + blob.KeyName + "\n"
		if inTrash {
			ledger = ""
			must(t, s.Delete("ns", blob.KeyName, false))
		} else {
			must(t, os.Remove(s.path("ns", blob.KeyName)))
		}

		must(t, os.WriteFile(s.ledgerPath(), []byte(ledger), 0o600))
		s = reopen(t, s)
		if err := put(s, "ns", blob.KeyName, []byte("another")); !errors.Is(err, blob.ErrForbidden) {
			t.Errorf("in the trash: %t: another key: %v", inTrash, err)
		}

		copied := offer("ns", blob.KeyName, []byte("the key"))
		copied.Created = time.Now()
		_, err := s.Put(copied, bytes.NewReader([]byte("the key")))
		must(t, err)
	}
}

func TestReaderNoticesDamage(t *testing.T) {
	for damage, do := range damages {
		s := openStore(t, t.TempDir(), Options{})
		mustPut(t, s, "ns", "p1", []byte("data"))
		must(t, do(s.path("ns", "p1")))

		r, err := s.Get("ns", "p1")
		if err == nil {
			_, err = io.ReadAll(r)
			must(t, r.Close())
		}
		if err == nil || len(s.Lost("ns")) != 1 || listed(t, reopen(t, s), "p1") {
			t.Errorf("%s: read with error %v; lost: %q", damage, err, s.Lost("ns"))
		}
	}
}

func TestListingReadsWhatBackupsDoNot(t *testing.T) {
	for _, name := range []string{blob.KeyName, blob.DescriptionPrefix + "1", "xn0", "q1"} {
		s := openStore(t, t.TempDir(), Options{})
		mustPut(t, s, "ns", name, []byte("data"))
		must(t, damages["changed"](s.path("ns", name)))

		if listed(t, s, name) {
			t.Errorf("%s is listed after it was changed, want it lost", name)
		}
	}
}

func TestListingFollowsTheFiles(t *testing.T) {
	for _, count := range []int{1, maxSizeChecks + 2} {
		s := openStore(t, t.TempDir(), Options{})
		for i, n := 0, 0; n < count; i++ {
			if name := fmt.Sprint("p", i); s.shard("ns", name) == s.shard("ns", "p0") {
				mustPut(t, s, "ns", name, []byte("data"))
				n++
			}
		}

		path, away := s.path("ns", "p0"), t.TempDir()+"/p0"
		must(t, os.Rename(path, away))
		if listed(t, s, "p0") || !slices.Equal(s.Lost("ns"), []string{"p0"}) {
			t.Errorf("%d files: a blob without a file is listed; lost: %q", count, s.Lost("ns"))
		}

		must(t, os.Rename(away, path))
		if !listed(t, s, "p0") || len(s.Lost("ns")) > 0 {
			t.Errorf("%d files: a file that is back is not listed; lost: %q", count, s.Lost("ns"))
		}

		must(t, os.Truncate(path, 0))
		if count == 1 && listed(t, s, "p0") {
			t.Error("an empty file is listed")
		}
	}
}
