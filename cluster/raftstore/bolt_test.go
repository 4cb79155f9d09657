package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestDirectoryKeepsItsLogStore(t *testing.T) {
	for first, want := range map[string]string{"": Bolt, Bolt: Bolt, WAL: WAL} {
		cfg := newConfig(t)
		cfg.Log = first
		store := openTestStore(t, cfg)
		storeEntries(t, store, entries(1, 5))
		store.Close()

		cfg.Log = ""
		got := bounds(t, openTestStore(t, cfg))
		m, err := Load(cfg.Dir)
		if m.Log != want || got != [2]uint64{1, 5} {
			t.Errorf("first %q: got %q with the entries %v, %v; want %q with all", first, m.Log, got, err, want)
		}
	}
}

// Wherever the file is damaged, the store says so, or has all that it has confirmed.
func TestDamagedBoltFile(t *testing.T) {
	cfg := newConfig(t)
	cfg.Log = Bolt
	path := filepath.Join(cfg.Dir, voteFile)

	written := entries(1, 300)
	for _, l := range written {
		l.Data = bytes.Repeat(fmt.Append(nil, "command ", l.Index), int(1+l.Index%50*l.Index%37))
	}

	store := openTestStore(t, cfg)
	for batch := range slices.Chunk(written, 13) {
		storeEntries(t, store, batch)
	}
	if err := errors.Join(store.SetUint64([]byte("CurrentTerm"), 7), store.Close()); err != nil {
		t.Fatal(err)
	}

	intact, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	const sector = 512
	refused := 0
	for at := 0; at < len(intact); at += 4 * sector {
		for harm, damaged := range map[string][]byte{
			"cut off": intact[:at],
			"zeroed":  slices.Concat(intact[:at], make([]byte, sector), intact[at+sector:]),
			"garbled": slices.Concat(intact[:at], bytes.Repeat([]byte{0xa7}, sector), intact[at+sector:]),
		} {
			if err := os.WriteFile(path, damaged, 0o600); err != nil {
				t.Fatal(err)
			}

			err := readBack(cfg, written)
			if errors.Is(err, ErrDamaged) {
				refused++
			} else if err != nil {
				t.Errorf("%s at %d: %v", harm, at, err)
			}
		}
	}

	flipped := bytes.ReplaceAll(intact, []byte("CurrentTerm"), []byte("CurrentTerl"))
	if err := errors.Join(os.WriteFile(path, flipped, 0o600), readBack(cfg, written)); !errors.Is(err, ErrDamaged) {
		t.Errorf("a flipped bit in a key: got %v, want damage", err)
	}

	if refused < 100 {
		t.Errorf("only %d kinds of damage were noticed", refused)
	}
}

// After a crash, the high-water mark lags behind. A wrong count in a page must not hide the entries after it.
func TestBoltPageWithAWrongCount(t *testing.T) {
	cfg := newConfig(t)
	cfg.Log = Bolt
	path := filepath.Join(cfg.Dir, voteFile)

	written := entries(1, 300)
	store := openTestStore(t, cfg)
	for batch := range slices.Chunk(written, 13) {
		storeEntries(t, store, batch)
	}

	err := errors.Join(store.SetUint64([]byte("CurrentTerm"), 7), store.SetUint64([]byte(highWaterKey), 1))
	crashed, errRead := os.ReadFile(path)
	if err := errors.Join(err, errRead, store.Close()); err != nil {
		t.Fatal(err)
	}

	const countOffset = 10
	for at := 2*os.Getpagesize() + countOffset; at < len(crashed); at += os.Getpagesize() {
		damaged := slices.Clone(crashed)
		damaged[at]--

		err := errors.Join(os.WriteFile(path, damaged, 0o600), readBack(cfg, written))
		if err != nil && !errors.Is(err, ErrDamaged) {
			t.Errorf("at %d: %v", at, err)
		}
	}
}

// readBack returns an error unless a store has some entries and the term 7.
func readBack(cfg Config, written []*raft.Log) error {
	store, err := Open(cfg, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	defer store.Close()

	for _, want := range written {
		var got raft.Log
		if err := store.GetLog(want.Index, &got); err != nil {
			return err
		}
		if !bytes.Equal(got.Data, want.Data) {
			return fmt.Errorf("entry %d is %q", want.Index, got.Data)
		}
	}

	if term, err := store.GetUint64([]byte("CurrentTerm")); term != 7 {
		return errors.Join(fmt.Errorf("the term is %d", term), err)
	}

	return nil
}

func TestBoltFileShrinksAtTheStart(t *testing.T) {
	cfg := newConfig(t)
	cfg.Log = Bolt

	written := entries(1, 140)
	for _, l := range written {
		l.Data = bytes.Repeat([]byte{byte(l.Index)}, 2<<20)
	}

	store := openTestStore(t, cfg)
	for batch := range slices.Chunk(written, 10) {
		storeEntries(t, store, batch)
	}

	writeSnapshot(t, cfg, 138)
	if err := errors.Join(store.DeleteRange(1, 138), store.SetUint64([]byte("CurrentTerm"), 7)); err != nil {
		t.Fatal(err)
	}
	store.Close()

	if err := readBack(cfg, written[138:]); err != nil {
		t.Error(err)
	}
	info, err := os.Stat(filepath.Join(cfg.Dir, voteFile))
	if err != nil || info.Size() > 32<<20 {
		t.Errorf("got %+v and %v, want a small file", info, err)
	}
}
