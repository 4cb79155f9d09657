package testenv

import (
	"iter"
	"os"
	"strconv"
	"testing"
)

// The environment variables that say which tests run, how large they are, and with which seeds.
const (
	LongVariable  = "BCM_TEST_LONG"
	LargeVariable = "BCM_TEST_LARGE"
	SeedVariable  = "BCM_TEST_SEED"
)

// RaftVariables set the timeouts of the managers.
var RaftVariables = []string{"BCM_RAFT_HEARTBEAT", "BCM_RAFT_ELECTION", "BCM_RAFT_LEADER_LEASE"}

// LeftOutMark begins the message of a test that belongs to another kind of run.
const LeftOutMark = "left out: "

// Long skips a test that is too long for each commit. "make test-all" runs it. The reason says why it takes long.
func Long(t testing.TB, reason string) {
	t.Helper()
	onlyWith(t, LongVariable, reason)
}

// Large skips a test that shows only what happens at a large size. "make sweep" runs it.
func Large(t testing.TB, reason string) {
	t.Helper()
	onlyWith(t, LargeVariable, reason)
}

func onlyWith(t testing.TB, variable, reason string) {
	t.Helper()

	if os.Getenv(variable) == "" {
		t.Skip(LeftOutMark + reason + "; " + variable + "=1 includes it")
	}
}

// Size returns large in those turns of "make sweep" that try large sizes, and otherwise small. It is for numbers of
// rounds, files and nodes.
func Size[T any](small, large T) T {
	if os.Getenv(LargeVariable) != "" {
		return large
	}

	return small
}

// FirstSeed returns 0, except in those turns of "make sweep" that try new seeds.
func FirstSeed() uint64 {
	seed, _ := strconv.ParseUint(os.Getenv(SeedVariable), 10, 64) // it is usually empty
	return seed
}

// Seeds yields a [Size] of seeds, from the [FirstSeed] on.
func Seeds(few, many uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		first := FirstSeed()
		for i := range Size(few, many) {
			if !yield(first + i) {
				return
			}
		}
	}
}
