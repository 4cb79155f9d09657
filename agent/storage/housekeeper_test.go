package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/disk"
	"bcm/fsm"
	"bcm/fsm/command"
)

// housekeeperEnv is a store with a running housekeeper, and the cluster that it reports to.
type housekeeperEnv struct {
	t      *testing.T
	dir    string
	opt    disk.Options
	store  *disk.Store
	keeper *Housekeeper
	stop   func()

	mu      sync.Mutex
	refuse  bool
	entries int
	known   map[string]fsm.UsageReport
}

func newHousekeeperEnv(t *testing.T, opt disk.Options) *housekeeperEnv {
	opt.Clock = time.Now
	k := &housekeeperEnv{
		t:     t,
		dir:   t.TempDir(),
		opt:   opt,
		known: map[string]fsm.UsageReport{},
	}

	k.start()

	return k
}

func (k *housekeeperEnv) start() {
	k.store = openStore(k.t, k.dir, k.opt)
	k.keeper = NewHousekeeper(k.store, k.apply, hclog.NewNullLogger())

	ctx, cancel := context.WithCancel(k.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = k.keeper.Run(ctx) })
	k.stop = func() {
		cancel()
		running.Wait()
	}

	k.t.Cleanup(k.stop)
}

func (k *housekeeperEnv) restart() {
	k.stop()
	if err := k.store.Close(); err != nil {
		k.t.Fatal(err)
	}
	k.start()
}

func (k *housekeeperEnv) apply(_ context.Context, cmd fsm.Command) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.refuse {
		return errors.New("refused")
	}

	if c, ok := cmd.(*command.ReportUsage); ok {
		k.entries++
		for _, r := range c.Reports {
			k.known[r.Repository] = r
		}
	}

	return nil
}

// order reclaims the namespace "old" at an index.
func (k *housekeeperEnv) order(index uint64, remove bool) {
	k.keeper.setReclaims([]fsm.Reclaim{{Repository: "old", Fence: fsm.Fence{Index: index}, Delete: remove}}, 0)
	synctest.Wait()
}

// The cluster demands the deletion from the start, and something happens after five minutes.
func TestOldCopyIsKeptForItsTime(t *testing.T) {
	const never = 30

	for name, c := range map[string]struct {
		minAge time.Duration
		event  func(k *housekeeperEnv)
		want   int // minutes
	}{
		"nothing":     {1, func(*housekeeperEnv) {}, 10},
		"young blobs": {20 * time.Minute, func(*housekeeperEnv) {}, 20},
		"restart": {1, func(k *housekeeperEnv) {
			k.restart()
			k.order(1, true)
		}, 10},
		"no orders":       {1, (*housekeeperEnv).restart, never},
		"new blob":        {1, func(k *housekeeperEnv) { mustPut(k.t, k.store, "old", "p2", []byte("new")) }, 15},
		"another release": {1, func(k *housekeeperEnv) { k.order(2, true) }, 15},
		"still needed":    {1, func(k *housekeeperEnv) { k.order(1, false) }, never},
		"moved back":      {1, func(k *housekeeperEnv) { k.keeper.setReclaims(nil, 0) }, never},
		"outdated order": {1, func(k *housekeeperEnv) {
			k.mu.Lock()
			k.refuse = true
			k.mu.Unlock()
		}, never},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newHousekeeperEnv(t, disk.Options{MinAge: c.minAge, KeepDeleted: 10 * time.Minute})
				mustPut(t, k.store, "old", "p1", []byte("moved"))
				mustPut(t, k.store, "unknown", "p1", []byte("stays"))
				file := blobPath(t, k.dir, "old", "p1")
				k.order(1, true)

				time.Sleep(5 * time.Minute)
				synctest.Wait()
				c.event(k)
				time.Sleep(59 * time.Second)

				got := 5
				for ; got < never; got++ {
					if _, err := os.Stat(file); err != nil {
						break
					}
					time.Sleep(time.Minute)
				}

				if got != c.want {
					t.Errorf("kept for %d minutes, want %d", got, c.want)
				}
				if _, err := os.Stat(filepath.Join(k.dir, "bcm-purged")); err == nil {
					t.Error("deleted blobs still take space")
				}

				k.restart()
				lost, other := k.store.Lost("old"), k.store.Stored("unknown")
				if len(lost) > 0 || other.Blobs != 1 {
					t.Errorf("got lost blobs %v and %d blobs of another namespace, want none and 1", lost, other.Blobs)
				}
			})
		})
	}
}

func TestSizesAreReportedSoonButRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newHousekeeperEnv(t, disk.Options{})
		k.keeper.setReclaims(nil, 0)

		expect := func(when string, least, most int) {
			k.mu.Lock()
			defer k.mu.Unlock()

			got := k.known["ns"].Bytes
			if got != 60 || k.entries < least || k.entries > most {
				t.Errorf("%s: %d bytes in %d reports, want 60 in %d to %d", when, got, k.entries, least, most)
			}

			k.entries = 0
		}

		for i := range 30 {
			time.Sleep(4 * time.Second)
			mustPut(t, k.store, "ns", fmt.Sprint("p", i), []byte("ab"))
		}

		time.Sleep(40 * time.Second)
		expect("after a backup of two minutes", 1, 5)

		time.Sleep(10 * time.Minute)
		expect("without changes", 0, 0)

		k.keeper.setReclaims(nil, 1)
		time.Sleep(10 * time.Second)
		expect("after a restore of the state", 1, 1)
	})
}

// A state from before the move must not start an empty repository where the data was.
func TestPurgedNamespaceRefusesOlderStates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newHousekeeperEnv(t, disk.Options{MinAge: 1})
		mustPut(t, k.store, "old", "p1", []byte("moved"))
		k.order(7, true)
		time.Sleep(time.Minute)
		k.restart()

		grants := new(Grants)
		role := New(RoleConfig{Grants: grants, Housekeeper: k.keeper})
		for since, want := range map[uint64]Rights{0: Read, 6: Read, 8: Read | Write} {
			grant := fsm.Grant{Peer: "b1", Namespace: "old", May: []fsm.Permission{fsm.MayRead, fsm.MayWrite}}
			grant.Since.Index = since
			role.Keep(fsm.Order{Grants: []fsm.Grant{grant}}, fsm.Fence{Epoch: 1})

			if got := grants.rights("b1", "old"); got != want {
				t.Errorf("on the storage since %d: got rights %b, want %b", since, got, want)
			}
		}
	})
}

// blobPath returns the file of a blob in the store in dir.
func blobPath(t *testing.T, dir, ns, name string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "blobs", ns, "*", name))
	if err != nil || len(files) != 1 {
		t.Fatalf("got the files %q and the error %v, want one file", files, err)
	}

	return files[0]
}

func TestReclaimedCopyIsNotReportedAsEmptyWhileItIsFilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newHousekeeperEnv(t, disk.Options{})
		isReported := func() bool {
			time.Sleep(time.Minute)
			k.mu.Lock()
			defer k.mu.Unlock()

			_, ok := k.known["old"]
			return ok
		}

		end, err := k.keeper.beginCopy("old")
		noError(t, err)
		k.order(1, false)
		wantEqual(t, "reported during the copy", isReported(), false)

		end()
		wantEqual(t, "reported after the copy", isReported(), true)
	})
}
