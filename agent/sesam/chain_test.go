package sesam

import (
	"strconv"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/table"
)

// chainOf folds runs, one for each word: a level's first letter, or "-" for one that is no longer listed. A prefix
// marks a deleted (x), failed (!) or cancelled (?) one. ">2" is a copy of the second run to tape.
func chainOf(words string) *fsm.Chain {
	levels := map[string]fsm.Level{"F": fsm.Full, "D": fsm.Differential, "I": fsm.Incremental}
	states := map[byte]fsm.Status{'x': fsm.Deleted, '!': fsm.Failed, '?': fsm.Cancelled}
	b := newChainBuilder(nil, 100)

	for i, word := range strings.Fields(words) {
		r := run{at: table.Time(i + 1), status: fsm.Succeeded, level: levels[strings.Trim(word, "x!?")]}
		r.full.Saveset = strconv.Itoa(i + 1)
		_, r.copyOf, _ = strings.Cut(word, ">")
		if status, ok := states[word[0]]; ok {
			r.status = status
		}

		if r.copyOf != "" {
			b.addCopy(r)
		} else if word != "-" {
			b.add(r)
		}
	}

	return &b.Chain
}

func TestGapInAChain(t *testing.T) {
	for reads, want := range map[string]table.Time{
		"F I I, F I I I":          0,
		"F I I, F - I":            2,
		"F I I, F - I I":          2,
		"F I I, F - I, F - I I":   2,
		"F I I, F - I, , F - I":   2,
		"F I I, F - I, F I I":     0,
		"F I I, F - I, F - I D":   0,
		"F I I, F - I, F - I F I": 0,
		"F I I, F I -, F I - I":   0,
		"F F I, F - I":            2,
		"F D I, F - I":            2,
		"F I D I, F - D I":        0,
		"F xI I":                  2,
		"F I xI":                  0,
		"F xI D I":                0,
		"F - I - I, - F - I - I":  0,
	} {
		var chain *fsm.Chain
		for read := range strings.SplitSeq(reads, ",") {
			chain = chainOf(read).After(chain)
		}

		if chain.MissingAt != want {
			t.Errorf("%s: got a gap at %d, want %d", reads, chain.MissingAt, want)
		}
	}
}

func TestFailedCopies(t *testing.T) {
	for runs, want := range map[string]fsm.Status{
		"F I !>2 I >4":  "",
		"F !>1 I >3":    fsm.Failed,
		"F !>1 I >3 >1": "",
		"F !>1 F >3":    "",
		"F F !>2 >1":    fsm.Failed,
		"F >1 I ?>3":    fsm.Cancelled,
	} {
		if got := chainOf(runs).Copies[0].Failure.Status; got != want {
			t.Errorf("%s: got %q, want %q", runs, got, want)
		}
	}
}
