package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"bcm/agent/storage/bucket/s3"
)

const (
	// briefLock is the lock period of the storage "brief".
	briefLock = 8 * time.Second
	// movingLabel is the label of the storages between which the client web moves.
	movingLabel = "pool=moving"
)

// A repository on a disk gets a copy in a bucket, which then replaces a damaged pack.
func (s *bucketScene) testCopy(t *testing.T, g *testGrid, source string) {
	g.mustRun("node", "update", "storage-1", "--label", movingLabel)
	g.addClientAt("web", movingLabel, source)
	backup := g.waitFor(g.backup("web"), "succeeded")

	s.brief.start(g)
	g.mustRun("node", "update", "brief", "--label", movingLabel)
	g.mustRun("client", "update", "web", "--copies", "2")
	g.awaitCopies("web", "storage-1", "brief")

	blobs := filepath.Join(g.dir, "storage-1", "storage", "blobs", g.repositoryID("web"))
	packs, err := filepath.Glob(filepath.Join(blobs, "*", "p*"))
	if err != nil || len(packs) == 0 {
		t.Fatalf("got the packs %v and error %v, want a pack on the disk", packs, err)
	}

	good, err := os.ReadFile(packs[0])
	check(t, err)
	damaged := bytes.Clone(good)
	damaged[len(damaged)/2] ^= 1
	check(t, os.WriteFile(packs[0], damaged, 0o600))

	// The scrub fails, because it finds damage.
	out, _ := g.run("storage", "repository", "scrub", "web", "--storage", "storage-1", "--wait")
	g.eventually("the pack is repaired", func() error {
		if got, err := os.ReadFile(packs[0]); !bytes.Equal(got, good) {
			return fmt.Errorf("got other bytes and error %v, want the original; the scrub said: %s", err, out)
		}
		return nil
	})

	g.restoreEqual(backup, source)
}

// lockEnd returns when the lock of an object ends.
func (s *bucketStorage) lockEnd(t *testing.T, object s3.Object) time.Time {
	t.Helper()

	_, end, err := s.writer.Admin().GetObjectRetention(t.Context(), s.writer.Name, object.Key, object.VersionID)
	if err != nil || end == nil {
		t.Fatalf("the lock of %s: got %v and error %v, want its end", object.Key, end, err)
	}

	return *end
}

// awaitRenewal waits until a lock ends later than it does now.
func (s *bucketStorage) awaitRenewal(t *testing.T, g *testGrid, object s3.Object) {
	t.Helper()

	before := s.lockEnd(t, object)
	g.eventually("the lock is renewed", func() error {
		if end := s.lockEnd(t, object); !end.After(before) {
			return fmt.Errorf("got the end %v, want a later one", end)
		}
		return nil
	})
}

// Locks are renewed while their owner runs. Without it, an alert appears.
func (s *bucketScene) testRenewal(t *testing.T, g *testGrid, _ string) {
	pack := s.brief.packs(t, g, "web")[0]
	s.brief.awaitRenewal(t, g, pack)

	s.brief.process.stop(syscall.SIGTERM)
	g.alert("bucket_locks_ending")

	s.brief.start(g)
	g.eventually("the pack is locked again", func() error {
		if end := s.brief.lockEnd(t, pack); time.Until(end) < briefLock/2 {
			return fmt.Errorf("got the end %v, want at least %v more", end, briefLock/2)
		}
		return nil
	})
	g.awaitNoAlerts("bucket_")
}

// Drains move a repository to a bucket and back. Its objects are removed after their locks.
func (s *bucketScene) testMove(t *testing.T, g *testGrid, source string) {
	g.mustRun("client", "update", "web", "--copies", "1")
	g.drain("storage-1")
	g.awaitStorages("web", "brief")
	backup := g.waitFor(g.backup("web"), "succeeded")

	g.mustRun("node", "mode", "storage-1", "active")
	g.drain("brief")
	g.awaitStorages("web", "storage-1")

	g.eventually("the bucket has no packs", func() error {
		if left := s.brief.packs(t, g, "web"); len(left) > 0 {
			return fmt.Errorf("got %d versions, want none", len(left))
		}
		return nil
	})

	g.restoreEqual(backup, source)
	g.awaitNoAlerts("bucket_")
}

// awaitStorages waits until a repository is on exactly these storages.
func (g *testGrid) awaitStorages(repository string, want ...string) {
	g.t.Helper()

	g.eventually("the storages of "+repository, func() error {
		var r struct{ Storages []string }
		g.mustCall(http.MethodGet, "/v1/repositories/"+repository, nil, &r)

		if !slices.Equal(r.Storages, want) {
			return fmt.Errorf("got %v, want %v", r.Storages, want)
		}

		return nil
	})
}
