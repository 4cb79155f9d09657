package main

import (
	"slices"
	"strings"
	"testing"
)

// The plans take some packages out of the common suite. Each must then be in another one.
func TestNoPackageIsLeftOut(t *testing.T) {
	all, err := packagesExcept(t.Context(), nil, "bcm/...")
	if err != nil {
		t.Fatal(err)
	}

	t.Chdir("../../../..")
	for _, targets := range [][]string{{"test", "test-heavy"}, {"test-all"}} {
		var named []string
		for _, target := range targets {
			p, err := planOf(t.Context(), target)
			if err != nil {
				t.Fatal(err)
			}

			for _, s := range slices.Concat(slices.Concat(p.lanes...), p.solo, p.background) {
				if s.label == "" { // the race detector leaves out the long tests
					named = append(named, s.command...)
				}
			}
		}

		missing := slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(named, name) })
		if len(missing) > 0 {
			t.Errorf("make %s leaves out %v", strings.Join(targets, " "), missing)
		}
	}
}
