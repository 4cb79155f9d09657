package usage

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"bcm/internal/bytesize"
	"bcm/internal/duration"
)

// PastTime is like [Time], and returns RFC 3339.
func PastTime(now time.Time, flag, text string) (string, error) {
	t, err := Time(now, flag, text)
	if err != nil {
		return "", err
	}

	return t.Format(time.RFC3339), nil
}

// Time parses a time from the command line: RFC 3339, a date, or an age such as "90m", "24h" or
// "7d". It returns whole seconds in UTC.
func Time(now time.Time, flag, text string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04", "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, text, time.Local); err == nil {
			return t.UTC().Truncate(time.Second), nil
		}
	}

	d, err := duration.Parse(text)
	if err == nil && d >= 0 {
		return now.Add(-d).UTC().Truncate(time.Second), nil
	}

	return time.Time{}, Errorf(
		"--%s %q: write a time as 2026-01-31T18:00:00Z, a date as 2026-01-31, or an age as 24h or 7d", flag, text)
}

// ExactTime is like [Time], but keeps the zone and fractions of a second, and takes PostgreSQL's times too.
func ExactTime(now time.Time, flag, text string) (time.Time, error) {
	spaced := strings.TrimSpace(text)
	date := len(time.DateOnly)
	if len(spaced) > date && spaced[date] == 'T' {
		spaced = spaced[:date] + " " + spaced[date+1:]
	}

	if t, ok := parseWithZoneName(spaced, now.Location()); ok {
		return t, nil
	}

	for _, zone := range []string{"Z07:00", "Z07", "Z0700", " Z07:00", " Z07", " Z0700"} {
		if t, err := time.Parse(time.DateTime+zone, spaced); err == nil {
			return t, nil
		}
	}

	for _, layout := range []string{time.DateTime, "2006-01-02 15:04"} {
		t, err := time.ParseInLocation(layout, spaced, now.Location())
		read, _ := time.Parse(layout, spaced) // its error is the same
		reads := func(shift time.Duration) bool { return strings.HasPrefix(spaced, t.Add(shift).Format(layout)) }

		switch {
		case err != nil:
		case t.Format("15:04") != read.Format("15:04") || reads(time.Hour) || reads(-time.Hour):
			return t, Errorf("--%s %q: the clocks changed at that hour; add the offset, as in %s",
				flag, text, t.Format("'"+time.DateTime+"-07:00'"))
		default:
			return t, nil
		}
	}

	t, err := Time(now, flag, text)
	if err != nil {
		err = Errorf("--%s %q: write a time as '2026-01-31 18:00:05', with an offset such as +01 "+
			"unless it is local, or an age as 90m", flag, text)
	}

	return t.In(now.Location()), err
}

// zoneHours has the abbreviations of zones that have only one meaning. CST and IST, for example, have several.
var zoneHours = map[string]int{
	"UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "MSK": 3,
	"EST": -5, "EDT": -4, "MST": -7, "MDT": -6, "PDT": -7, "JST": 9, "KST": 9, "AEST": 10, "AEDT": 11,
}

// parseWithZoneName reads a time as PostgreSQL logs it. The abbreviations of the local zone count too.
func parseWithZoneName(text string, local *time.Location) (time.Time, bool) {
	const layout = time.DateTime + " MST"

	name := text[strings.LastIndex(text, " ")+1:]
	if hours, isKnown := zoneHours[name]; isKnown {
		zone := time.FixedZone(name, hours*3600)
		t, err := time.ParseInLocation(time.DateTime+" ", strings.TrimSuffix(text, name), zone)

		return t, err == nil
	}

	t, err := time.ParseInLocation(layout, text, local)
	return t, err == nil && t.Location() == local
}

// EndOf parses a time like [ExactTime], and returns the first moment after it. So a date includes its whole day,
// and a time without seconds its whole minute.
func EndOf(now time.Time, flag, text string) (time.Time, error) {
	if text == "yesterday" {
		text = now.AddDate(0, 0, -1).Format(time.DateOnly)
	}
	if day, err := time.ParseInLocation(time.DateOnly, text, now.Location()); err == nil {
		return day.AddDate(0, 0, 1), nil
	}

	t, err := ExactTime(now, flag, text)
	if err != nil {
		return t, err
	}
	if len(strings.TrimSpace(text)) == len("2006-01-02 15:04") {
		return t.Add(time.Minute), nil
	}

	return t.Truncate(time.Second).Add(time.Second), nil
}

// FutureTime parses a time like [Time], but a duration counts from now on.
func FutureTime(now time.Time, flag, text string) (time.Time, error) {
	d, err := duration.Parse(text)
	if err == nil && d > 0 {
		return now.Add(d).UTC().Truncate(time.Second), nil
	}
	return Time(now, flag, text)
}

// DurationFlag adds a flag like [pflag.FlagSet.DurationVar] that also takes days.
func DurationFlag(f *pflag.FlagSet, to *time.Duration, name string, value time.Duration, usage string) {
	f.DurationVar(to, name, value, usage)
	flag := f.Lookup(name)
	flag.Value = durationValue{flag.Value}
}

type durationValue struct{ pflag.Value }

func (v durationValue) Set(text string) error {
	d, err := duration.Parse(text)
	if err != nil {
		return errors.New("write a duration such as 90m, 24h or 7d")
	}

	return v.Value.Set(d.String())
}

// Size parses the value of a flag with [bytesize.Parse].
func Size(flag, text string) (int64, error) {
	n, err := bytesize.Parse(text)
	if err != nil {
		return 0, Errorf("--%s %v", flag, err)
	}

	return n, nil
}

// Pairs parses name=value pairs, such as labels.
func Pairs(flag string, texts []string) (map[string]string, error) {
	pairs := make(map[string]string)
	for _, text := range texts {
		name, value, ok := strings.Cut(text, "=")
		if !ok && text == "" {
			continue // --label "" removes all labels
		}
		if !ok || name == "" {
			return nil, Errorf("--%s %q: write it as name=value", flag, text)
		}

		pairs[name] = value
	}

	return pairs, nil
}
