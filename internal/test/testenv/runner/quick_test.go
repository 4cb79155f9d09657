package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// "make test-heavy" skips the names of the quick grids in all its packages. A test with such a name
// in another package would never run, and a renamed one would leave "make test" unnoticed.
func TestOnlyQuickGridsAreSkipped(t *testing.T) {
	packages, err := heavyPackages(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	declaration := regexp.MustCompile(`func ` + strings.Trim(quickGrids, "^$") + `\(`)

	var got []string
	for _, name := range packages {
		files, _ := filepath.Glob(filepath.Join("../../../..", strings.TrimPrefix(name, "bcm"), "*_test.go"))
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}

			for range declaration.FindAll(text, -1) {
				got = append(got, name)
			}
		}
	}

	want := slices.Repeat([]string{"bcm/internal/test/e2e"}, strings.Count(quickGrids, "|")+1)
	if !slices.Equal(got, want) {
		t.Errorf("%s matches tests in %v, want %v", quickGrids, got, want)
	}
}
