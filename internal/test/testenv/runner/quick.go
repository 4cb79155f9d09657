package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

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

// quickGrids matches the tests of internal/test/e2e that "make test" runs.
const quickGrids = "^(TestGrid|TestLeaderKilledInABackup)$"

// quickPlan returns the suites of "make test".
func quickPlan() plan {
	packages := goTest("Go tests", quickPackages...)
	packages.command = append(packages.command, "-p=2") // leaves time for the grids

	grids := goTest("real grids", "-run="+quickGrids, "./internal/test/e2e")

	return plan{lanes: [][]suite{{packages}, {chromium("--quick"), grids}}}
}

// heavyPackages returns all packages but the quick ones and the simulation, so that a new package is never left out.
func heavyPackages(ctx context.Context) ([]string, error) {
	return packagesExcept(ctx, append(quickPackages, simulation), "bcm/...")
}

func packagesExcept(ctx context.Context, except []string, patterns ...string) ([]string, error) {
	out, err := exec.CommandContext(ctx, "go", append([]string{"list", "-e", "-find"}, patterns...)...).Output()
	if err != nil {
		return nil, fmt.Errorf("listing the packages: %w", err)
	}

	isLeftOut := func(name string) bool { return slices.Contains(except, name) }

	return slices.DeleteFunc(strings.Fields(string(out)), isLeftOut), nil
}
