package format

import (
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/internal/bytesize"
)

// Size formats a number of bytes with a binary unit and three digits.
func Size(n int64) string { return bytesize.Format(n) }

// Ago formats t relative to now in the largest unit, such as "12s ago" or "in 3d". It
// returns "never" for the zero time.
func Ago(t, now time.Time) string {
	if t.IsZero() {
		return "never"
	}

	d := now.Sub(t)
	switch {
	case d.Abs() < time.Second:
		return "now"
	case d < 0:
		return "in " + largestUnit(-d)
	}

	return largestUnit(d) + " ago"
}

// largestUnit formats a duration in its largest unit.
func largestUnit(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < time.Minute:
		return strconv.Itoa(int(d/time.Second)) + "s"
	case d < time.Hour:
		return strconv.Itoa(int(d/time.Minute)) + "m"
	case d < 2*day:
		return strconv.Itoa(int(d/time.Hour)) + "h"
	case d < 730*day:
		return strconv.Itoa(int(d/day)) + "d"
	}

	return strconv.Itoa(int(d/(365*day))) + "y"
}

// Elapsed formats how long something took, in whole seconds from ten seconds on.
func Elapsed(d time.Duration) string {
	switch {
	case d < 0:
		return ""
	case d < 10*time.Second:
		return d.Round(10 * time.Millisecond).String()
	}

	return d.Round(time.Second).String()
}

// Count formats a number with separators, such as 12,345.
func Count(n int64) string { return fsm.FormatCount(n) }

// Plural formats a number of things, such as "1 file" or "2 files".
func Plural[N int | int64](n N, noun string) string { return fsm.Plural(n, noun) }

// NonZero formats a number with write, and returns "" for 0.
func NonZero(n int64, write func(int64) string) string {
	if n == 0 {
		return ""
	}
	return write(n)
}

// AtMost formats a limit, and returns "" for 0, which means no limit.
func AtMost(n int64) string {
	if n == 0 {
		return ""
	}
	return "at most " + Count(n)
}
