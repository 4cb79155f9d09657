package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The packages whose tests drive processes.
const (
	e2e        = "bcm/internal/test/e2e"
	deploy     = "bcm/deploy"
	benchmark  = "bcm/internal/test/bcmbench"
	simulation = "bcm/internal/test/soak" // its grids never wait, so they crowd out all other processes
)

// packages are import paths.
type packages []string

// listPackages returns all packages with tests. The plans take theirs from it, so that a new one is never left out.
func listPackages(ctx context.Context) (packages, error) {
	const withTests = "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}"

	out, err := exec.CommandContext(ctx, "go", "list", "-e", "-find", "-f", withTests, "bcm/...").Output()
	if err != nil {
		return nil, fmt.Errorf("listing the packages: %w", err)
	}

	return strings.Fields(string(out)), nil
}

func (all packages) except(names ...string) packages {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(names, name) })
}

// below returns a package and those in its folder.
func (all packages) below(top string) packages {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return !strings.HasPrefix(name+"/", top+"/") })
}

func folderOf(pkg string) string { return strings.TrimPrefix(pkg, "bcm/") }

// testSource returns the text of all test files of a package.
func testSource(pkg string) (string, error) {
	files, _ := filepath.Glob(filepath.Join(folderOf(pkg), "*_test.go")) // the pattern is valid

	var source strings.Builder
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}

		source.Write(text)
	}

	return source.String(), nil
}

// declared returns the names of the functions of one kind, Test or Fuzz. "go test -list" would compile the package.
func declared(source, kind string) (names []string) {
	declaration := regexp.MustCompile(`(?m)^func (` + kind + `\w*)\(\w+ \*testing\.[TF]\)`)
	for _, match := range declaration.FindAllStringSubmatch(source, -1) {
		names = append(names, match[1])
	}

	return names
}

// patternOf returns the value of -run or -skip for some tests or subtests.
func patternOf(tests ...string) string {
	exact := make([]string, len(tests))
	for i, test := range tests {
		exact[i] = "^" + strings.ReplaceAll(test, "/", "$/^") + "$"
	}

	return strings.Join(exact, "|")
}
