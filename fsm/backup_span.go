package fsm

import (
	"cmp"
	"slices"
	"time"

	"bcm/fsm/table"
)

// Span is a time, with both its ends, to any moment of which a database can be restored.
type Span struct {
	From table.Time `cbor:"from" json:"from"`
	To   table.Time `cbor:"to" json:"to"`
}

// Has reports whether a moment lies in the span.
func (s Span) Has(at table.Time) bool { return s.From <= at && at <= s.To }

// Hull returns the shortest span that has two others. Either may be zero.
func (s Span) Hull(other Span) Span {
	if s == (Span{}) || other == (Span{}) {
		return cmp.Or(s, other)
	}
	return Span{min(s.From, other.From), max(s.To, other.To)}
}

// Spans are sorted, and have gaps between them.
type Spans []Span

// With returns the spans together with another one, which may be zero.
func (all Spans) With(added Span) (merged Spans) {
	if added == (Span{}) {
		return all
	}

	for _, s := range all {
		if s.To < added.From || added.To < s.From {
			merged = append(merged, s)
		} else {
			added = Span{min(s.From, added.From), max(s.To, added.To)}
		}
	}

	merged = append(merged, added)
	slices.SortFunc(merged, func(a, b Span) int { return cmp.Compare(a.From, b.From) })

	return merged
}

// AtMost returns up to n spans that have all of these. It joins the oldest ones.
func (all Spans) AtMost(n int) Spans {
	if len(all) <= n {
		return all
	}

	joined := Span{all[0].From, all[len(all)-n].To}
	return append(Spans{joined}, all[len(all)-n+1:]...)
}

// Contain reports whether the spans have all of another one.
func (all Spans) Contain(other Span) bool {
	return slices.ContainsFunc(all, func(s Span) bool { return s.Has(other.From) && s.Has(other.To) })
}

// Lack returns the parts of another span that the spans don't have.
func (all Spans) Lack(other Span) (gaps Spans) {
	for _, s := range all {
		if other.From < min(s.From, other.To) {
			gaps = append(gaps, Span{other.From, min(s.From, other.To)})
		}
		other.From = max(other.From, s.To)
	}

	if other.From < other.To {
		gaps = append(gaps, other)
	}

	return gaps
}

// Nearest names the moments before and after a time that the spans lack, in its zone. There must be a span.
func (all Spans) Nearest(at time.Time) string {
	exact := func(t table.Time) string { return t.Time().In(at.Location()).Format(time.RFC3339Nano) }

	switch next := slices.IndexFunc(all, func(s Span) bool { return s.From.Time().After(at) }); next {
	case -1:
		return "the latest time is " + exact(all[len(all)-1].To)
	case 0:
		return "the earliest time is " + exact(all[0].From)
	default:
		return "the nearest times are " + exact(all[next-1].To) + " and " + exact(all[next].From)
	}
}

// Covers returns the time that the log of a backup covers. It is zero unless the backup is of a database.
func (b *Backup) Covers() Span { return ValueOf(b.Cursor).Covers }
