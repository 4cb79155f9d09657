package kopia

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/agent/backup/volume"
	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// volumeCluster gives a repository further volumes on real storages, as the cluster does.
type volumeCluster struct {
	first   *testEnv
	options disk.Options

	mu       sync.Mutex
	storages []*storagetest.Storage // of the further volumes
	spare    []*storagetest.Storage // for requests
	requests int
	changed  chan struct{}
}

func newVolumeCluster(first *testEnv, options disk.Options) *volumeCluster {
	options.MinAge = time.Nanosecond
	c := &volumeCluster{first: first, options: options, changed: make(chan struct{})}
	first.repo.Volumes = c.setOf("n1")

	return c
}

// volumeName returns the namespace of a further volume; the first of them has the index 0.
func volumeName(index int) string { return fmt.Sprintf("%s-v%d", ns, index) }

// addSpare starts a storage that becomes a volume when one is requested.
func (c *volumeCluster) addSpare() *storagetest.Storage {
	c.mu.Lock()
	defer c.mu.Unlock()

	index := len(c.storages) + len(c.spare)
	s := c.first.StartAnother(fmt.Sprint("further", index), c.options)
	for _, node := range []string{"n1", "n2", "n3"} {
		s.Allow(node, volumeName(index), storage.Read|storage.Write|storage.Delete)
	}

	c.spare = append(c.spare, s)
	return s
}

// extend adds a volume on a new storage.
func (c *volumeCluster) extend() *storagetest.Storage {
	s := c.addSpare()

	c.mu.Lock()
	defer c.mu.Unlock()

	c.useSpare()

	return s
}

// useSpare makes the next spare storage a volume. The caller holds the lock.
func (c *volumeCluster) useSpare() bool {
	if len(c.spare) == 0 {
		return false
	}

	c.storages, c.spare = append(c.storages, c.spare[0]), c.spare[1:]
	close(c.changed)
	c.changed = make(chan struct{})

	return true
}

// setOf returns the volumes as a node sees them.
func (c *volumeCluster) setOf(node string) volume.Set {
	var known []volume.Location

	return volume.Set{
		Current: func() ([]volume.Location, <-chan struct{}) {
			c.mu.Lock()
			defer c.mu.Unlock()

			for _, s := range c.storages[len(known):] {
				location := volume.Location{Namespace: volumeName(len(known)), URL: s.URL, HTTP: s.Client(node)}
				known = append(known, location)
			}

			return slices.Clone(known), c.changed
		},
		Request: c.request,
	}
}

func (c *volumeCluster) request(_ context.Context, full string) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.requests++
	isNewest := len(c.storages) == 0 || full == volumeName(len(c.storages)-1)
	if isNewest && !c.useSpare() {
		return errors.New("no storage has room")
	}

	return nil
}

// limitPacks makes a storage refuse data packs as full after it has accepted a number of them. Uploads
// without headroom get one more.
func limitPacks(s *storagetest.Storage, packs int) {
	var mu sync.Mutex
	accepts := func(r *http.Request) bool {
		mu.Lock()
		defer mu.Unlock()

		if packs < 0 || packs == 0 && r.Header.Get(blob.HeaderHeadroom) != "" {
			return false
		}

		packs--
		return true
	}

	s.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			isPack := r.Method == http.MethodPut && strings.HasPrefix(path.Base(r.URL.Path), "p")
			if !isPack || accepts(r) {
				next.ServeHTTP(rw, r)
				return
			}

			io.Copy(io.Discard, r.Body)
			rw.Header().Set(blob.HeaderError, blob.CodeFull)
			rw.WriteHeader(http.StatusInsufficientStorage)
		})
	})
}

// blobNames returns the names of the blobs with a prefix in a namespace of a storage.
func (w *testEnv) blobNames(s *storagetest.Storage, namespace, prefix string) (all []string) {
	w.t.Helper()
	listed, err := s.Store.List(namespace, prefix, time.Time{})
	if err != nil {
		w.t.Fatal(err)
	}

	for _, info := range listed {
		all = append(all, info.Name)
	}

	return all
}

// impatient returns the same node with an empty cache and an engine that soon gives up a storage.
func (w *testEnv) impatient() *testEnv {
	next := w.withoutCache()
	next.engine = newEngine(w.t, Options{Storage: blob.Options{OutageTimeout: 30 * time.Millisecond}})

	return next
}
