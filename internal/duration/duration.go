package duration

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"
)

// Day is 24 hours long, whatever the clocks do.
const Day = 24 * time.Hour

var withDays = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?)d([0-9].*)?$`)

// Parse is like [time.ParseDuration], and also takes days, as in 7d, 1.5d or 1d12h.
func Parse(text string) (time.Duration, error) {
	days, rest := "0", strings.TrimSpace(text)
	if parts := withDays.FindStringSubmatch(rest); parts != nil {
		days, rest = parts[1], "0s"+parts[2]
	}

	anHourEach, errDays := time.ParseDuration(days + "h")
	d, errRest := time.ParseDuration(rest)
	isTooLong := anHourEach > (math.MaxInt64-max(d, 0))/24
	if errDays != nil || errRest != nil || isTooLong {
		return 0, fmt.Errorf("%q is not a duration such as 90m, 24h or 7d", text)
	}

	return 24*anHourEach + d, nil
}
