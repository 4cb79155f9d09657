package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// record says that a part has passed.
type record struct {
	Files string // their digest
	Tests int
	Took  time.Duration
}

func (r record) String() string {
	return fmt.Sprintf("%d tests in %.1f minutes", r.Tests, r.Took.Minutes())
}

// readRecord returns an empty record if the part has none that can be read.
func readRecord(name string) record { return readJSON[record](filepath.Join(recordsDir, name)) }

func writeRecord(name string, r record) error { return writeJSON(filepath.Join(recordsDir, name), r) }

// readJSON returns the zero value for a file that can't be read. Tests then run again; none is skipped.
func readJSON[T any](file string) T {
	var value, zero T
	data, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(data, &value) != nil {
		return zero
	}

	return value
}

func writeJSON(file string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}

	return writeFile(file, data)
}

func writeFile(file string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}

	return os.WriteFile(file, data, 0o644)
}

// digest identifies the present content of a part's files, whether they are committed or not.
func (p part) digest(ctx context.Context) (string, error) {
	git := exec.CommandContext(ctx, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	listed, err := git.Output()
	if err != nil {
		return "", fmt.Errorf("listing the files, which needs a clone of git: %w", err)
	}

	files := strings.Split(strings.TrimSuffix(string(listed), "\x00"), "\x00")
	slices.Sort(files) // git lists new files first

	sum := sha256.New()
	for _, file := range slices.DeleteFunc(files, p.ignores) {
		content, err := os.ReadFile(file)
		if errors.Is(err, fs.ErrNotExist) { // deleted, but not committed yet
			continue
		}
		if err != nil {
			return "", err
		}

		fmt.Fprintf(sum, "%q %x\n", file, sha256.Sum256(content))
	}

	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

func (p part) ignores(file string) bool {
	pkg := path.Join("bcm", path.Dir(file))

	switch {
	case p.readsAllFiles:
		return false
	case strings.HasSuffix(file, "_test.go"):
		return !p.tests(func(other string) bool { return other == pkg })
	case belongsToSimulation(pkg): // no other package imports it
		return !p.tests(belongsToSimulation)
	}

	return false
}

// tests reports whether a part runs the tests of a matching package.
func (p part) tests(matches func(pkg string) bool) bool {
	return slices.ContainsFunc(p.suites(), func(s suite) bool { return slices.ContainsFunc(s.packages, matches) })
}

func belongsToSimulation(pkg string) bool { return strings.HasPrefix(pkg+"/", simulation+"/") }
