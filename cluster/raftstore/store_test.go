package raftstore

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
)

// eachStore runs a test with each log format.
func eachStore(t *testing.T, test func(t *testing.T, cfg Config)) {
	for _, store := range []string{WAL, Bolt} {
		t.Run(store, func(t *testing.T) {
			cfg := newConfig(t)
			cfg.Log = store
			test(t, cfg)
		})
	}
}

func storeEntries(t *testing.T, d *Store, logs []*raft.Log) {
	t.Helper()
	if err := d.cache.StoreLogs(logs); err != nil {
		t.Fatal(err)
	}
}

func bounds(t *testing.T, d *Store) [2]uint64 {
	t.Helper()
	first, err := d.FirstIndex()
	if err != nil {
		t.Fatal(err)
	}

	last, err := d.LastIndex()
	if err != nil {
		t.Fatal(err)
	}

	return [2]uint64{first, last}
}

// A member that was killed while it installed a snapshot has the snapshot and the old log. Only the
// entries that the snapshot replaces are deleted.
func TestOpenDeletesReplacedEntries(t *testing.T) {
	tests := []struct {
		name        string
		from, to    uint64
		index, term uint64 // of the snapshot
		first, last uint64 // of the log afterwards
		next        uint64
	}{
		{"the log ends before the snapshot", 1, 10, 50, 2, 0, 0, 51},
		{"the entry at the snapshot has another term", 1, 10, 5, 2, 0, 0, 6},
		{"the log continues after the snapshot", 1, 10, 5, 1, 1, 10, 11},
		{"the log ends with the snapshot", 1, 10, 10, 1, 1, 10, 11},
		{"the log begins after the snapshot", 6, 10, 5, 1, 6, 10, 11},
	}

	eachStore(t, func(t *testing.T, cfg Config) {
		for _, tt := range tests {
			t.Run(tt.name, func(t *testing.T) {
				cfg := cfg
				cfg.Dir = newConfig(t).Dir
				d := openTestStore(t, cfg)
				storeEntries(t, d, entries(tt.from, tt.to))

				if err := d.Close(); err != nil {
					t.Fatal(err)
				}

				writeSnapshotOfTerm(t, cfg, tt.index, tt.term)
				d = openTestStore(t, cfg)
				if got := bounds(t, d); got != [2]uint64{tt.first, tt.last} {
					t.Errorf("the log contains entries %d to %d, want %d to %d", got[0], got[1], tt.first, tt.last)
				}

				storeEntries(t, d, entries(tt.next, tt.next+1))
			})
		}
	})
}

// The first version of the program left gaps in the logs of raft-boltdb.
func TestGapsBelowTheSnapshot(t *testing.T) {
	cfg := newConfig(t)
	cfg.Log = Bolt
	d := openTestStore(t, cfg)
	storeEntries(t, d, append(entries(1, 10), entries(20, 30)...))

	if err := d.GetLog(15, new(raft.Log)); !errors.Is(err, ErrStorage) {
		t.Errorf("an entry in a gap that no snapshot covers: %v", err)
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}

	writeSnapshot(t, cfg, 25)
	d = openTestStore(t, cfg)
	if got := bounds(t, d); got != [2]uint64{20, 30} {
		t.Errorf("the log contains entries %d to %d, want 20 to 30", got[0], got[1])
	}
	if err := d.GetLog(15, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("an entry in the gap: %v", err)
	}
}

func TestDamagedEntries(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		d := openTestStore(t, cfg)
		for i := range uint64(20) { // in separate writes, since raft-wal itself checks the last one
			l := entries(i+1, i+1)
			if i == 9 {
				l[0].Data = []byte("cli-stop")
			}
			storeEntries(t, d, l)
		}

		if err := d.Close(); err != nil {
			t.Fatal(err)
		}
		if n := replaceOnDisk(t, cfg.Dir, "cli-stop", "clX-stop"); n == 0 {
			t.Fatal("the entry was not found on the disk")
		}

		d = openTestStore(t, cfg)
		if err := d.GetLog(9, new(raft.Log)); err != nil {
			t.Errorf("an undamaged entry: %v", err)
		}

		d.snapshotIndex.Store(10) // as after a snapshot that covers the entry
		if err := d.GetLog(10, new(raft.Log)); err != raft.ErrLogNotFound {
			t.Errorf("a damaged entry that a snapshot covers: %v", err)
		}

		d.snapshotIndex.Store(9)
		err := d.GetLog(10, new(raft.Log))
		if !errors.Is(err, ErrStorage) || !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "entry 10") {
			t.Errorf("a damaged entry: %v", err)
		}
	})
}

// replaceOnDisk replaces a text in all files of the log, and returns how often it was found.
func replaceOnDisk(t *testing.T, dir, from, to string) (found int) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, walDir, "*.wal"))
	if err != nil {
		t.Fatal(err)
	}

	for _, path := range append(files, filepath.Join(dir, voteFile)) {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}

		found += strings.Count(string(data), from)
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(string(data), from, to)), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	return found
}

// Entries from programs without checksums are accepted, and get one here.
func TestEntriesWithoutChecksum(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		d := openTestStore(t, cfg)
		if err := d.logs.StoreLogs(entries(1, 3)); err != nil { // bypasses the guard
			t.Fatal(err)
		}

		storeEntries(t, d, entries(4, 4))
		for i, want := range []int{0, 0, 0, 5} {
			var l raft.Log
			err := d.GetLog(uint64(i+1), &l)
			if err != nil || len(l.Extensions) != want {
				t.Errorf("entry %d: %d bytes of extensions, %v", i+1, len(l.Extensions), err)
			}
		}

		later := entries(5, 5)
		later[0].Extensions = []byte{2, 0, 0, 0, 0, 0}
		storeEntries(t, d, later)
		bad := entries(6, 6)
		addChecksum(bad[0])

		bad[0].Data = []byte("other")
		if err := d.checkEntries(bad); !errors.Is(err, ErrDamaged) {
			t.Errorf("an entry that was damaged in transit: %v", err)
		}
	})
}

// Raft first deletes conflicting entries and then stores their replacements. It would not notice if
// these were refused.
func TestReplacingNeedsNoRoom(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		space := Space{Free: 1 << 40}
		cfg.Reserve, cfg.MeasureSpace = 256<<20, func(string) (Space, error) { return space, nil }
		d := openTestStore(t, cfg)
		measure := func(s Space) {
			space = s
			d.measuredAt.Store(nil)
		}

		storeEntries(t, d, entries(1, 10))
		measure(Space{})
		if err := d.checkEntries(entries(8, 9)); fsm.CodeOf(err) != fsm.NoRoom {
			t.Errorf("entries from the leader: %v", err)
		}
		if err := d.cache.DeleteRange(8, 10); err != nil {
			t.Fatal(err)
		}

		storeEntries(t, d, entries(8, 9))
		if err := d.cache.StoreLogs(entries(10, 10)); fsm.CodeOf(err) != fsm.NoRoom {
			t.Errorf("further entries: %v", err)
		}

		measure(Space{Free: 1 << 40, Files: 1 << 20, FreeFiles: 3})
		err := d.cache.StoreLogs(entries(10, 10))
		if fsm.CodeOf(err) != fsm.NoRoom || !strings.Contains(err.Error(), "inodes") {
			t.Errorf("without free inodes: %v", err)
		}

		measure(Space{Free: 1 << 40})
		storeEntries(t, d, entries(10, 10))
	})
}

func TestSnapshotsLeaveRoom(t *testing.T) {
	cfg := newConfig(t)
	free := int64(1 << 40)
	cfg.Reserve, cfg.MeasureSpace = 256<<20, func(string) (Space, error) { return Space{Free: free}, nil }
	stale := filepath.Join(cfg.Dir, snapshotDir, "1-5-17000000"+incompleteSuffix)
	if err := os.MkdirAll(stale, 0o700); err != nil {
		t.Fatal(err)
	}

	d := openTestStore(t, cfg)
	left := func() []string {
		all, err := filepath.Glob(filepath.Join(cfg.Dir, snapshotDir, "*"+incompleteSuffix))
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	if all := left(); len(all) > 0 {
		t.Errorf("unfinished snapshots after the start: %v", all)
	}

	_, trans := raft.NewInmemTransport("")
	create := func(index uint64) (raft.SnapshotSink, error) {
		d.measuredAt.Store(nil)
		return d.snaps.Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 1, trans)
	}

	free = 1 << 20
	if _, err := create(6); fsm.CodeOf(err) != fsm.NoRoom {
		t.Errorf("a snapshot without room: %v", err)
	}

	free = 1 << 40
	sink, err := create(7)
	if err != nil {
		t.Fatal(err)
	}

	free = 1 << 20
	d.measuredAt.Store(nil)
	if _, err := sink.Write(make([]byte, spaceCheckBytes)); fsm.CodeOf(err) != fsm.NoRoom {
		t.Errorf("a disk that is full in the middle of a snapshot: %v", err)
	}
	if err := sink.Cancel(); err != nil {
		t.Error(err)
	}
	if all := left(); len(all) > 0 {
		t.Errorf("files of a cancelled snapshot: %v", all)
	}

	free = cfg.Reserve / 2
	if sink, err = create(8); err != nil {
		t.Fatalf("a snapshot that uses the reserve: %v", err)
	}
	err = sink.Close()
	if err != nil || d.snapshotIndex.Load() != 8 {
		t.Errorf("the newest snapshot is at %d, %v", d.snapshotIndex.Load(), err)
	}
}

func TestLogCache(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		d := openTestStore(t, cfg)
		for i := range uint64(40) {
			l := entries(i+1, i+1)
			l[0].Data = make([]byte, 2<<20)
			storeEntries(t, d, l)
		}

		for i := range uint64(40) {
			var l raft.Log
			err := d.cache.GetLog(i+1, &l)
			if err != nil || l.Index != i+1 {
				t.Fatalf("entry %d: %d, %v", i+1, l.Index, err)
			}
		}

		w, s := d.cache.recentWrites.bytes, d.cache.recentReads.bytes
		if w > maxCachedBytes || s > maxCachedBytes || w == 0 || s == 0 {
			t.Errorf("the cache holds %d and %d bytes", w, s)
		}
	})
}

func TestDiskInUse(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		openTestStore(t, cfg)
		_, err := Open(cfg, hclog.NewNullLogger())
		if err == nil || !strings.Contains(err.Error(), "in use") || errors.Is(err, ErrDamaged) {
			t.Errorf("a directory in use: %v", err)
		}
	})
}

func TestReadErrorsAreNoDamage(t *testing.T) {
	cfg := newConfig(t)
	d := openTestStore(t, cfg)
	storeEntries(t, d, entries(1, 3))
	d.injectFault = func(string) error { return syscall.EIO }
	d.snapshotIndex.Store(3)

	err := d.GetLog(1, new(raft.Log))
	if !errors.Is(err, syscall.EIO) || !errors.Is(err, ErrStorage) {
		t.Errorf("an entry that the disk cannot read: %v", err)
	}
}

// A leader that missed an answer sends a snapshot although the follower has the log already. The
// follower keeps its log.
func TestSnapshotAlreadyInLog(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		d := openTestStore(t, cfg)
		storeEntries(t, d, entries(1, 10))

		for _, tt := range []struct {
			index, term uint64
			has         bool
		}{{8, 1, true}, {10, 1, true}, {8, 2, false}, {11, 1, false}} {
			answer := make(chan raft.RPCResponse, 1)
			data := strings.NewReader("the state")
			rpc := raft.RPC{
				RespChan: answer,
				Reader:   data,
				Command:  &raft.InstallSnapshotRequest{Term: 3, LastLogIndex: tt.index, LastLogTerm: tt.term},
			}
			if got := d.Intercept(rpc); got != tt.has {
				t.Errorf("a snapshot up to entry %d of term %d: %v", tt.index, tt.term, got)
			}
			if !tt.has {
				continue
			}

			is := (<-answer).Response.(*raft.InstallSnapshotResponse)
			if !is.Success || is.Term != 3 || data.Len() != 0 {
				t.Errorf("answered %+v, %d bytes are left", is, data.Len())
			}
		}
	})
}

// The log of a member that has installed a snapshot begins after it. A leader that missed an answer
// may send earlier entries.
func TestEntriesCoveredBySnapshot(t *testing.T) {
	eachStore(t, func(t *testing.T, cfg Config) {
		writeSnapshot(t, cfg, 5)
		d := openTestStore(t, cfg)
		storeEntries(t, d, entries(6, 10))

		for _, tt := range []struct {
			from, to   uint64 // entries that the leader sends
			answered   bool
			prev, left uint64 // what raft gets
		}{
			{2, 4, true, 0, 0},
			{1, 5, true, 0, 0},
			{3, 8, false, 8, 0},
			{6, 12, false, 10, 2},
			{11, 12, false, 10, 2},
			{8, 9, false, 7, 2},
		} {
			answer := make(chan raft.RPCResponse, 1)
			sent := &raft.AppendEntriesRequest{
				Term:              1,
				PrevLogEntry:      tt.from - 1,
				PrevLogTerm:       1,
				Entries:           entries(tt.from, tt.to),
				LeaderCommitIndex: 99,
			}

			got := d.Intercept(raft.RPC{RespChan: answer, Command: sent})
			switch {
			case got != tt.answered:
				t.Errorf("entries %d to %d: intercepted %v", tt.from, tt.to, got)
			case got && !(<-answer).Response.(*raft.AppendEntriesResponse).Success:
				t.Errorf("entries %d to %d are refused", tt.from, tt.to)
			case !got && (sent.PrevLogEntry != tt.prev || uint64(len(sent.Entries)) != tt.left):
				t.Errorf("of entries %d to %d, raft gets %d after entry %d",
					tt.from, tt.to, len(sent.Entries), sent.PrevLogEntry)
			}
		}

		if err := d.SetUint64([]byte("CurrentTerm"), 2); err != nil {
			t.Fatal(err)
		}

		former := &raft.AppendEntriesRequest{
			Term:         1,
			PrevLogEntry: 1,
			PrevLogTerm:  1,
			Entries:      entries(2, 4),
		}
		if d.Intercept(raft.RPC{RespChan: make(chan raft.RPCResponse, 1), Command: former}) ||
			len(former.Entries) != 3 {
			t.Error("entries of a former leader are accepted")
		}
	})
}

// The state machine closes a snapshot that it has written, and so does raft.
func TestGrowthAfterSnapshot(t *testing.T) {
	d := openTestStore(t, newConfig(t))
	storeEntries(t, d, entries(1, 10))
	_, trans := raft.NewInmemTransport("")
	sink, err := d.snaps.Create(raft.SnapshotVersionMax, 10, 1, raft.Configuration{}, 1, trans)
	if err != nil {
		t.Fatal(err)
	}

	_, before := d.Growth()
	storeEntries(t, d, entries(11, 13))
	_, after := d.Growth()
	for range 2 {
		if err := sink.Close(); err != nil {
			t.Fatal(err)
		}
		n, bytes := d.Growth()
		if n != 3 || bytes != after-before {
			t.Errorf("the log has grown by %d entries and %d bytes since the snapshot, want 3 and %d",
				n, bytes, after-before)
		}
	}
}

func TestOtherFoldersBesideSnapshotsStay(t *testing.T) {
	cfg := newConfig(t)
	other := filepath.Join(cfg.Dir, snapshotDir, "2024-05-17"+incompleteSuffix)
	if err := os.MkdirAll(other, 0o700); err != nil {
		t.Fatal(err)
	}

	openTestStore(t, cfg)
	if _, err := os.Stat(other); err != nil {
		t.Error(err)
	}
}
