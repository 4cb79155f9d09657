package table

import (
	"strings"
	"time"
)

// DatePattern is a Java date pattern from the header X-Sesam-Dateformat, such as yyyy-MM-dd
// HH:mm:ss.
type DatePattern string

// dateLetters maps each letter to layouts for [time.Time.Format]: for one letter, two letters
// and so on. More letters are treated like the last entry.
var dateLetters = map[byte][]string{
	'y': {"2006", "06", "2006"}, 'M': {"1", "01", "Jan", "January"}, 'd': {"2", "02"}, 'D': {"002"},
	'H': {"15"}, 'h': {"3", "03"}, 'm': {"4", "04"}, 's': {"5", "05"}, 'S': {".000"}, 'a': {"PM"},
	'E': {"Mon", "Mon", "Mon", "Monday"}, 'z': {"MST"}, 'Z': {"-0700"}, 'X': {"Z07:00"},
}

// split parses a pattern. It calls letters for each run of a pattern letter and text for
// literal text. Text in single quotes is literal; two single quotes stand for one.
func (p DatePattern) split(letters func(layout string, n int), text func(string)) {
	quoted := false
	for i := 0; i < len(p); {
		n := 1
		for i+n < len(p) && p[i+n] == p[i] {
			n++
		}

		layouts := dateLetters[p[i]]
		switch {
		case p[i] == '\'':
			text(strings.Repeat("'", n/2))
			quoted = quoted != (n%2 == 1)
		case quoted || layouts == nil:
			text(string(p[i : i+n]))
		default:
			letters(layouts[min(n, len(layouts))-1], n)
		}

		i += n
	}
}

// format formats a time, given in milliseconds since 1970.
func (p DatePattern) format(ms int64, zone *time.Location) string {
	at := time.UnixMilli(ms).In(zone)
	var b strings.Builder
	p.split(func(layout string, n int) {
		text := strings.TrimPrefix(at.Format(layout), ".") // the layout of milliseconds begins with a dot
		alwaysPadded := layout == "15" || layout == "002"
		for alwaysPadded && n < len(text) && text[0] == '0' {
			text = text[1:]
		}

		b.WriteString(text)
	}, func(text string) { b.WriteString(text) })

	return b.String()
}

// parse reads a date written by format, so that clients can send back what they received.
// Assumption: only the output is documented. Quoted text is supported if it is punctuation or a
// T.
func (p DatePattern) parse(v any, zone *time.Location) (int64, bool) {
	s, ok := v.(string)
	if !ok || p == "" {
		return 0, false
	}

	var layout strings.Builder
	addLetters := func(part string, _ int) { layout.WriteString(strings.TrimPrefix(part, ".")) }
	addLiteral := func(text string) { layout.WriteString(text) }
	p.split(addLetters, addLiteral)
	at, err := time.ParseInLocation(layout.String(), s, zone)

	return at.UnixMilli(), err == nil
}

// parseDay returns the value of a [Day] field: milliseconds, or a date as in 2026-03-01.
func parseDay(t *Tx, v any) (any, bool) {
	if ms, ok := AsInt(v); ok {
		return ms, true
	}

	if t != nil {
		if ms, ok := t.Dates.parse(v, t.Zone); ok {
			return ms, true
		}
	}

	date, _ := v.(string)
	_, err := time.Parse(time.DateOnly, date)
	return date, err == nil
}

// TimeOf returns the value of a [Moment] or [Day] field.
func (t *Tx) TimeOf(v any) time.Time {
	if date, ok := v.(string); ok {
		at, _ := time.ParseInLocation(time.DateOnly, date, t.Zone) //nolint:errcheck // parseDay has checked it
		return at
	}

	ms, _ := v.(int64)
	return time.UnixMilli(ms).In(t.Zone)
}

// formatTime returns the value of a [Moment] or [Day] field in the client's date format.
func (t *Tx) formatTime(v any) any {
	ms := t.TimeOf(v).UnixMilli()
	if t.Dates == "" {
		return ms
	}
	return t.Dates.format(ms, t.Zone)
}

// sameDay reports whether two values of a [Day] field are on the same day.
func (t *Tx) sameDay(a, b any) bool {
	return t.TimeOf(a).Format(time.DateOnly) == t.TimeOf(b).Format(time.DateOnly)
}
