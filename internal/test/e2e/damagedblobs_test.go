package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"bcm/agent/storage/blob"
	"bcm/internal/test/testenv"
)

// blobKind is a kind of blob that a repository has after backups and a prune.
type blobKind struct {
	name, prefix string
	// dispensable says that the cluster can replace the blob without a copy, or that no backup needs it.
	dispensable bool
}

var blobKinds = []blobKind{
	{"key", blob.KeyName, true},
	{"description", blob.DescriptionPrefix, true},
	{"maintenance", "kopia.maintenance", true},
	{"index", "xn", false},
	{"metadata", "q", false},
	{"data", "p", false},
}

// epochKinds are the kinds of blobs that a repository gets after days, when kopia compacts its indexes.
var epochKinds = []blobKind{
	{"marker", "xe", false},
	{"compacted", "xs", false},
}

// The ways in which a blob is damaged.
const (
	blobMissing    = "missing"
	blobEmpty      = "empty"
	blobChanged    = "changed"
	blobHidden     = "hidden"     // it is not found during one scrub
	blobUnreadable = "unreadable" // only on a disk; the simulation has real bad sectors
)

// damageCase is one cell of the table, with a client of its own.
type damageCase struct {
	kind      blobKind
	damage    string
	place     string
	copies    int
	restarted bool

	name, source, namespace string
	storage                 *exposedStorage // the primary one
	blob                    string
	content                 []byte // of the blob, before the damage
	show                    func() // of a hidden blob
	backups                 []*judgedBackup
	failed                  bool
}

// damageCases returns the table. The quick run has a part of it, in which each kind of blob meets
// each value of the other columns.
func damageCases(kinds []blobKind) (all []*damageCase) {
	for k, kind := range kinds {
		for d, damage := range []string{blobMissing, blobEmpty, blobChanged, blobHidden} {
			for setting := range 8 {
				quick := setting == (k+[]int{0, 3, 5, 6}[d])%8 && kind.name != "maintenance" // only prunes write that
				if !testenv.Size(quick, true) {
					continue
				}

				c := &damageCase{
					kind:      kind,
					damage:    damage,
					place:     []string{"disk", "bucket"}[setting&1],
					copies:    1 + setting>>1&1,
					restarted: setting>>2 == 1,
				}
				c.name = fmt.Sprintf("%s-%s-%s-%d-%s",
					kind.name, damage, c.place, c.copies, []string{"running", "restarted"}[setting>>2])
				all = append(all, c)
			}
		}
	}

	return all
}

// damageTable runs all cases on one grid, step by step.
type damageTable struct {
	*testGrid
	cases    []*damageCase
	storages map[string]*exposedStorage
	secrets  map[string]string // passwords of the repositories, by their ids
	prunes   bool              // they take long, because one is due once a minute at most
}

// One blob of a repository is damaged, and then a backup, a scrub and a prune run. Each backup that could be
// restored from the remaining data can be restored afterwards, a good copy heals everything, and a
// client is never protected while its backup can't be restored.
func TestDamagedBlobs(t *testing.T) {
	t.Parallel()

	g := newDamageTable(plannedGrid(t), blobKinds, testenv.Size(false, true))
	g.prune()
	g.damageAndJudge()
}

// The same for the blobs of epochs. In this build of bcm, each prune after a backup begins a new epoch.
func TestDamagedEpochs(t *testing.T) {
	testenv.Long(t, "needs five prunes, and one is due only once a minute")
	t.Parallel()

	planned := plannedGrid(t)
	planned.bin = testenv.SimulationProgram(t, "bcm")
	planned.variables = append(planned.variables, "BCM_SIMULATED_QUICK_EPOCHS=1")

	g := newDamageTable(planned, epochKinds, true)
	for range 3 { // two further epochs, the compaction of the first, and the deletion of its indexes
		g.prune()
		g.each("backup for a new epoch", func(in *testGrid, c *damageCase) { c.mustBackUp(in) })
	}

	g.prune()
	g.each("only the compacted index is left", func(in *testGrid, c *damageCase) {
		for name := range c.storage.blobs(in.t, c.namespace) {
			if strings.HasPrefix(name, "xn0_") && c.place == "disk" { // buckets keep deleted blobs in place
				in.t.Errorf("got %s, want no index of the first epoch", name)
			}
		}
	})

	g.damageAndJudge()
}

// newDamageTable starts the grid, and makes the first backup of each case.
func newDamageTable(planned *testGrid, kinds []blobKind, prunes bool) *damageTable {
	planned.startForTest("--demo=false", "--managers=1", "--backup-managers=1", "--storages=0")

	g := &damageTable{testGrid: planned, storages: make(map[string]*exposedStorage), prunes: prunes}
	for _, c := range damageCases(kinds) {
		if strings.Contains(c.name, os.Getenv("BCM_TEST_CASE")) {
			g.cases = append(g.cases, c)
		}
	}

	for _, name := range []string{"disk-1", "disk-2", "bucket-1", "bucket-2"} {
		g.storages[name] = newExposedStorage(g.testGrid, name, name[:len(name)-2])
	}

	g.setPassphrase()

	g.mustRun("settings", "set", "--prune-every", "0", "--verify-every", "0", "--drill-every", "0")
	g.mustRun("settings", "set", "--bin-keep", "0")
	g.each("first backup", g.prepare)

	return g
}

func (g *damageTable) damageAndJudge() {
	g.secrets = g.repositoryPasswords()

	g.each("second backup", func(g *testGrid, c *damageCase) {
		if c.restarted {
			c.chooseBlob(g)
		}
	})
	g.each("damage while the nodes run", func(in *testGrid, c *damageCase) {
		if !c.restarted {
			c.chooseBlob(in) // leaves the repository open
			c.inflict(in.t, g.secrets[c.namespace])
			c.continueAfterDamage(in)
		}
	})

	g.damageWhileStopped()
	g.prune()
	g.each("judge", func(g *testGrid, c *damageCase) { c.judge(g) })
}

// each runs a step for all cases that haven't failed, a few at a time.
func (g *damageTable) each(step string, do func(*testGrid, *damageCase)) {
	var running sync.WaitGroup
	slots := make(chan struct{}, 6)

	for _, c := range g.cases {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			c.failed = c.failed || !g.t.Run(c.name+"/"+step, func(t *testing.T) { do(g.within(t), c) })
		})
	}

	running.Wait()
}

// prepare creates the client of a case with one backup. It may delete another, to make prunes due.
func (g *damageTable) prepare(in *testGrid, c *damageCase) {
	c.source = filepath.Join(g.dir, "..", c.name)
	check(in.t, os.Mkdir(c.source, 0o700))
	makeTree(in.t, c.source, 3, 1)

	in.mustRun("client", "add", c.name, "--storage-label", "place="+c.place, "--copies", fmt.Sprint(c.copies))
	in.mustRun("task", "add", c.name, "--client", c.name, "--path", c.source, "--max-age", "24h")
	if g.prunes {
		defer in.mustCall(http.MethodDelete, "/v1/backups/"+in.waitFor(in.backup(c.name), "succeeded").ID, nil, nil)
	}

	c.mustBackUp(in)

	var r struct {
		ID       string
		Storages []string
	}
	in.mustCall(http.MethodGet, "/v1/repositories/"+c.name, nil, &r)
	c.namespace, c.storage = r.ID, g.storages[r.Storages[0]]
}

// prune waits until a further prune of each repository has ended, if the table has prunes.
func (g *damageTable) prune() {
	if !g.prunes {
		return
	}

	queued := func(kind string) int {
		var jobs struct{ Total int }
		g.mustCall(http.MethodGet, "/v1/jobs?status=queued&kind="+kind, nil, &jobs)
		return jobs.Total
	}

	g.awaitZero("deletions, behind which prunes would wait", func() int { return queued("forget") })

	began := time.Now()
	g.mustRun("settings", "set", "--prune-every", "1m")

	pending := slices.DeleteFunc(slices.Clone(g.cases), func(c *damageCase) bool { return c.failed })
	query := "/v1/jobs?kind=prune&limit=1000&from=" + url.QueryEscape(began.Format(time.RFC3339Nano))

	g.awaitZero("repositories without a prune, and verifications before them", func() int {
		var jobs struct{ Items []shownRun }
		g.mustCall(http.MethodGet, query, nil, &jobs)
		for _, j := range jobs.Items {
			if j.good() || j.Status == "failed" {
				pending = slices.DeleteFunc(pending, func(c *damageCase) bool { return c.name == j.Repository })
			}
		}

		if len(pending) == 0 {
			return 0
		}

		return len(pending) + queued("verify")
	})

	g.mustRun("settings", "set", "--prune-every", "0")
}

// awaitZero waits until a number has fallen to 0. The time limit applies to each step.
func (g *testGrid) awaitZero(what string, count func() int) {
	for left := count(); left > 0; {
		g.eventually("fewer "+what, func() error {
			before := left
			if left = count(); left >= before {
				return fmt.Errorf("there are still %d", left)
			}
			return nil
		})
	}
}

func (g *damageTable) damageWhileStopped() {
	g.end(syscall.SIGTERM, "backup-1")
	for _, s := range g.storages {
		s.stop()
	}

	g.each("damage while the nodes are stopped", func(in *testGrid, c *damageCase) {
		if c.restarted {
			c.inflict(in.t, g.secrets[c.namespace])
		}
	})

	for _, s := range g.storages {
		s.start()
	}

	g.restart("backup-1")
	g.each("continue after the restart", func(g *testGrid, c *damageCase) {
		if c.restarted {
			c.continueAfterDamage(g)
		}
	})
}

// chooseBlob makes a second backup, and chooses a blob of the kind. It prefers one of that backup,
// which the first doesn't need.
func (c *damageCase) chooseBlob(g *testGrid) {
	older := c.storage.blobs(g.t, c.namespace)
	c.mustBackUp(g)
	if c.copies > 1 {
		g.awaitCopies(c.name, c.place+"-1", c.place+"-2")
	}

	all := c.storage.blobs(g.t, c.namespace)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		preferred := older[name] == nil || c.kind.name == "marker" // prunes delete all but the last markers
		if strings.HasPrefix(name, c.kind.prefix) && (c.blob == "" || preferred) {
			c.blob, c.content = name, all[name]
		}
	}

	if c.blob == "" {
		g.t.Fatalf("got the blobs %v, want one that begins with %q", slices.Collect(maps.Keys(all)), c.kind.prefix)
	}
}

// inflict damages the blob, and notes which backups must survive that.
func (c *damageCase) inflict(t *testing.T, password string) {
	switch c.damage {
	case blobMissing:
		c.storage.remove(t, c.namespace, c.blob)
	case blobEmpty:
		c.storage.overwrite(t, c.namespace, c.blob, nil)
	case blobChanged:
		changed := bytes.Clone(c.content)
		changed[len(changed)/3] ^= 1
		c.storage.overwrite(t, c.namespace, c.blob, changed)
	case blobUnreadable:
		path := c.storage.blobPlace.(diskPlace).files(t, c.namespace, c.blob)[0]
		check(t, errors.Join(os.Remove(path), os.Symlink(path, path)))
	case blobHidden:
		c.show = c.storage.hide(t, c.namespace, c.blob)
	}

	if !c.heals() {
		remaining := c.storage.blobs(t, c.namespace)
		maps.DeleteFunc(remaining, func(name string, _ []byte) bool { // deleted, but a bucket keeps them in place
			return c.kind.name == "compacted" && strings.HasPrefix(name, "xn0_")
		})

		readable := readableSnapshots(t, remaining, password)
		for _, b := range c.backups {
			b.mustRestore = slices.Contains(readable, b.Snapshot)
		}
	}
}

// heals reports whether no data is lost for good.
func (c *damageCase) heals() bool {
	return c.copies > 1 || c.damage == blobHidden || c.kind.dispensable
}

// continueAfterDamage runs a backup and a scrub, whatever their results are.
func (c *damageCase) continueAfterDamage(g *testGrid) {
	if c.damage == blobHidden {
		c.scrub(g)
		c.show()
	}

	// Only reading shows that a pack was changed, and a backup doesn't read what is stored already.
	if b := c.backUp(g); b.good() {
		b.mustRestore = c.heals() || c.damage != blobChanged
	}

	c.scrub(g)
}

func (c *damageCase) scrub(g *testGrid) {
	var job shownRun
	g.mustCall(http.MethodPost, "/v1/repositories/"+c.name+"/scrub", object{"full": true}, &job)
	g.awaitEnd("/v1/jobs/" + job.ID)
}
