package sesam

import (
	"strconv"
	"strings"
	"testing"
	"time"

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
		r.saveset = strconv.Itoa(i + 1)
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

func TestCopyStandsForItsOriginal(t *testing.T) {
	const fullID, incrementalID = "SF20260301220000000@a", "SI20260302220000000@b"

	day := func(n int) table.Time { return table.At(time.Date(2026, 3, n, 23, 0, 0, 0, time.UTC)) }
	good := func(id string, level fsm.Level, n int) run {
		return run{
			saveset: id,
			at:      day(n),
			status:  fsm.Succeeded,
			level:   level,
			pool:    "DISK",
		}
	}
	onTape := func(id string, status fsm.Status) run {
		r := good("copy of "+id, "", 9)
		r.copyOf, r.status = id, status
		return r
	}

	full, incremental := good(fullID, fsm.Full, 1), good(incrementalID, fsm.Incremental, 2)
	newest := good("c", fsm.Incremental, 20)
	read := func(runs ...run) *fsm.RunSummary {
		all, _ := summarise(&fsm.ServerAccess{Zone: &fsm.Zone{}}, []fsm.Observed{{Name: "t"}}, nil,
			poolRetentions{"DISK": 14 * fsm.Day}, time.UTC, map[string][]run{"t": runs})
		return all["t"]
	}

	before := read(full, incremental, newest).Chain
	if want := newest.at.Add(14 * fsm.Day); before.ExpiresAt != want {
		t.Errorf("the chain expires at %s, want that of its newest backup, %s", before.ExpiresAt, want)
	}

	after := read(onTape(fullID, fsm.Succeeded), onTape(incrementalID, fsm.Succeeded), newest).Chain
	after = after.After(before.WithoutReplaced(after))
	if after.StartAt != day(1).Add(-time.Hour) || after.MissingAt != 0 {
		t.Errorf("got %+v after a migration, want a whole chain from the first day", after)
	}

	withGap := read(onTape(fullID, fsm.Succeeded), newest).Chain
	if got := withGap.After(before.WithoutReplaced(withGap)).MissingAt; got != incremental.at {
		t.Errorf("got a gap at %s, want that of the backup without a copy", got)
	}
	if got := read(onTape(fullID, fsm.Failed), newest).Chain; got.StartAt != 0 {
		t.Errorf("a failed copy stands for its original: %+v", got)
	}
	if got := read(onTape(fullID, fsm.Succeeded)).GoodAt; got > day(1) {
		t.Errorf("the newest backup is from %s, the time of its copy", got)
	}
	if got := read(onTape("SF1", fsm.Succeeded)).GoodAt; got != 0 {
		t.Errorf("a backup of unknown age counts as one from %s", got)
	}
}

func TestUsualInterval(t *testing.T) {
	for hours, want := range map[string]time.Duration{
		"0 1 2 3":                             0,
		"0 24 48":                             fsm.Day,
		"0 1 24 25 48 49":                     23 * time.Hour,
		"0 24 48 300 324":                     fsm.Day,     // an outage
		"0 24 96 120 144 168 192 264 288 312": 3 * fsm.Day, // weekends
		"0 280 504 528 552 576 600":           fsm.Day,     // two long outages
		"0 24 168 192 336 360 504 528":        6 * fsm.Day, // Mondays and Tuesdays
		"0 168 336 504 672 840":               week,
		"0 59 991 995":                        0, // two trials, long apart
		"0 744 1416 2160":                     28 * fsm.Day,
	} {
		var runs []run
		for word := range strings.FieldsSeq(hours) {
			n, _ := strconv.Atoi(word)
			runs = append(runs, run{at: table.Time(fsm.Day).Add(time.Duration(n) * time.Hour), status: fsm.Succeeded})
		}

		if got := usualInterval(runs); got != want {
			t.Errorf("%s: got %s, want %s", hours, got, want)
		}
	}
}
