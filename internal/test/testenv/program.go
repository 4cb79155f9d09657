package testenv

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// ProgramsVariable is the environment variable that names a directory with the built programs.
const ProgramsVariable = "BCM_TEST_PROGRAMS"

// Program returns the path of bcm or sesamsim. Both are in the same directory.
//
// Under "make test", they are the programs that "make build" made. Under a plain "go test", the
// first package that asks builds them for all others.
func Program(t testing.TB, name string) string {
	t.Helper()

	dir, err := programDir()
	if err != nil {
		t.Fatal(err)
	}

	return filepath.Join(dir, name)
}

var programDir = sync.OnceValues(func() (string, error) {
	if dir := os.Getenv(ProgramsVariable); dir != "" {
		return dir, nil
	}

	return buildLocked("programs", func(root, dir string) error {
		return goBuild(root, "-ldflags", "-s -w", "-o", dir+"/", "./cmd/bcm", "./cmd/sesamsim")
	})
})

// SimulationProgram returns the path of bcm or soak, built for the simulation as by "make soak".
func SimulationProgram(t testing.TB, name string) string {
	t.Helper()

	dir, err := simulationDir()
	if err != nil {
		t.Fatal(err)
	}

	return filepath.Join(dir, name)
}

var simulationDir = sync.OnceValues(func() (string, error) {
	return buildLocked("simulation", func(root, dir string) error {
		return goBuild(root, "-tags", "simulation,nomsgpack", "-ldflags", "-s -w -checklinkname=0",
			"-o", dir+"/", "./cmd/bcm", "./cmd/sesamsim", "./internal/test/soak")
	})
})

// ReleasedProgram returns the path of bcm as it was at a commit. It is built once and kept until
// "make clean". The test is skipped if the clone lacks the commit.
func ReleasedProgram(t testing.TB, commit string) string {
	t.Helper()

	if _, err := output(".", "git", "cat-file", "-e", commit+"^{commit}"); err != nil {
		t.Skipf("the history of this clone lacks the commit %s: %v", commit, err)
	}

	dir, err := buildLocked("released-"+commit, func(root, dir string) error {
		return buildCommit(root, commit, filepath.Join(dir, "bcm"), t.TempDir())
	})
	if err != nil {
		t.Fatal(err)
	}

	return filepath.Join(dir, "bcm")
}

// buildCommit builds the program of a commit in the directory scratch, unless it exists already.
func buildCommit(root, commit, program, scratch string) error {
	if _, err := os.Stat(program); err == nil {
		return nil
	}

	archive := filepath.Join(scratch, "source.tar")
	if _, err := output(root, "git", "archive", "--output", archive, commit); err != nil {
		return err
	}
	if _, err := output(scratch, "tar", "-xf", archive); err != nil {
		return err
	}

	unfinished := program + ".new"
	err := goBuild(scratch, "-ldflags", "-s -w -X main.version="+commit, "-o", unfinished, "./cmd/bcm")
	if err != nil {
		return err
	}

	return os.Rename(unfinished, program)
}

// buildLocked calls build for a directory below .stamps, and returns that directory. The tests of
// several packages take turns.
func buildLocked(name string, build func(root, dir string) error) (string, error) {
	root, err := output(".", "go", "list", "-m", "-f", "{{.Dir}}")
	if err != nil {
		return "", err
	}

	dir := filepath.Join(root, ".stamps", name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}

	lock, err := os.Open(dir)
	if err != nil {
		return "", err
	}
	defer lock.Close()

	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("locking %s: %w", dir, err)
	}

	return dir, build(root, dir)
}

// goBuild compiles with the options in the environment, as the tests were compiled.
func goBuild(dir string, args ...string) error {
	_, err := output(dir, "go", append([]string{"build", "-buildvcs=false"}, args...)...)

	return err
}

// output runs a program in dir and returns what it prints.
func output(dir, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(context.Background(), program, args...)
	cmd.Dir = dir

	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, exit.Stderr)
	}

	return strings.TrimSpace(string(out)), err
}
