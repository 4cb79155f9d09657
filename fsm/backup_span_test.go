package fsm

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"bcm/fsm/table"
)

// Spans have even ends here, so an odd moment lies either in a span or in a gap.
func TestSpansAndGapsShareOutEachMoment(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		var added, merged Spans
		for range r.IntN(8) {
			from := table.Time(2 + 2*r.IntN(40))
			added = append(added, Span{from, from + table.Time(2*r.IntN(10))})
			merged = merged.With(added[len(added)-1])
		}

		gaps := merged.Lack(Span{10, 90})
		for at := table.Time(11); at < 90; at += 2 {
			moment := Span{at, at}
			want := added.Contain(moment)
			if merged.Contain(moment) != want || gaps.Contain(moment) == want {
				t.Fatalf("%d give %d and the gaps %d, which is wrong at %d", added, merged, gaps, at)
			}
		}
	}
}

// The retention runs after each backup. Some backups begin a new base, and some of those follow a gap.
func TestRetentionKeepsAllOfTheLogWithFewBackups(t *testing.T) {
	for seed := range uint64(20) {
		r, now := rand.New(rand.NewPCG(seed, 0)), table.Time(1).Add(20_000*Day)
		base, bases := now, 1

		var kept []*Backup
		var all Spans
		for range 100 {
			before := now
			now = now.Add(time.Duration(2+r.IntN(5)) * time.Hour)
			b := &Backup{ProvedAt: now, Cursor: &Cursor{Covers: Span{base, now}}}
			b.Run = Run{Status: Succeeded, StartedAt: before, FinishedAt: now}

			if kind := r.IntN(20); kind < 2 {
				base, bases = now, bases+1
				b.Cursor.Covers.From = []table.Time{b.Cursor.Covers.From, now}[kind]
			}

			all = all.With(b.Covers())
			kept = keptAt(Retention{Last: 1, LogHours: 72}, slices.Insert(kept, 0, b), now.Add(2*Day))

			wanted := Span{now.Add(-3 * Day), now}
			got, want := SpansOf(kept).Lack(wanted), all.Lack(wanted)
			if !slices.Equal(got, want) || len(kept) > bases || kept[len(kept)-1].Covers().To < now.Add(-4*Day) {
				t.Fatalf("seed %d: %d backups of %d bases have the gaps %v, want %v", seed, len(kept), bases, got, want)
			}
		}
	}
}

func keptAt(r Retention, newestFirst []*Backup, at table.Time) (kept []*Backup) {
	for _, d := range ApplyRetention(r, newestFirst, time.UTC, at) {
		if d.Keep {
			kept = append(kept, d.Backup)
		}
	}

	return kept
}

func TestOnlyCertainTimesAreOffered(t *testing.T) {
	at := func(minute int) table.Time { return table.Time(1).Add(20_000*Day + time.Duration(minute)*time.Minute) }
	span := func(from, to int) Span { return Span{at(from), at(to)} }
	made := func(minute int, history string, covers Span) *Backup {
		b := &Backup{Cursor: &Cursor{History: history, Covers: covers}}
		b.StartedAt, b.FinishedAt = at(minute), at(minute)
		return b
	}

	first := made(100, "a", span(0, 100))
	for name, c := range map[string]struct {
		next *Backup
		want Spans
	}{
		"the log goes on":      {made(110, "a", span(0, 110)), Spans{span(0, 110)}},
		"a gap":                {made(110, "b", span(105, 110)), Spans{span(0, 100), span(105, 110)}},
		"a clock that's ahead": {made(110, "a", span(0, 230)), Spans{span(0, 100)}},
		"one that's behind":    {made(110, "b", span(40, 50)), Spans{span(0, 40), span(50, 100)}},
	} {
		if got := SpansOf([]*Backup{c.next, first}); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
