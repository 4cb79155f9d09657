package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"

	"bcm/internal/test/testenv"
)

// goTest returns a suite of Go tests. "make check" runs go vet.
func goTest(name string, of ...string) suite {
	command := []string{"go", "test", "-json", "-count=1", "-vet=off", "-timeout=50m", "-p=4"}

	// The compiler is faster if it collects less garbage. The tests get the usual setting.
	command = append(command, "-exec=env -u GOGC "+ownMounts())

	return suite{
		name:     name,
		command:  command,
		packages: of,
		env:      []string{"GOGC=400"},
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

func (s suite) withFlags(flags ...string) suite {
	s.command = slices.Concat(s.command, flags)
	return s
}

func (s suite) withEnv(variables ...string) suite {
	s.env = slices.Concat(s.env, variables)
	return s
}

// only limits a suite to some tests or subtests. It then fails unless each of them runs.
func (s suite) only(tests ...string) suite {
	s.expected = tests
	return s.withFlags("-run=" + patternOf(tests...))
}

func (s suite) skipping(tests ...string) suite { return s.withFlags("-skip=" + patternOf(tests...)) }

func (s suite) withLongTests() suite { return s.withEnv(testenv.LongVariable + "=1") }

func (s suite) onDisk() suite {
	if dir := os.Getenv(testenv.DiskVariable); dir != "" {
		return s.withEnv("TMPDIR=" + dir)
	}

	return s
}

// noRacePause leaves out the second that the race detector waits at the end of each process.
const noRacePause = "GORACE=atexit_sleep_ms=0"

func (s suite) withRaceDetector() suite {
	s.needs, s.label = []string{"gcc"}, " (race)"
	return s.withFlags("-race").withEnv("CGO_ENABLED=1", noRacePause)
}

// gridWithRaceDetector returns the suites that build the nodes with the race detector, and run a grid of them. That
// finds races between components that meet only in the whole program.
func gridWithRaceDetector() []suite {
	programs, _ := filepath.Abs(".stamps/race") // the Makefile has just run in this folder

	grid := goTest("a grid with the race detector", e2e).withFlags("-run=^TestGrid")
	grid.label = " (race in nodes)"

	return []suite{makeTarget("race-programs"), grid.withEnv(testenv.ProgramsVariable+"="+programs, noRacePause)}
}

// makeTarget returns a suite that passes if a target of the Makefile does.
func makeTarget(target string) suite {
	return suite{
		name:    "make " + target,
		command: []string{"make", "--no-print-directory", target},
		single:  true,
	}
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

// wideChromium returns the suite that goes through all forms, bulk actions and roles of the console.
func wideChromium() suite {
	s := chromium()
	s.name, s.command = "all forms in Chromium", []string{"node", "e2e/wide/run.ts", "--json"}

	return s
}

func consoleUnitTests() suite {
	return suite{
		name:    "unit tests of the console",
		dir:     "ui",
		command: []string{"npm", "test", "--silent", "--", "--reporter=./test/reporter.ts"},
		env:     []string{"NO_COLOR=1"},
		needs:   []string{"npm"},
	}
}
