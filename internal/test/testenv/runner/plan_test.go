package main

import (
	"slices"
	"testing"
)

// inRoot goes to the root of the module, and returns its packages.
func inRoot(t *testing.T) packages {
	t.Chdir("../../../..")

	all, err := listPackages(t.Context())
	if err != nil || len(all) < 100 {
		t.Fatalf("got %d packages and %v, want all", len(all), err)
	}

	return all
}

// The plans take some packages out of the common suite. Each must then be in another one.
func TestNoPackageIsLeftOut(t *testing.T) {
	all := inRoot(t)

	var ofRelease []suite
	for _, p := range releaseParts(all) {
		ofRelease = append(ofRelease, p.suites()...)
	}

	for name, suites := range map[string][]suite{
		"CI":                slices.Concat(quickPlan().suites(), heavyPlan(all).suites()),
		"make test-release": ofRelease,
	} {
		missing := all
		for _, s := range suites {
			if s.label == "" && s.expected == nil { // the others run only some tests
				missing = missing.except(s.packages...)
			}
		}

		if len(missing) > 0 {
			t.Errorf("%s leaves out %v", name, missing)
		}
	}
}
