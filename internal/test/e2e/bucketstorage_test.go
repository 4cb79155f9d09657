package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"bcm/agent/storage/bucket/s3"
	"bcm/cmd/bcm/bcmtest"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

// bucketPrefix is the prefix of all storages in buckets.
const bucketPrefix = "bcm/"

// bucketStorage is a storage in a locked bucket of its own, which it reaches through a proxy with
// the rights of the manual's policy.
type bucketStorage struct {
	t       *testing.T // the storage runs until this test ends
	name    string
	proxy   *s3server.Proxy
	writer  s3server.Bucket // has the storage's keys, and bypasses the proxy
	config  string          // path of the configuration file
	dir     string
	process *process
}

// newBucketStorage creates the bucket and the configuration. Each setting is a further line below
// bucket. The storage has its name as the label "place".
func newBucketStorage(t *testing.T, server *s3server.Server, name string, settings ...string) *bucketStorage {
	t.Helper()

	s := &bucketStorage{
		t:      t,
		name:   name,
		writer: server.NewBucket(t, s3server.Locking).Writer(t),
		dir:    filepath.Join(t.TempDir(), "data"),
	}
	s.proxy = s.writer.Proxy(t)

	settings = append(settings, "prefix: "+bucketPrefix, "region: "+s3server.Region, "lock: compliance")
	text := fmt.Sprintf("name: %s\nroles: [%s]\nlabels: {place: %[1]s}\n%[3]s  min_age: 1s\n  keep_deleted: 1s\n",
		name, fsm.RoleStorage, s.proxy.Bucket.YAML(settings...))
	s.config = bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "agent.yaml"), text)

	return s
}

// start starts the storage, with a new token if its directory is empty, and waits until it owns
// its bucket.
func (s *bucketStorage) start(g *testGrid) {
	g.t.Helper()

	args := []string{"agent", "--config", s.config, "--data-dir", s.dir, "--listen-storage", g.host + ":0"}
	if _, err := os.Stat(s.dir); err != nil {
		manager := strings.TrimPrefix(g.file.Managers[0].URL, "https://")
		args = append(args, "--join", g.token(1, fsm.RoleStorage)+","+manager)
	}

	s.process = g.monitor.start(s.t, s.name, g.command(args...))
	g.statusOf(s.name, "online")
	s.awaitBucket(g, "is usable", func(b shownBucket) bool { return b.Status == "ok" || b.Tampering != nil })
}

// lose kills the storage and deletes its directory.
func (s *bucketStorage) lose() {
	s.process.stop(syscall.SIGKILL)
	check(s.t, os.RemoveAll(s.dir))
}

// shownBucket is a bucket as the API returns it.
type shownBucket struct {
	Status, Reason, Storage string
	LockedBytes             int64 `json:"locked_bytes"`
	Tampering               *struct{ Examples []string }
}

// awaitBucket waits until the storage's bucket meets a condition.
func (s *bucketStorage) awaitBucket(g *testGrid, what string, meets func(shownBucket) bool) {
	g.t.Helper()

	g.eventually("the bucket of "+s.name+" "+what, func() error {
		var list struct{ Items []shownBucket }
		g.mustCall(http.MethodGet, "/v1/buckets", nil, &list)

		if !slices.ContainsFunc(list.Items, func(b shownBucket) bool { return b.Storage == s.name && meets(b) }) {
			return fmt.Errorf("got %+v", list.Items)
		}

		return nil
	})
}

// packs returns all versions of the objects with a repository's data.
func (s *bucketStorage) packs(t *testing.T, g *testGrid, repository string) []s3.Object {
	t.Helper()

	return s.writer.Versions(t, bucketPrefix+"blobs/"+g.repositoryID(repository)+"/p")
}

func (g *testGrid) repositoryID(name string) string {
	g.t.Helper()

	var r struct{ ID string }
	g.mustCall(http.MethodGet, "/v1/repositories/"+name, nil, &r)

	return r.ID
}

// addClientAt creates a client whose data goes to the storages with a label, and a task with the
// same name.
func (g *testGrid) addClientAt(name, label, source string) {
	g.t.Helper()

	g.mustRun("client", "add", name, "--storage-label", label)
	g.mustRun("task", "add", name, "--client", name, "--path", source, "--yes")
}

// awaitNoAlerts waits until there is no alert whose type begins with a prefix.
func (g *testGrid) awaitNoAlerts(prefix string) {
	g.t.Helper()

	g.eventually("there are no alerts "+prefix, func() error {
		var all struct{ Items []struct{ Kind, Text string } }
		g.mustCall(http.MethodGet, "/v1/alerts", nil, &all)

		for _, a := range all.Items {
			if strings.HasPrefix(a.Kind, prefix) {
				return fmt.Errorf("got %s: %s", a.Kind, a.Text)
			}
		}

		return nil
	})
}
