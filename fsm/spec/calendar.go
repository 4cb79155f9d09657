package spec

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/fsm/calendar"
)

// ordinals maps words to the API's numbers for the n-th weekday of a month.
var ordinals = []struct {
	word string
	nth  int
}{{"first", 1}, {"second", 2}, {"third", 3}, {"fourth", 4}, {"fifth", 5}, {"last", -1}}

// ParseRules parses the rules of a calendar.
func ParseRules(texts []string) ([]calendar.Rule, error) {
	rules := make([]calendar.Rule, 0, len(texts))
	for _, text := range texts {
		r, ok := parseRule(strings.Fields(normalizeLists(strings.ToLower(text))))
		if !ok {
			return nil, fmt.Errorf("%q: write it as 'daily 02:30', 'mon-fri 18:00', 'mon,fri 18:00 22:00', "+
				"'day 15 02:30', 'last day 23:00' or 'first sun 02:30'", text)
		}

		if i := slices.Index(r.At, endOfDay); i >= 0 {
			if r.Day != 0 || len(r.Weekdays) > 0 {
				return nil, fmt.Errorf("%q: instead of 24:00, write 00:00 of the next day, or 23:59", text)
			}

			r.At[i] = startOfDay
		}

		rules = append(rules, r)
	}

	return rules, nil
}

// parseRule parses one rule: days, followed by times of day.
func parseRule(words []string) (r calendar.Rule, ok bool) {
	split := slices.IndexFunc(words, func(w string) bool { return strings.Contains(w, ":") })
	if split < 1 {
		return r, false
	}

	days := words[:split]
	for _, at := range strings.Split(strings.Join(words[split:], ","), ",") {
		r.At = append(r.At, timeOfDay(at))
	}

	for _, o := range ordinals {
		if days[0] == o.word {
			r.Nth, days = o.nth, days[1:]
			break
		}
	}

	switch {
	case len(days) == 1 && days[0] == "daily" && r.Nth == 0:
	case len(days) == 1 && days[0] == "day" && r.Nth == -1:
		r.Nth, r.Day = 0, -1
	case len(days) == 2 && days[0] == "day" && r.Nth == 0:
		n, err := strconv.Atoi(days[1])
		r.Day = n
		return r, err == nil && n != 0
	case len(days) == 1 && days[0] != "daily":
		r.Weekdays = ExpandWeekdays(days[0])
	default:
		return r, false
	}

	return r, true
}

// Users write midnight as 00:00 or 24:00. The API accepts only 00:00.
const (
	startOfDay = "00:00"
	endOfDay   = "24:00"
)

var (
	listComma = regexp.MustCompile(`\s*,\s*`)
	rangeDash = regexp.MustCompile(`\s*–\s*|\s+-\s+|\.\.`)
	clockTime = regexp.MustCompile(`^(\d\d?)(:\d\d)(:00)?$`)
)

// normalizeLists removes the spaces inside lists and ranges, and writes all ranges with a hyphen.
func normalizeLists(text string) string {
	return rangeDash.ReplaceAllString(listComma.ReplaceAllString(text, ","), "-")
}

// timeOfDay writes 2:30 and 02:30:00 as 02:30. It leaves other texts for the API to check.
func timeOfDay(text string) string {
	parts := clockTime.FindStringSubmatch(text)
	if parts == nil {
		return text
	}

	return strings.Repeat("0", 2-len(parts[1])) + parts[1] + parts[2]
}

// ExpandWeekdays expands a list of weekdays and ranges, such as monday,fri-sun. It leaves unknown
// words for the API to refuse.
func ExpandWeekdays(list string) (days []string) {
	names := calendar.Weekdays()

	for item := range strings.SplitSeq(list, ",") {
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}

		first, last := weekdayNumber(from), weekdayNumber(to)
		if first < 0 || last < 0 {
			days = append(days, item)
			continue
		}

		for i := range (last-first+7)%7 + 1 {
			days = append(days, names[(first+i)%7])
		}
	}

	return days
}

// weekdayNumber returns the number of the weekday that begins with word, or -1. The word needs at
// least three letters.
func weekdayNumber(word string) int {
	for day := time.Sunday; day <= time.Saturday; day++ {
		if len(word) >= 3 && strings.HasPrefix(strings.ToLower(day.String())+"s", word) {
			return int(day)
		}
	}

	return -1
}

// RuleText formats a rule so that [ParseRules] can parse it.
func RuleText(r calendar.Rule) string {
	days := "daily"
	weekdays := strings.Join(r.Weekdays, ",")
	switch day := r.Day; {
	case day == -1:
		days = "last day"
	case day != 0:
		days = fmt.Sprintf("day %d", day)
	case weekdays != "":
		days = weekdays
		for _, o := range ordinals {
			if o.nth == r.Nth {
				days = o.word + " " + weekdays
			}
		}
	}

	return days + " " + strings.Join(r.At, " ")
}
