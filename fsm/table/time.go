package table

import (
	"cmp"
	"time"
)

// Time is a moment in nanoseconds since 1970 in UTC; zero means never. It takes a third of
// the memory of a time.Time, and equal times have equal encodings.
type Time int64

// At converts t; the zero time.Time becomes never.
func At(t time.Time) Time {
	if t.IsZero() {
		return 0
	}
	return Time(t.UnixNano())
}

// Time converts t to a time.Time in UTC; never becomes the zero time.Time.
func (t Time) Time() time.Time {
	if t == 0 {
		return time.Time{}
	}
	return time.Unix(0, int64(t)).UTC()
}

// IsZero reports whether t is never.
func (t Time) IsZero() bool { return t == 0 }

// Earliest returns the earlier of two times; 0 stands for none.
func Earliest(a, b Time) Time { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// Add returns the moment d after t.
func (t Time) Add(d time.Duration) Time { return t + Time(d) }

// Sub returns the duration from u to t.
func (t Time) Sub(u Time) time.Duration { return time.Duration(t - u) }

func (t Time) String() string {
	if t == 0 {
		return "never"
	}
	return t.Time().Format(time.RFC3339)
}
