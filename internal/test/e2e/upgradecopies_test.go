package e2e

import (
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"bcm/testdata/released"
)

// releasedCopies is the file facts.json in the archive of [released.UnpackCopies].
type releasedCopies struct {
	Clients map[string]struct {
		Backup, Namespace string
		Storages          []string // the primary first
	}
	CopyJobs []string `json:"copy_jobs"` // the IDs of the jobs that the release has finished
}

// Version 0.10.0, the last without deletion lists, has left a copy that is behind, a damaged one, and an old one.
// This version copies only the missing blobs and the damaged blob.
//
// The test never confirms the cluster's time. So at any age of the archive, the old copy stays and no prune adds blobs.
func TestUpgradeCopiesNothingAgain(t *testing.T) {
	t.Parallel() // mostly waits
	if !reserveReleasedHost(t) {
		return
	}

	root := released.UnpackCopies(t)
	var facts releasedCopies
	readJSON(t, filepath.Join(root, "facts.json"), &facts)

	g := archivedGrid(t, root)
	behind := facts.Clients["behind"]
	primary, away := behind.Storages[0], behind.Storages[1]
	count := func(storage string) int { return len(g.diskOf(storage).blobs(t, behind.Namespace)) }
	want := count(primary) - count(away) + 1

	g.startForTest()
	(&upgradeEnv{testGrid: g}).awaitNewestFormat()
	g.mustRun("node", "mode", away, "active")
	g.mustRun("storage", "repository", "scrub", "damaged", "--storage", away)

	for _, name := range []string{"behind", "damaged", "old"} {
		c := facts.Clients[name]
		copiedClient{name: name, namespace: c.Namespace}.awaitEqualCopies(g)
		g.mustRun("storage", "repository", "repair", name)
		g.restorePathEqual(c.Backup, "/srv/released/data/"+name, filepath.Join(root, "data", name))
	}

	got := g.copiedBlobs(facts.CopyJobs)
	if got == 0 || got > want {
		t.Errorf("got %d copied blobs, want 1 to %d", got, want)
	}
}

// copiedBlobs returns the number of blobs that all copy jobs have transferred, except the jobs with some IDs.
func (g *testGrid) copiedBlobs(except []string) (sum int) {
	var jobs struct {
		Items []struct {
			ID    string
			Stats struct{ Files int }
		}
	}
	g.mustCall(http.MethodGet, "/v1/jobs?kind=copy&limit=1000", nil, &jobs)

	for _, j := range jobs.Items {
		if !slices.Contains(except, j.ID) {
			sum += j.Stats.Files
		}
	}

	return sum
}
