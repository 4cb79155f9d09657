package raftstore

import (
	"errors"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"bcm/fsm"
)

// newConfig returns the configuration of a new member whose disk needs no reserve.
func newConfig(t *testing.T) Config {
	t.Helper()
	cfg := Config{
		Dir:          t.TempDir(),
		Cluster:      "c",
		ID:           "m",
		Log:          WAL,
		MeasureSpace: MeasureSpace,
	}
	if err := Create(cfg.Dir, Metadata{Cluster: cfg.Cluster, ID: cfg.ID, Name: "m"}); err != nil {
		t.Fatal(err)
	}

	return cfg
}

func openTestStore(t *testing.T, cfg Config) *Store {
	t.Helper()
	d, err := Open(cfg, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() }) // closing it twice is harmless

	return d
}

func entries(from, to uint64) []*raft.Log {
	var logs []*raft.Log
	for i := from; i <= to; i++ {
		logs = append(logs, &raft.Log{
			Index: i,
			Term:  1,
			Type:  raft.LogCommand,
			Data:  []byte("entry"),
		})
	}

	return logs
}

func TestGuardFailsAfterFirstError(t *testing.T) {
	cfg := newConfig(t)
	var bad bool
	cfg.InjectFault = func(string) error {
		if bad {
			return syscall.EIO
		}
		return nil
	}

	d := openTestStore(t, cfg)
	if err := d.StoreLogs(entries(1, 3)); err != nil {
		t.Fatal(err)
	}
	if err := d.GetLog(9, new(raft.Log)); !errors.Is(err, raft.ErrLogNotFound) {
		t.Errorf("an entry after the end: %v", err)
	}

	bad = true
	err := d.StoreLogs(entries(4, 4))
	if !errors.Is(err, syscall.EIO) || !errors.Is(err, ErrStorage) {
		t.Errorf("the first error: %v", err)
	}

	bad = false
	if err := d.StoreLogs(entries(4, 4)); !errors.Is(err, ErrStorage) {
		t.Errorf("a write after the error: %v", err)
	}
	if _, err := d.GetUint64([]byte("x")); !errors.Is(err, ErrStorage) {
		t.Errorf("a read after the error: %v", err)
	}
	if err := <-d.failed; !errors.Is(err, syscall.EIO) {
		t.Errorf("the reported error: %v", err)
	}
}

// Raft panics on some errors. The guard ends raft's goroutine instead.
func TestGuardEndsRaftsGoroutine(t *testing.T) {
	cfg := newConfig(t)
	cfg.InjectFault = func(string) error { return syscall.EIO }
	quiet := cfg
	quiet.InjectFault = nil

	d, err := Open(quiet, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()

	d.injectFault = cfg.InjectFault
	d.running.Store(true)
	ended := make(chan bool)
	returned := false

	go func() {
		defer close(ended)
		_ = d.SetUint64([]byte("CurrentTerm"), 7) // must not return
		returned = true
	}()

	<-ended
	if returned {
		t.Error("raft continued without storing its term")
	}
}

func TestGuardKeepsTheReserve(t *testing.T) {
	cfg := newConfig(t)
	cfg.Reserve = 1000
	cfg.MeasureSpace = func(string) (Space, error) { return Space{Free: 999}, nil }
	d := openTestStore(t, cfg)
	if err := d.StoreLogs(entries(1, 1)); fsm.CodeOf(err) != fsm.NoRoom {
		t.Errorf("a command: %v", err)
	}
	if err := d.StoreLog(&raft.Log{Index: 1, Type: raft.LogNoop}); err != nil {
		t.Errorf("raft's own record: %v", err)
	}

	select {
	case err := <-d.failed:
		t.Errorf("the guard reports a storage error: %v", err)
	default:
	}
}

// The high-water mark follows the log in both directions.
func TestHighWater(t *testing.T) {
	for _, store := range []string{WAL, Bolt} {
		t.Run(store, func(t *testing.T) {
			cfg := newConfig(t)
			cfg.Log = store
			reopen := func(do func(d *Store)) {
				t.Helper()
				d := openTestStore(t, cfg)
				d.running.Store(true)
				do(d)

				if err := d.Close(); err != nil {
					t.Fatal(err)
				}
			}

			noErr := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}

			reopen(func(d *Store) { noErr(d.StoreLogs(entries(1, 10))) })
			reopen(func(d *Store) { noErr(d.DeleteRange(1, 4)) })        // as after a snapshot
			writeSnapshot(t, cfg, 4)                                     // the snapshot
			reopen(func(d *Store) { noErr(d.DeleteRange(8, 10)) })       // another leader had other entries
			reopen(func(d *Store) { noErr(d.StoreLogs(entries(8, 9))) }) // and sent them

			reopen(func(d *Store) {
				last, err := d.LastIndex()
				if last != 9 || err != nil {
					t.Errorf("the log ends at %d, %v", last, err)
				}
			})

			d := openTestStore(t, cfg)
			if d.highWater.saved != 9 {
				t.Errorf("the stored mark is %d", d.highWater.saved)
			}

			noErr(d.logs.DeleteRange(7, 9)) // bypasses the guard
			if err := d.checkHighWater(4); !errors.Is(err, ErrDamaged) {
				t.Errorf("a log without its last entries: %v", err)
			}
			if err := d.checkHighWater(9); err != nil {
				t.Errorf("missing entries that a snapshot covers: %v", err)
			}
		})
	}
}

// writeSnapshot writes an empty snapshot up to an index.
func writeSnapshot(t *testing.T, cfg Config, index uint64) {
	t.Helper()
	writeSnapshotOfTerm(t, cfg, index, 1)
}

func writeSnapshotOfTerm(t *testing.T, cfg Config, index, term uint64) {
	t.Helper()
	snaps, err := raft.NewFileSnapshotStoreWithLogger(cfg.Dir, KeepSnapshots, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	_, trans := raft.NewInmemTransport("")
	sink, err := snaps.Create(raft.SnapshotVersionMax, index, term, raft.Configuration{}, 1, trans)
	if err != nil {
		t.Fatal(err)
	}
	if err := sink.Close(); err != nil {
		t.Fatal(err)
	}
}
