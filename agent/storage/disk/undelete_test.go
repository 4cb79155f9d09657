package disk

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// fill makes a store refuse each ordinary upload.
func fill(t *testing.T, s *Store) *Store {
	s.opt.KeepFree = 1 << 60
	return reopen(t, s)
}

func TestFullDiskUndeletesIntactBlobs(t *testing.T) {
	for name, c := range map[string]struct {
		change func(path string, wanted *blob.Info) error
		want   bool
	}{
		"intact":     {func(string, *blob.Info) error { return nil }, true},
		"damaged":    {func(path string, _ *blob.Info) error { return damages["changed"](path) }, false},
		"missing":    {func(path string, _ *blob.Info) error { return os.Remove(path) }, false},
		"a namesake": {func(_ string, wanted *blob.Info) error { wanted.Size++; return nil }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, t.TempDir(), Options{MinAge: time.Nanosecond, KeepDeleted: time.Hour})
			wanted, err := s.Put(offer("ns", "p1", []byte("data")), bytes.NewReader([]byte("data")))
			noError(t, errors.Join(err, s.Delete("ns", "p1", true)))

			s = fill(t, s)
			old, _ := s.findDeleted("ns", wanted)
			noError(t, c.change(s.trashPath("ns", "p1", old.deletedAt), &wanted))

			found, err := s.Undelete("ns", wanted)
			noError(t, err)
			wantEqual(t, "found", found, c.want)
			wantEqual(t, "deleted bytes are left", s.Stored("ns").Deleted > 0, !c.want)
			wantEqual(t, "listed after a restart", listed(t, reopen(t, s), "p1"), c.want)
		})
	}
}

func TestFullDiskReplacesADamagedBlob(t *testing.T) {
	s := openStore(t, t.TempDir(), Options{})
	mustPut(t, s, "ns", "p1", []byte("data"))
	noError(t, damages["changed"](s.path("ns", "p1")))

	s = fill(t, s)
	_ = scrubAll(t, s) // it reports the damage
	wantLost(t, s, "p1")
	wantEqual(t, "a new blob is refused", errors.Is(put(s, "ns", "p2", []byte("data")), blob.ErrNoRoom), true)

	_, err := s.Put(backend.Upload{Namespace: "ns", Name: "p1", Size: 4}, strings.NewReader("junk"))
	wantEqual(t, "damaged bytes are refused", errors.Is(err, backend.ErrChecksum), true)
	wantEqual(t, "damaged files after that", len(files(t, s.quarantineDir())), 1)

	mustPut(t, s, "ns", "p1", []byte("data"))
	wantEqual(t, "content", string(content(t, s, "ns", "p1")), "data")
	wantEqual(t, "damaged files", len(files(t, s.quarantineDir())), 0)
}
