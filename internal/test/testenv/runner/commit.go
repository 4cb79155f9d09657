package main

// quickPackages are the packages that "make test" tests as a whole. They need neither root nor
// other servers. The list is short, because each entry is a program to compile and link. Tests
// inside a large package, such as fsm, would compile it again.
var quickPackages = []string{
	"bcm/fsm/command",
	"bcm/fsm/machine",
	"bcm/cluster/plan",
	"bcm/api/accessapi",
	"bcm/api/configapi",
	"bcm/api/health",
	"bcm/api/taskapi",
	"bcm/agent/storage/blob",
	"bcm/cmd/bcm/cli/backup",
	"bcm/fsm/calendar",
	"bcm/fsm/placement",
	"bcm/fsm/table",
	"bcm/pki",
}

// quickGrids are the tests of internal/test/e2e that "make test" runs.
var quickGrids = []string{
	"TestGrid", "TestLeaderKilledInABackup", "TestReleasedStatesAgree", "TestReleasedLogsAfterSnapshots",
}

// concurrentPackages are tested with the race detector for each commit. Many goroutines share their data, and they
// need few libraries, which must be compiled a second time.
var concurrentPackages = []string{
	"bcm/agent",
	"bcm/agent/backup",
	"bcm/agent/storage",
	"bcm/agent/storage/disk",
	"bcm/agent/tunnel",
	"bcm/api/proxy",
	"bcm/cluster",
	"bcm/cluster/gossip",
	"bcm/cluster/heartbeat",
	"bcm/cluster/rpc",
	"bcm/cluster/transport",
}

// quickPlan returns the suites of "make test".
func quickPlan() plan {
	packages := goTest("Go tests", quickPackages...).withFlags("-p=2") // leaves time for the grids
	grids := goTest("real grids", e2e).only(quickGrids...)

	return plan{lanes: [][]suite{{packages}, {chromium("--quick"), grids}}}
}

// heavyPlan returns the suites of "make test-heavy".
func heavyPlan(all packages) plan {
	waiting := []string{e2e, deploy} // they mostly wait, so they begin first
	others := all.except(quickPackages...).except(waiting...).except(simulation)
	rest := goTest("Go tests", append(waiting, others...)...).skipping(quickGrids...)

	// Beside the many nodes of the Go tests, the browser can need more than a minute to open a page.
	return plan{
		lanes: [][]suite{{rest, raceDetector()}},
		short: []suite{consoleUnitTests()},
		solo:  []suite{chromium(), wideChromium(), goTest("the simulation", simulation)},
	}
}

func raceDetector() suite {
	return goTest("Go tests with the race detector", concurrentPackages...).withRaceDetector()
}
