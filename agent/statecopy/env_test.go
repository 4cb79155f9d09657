package statecopy

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
	"bcm/pki/kit"
)

const passphrase = "four words make sense"

// keyOnce creates one key for all tests, because that takes a second.
var keyOnce = sync.OnceValues(func() (*kit.Key, error) { return kit.NewKey(passphrase) })

// testEnv is a cluster with storages, led by the node m1.
type testEnv struct {
	t        *testing.T
	state    *machine.FSM
	index    uint64
	now      time.Time
	storages []*storagetest.Storage
	keeper   *Keeper
	kit      *kit.Key
	recover  func(ctx context.Context, file string, key *kit.Key, dir string) error
	free     int64
}

// newTestEnv returns a world with one storage per site.
func newTestEnv(t *testing.T, sites ...string) *testEnv {
	t.Helper()
	key, err := keyOnce()
	if err != nil {
		t.Fatal(err)
	}

	w := &testEnv{
		t:     t,
		state: machine.New(hclog.NewNullLogger()),
		now:   time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC),
		kit:   key,
		free:  1 << 40,
	}

	w.do("system:init", &command.InitCluster{
		Format:        fsm.Version,
		Cluster:       "cl",
		CACertificate: []byte("ca"),
		CAKey:         []byte("sealed"),
		Admin: command.CreateUser{
			ID:       "root",
			Name:     "root",
			Groups:   []string{fsm.Superusers},
			Password: "hash",
		},
		Manager: fsm.NewNode{
			ID:          "m1",
			Name:        "m1",
			Roles:       []string{fsm.RoleManager},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-m1", NotAfter: table.At(w.now.Add(time.Hour))},
	})

	for i, site := range sites {
		id := "s" + string(rune('1'+i))
		var s *storagetest.Storage
		if i == 0 {
			s = storagetest.Start(t, disk.Options{MinAge: time.Nanosecond})
			id = s.ID
		} else {
			s = w.storages[0].StartAnother(id, disk.Options{MinAge: time.Nanosecond})
		}

		s.Allow("m1", fsm.StateNamespace, storage.Read|storage.Write|storage.Delete)
		w.storages = append(w.storages, s)
		w.do("system:test", &command.CreateToken{
			ID:    "t-" + id,
			Kind:  fsm.JoinToken,
			Hash:  []byte(id),
			Roles: []string{fsm.RoleStorage},
			Uses:  1,
			TTL:   time.Hour,
		})

		w.do("system:join", &command.JoinNode{
			Token:  "t-" + id,
			Secret: []byte(id),
			Key:    []byte("key of " + id),
			Node: fsm.NewNode{
				ID:          id,
				Name:        id,
				Site:        site,
				Roles:       []string{fsm.RoleStorage},
				Understands: fsm.Version,
				Addresses:   fsm.Addresses{Storage: strings.TrimPrefix(s.URL, "https://")},
			},
			Certificate: fsm.Certificate{ID: "cert-" + id, NotAfter: table.At(w.now.Add(time.Hour))},
		})

		w.do("plan:members", &command.MarkNode{
			ID:       id,
			From:     fsm.Joining,
			To:       fsm.Online,
			LastSeen: table.At(w.now),
		})
	}

	holder := &pki.Holder{}
	if len(w.storages) > 0 {
		holder = w.storages[0].Holder("m1")
	}

	w.keeper = New(Config{
		Cluster:        w,
		Key:            pki.Key{1},
		Peers:          agent.NewPeers(holder),
		Dir:            t.TempDir(),
		Contents:       w.contents,
		StorageTimeout: 2 * time.Second,
		Recover: func(ctx context.Context, file string, key *kit.Key, dir string, _ fsm.Trust) error {
			return w.recover(ctx, file, key, dir)
		},
		FreeBytes: func() (int64, error) { return w.free, nil },
		Log:       hclog.NewNullLogger(),
	})

	return w
}

func (w *testEnv) contents(v *fsm.View) (kit.Contents, error) {
	return kit.Contents{
		Cluster:   "cl",
		CreatedAt: w.now,
		Index:     v.Index,
		Digest:    v.Digest(),
		Secrets:   []byte(`{}`),
	}, nil
}

// View returns the current state.
func (w *testEnv) View(context.Context, fsm.Freshness) (*fsm.View, error) { return w.state.Now(), nil }

// Apply applies a command at the test's time.
func (w *testEnv) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	e, err := machine.NewEntry(ctx, by, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	e.At = table.At(w.now)
	w.index++
	answers, err := w.state.Replay(w.index, e)
	if err != nil {
		return fsm.Result{}, err
	}

	return answers.At(0)
}

func (w *testEnv) do(by string, cmd fsm.Command) {
	w.t.Helper()
	if _, err := w.Apply(w.t.Context(), by, cmd); err != nil {
		w.t.Fatalf("%s: %v", machine.KindOf(cmd), err)
	}
}

// setPassphrase sets the passphrase.
func (w *testEnv) setPassphrase() {
	w.t.Helper()
	w.do("user:root", &command.ChangeStateCopies{Key: &fsm.StateKey{
		Recipient: w.kit.Recipient,
		Identity:  w.kit.Identity,
		Secret:    pki.Seal(pki.Key{1}, fsm.StateKeyContext, []byte(w.kit.Secret())),
	}})
}

// step lets the keeper do one task and returns the resulting state.
func (w *testEnv) step() fsm.StateCopies {
	w.t.Helper()
	w.keeper.runDueTask(w.t.Context(), w.state.Now(), w.now)
	return w.state.Now().StateCopies()
}

// advance advances the clock.
func (w *testEnv) advance(d time.Duration) { w.now = w.now.Add(d) }
