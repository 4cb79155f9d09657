package main

import (
	"slices"
	"strings"
	"testing"
)

// A suite skips names in all its packages. A namesake in another package would never run.
func TestSkippedNamesAreUnique(t *testing.T) {
	owners := map[string]string{}
	for _, test := range slices.Concat(quickGrids, crowdedTests, upgradeTests) {
		owners[test] = e2e
	}
	for _, s := range systems {
		for _, test := range s.tests {
			if !strings.Contains(test, "/") { // "make test-systems" fails if a subtest is missing
				owners[test] = s.pkg
			}
		}
	}

	found := map[string][]string{}
	for _, pkg := range inRoot(t) {
		source, err := testSource(pkg)
		if err != nil {
			t.Fatal(err)
		}

		for _, test := range declared(source, "Test") {
			found[test] = append(found[test], pkg)
		}
	}

	for test, owner := range owners {
		if !slices.Equal(found[test], []string{owner}) {
			t.Errorf("got %s in %v, want it only in %s", test, found[test], owner)
		}
	}
}
