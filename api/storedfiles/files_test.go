package storedfiles_test

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/api/storedfiles"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// slow reads backups from storages that answer after a time.
type slow struct {
	backend.Files // nil: the test calls nothing else
	after         time.Duration
}

func (s slow) wait(ctx context.Context) error {
	select {
	case <-time.After(s.after):
		return nil
	case <-ctx.Done():
		return fmt.Errorf("reading the index: %w", ctx.Err())
	}
}

func (s slow) List(ctx context.Context, _ backend.Stored, _ string, _ backend.FilePage) (backend.FileListing, error) {
	return backend.FileListing{Files: []backend.File{{Name: "a"}}}, s.wait(ctx)
}

func (s slow) Walk(
	ctx context.Context,
	_ backend.Stored,
	_ string,
	visit func(string, backend.File, func() (io.ReadCloser, error)) error,
) error {
	if err := visit("", backend.File{}, nil); err != nil {
		return err
	}
	return s.wait(ctx)
}

func TestOfflineStorages(t *testing.T) {
	for name, c := range map[string]struct {
		offline []string      // from the start
		dies    bool          // storage-1 goes offline during the request
		after   time.Duration // until the storage answers
		want    string        // the error
		within  time.Duration
	}{
		"online and slow":         {after: 30 * time.Second, within: 30 * time.Second},
		"offline, but it answers": {offline: []string{"s1", "s2"}, after: time.Second, within: time.Second},
		"offline": {
			offline: []string{"s1", "s2"},
			after:   time.Hour,
			want:    "all storages with the data of web-1 are unavailable: storage-1, storage-2; start",
			within:  5 * time.Second,
		},
		"it goes offline meanwhile": {
			dies:   true,
			after:  time.Hour,
			want:   "try again to read another copy",
			within: 15 * time.Second,
		},
		"the other one is off, too": {
			dies:    true,
			offline: []string{"s2"},
			after:   time.Hour,
			want:    "all storages",
			within:  15 * time.Second,
		},
		"it is the only one with it": {
			offline: []string{"s1"},
			after:   time.Hour,
			want:    "storage-1, which has the data of web-1, is offline, last seen ",
			within:  5 * time.Second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := apitest.NewCluster()
				cluster.Init(t, pki.Key{1})
				s := backend.Stored{
					Backup:     "b1",
					Repository: fsm.RepositoryAccess{Storages: []fsm.Peer{{ID: "s1"}, {ID: "s2"}}},
				}
				if strings.Contains(name, "only one") {
					s.Repository.Storages = s.Repository.Storages[:1]
				}

				cluster.Admit(t, "s1", "storage-1", fsm.RoleStorage)
				cluster.Admit(t, "s2", "storage-2", fsm.RoleStorage)
				cluster.Must(
					t,
					"user:admin",
					&command.CreateClient{
						ID:         "c1",
						Name:       "web-1",
						Repository: fsm.NewRepository{ID: "r1", Password: []byte("x")},
					},
					&command.CreateBackup{ID: "b1", Client: "web-1", Source: &fsm.Source{Paths: []string{"/"}}},
				)

				mark := func(id string) {
					cluster.Must(t, "plan:members", &command.MarkNode{
						ID:       id,
						From:     fsm.Online,
						To:       fsm.Offline,
						LastSeen: table.At(cluster.Clock()),
					})
				}

				for _, id := range c.offline {
					mark(id)
				}

				if c.dies {
					time.AfterFunc(9*time.Second, func() { mark("s1") })
				}

				files := storedfiles.New(slow{after: c.after}, cluster, cluster.Clock, neverLost)
				began := time.Now()
				_, err := files.List(t.Context(), s, "/", backend.FilePage{Limit: 1})

				if took := time.Since(began); took > c.within {
					t.Errorf("the answer took %v", took)
				}
				if c.want == "" && err != nil ||
					c.want != "" && (fsm.CodeOf(err) != fsm.Unavailable || !strings.Contains(err.Error(), c.want)) {
					t.Errorf("the error is %v, want %q", err, c.want)
				}
			})
		})
	}
}

func neverLost(string) bool { return false }

// Without a leader, the state still says that a dead storage is online.
func TestReadWithoutALeaderEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := apitest.NewCluster()
		cluster.Init(t, pki.Key{1})
		cluster.Admit(t, "s1", "storage-1", fsm.RoleStorage)

		lostAt := time.Now().Add(30 * time.Second)
		isLost := func(string) bool { return time.Now().After(lostAt) }
		files := storedfiles.New(slow{after: time.Hour}, cluster, cluster.Clock, isLost)
		s := backend.Stored{Repository: fsm.RepositoryAccess{Storages: []fsm.Peer{{ID: "s1"}}}}

		_, err := files.List(t.Context(), s, "/", backend.FilePage{Limit: 1})
		want := "storage-1 doesn't answer"
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if late := time.Since(lostAt); late > 10*time.Second {
			t.Errorf("the read ended %v after the storage was lost, want at most 10s", late)
		}
	})
}

// A download that has begun outlasts a short failure of the storage.
func TestDownloadsWaitForStorages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := apitest.NewCluster()
		cluster.Init(t, pki.Key{1})
		files := storedfiles.New(slow{after: time.Minute}, cluster, cluster.Clock, neverLost)
		s := backend.Stored{Repository: fsm.RepositoryAccess{Storages: []fsm.Peer{{ID: "gone"}}}}

		visit := func(string, backend.File, func() (io.ReadCloser, error)) error { return nil }
		if err := files.Walk(t.Context(), s, "/", visit); err != nil {
			t.Error(err)
		}
	})
}
