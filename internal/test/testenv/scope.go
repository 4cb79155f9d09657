package testenv

import (
	"os"
	"testing"
)

// AllVariable is the environment variable that switches the long tests on.
const AllVariable = "BCM_TEST_ALL"

// LongMark begins the message of a test that [Long] skips.
const LongMark = "only in make test-all: "

// All reports whether this run includes the long tests.
func All() bool { return os.Getenv(AllVariable) != "" }

// Long skips a test in the default run. The reason says why the test takes long.
func Long(t testing.TB, reason string) {
	t.Helper()

	if !All() {
		t.Skip(LongMark + reason)
	}
}

// Size returns quick in the default run, and thorough in "make test-all". It is for numbers of
// seeds, rounds and files.
func Size[T any](quick, thorough T) T {
	if All() {
		return thorough
	}

	return quick
}
