package structure_test

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Limits on the size of files. golangci-lint limits functions, by their statements and their
// complexity.
const (
	maxFileLines     = 400
	maxTestFileLines = 500 // tables of cases have a field on each line
)

func countLines(t *testing.T, path string) int {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	return bytes.Count(text, []byte("\n"))
}

// sources returns the paths of all hand-written Go files.
func sources(t *testing.T) []string {
	t.Helper()

	var files []string
	for _, p := range packages(t) {
		for _, name := range slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles) {
			if !strings.HasSuffix(name, ".gen.go") {
				files = append(files, filepath.Join(p.Dir, name))
			}
		}
	}

	return files
}

func TestFileSizes(t *testing.T) {
	for _, path := range sources(t) {
		limit := maxFileLines
		if strings.HasSuffix(path, "_test.go") {
			limit = maxTestFileLines
		}

		if lines := countLines(t, path); lines > limit {
			t.Errorf("%s has %d lines; at most %d are allowed", path, lines, limit)
		}
	}
}

func TestPackagesAreDocumented(t *testing.T) {
	for _, p := range packages(t) {
		if len(p.GoFiles) == 0 {
			continue
		}

		data, err := os.ReadFile(filepath.Join(p.Dir, "doc.go"))
		if err != nil {
			t.Errorf("%s has no doc.go", p.ImportPath)
			continue
		}

		if !strings.Contains(string(data), "//") {
			t.Errorf("%s/doc.go has no comment", p.ImportPath)
		}
	}
}

func parse(t *testing.T, path string) (*token.FileSet, *ast.File) {
	t.Helper()
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, path, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}

	return fset, file
}
