package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"bcm/internal/test/testenv"
)

// processTests are the packages whose tests drive processes. They mostly wait, so they begin first.
var processTests = []string{"bcm/internal/test/e2e", "bcm/deploy"}

// simulation is the package with simulated grids. These never wait, so they crowd out all other processes.
const simulation = "bcm/internal/test/soak"

// manySeeds are the packages that compute for long in "make test-all". No real clock limits their tests, so they can
// wait for an idle core.
var manySeeds = []string{
	"bcm/agent/storage/contents",
	"bcm/cmd/bcm/founding",
	"bcm/internal/test/moves",
	"bcm/internal/test/rights",
}

// heavyRacePackages are the packages that "make test-heavy" also tests with the race detector. Many
// goroutines share their data, and they need few libraries, which must be compiled a second time.
var heavyRacePackages = []string{
	"./agent",
	"./agent/backup",
	"./agent/storage",
	"./agent/storage/disk",
	"./agent/tunnel",
	"./api/proxy",
	"./cluster",
	"./cluster/gossip",
	"./cluster/heartbeat",
	"./cluster/rpc",
	"./cluster/transport",
}

// allRacePackages are the packages that "make test-all" tests with the race detector. It would
// find nothing in the others, which only drive processes or read files.
var allRacePackages = []string{
	"./agent/...",
	"./api/...",
	"./cluster/...",
	"./cmd/bcm",
	"./cmd/bcm/cli/...",
	"./cmd/bcm/daemon",
	"./cmd/bcm/dev",
	"./cmd/bcm/recovery",
	"./cmd/bcm/service",
	"./cmd/sesamsim",
	"./fsm/...",
	"./internal/logdedup",
	"./api/notify",
	"./internal/test/sesamsim/...",
	"./ui",
}

// sequentialPackages are left out of allRacePackages. Neither they nor their tests start goroutines, and
// the race detector makes their many seeds take minutes.
var sequentialPackages = []string{
	"bcm/agent/storage/contents",
	"bcm/api/configapi",
	"bcm/cluster/plan",
	"bcm/fsm/command",
}

// plan says in which order suites run.
type plan struct {
	lanes [][]suite // side by side; the suites of one lane run one after the other
	short []suite   // in the lane that ends first
	solo  []suite   // one after the other, when the lanes have ended

	background []suite // beside all others, at the lowest priority
}

// planOf returns the plan of a target of the Makefile.
func planOf(ctx context.Context, target string) (plan, error) {
	switch target {
	case "test":
		return quickPlan(), nil
	case "test-heavy":
		return heavyPlan(ctx)
	case "test-all":
		return fullPlan(ctx)
	}

	return plan{}, fmt.Errorf("unknown target %q; name test, test-heavy or test-all", target)
}

// heavyPlan returns the suites of "make test-heavy".
func heavyPlan(ctx context.Context) (plan, error) {
	packages, err := heavyPackages(ctx)
	rest := goTest("Go tests", slices.Concat([]string{"-skip=" + quickGrids}, processTests, packages)...)

	return plan{
		lanes: [][]suite{{rest, withRaceDetector(heavyRacePackages...)}, {chromium()}},
		short: shortSuites(),
		solo:  []suite{goTest("the simulation", simulation)},
	}, err
}

// fullPlan returns the suites of "make test-all".
func fullPlan(ctx context.Context) (plan, error) {
	var skipped []string
	solo := []suite{goTest("the simulation", simulation)}
	for _, test := range soloTests {
		skipped = append(skipped, test.pattern)
		solo = append(solo, goTest(test.name, "-run="+test.pattern, "./internal/test/e2e"))
	}

	packages, err := packagesExcept(ctx, append(manySeeds, simulation), "bcm/...")
	if err != nil {
		return plan{}, err
	}

	// With more packages at once, tests exceed their time limits on two slow cores.
	all := goTest("Go tests", slices.Concat(processTests, packages)...)
	all.command = append(all.command, "-p=3", "-skip="+strings.Join(skipped, "|"))

	concurrent, err := packagesExcept(ctx, sequentialPackages, allRacePackages...)

	return plan{
		lanes:      [][]suite{{all, withRaceDetector(concurrent...)}, {chromium()}},
		short:      shortSuites(),
		solo:       append(solo, gridWithRaceDetector()),
		background: []suite{seeds()},
	}, err
}

// soloTests are the tests of internal/test/e2e that need the machine to themselves in "make test-all".
var soloTests = []struct{ name, pattern string }{
	// It has 200 nodes.
	{"rotation of the CA", "^TestRotationOfTheCA$"},
	// Each use of a passphrase computes for seconds, which become minutes beside other grids.
	{"recovery with a passphrase", "^TestRecovery(.*KitAsInTheManual|WithAReadOnlyStorage)$"},
	// The kernels of its guests spin while they wait for a busy processor.
	{"real file servers", "^TestRealFileServers$"},
	{"a whole machine", "^TestWholeMachine$"},
}

// goTest returns a suite of Go tests. "make check" runs go vet.
func goTest(name string, args ...string) suite {
	timeout := "-timeout=50m"
	if testenv.All() {
		timeout = "-timeout=150m"
	}

	command := []string{"go", "test", "-json", "-count=1", "-vet=off", timeout, "-p=4"}

	// The compiler is faster if it collects less garbage. The tests get the usual setting.
	command = append(command, "-exec=env -u GOGC "+ownMounts())

	return suite{
		name:    name,
		command: append(command, args...),
		env:     []string{"GOGC=400"},
	}
}

// ownMounts returns the command that gives a package's tests a mount namespace, or "" if this user can't make one.
// Otherwise, a namespace that another package makes copies their mounts, and keeps an unmounted file system alive.
// XFS then refuses to mount it again.
var ownMounts = sync.OnceValue(func() string {
	if exec.Command("unshare", "--mount", "true").Run() != nil {
		return ""
	}

	return "unshare --mount"
})

// seeds returns the suite of [manySeeds]. It gets little time on a busy machine, so it may last as long as the run.
func seeds() suite {
	s := goTest("Go tests with many seeds", append([]string{"-timeout=4h"}, manySeeds...)...)
	s.command = append([]string{"nice", "-n", "19"}, s.command...)

	return s
}

// raceEnv leaves out the long tests, which the race detector makes ten times as long, and the
// second that it waits at the end of each process.
var raceEnv = []string{testenv.AllVariable + "=", "GORACE=atexit_sleep_ms=0"}

// withRaceDetector returns a suite that tests packages with the race detector.
func withRaceDetector(packages ...string) suite {
	s := goTest("Go tests with the race detector", append([]string{"-race"}, packages...)...)
	s.env = slices.Concat(s.env, raceEnv, []string{"CGO_ENABLED=1"})
	s.needs = []string{"gcc"}
	s.label = " (race)"

	return s
}

// gridWithRaceDetector returns a suite whose nodes are built with the race detector. It finds races
// between components that meet only in the whole program.
func gridWithRaceDetector() suite {
	const programs = ".stamps/race" // built by the Makefile

	s := goTest("a grid with the race detector", "-run=^TestGrid", "./internal/test/e2e")
	s.env = append(s.env, raceEnv...)
	s.env = append(s.env, testenv.ProgramsVariable+"="+filepath.Join(os.Getenv("PWD"), programs))
	s.label = " (race in nodes)"

	return s
}

// chromium returns the suite that drives the console of a real grid.
func chromium(args ...string) suite {
	browser := "chromium-headless-shell"
	if _, err := exec.LookPath(browser); err != nil {
		browser = "chromium"
	}

	return suite{
		name:    "console in Chromium",
		dir:     "ui",
		command: append([]string{"node", "e2e/run.mjs", "--json"}, args...),
		needs:   []string{"npm", browser},
	}
}

// shortSuites returns the suites of the console that need no grid.
func shortSuites() []suite {
	return []suite{
		{
			name:    "unit tests of the console",
			dir:     "ui",
			command: []string{"npm", "test", "--silent", "--", "--reporter=./test/reporter.ts"},
			env:     []string{"NO_COLOR=1"},
			needs:   []string{"npm"},
		},
		{
			name:    "linter of the console",
			dir:     "ui",
			command: []string{"npm", "run", "--silent", "lint"},
			needs:   []string{"npm"},
			single:  true,
		},
	}
}
