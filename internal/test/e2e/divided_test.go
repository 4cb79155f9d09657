package e2e

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"bcm/internal/test/testenv"
)

// Divided runs give the same results as undivided ones, also after the most common faults.
func TestDividedRuns(t *testing.T) {
	t.Parallel() // mostly waits

	g := newNASGrid(t)
	g.subtest("a quiet tree", func() { testQuietTree(g) })

	for i, f := range dividedFaults {
		if f.quick {
			g.subtest(f.name, func() { testDividedFault(g, f, uint64(i+1)*2) })
		}
	}

	g.subtest("a reader of a restore is killed", func() { testRestoreReaderKilled(g, 100) })
	g.subtest("a verification finds damage", func() { testDividedVerificationOfDamage(g) })
}

// Divided backups survive each fault, at several moments, in first and in later backups.
func TestDividedRunsUnderAllFaults(t *testing.T) {
	testenv.Long(t, "it waits for lost nodes many times, and a minute for a storage")
	t.Parallel()

	for _, seed := range testenv.Size([]uint64{1}, []uint64{1, 2, 3}) {
		t.Run(fmt.Sprint("seed_", seed), func(t *testing.T) {
			t.Parallel()
			if !inOwnNetwork(t) {
				return
			}

			g := newNASGrid(t)
			for i, f := range dividedFaults {
				g.subtest(f.name, func() { testDividedFault(g, f, seed*101+uint64(i)) })
			}

			g.subtest("a reader of a restore is killed", func() { testRestoreReaderKilled(g, seed) })
		})
	}
}

func testQuietTree(g *nasGrid) {
	t, source := g.t, g.newSource(1)
	task, calls := g.newNASTask(source, 1), filepath.Join(t.TempDir(), "calls")
	g.mustRun("task", "update", task, "--readers", "3")
	g.mustCall(http.MethodPatch, "/v1/tasks/"+task, object{
		"pre":  []string{"sh", "-c", `echo pre >> "$0"`, calls},
		"post": []string{"sh", "-c", `echo post >> "$0"`, calls},
	}, nil)

	path := g.holdInParts("open", 3, func() string { return g.backup(task) })
	g.releaseAll()
	b := g.waitFor(path, "succeeded")

	if got, want := logFile(calls)(), "pre\npost\n"; got != want {
		t.Errorf("got the commands %q, want %q", got, want)
	}

	var rows struct{ Items []shownRun }
	if g.mustCall(http.MethodGet, "/v1/backups?task="+task, nil, &rows); len(rows.Items) != 1 {
		t.Errorf("got the backups %+v, want one", rows.Items)
	}

	wantSharedReading(g, b)
	root := g.stored.root(b)

	restore, target := g.startRestore(b, source, 3)
	g.wantRestored(restore, source, target)
	wantSeveralReaders(g, restore)

	undivided := g.waitFor(g.backup(g.newNASTask(source, 1)), "succeeded")
	want := g.stored.root(undivided)
	if root != want || b.Stats != undivided.Stats {
		t.Errorf("got the root %s and %+v, want %s and %+v", root, b.Stats, want, undivided.Stats)
	}

	verification := startVerification(g, 3)
	got := g.waitFor(verification, "succeeded")
	wantSeveralReaders(g, verification)

	if want := g.waitFor(startVerification(g, 1), "succeeded"); got.Stats != want.Stats {
		t.Errorf("the divided verification has checked %+v, want %+v", got.Stats, want.Stats)
	}
}

// wantSharedReading checks that the readers of a backup have shared its files, and that
// "backup explain" says so.
func wantSharedReading(g *nasGrid, b shownRun) {
	explanation := g.mustRun("backup", "explain", b.ID)
	patterns := []string{`Divided +yes`, `Reason +.*3 readers are set`}

	for _, c := range g.clients {
		patterns = append(patterns, `(?m)^`+c.name+` +[1-9]`)
		if got := int64(c.operations("open")); got >= b.Stats.Files {
			g.t.Errorf("%s has opened %d files, want only a share of %d", c.name, got, b.Stats.Files)
		}
	}

	for _, want := range patterns {
		if !regexp.MustCompile(want).MatchString(explanation) {
			g.t.Errorf("got the explanation\n%s\nwant %q in it", explanation, want)
		}
	}
}

func wantSeveralReaders(g *nasGrid, path string) {
	g.t.Helper()

	d := g.endedDivision(path)
	if len(d.Readers) < 2 || d.PartsFailed > 0 {
		g.t.Errorf("got %+v, want several readers and no failed part", d)
	}
}

// startVerification starts to read all data of the repository, and returns the API path of the job.
func startVerification(g *nasGrid, readers int) string {
	var job shownRun
	g.mustCall(http.MethodPost, "/v1/repositories/nas/verify", object{"percent": 100, "readers": readers}, &job)

	return "/v1/jobs/" + job.ID
}

// testDividedVerificationOfDamage destroys data, so it must be the last test on its grid.
func testDividedVerificationOfDamage(g *nasGrid) {
	before := g.stored.files("p*")
	g.waitFor(g.backup(g.newNASTask(g.newSource(200), 1)), "succeeded")

	for _, pack := range g.stored.files("p*") {
		if !slices.Contains(before, pack) {
			data, err := os.ReadFile(pack)
			check(g.t, err)

			data[len(data)/2]++
			check(g.t, os.WriteFile(pack, data, 0o600))
		}
	}

	path := startVerification(g, 3)
	if got := g.waitFor(path, "failed").Error; !regexp.MustCompile(`damaged|corrupt`).MatchString(got) {
		g.t.Errorf("got the error %q, want one about damaged data", got)
	}

	g.endedDivision(path)
}
