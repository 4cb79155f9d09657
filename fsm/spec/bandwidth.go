package spec

import (
	"fmt"
	"regexp"
	"strings"

	"bcm/fsm"
	"bcm/internal/bytesize"
)

// ParseLimits parses bandwidth limits: a rate, optionally hours, optionally their time zone.
func ParseLimits(texts []string) ([]fsm.Bandwidth, error) {
	limits := []fsm.Bandwidth{}
	for _, text := range texts {
		words := strings.Fields(spacedUnit.ReplaceAllString(normalizeLists(text), "$1$2"))
		if len(words) == 0 {
			continue
		}

		rate, err := bytesize.Parse(strings.TrimSuffix(words[0], "/s"))
		if err != nil {
			return nil, err
		}

		limit := fsm.Bandwidth{Rate: rate}
		if len(words) > 1 {
			var ok bool
			limit.From, limit.To, ok = strings.Cut(words[1], "-")
			if !ok || len(words) > 3 {
				return nil, fmt.Errorf("%q: write it as '10MiB' or '10MiB 08:00-18:00 Europe/Berlin'", text)
			}
		}

		if len(words) == 3 {
			limit.Zone = words[2]
		}

		limit.From, limit.To = normalizeHours(limit.From, limit.To)
		limits = append(limits, limit)
	}

	return limits, nil
}

// spacedUnit matches a number at the start of a text, a space, and the first letter of a unit.
var spacedUnit = regexp.MustCompile(`^\s*([\d.]+)\s+([A-Za-z])`)

// normalizeHours returns the hours of a limit as the API expects them. They are empty for the whole
// day.
func normalizeHours(from, to string) (string, string) {
	from, to = timeOfDay(from), timeOfDay(to)
	if from == startOfDay && to == endOfDay {
		return "", ""
	}

	return strings.Replace(from, endOfDay, startOfDay, 1), strings.Replace(to, endOfDay, startOfDay, 1)
}

func limitText(l fsm.Bandwidth) string {
	return bytesize.Exact(l.Rate) + unlessZero(l.From, " "+l.From+"-"+l.To) + unlessZero(l.Zone, " "+l.Zone)
}
