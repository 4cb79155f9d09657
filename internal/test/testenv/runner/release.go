package main

import "slices"

// crowdedTests are those of internal/test/e2e that fail beside other grids. Each use of a passphrase computes for
// seconds, which then become minutes.
var crowdedTests = []string{
	"TestRecoveryKitAsInTheManual",
	"TestRecoveryFromABucketAndAKitAsInTheManual",
	"TestRecoveryWithAReadOnlyStorage",
}

// upgradeTests are those of internal/test/e2e that start from a released version.
var upgradeTests = []string{
	"TestUpgrade",
	"TestUpgradeSkipsARelease",
	"TestReleasedData",
	"TestReleasedWaysIn",
	"TestRecoverReleasedManager",
	"TestUpgradeCopiesNothingAgain",
	"TestUpgradeWritesNothingToServers",
}

// releaseParts returns the parts of "make test-release": all tests that no system has, at their small sizes.
func releaseParts(all packages) []part {
	long := func(name string, of ...string) suite {
		return goTest(name, of...).withLongTests().skipping(systemTests()...)
	}

	agent := all.below("bcm/agent")
	others := all.except(agent...).except(e2e, deploy, simulation, benchmark)
	grids := long("real grids", e2e).skipping(slices.Concat(systemTests(), crowdedTests, upgradeTests)...)

	return []part{
		{name: "check", readsAllFiles: true, plan: plan{solo: []suite{makeTarget("check")}}},
		{name: "packages", plan: plan{
			lanes: [][]suite{{long("Go tests", others...)}, {chromium().withLongTests(), wideChromium()}},
			short: []suite{consoleUnitTests()},
		}},
		{name: "agent", plan: plan{solo: []suite{long("Go tests", agent...)}}},
		{name: "grids", plan: plan{solo: []suite{grids}}},
		{name: "upgrade", plan: plan{solo: []suite{long("upgrades", e2e).only(upgradeTests...)}}},
		{name: "install", plan: plan{lanes: [][]suite{
			{long("recovery kits", e2e).only(crowdedTests...)},
			{long("the package", deploy).onDisk(), goTest("the benchmark", benchmark)},
		}}},
		{name: "simulation", plan: plan{solo: []suite{long("the simulation", simulation)}}},
		{name: "race", plan: plan{solo: append(gridWithRaceDetector(), raceDetector())}},
	}
}
