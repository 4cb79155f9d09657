package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

// faultyClients is the number of clients that are backed up at the same time.
const faultyClients = 4

// recordedBackup is a backup with the description of its source at that time.
type recordedBackup struct {
	path   string // in the API
	source []string
}

// Through a proxy that refuses, stalls, cuts and changes requests, every backup succeeds. An empty
// machine then finds them through the same proxy, and each is restored as it was.
func TestBackupsThroughAFaultyProxy(t *testing.T) {
	t.Parallel() // mostly waits

	storage := newBucketStorage(t, s3server.Shared(t, s3server.MinIO), "offsite")
	g := newTestGrid(t, "--demo=false", "--managers=1", "--storages=0")
	storage.start(g)

	sources := make([]string, faultyClients)
	for i := range sources {
		sources[i] = t.TempDir()
		makeTree(t, sources[i], 10, uint64(i))
		g.addClientAt(fmt.Sprint("client-", i), "place=offsite", sources[i])
	}

	faults := s3server.Faults{
		Seed:     1,
		Rates:    s3server.AllFaults(0.03),
		StallFor: 300 * time.Millisecond,
	}
	faults.Rates[s3server.EmptyPage] = 0.3 // there are few listings
	faults.Rates[s3server.EarlyEnd] = 0.3
	faults.Rates[s3server.RepeatedPage] = 0.8
	storage.proxy.SetFaults(faults)

	var backups []recordedBackup
	random := rand.NewChaCha8([32]byte{})

	// The long run has more objects than fit on one page of a listing.
	for round := range testenv.Size(16, 360) / faultyClients {
		for i, source := range sources {
			data := make([]byte, random.Uint64()%(2<<20))
			_, err := random.Read(data)
			check(t, err)
			check(t, os.WriteFile(filepath.Join(source, fmt.Sprint("data-", round%2)), data, 0o600))

			backups = append(backups, recordedBackup{
				source: describe(t, source),
				path:   g.backup(fmt.Sprint("client-", i)),
			})
		}

		for _, b := range backups[len(backups)-faultyClients:] {
			g.waitFor(b.path, "succeeded", "warning") // a much smaller source is a warning
		}
	}

	g.awaitNoAlerts("bucket_tampered")
	storage.lose()
	g.mustRun("node", "remove", "offsite", "--force", "--yes")
	storage.start(g)

	for group := range slices.Chunk(backups, faultyClients) {
		restoreRecorded(t, g, group)
	}

	g.awaitNoAlerts("bucket_tampered")
	injected := storage.proxy.Injected()
	t.Logf("%d backups, %d requests, faults: %v", len(backups), len(storage.proxy.Requests()), injected)

	// Only these faults are frequent enough to occur in every run.
	for _, fault := range []s3server.Fault{s3server.SlowDown, s3server.Stall, s3server.Cut} {
		if injected[fault] == 0 {
			t.Errorf("got the faults %v, want %q among them", injected, fault)
		}
	}
}

// restoreRecorded restores backups at the same time, and compares them with their sources.
func restoreRecorded(t *testing.T, g *testGrid, backups []recordedBackup) {
	t.Helper()

	dir := t.TempDir()
	jobs := make([]shownRun, len(backups))
	target := func(i int) string { return filepath.Join(dir, fmt.Sprint(i)) }

	for i, b := range backups {
		request := object{"path": "/", "node": fmt.Sprint("backup-", 1+i%2), "target": target(i)}
		g.mustCall(http.MethodPost, b.path+"/restore", request, &jobs[i])
	}

	for i, b := range backups {
		g.waitFor("/v1/restores/"+jobs[i].ID, "succeeded")

		if got := describe(t, target(i)); !slices.Equal(got, b.source) {
			t.Errorf("%s: got the files %q, want %q", b.path, got, b.source)
		}
	}

	check(t, os.RemoveAll(dir))
}
