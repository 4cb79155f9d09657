package e2e

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/bucket/s3"
	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// bucketScene is the state that the parts of [TestBucket] share.
type bucketScene struct {
	offsite *bucketStorage // locks for 30 days
	brief   *bucketStorage // locks for seconds

	first, newest shownRun  // backups of the client db, on offsite
	pack          s3.Object // one of its packs
}

// A storage in a bucket does the work of one with a disk, and outlasts its machine.
func TestBucket(t *testing.T) {
	t.Parallel() // mostly waits

	server := s3server.Shared(t, s3server.MinIO)
	s := &bucketScene{
		offsite: newBucketStorage(t, server, "offsite", "lock_for: 30d", "prices: {currency: EUR, writes: 5}"),
		brief:   newBucketStorage(t, server, "brief", "lock_for: "+briefLock.String()),
	}

	runOnOneCluster(t, []gridPart{
		{"quota, backups and restores", s.testBackups},
		{"prune", s.testPrune},
		{"scrub and verify", s.testChecks},
		{"a copy in a bucket repairs a disk", s.testCopy},
		{"locks are renewed by the owner", s.testRenewal},
		{"a repository moves to a bucket and back", s.testMove},
		{"costs", s.testCosts},
		{"objects are hidden and overwritten", s.testTampering},
		{"the machine is replaced", s.testReplacement},
		{"deleted data waits for its lock", s.testLockedSpace},
	}, "--demo=false", "--managers=1", "--storages=1")
}

func (s *bucketScene) testBackups(t *testing.T, g *testGrid, source string) {
	s.offsite.start(g)
	g.addClientAt("db", "place=offsite", source)

	g.mustRun("storage", "repository", "update", "db", "--quota", "30kB")
	if got := g.waitFor(g.backup("db"), "failed").Error; !strings.Contains(got, "quota") {
		t.Errorf("got error %q, want one about the quota", got)
	}

	g.mustRun("storage", "repository", "update", "db", "--quota", "0")
	s.first = g.waitFor(g.backup("db"), "succeeded")
	g.restoreEqual(s.first, source)

	between := time.Now().UTC().Format(time.RFC3339Nano)
	bcmtest.WriteFile(t, filepath.Join(source, "second"), "only in the second backup\n")
	s.newest = g.waitFor(g.backup("db"), "succeeded")
	g.restoreEqual(s.newest, source)

	var then struct{ Items []struct{ ID string } }
	g.mustCall(http.MethodGet, "/v1/repositories/db/snapshots?as_of="+between, nil, &then)

	if len(then.Items) != 1 || then.Items[0].ID != s.first.Snapshot {
		t.Errorf("as of %s: got the snapshots %v, want only %s", between, then.Items, s.first.Snapshot)
	}

	packs := s.offsite.packs(t, g, "db")
	s.pack = packs[0]

	for _, pack := range packs {
		if left := time.Until(s.offsite.lockEnd(t, pack)); left < 29*24*time.Hour {
			t.Errorf("%s is locked for %v, want 30 days", pack.Key, left)
		}
	}
}

// The locks hinder neither the deletion of a backup nor a prune.
func (s *bucketScene) testPrune(t *testing.T, g *testGrid, source string) {
	testenv.Long(t, "a prune is due once a minute at most")

	g.mustRun("backup", "remove", s.first.ID, "--yes")
	g.mustRun("backup", "empty-bin", "--yes")
	g.mustRun("settings", "set", "--prune-every", "1m")
	g.awaitTotal("/v1/jobs?kind=prune&status=succeeded", 1)
	g.mustRun("settings", "set", "--prune-every", "24h")

	g.awaitTotal("/v1/jobs?status=failed", 0)
	g.restoreEqual(s.newest, source)
}

func (s *bucketScene) testChecks(_ *testing.T, g *testGrid, _ string) {
	g.awaitOutput("nothing is damaged", "storage repository scrub db --wait")
	g.mustRun("storage", "repository", "verify", "db", "--wait")
	g.awaitNoAlerts("bucket_")
}

// The costs that the cluster shows are those of the requests that the bucket has received.
func (s *bucketScene) testCosts(t *testing.T, g *testGrid, _ string) {
	var objects, bytes int64
	for _, object := range s.offsite.writer.Versions(t, bucketPrefix+"blobs/"+g.repositoryID("db")) {
		objects++
		bytes += object.Size
	}

	g.eventually("the costs are reported", func() error {
		var costs struct {
			Items []struct {
				Repository string
				Use        struct {
					Writes   int64
					Uploaded int64 `json:"uploaded_bytes"`
				}
			}
		}
		g.mustCall(http.MethodGet, "/v1/bucket-costs", nil, &costs)

		for _, item := range costs.Items {
			if item.Repository == "db" && item.Use.Writes >= objects && item.Use.Uploaded >= bytes {
				return nil
			}
		}

		return fmt.Errorf("got %+v, want at least %d writes of %d bytes for db", costs.Items, objects, bytes)
	})

	g.awaitOutput(`(?m)^db .*EUR`, "storage bucket costs")
}

// With the storage's own keys, every blob is overwritten or hidden. Backups are still restored,
// and an alert tells of it.
func (s *bucketScene) testTampering(t *testing.T, g *testGrid, source string) {
	client := s.offsite.writer.Client(t, "")

	for i, object := range s.offsite.writer.Versions(t, bucketPrefix+"blobs/") {
		if strings.HasSuffix(object.Key, "kopia.maintenance") {
			continue // has no lock
		}

		if i%2 == 0 {
			check(t, client.Delete(t.Context(), object.Key, ""))
			continue
		}

		_, err := client.Put(t.Context(), s3.NewUpload(object.Key, []byte("rubbish")))
		check(t, err)
	}

	g.restoreEqual(s.newest, source)
	g.awaitOutput("", "storage repository scrub db --wait")
	g.alert("bucket_tampered")
}

// An empty machine with the same name and configuration finds the data, although its objects are
// still hidden and overwritten.
func (s *bucketScene) testReplacement(t *testing.T, g *testGrid, source string) {
	for i, remove := range []bool{false, true} {
		s.offsite.lose()

		if remove {
			g.mustRun("node", "remove", "offsite", "--force", "--yes")
			g.alert("bucket_without_storage")
		} else {
			g.statusOf("offsite", "offline")
		}

		s.offsite.start(g)
		g.restoreEqual(s.newest, source)

		bcmtest.WriteFile(t, filepath.Join(source, fmt.Sprint("replaced-", i)), "written for the new machine\n")
		s.newest = g.waitFor(g.backup("db"), "succeeded")
	}

	g.mustRun("storage", "repository", "verify", "db", "--wait")
	g.awaitNoAlerts("bucket_without_storage")
	g.awaitNoAlerts("backups_lost")
}

// After a move, the old copy is deleted, but its objects stay and are shown as locked.
func (s *bucketScene) testLockedSpace(t *testing.T, g *testGrid, source string) {
	testenv.Long(t, "storages report sizes twice a minute")

	g.mustRun("client", "update", "db", "--storage-label", movingLabel)
	g.awaitStorages("db", "storage-1")
	g.restoreEqual(s.newest, source)
	s.offsite.awaitBucket(g, "has locked space", func(b shownBucket) bool { return b.LockedBytes > 0 })

	left := s.offsite.packs(t, g, "db")
	if !slices.ContainsFunc(left, func(o s3.Object) bool { return o.VersionID == s.pack.VersionID }) {
		t.Errorf("got the versions %v, want the locked %s among them", left, s.pack.VersionID)
	}
}
