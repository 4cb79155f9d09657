package fsm

import (
	"time"

	"bcm/fsm/table"
)

// The span of a backup is by the clock of its database. A time in it means one moment only if that clock was right,
// and if no other history of the database has had the same time.

// MaxDatabaseClockError is how far a database's clock may differ from the cluster's.
const MaxDatabaseClockError = time.Minute

// ClockError returns by how much the clock of a backup's database was at least ahead, or behind if that is negative.
// It is 0 if the clock was right.
func (b *Backup) ClockError() time.Duration { return b.Covers().ClockError(b.StartedAt, b.FinishedAt) }

// ClockError is [Backup.ClockError] for a run with a start and an end.
func (s Span) ClockError(started, finished table.Time) time.Duration {
	switch ahead, behind := s.To.Sub(finished), started.Sub(s.To); {
	case s == Span{}:
	case ahead > MaxDatabaseClockError:
		return ahead
	case behind > MaxDatabaseClockError:
		return -behind
	}

	return 0
}

// History returns [Cursor.History].
func (b *Backup) History() string { return ValueOf(b.Cursor).History }

// AreRivals reports whether two histories are known to differ. Backups of older versions have none.
func AreRivals(history, other string) bool { return history != other && history != "" && other != "" }

// Claims returns the times that no other history may offer. A clock that was ahead has shown times that had not come.
func (b *Backup) Claims() Spans {
	own := b.Trusted()
	if b.ClockError() != 0 {
		own = b.Covers().upTo(b.FinishedAt)
	}

	return Spans{}.With(own).With(ValueOf(b.Cursor).Contested)
}

// Trusted returns the part of a backup's span in which the clock was seen right. It may be zero.
func (b *Backup) Trusted() Span {
	s := b.Covers()
	if s == (Span{}) || b.ClockError() != 0 {
		return Span{}
	}

	s.From = max(s.From, b.Cursor.TrustedFrom)
	return s.upTo(b.FinishedAt)
}

func (s Span) upTo(end table.Time) Span {
	if end < s.From {
		return Span{}
	}
	return Span{s.From, min(s.To, end)}
}

// SpansOf returns the times that mean exactly one moment in some backups.
func SpansOf(backups []*Backup) (all Spans) {
	trusted, claimed := map[string]Spans{}, map[string]Spans{}
	for _, b := range backups {
		trusted[b.History()] = trusted[b.History()].With(b.Trusted())
		for _, s := range b.Claims() {
			claimed[b.History()] = claimed[b.History()].With(s)
		}
	}

	for history, spans := range trusted {
		spans = spans.without(RepeatedIn(backups, history))
		for other, claims := range claimed {
			if AreRivals(history, other) {
				spans = spans.without(claims)
			}
		}

		for _, s := range spans {
			all = all.With(s)
		}
	}

	return all
}

// RepeatedIn returns the times that the clock of a history has shown twice. Only a later backup may know that.
func RepeatedIn(backups []*Backup, history string) (all Spans) {
	for _, b := range backups {
		if b.History() != history {
			continue
		}

		for _, s := range ValueOf(b.Cursor).Repeated {
			all = all.With(s)
		}
	}

	return all
}

func (all Spans) without(others Spans) (left Spans) {
	if len(others) == 0 { // a span may be a single moment
		return all
	}

	for _, s := range all {
		left = append(left, others.Lack(s)...)
	}
	return left
}
