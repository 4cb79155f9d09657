package e2e

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// Locks that are switched off and a bucket that is emptied both come to light.
func TestBucketLosesItsLocksAndThenItsObjects(t *testing.T) {
	testenv.Long(t, "the tests of the storage and of alerts cover each part")
	t.Parallel() // mostly waits

	s := newBucketStorage(t, s3server.Shared(t, s3server.MinIO), "cloud")
	g := newTestGrid(t, "--managers=1", "--backup-managers=2", "--storages=0", "--demo=false")
	s.start(g)

	config, err := os.ReadFile(s.config)
	check(t, err)
	s.process.stop(syscall.SIGTERM)
	bcmtest.WriteFile(t, s.config, strings.Replace(string(config), "lock: compliance", "", 1))
	s.process = g.monitor.start(t, s.name,
		g.command("agent", "--config", s.config, "--data-dir", s.dir, "--listen-storage", g.host+":0"))

	const change = "from compliance for 30d to none"
	for _, command := range []string{"storage bucket show cloud", "audit list"} {
		g.awaitOutput(change, command)
	}

	g.mustRun("storage", "bucket", "acknowledge", "cloud")
	g.awaitNoAlerts("bucket_")

	source := t.TempDir()
	makeTree(t, source, 20, 1)
	g.addClientAt("db", "place=cloud", source)
	g.waitFor(g.backup("db"), "succeeded")

	client := s.writer.Client(t, "")
	for _, object := range s.writer.Versions(t, bucketPrefix+"blobs/") {
		check(t, client.Delete(t.Context(), object.Key, object.VersionID))
	}

	switch next := g.awaitEnd(g.backup("db")); {
	case next.good():
		g.restoreEqual(next, source)
	case !strings.Contains(next.Error, "--new-repository"):
		t.Errorf("got the error %q, want one that names the way out", next.Error)
	}
}
