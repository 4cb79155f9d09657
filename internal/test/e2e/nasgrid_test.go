package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"bcm/api/backupapi"
	"bcm/internal/test/testenv/slowfs"
	"bcm/pki"
)

// The size of each source on the share.
const (
	nasFolders     = 6
	filesPerFolder = 20
)

// nasGrid is a grid with one storage, and three backup managers that have mounted the same share.
type nasGrid struct {
	*testGrid
	whole *testing.T // the test that has started the grid

	server    *slowfs.Server
	share     string // the shared folder on disk
	mountRoot string // each backup manager has the share at mountRoot/nas
	clients   []*nasClient
	stored    *storedRepository
}

func newNASGrid(t *testing.T) *nasGrid {
	g := &nasGrid{whole: t, share: t.TempDir(), mountRoot: t.TempDir()}
	g.server = slowfs.StartForTest(t, 0)
	check(t, g.server.MountForTest(t, g.share, slowfs.Options{}).Unmount()) // skips the test if it may not mount

	g.testGrid = newTestGrid(t, "--demo=false", "--backup-managers", "0", "--storages", "1")
	for number := range 3 {
		g.clients = append(g.clients, newNASClient(g, number+1))
	}

	g.awaitClients()
	g.mustCall(http.MethodPost, "/v1/clients", object{"name": "nas"}, nil)

	// The first backup creates the repository.
	g.waitFor(g.backup(g.newNASTask(g.newSource(0), 1)), "succeeded")
	g.stored = openStoredRepository(g.testGrid)

	return g
}

// subtest runs a test on the grid. After a failure it ends the whole test, because further subtests
// would find the grid in an unknown state.
func (g *nasGrid) subtest(name string, run func()) {
	passed := g.whole.Run(name, func(t *testing.T) {
		g.t = t
		defer func() { g.t = g.whole }()

		run()
	})

	if !passed {
		g.whole.FailNow()
	}
}

func (g *nasGrid) awaitClients() {
	for _, c := range g.clients {
		g.statusOf(c.name, "online")
	}
}

// onDisk returns where the test finds a folder of the share.
func (g *nasGrid) onDisk(folder string) string { return filepath.Join(g.share, folder) }

// mounted returns where the backup managers find a folder of the share.
func (g *nasGrid) mounted(folder string) string { return filepath.Join(g.mountRoot, "nas", folder) }

// newSource creates a folder on the share, and returns its name.
func (g *nasGrid) newSource(seed uint64) string {
	folder := "source-" + pki.NewID()[:8]
	g.fillSource(folder, seed)

	return folder
}

// fillSource replaces all files of a source. Each seed gives the same names, but other data.
func (g *nasGrid) fillSource(folder string, seed uint64) {
	for i := range uint64(nasFolders) {
		dir := filepath.Join(g.onDisk(folder), fmt.Sprint("project-", i))
		check(g.t, os.RemoveAll(dir))
		makeTree(g.t, dir, filesPerFolder, seed*nasFolders+i)
	}

	// Different parts have the names of this file.
	first := filepath.Join(g.onDisk(folder), "project-0", "linked")
	check(g.t, os.WriteFile(first, fmt.Append(nil, "seed ", seed), 0o644))
	check(g.t, os.Link(first, filepath.Join(g.onDisk(folder), fmt.Sprint("project-", nasFolders-1), "linked")))
}

// newNASTask creates a task for a folder of the share, and returns its name.
func (g *nasGrid) newNASTask(folder string, readers int) string {
	name := "task-" + pki.NewID()[:8]
	g.mustCall(http.MethodPost, "/v1/tasks", object{
		"name":    name,
		"client":  "nas",
		"source":  object{"paths": []string{g.mounted(folder)}},
		"readers": readers,
	}, nil)

	return name
}

// startRestore starts to restore a backup of a source to a new folder of the share. It returns the
// API path of the job and the name of the folder.
func (g *nasGrid) startRestore(b shownRun, source string, readers int) (path, target string) {
	target = "target-" + pki.NewID()[:8]

	var job shownRun
	g.mustCall(http.MethodPost, "/v1/backups/"+b.ID+"/restore", object{
		"path":    g.mounted(source),
		"node":    g.clients[0].name,
		"target":  g.mounted(target),
		"readers": readers,
	}, &job)

	return "/v1/jobs/" + job.ID, target
}

// wantRestored waits for a restore, and compares its target with the source.
func (g *nasGrid) wantRestored(path, source, target string) {
	g.t.Helper()

	g.waitFor(path, "succeeded")
	sameTree(g.t, g.onDisk(source), g.onDisk(target))

	names, err := filepath.Glob(filepath.Join(g.onDisk(target), "*", "linked"))
	if err != nil || len(names) != 2 {
		g.t.Fatalf("got the names %v and %v for the linked file, want two", names, err)
	}

	first, firstErr := os.Stat(names[0])
	second, secondErr := os.Stat(names[1])
	check(g.t, errors.Join(firstErr, secondErr))

	if !os.SameFile(first, second) {
		g.t.Errorf("got two files at %v, want one with two names", names)
	}
}

// undividedRoot backs up a source with one reader and a new task, and returns the ID of its root.
func (g *nasGrid) undividedRoot(source string) string {
	return g.stored.root(g.waitFor(g.backup(g.newNASTask(source, 1)), "succeeded"))
}

// holdInParts starts a run and returns its API path when each backup manager hangs in the middle of
// a part. Each mount lets some operations of a kind pass before that.
func (g *nasGrid) holdInParts(kind string, passes int, start func() string) (path string) {
	g.holdAll(kind, passes)
	path = start()

	g.eventually("each reader hangs in a part", func() error {
		d := g.division(path)
		for _, c := range g.clients {
			reads := func(r backupapi.Reader) bool { return r.Node == c.name && r.CurrentPart != nil }
			if got := c.operations(kind); got <= passes {
				return fmt.Errorf("%s has made %d operations, want more than %d: %+v", c.name, got, passes, d)
			}
			if !slices.ContainsFunc(d.Readers, reads) {
				return fmt.Errorf("%s has no part: %+v", c.name, d)
			}
		}

		return nil
	})

	return path
}

func (g *nasGrid) holdAll(kind string, passes int) {
	for _, c := range g.clients {
		check(g.t, c.mount.ResetCounters())
		check(g.t, c.mount.Hold(kind, passes))
	}
}

func (g *nasGrid) releaseAll() {
	for _, c := range g.clients {
		c.release()
	}
}

// division returns how the run at an API path is divided.
func (g *nasGrid) division(path string) (d backupapi.Division) {
	g.t.Helper()
	g.mustCall(http.MethodGet, path+"/division?consistent=true", nil, &d)

	return d
}

// endedDivision is like division. It checks that the run was divided, and that no part is left.
func (g *nasGrid) endedDivision(path string) backupapi.Division {
	g.t.Helper()

	d := g.division(path)
	reads := func(r backupapi.Reader) bool { return r.CurrentPart != nil }
	if !d.Divided || d.PartsRunning > 0 || slices.ContainsFunc(d.Readers, reads) {
		g.t.Errorf("got %+v, want a divided run without running parts", d)
	}

	return d
}

// roles returns the own node of a divided run, and the other readers.
func (g *nasGrid) roles(path string) (own *nasClient, others []*nasClient) {
	name := g.division(path).Node
	i := slices.IndexFunc(g.clients, func(c *nasClient) bool { return c.name == name })

	return g.clients[i], slices.Delete(slices.Clone(g.clients), i, i+1)
}
