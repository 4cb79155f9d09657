package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"bcm/internal/testenv"
)

// processTests are the packages whose tests drive processes. They mostly wait, so they begin first.
var processTests = []string{"./internal/e2e", "./internal/soak", "./deploy"}

// defaultRacePackages are the packages that the default run also tests with the race detector. Many
// goroutines share their data, and they need few libraries, which must be compiled a second time.
var defaultRacePackages = []string{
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
	"./cmd/bcm/dev",
	"./cmd/bcm/recovery",
	"./cmd/bcm/service",
	"./cmd/sesamsim",
	"./fsm/...",
	"./internal/logdedup",
	"./internal/notify",
	"./internal/sesamsim/...",
	"./ui",
}

// lanes returns the long suites. Those of one lane run one after the other.
func lanes() [][]suite {
	all := goTest("Go tests", slices.Concat(processTests, []string{"./..."})...)

	if testenv.All() {
		var skipped []string
		for _, solo := range soloTests {
			skipped = append(skipped, solo.pattern)
		}

		// With more packages at once, tests exceed their time limits on two slow cores.
		all.command = append(all.command, "-p=3", "-skip="+strings.Join(skipped, "|"))

		return [][]suite{{all, withRaceDetector(allRacePackages...)}, {chromium()}}
	}

	return [][]suite{{all, withRaceDetector(defaultRacePackages...)}, {chromium()}}
}

// soloTests need the machine to themselves in "make test-all".
var soloTests = []struct{ name, dir, pattern string }{
	// Simulated grids never wait, so their processes crowd out all others.
	{"the simulation", "./internal/soak", "^Test(Seeds|Findings|TroubleWithShares|LeaversAndRecoveries.*)$"},
	// It has 200 nodes.
	{"rotation of the CA", "./internal/e2e", "^TestRotationOfTheCA$"},
	// Each use of a passphrase computes for seconds, which become minutes beside other grids.
	{"recovery with a passphrase", "./internal/e2e", "^TestRecovery(.*KitAsInTheManual|WithAReadOnlyStorage)$"},
	// The kernels of its guests spin while they wait for a busy processor.
	{"real file servers", "./internal/e2e", "^TestRealFileServers$"},
}

// soloSuites returns the suites that run one after the other, when all others have ended.
func soloSuites() (all []suite) {
	if !testenv.All() {
		return nil
	}

	for _, solo := range soloTests {
		all = append(all, goTest(solo.name, "-run="+solo.pattern, solo.dir))
	}

	return append(all, gridWithRaceDetector())
}

// goTest returns a suite of Go tests. "make check" runs go vet.
func goTest(name string, args ...string) suite {
	timeout := "-timeout=50m"
	if testenv.All() {
		timeout = "-timeout=150m"
	}

	command := []string{"go", "test", "-json", "-count=1", "-vet=off", timeout, "-p=4"}

	// The compiler is faster if it collects less garbage. The tests get the usual setting.
	command = append(command, "-exec=env -u GOGC")

	return suite{
		name:    name,
		command: append(command, args...),
		env:     []string{"GOGC=400"},
	}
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

	s := goTest("a grid with the race detector", "-run=^TestGrid", "./internal/e2e")
	s.env = append(s.env, raceEnv...)
	s.env = append(s.env, testenv.ProgramsVariable+"="+filepath.Join(os.Getenv("PWD"), programs))
	s.label = " (race in nodes)"

	return s
}

// chromium returns the suite that drives the console of a real grid.
func chromium() suite {
	return suite{
		name:    "console in Chromium",
		dir:     "ui",
		command: []string{"node", "e2e/run.mjs", "--json"},
		needs:   []string{"npm", "chromium"},
	}
}

// shortSuites returns the suites that run in the lane that ends first.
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
