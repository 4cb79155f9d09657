package spec

import (
	"fmt"
	"strings"
	"testing"

	"bcm/fsm"
)

func TestRulesAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]string{
		"mon-fri 2:30":           "[mon tue wed thu fri] 0 0 [02:30]",
		"Mon..Wed, Sat 02:30:00": "[mon tue wed sat] 0 0 [02:30]",
		"Friday – Monday 22:00":  "[fri sat sun mon] 0 0 [22:00]",
		"mondays 6:00, 18:00":    "[mon] 0 0 [06:00 18:00]",
		"first sunday 0:05":      "[sun] 1 0 [00:05]",
		"daily 12:00 24:00":      "[] 0 0 [12:00 00:00]",
		"day -1 23:00":           "[] 0 -1 [23:00]",
		"mon 24:00":              "00:00 of the next day",
		"last day 24:00":         "00:00 of the next day",
		"mon-fry 02:30":          `"mon-fry" is not one of`,
		"daily 2:30 pm":          `"pm" is not a time`,
		"daily 02:30:15":         "is not a time",
		"daily 08:00-18:00":      "is not a time",
	} {
		var got string

		rules, err := ParseRules([]string{text})
		if err == nil {
			r := rules[0]
			got = fmt.Sprint(r.Weekdays, r.Nth, r.Day, r.At)
			err = r.Check()
		}

		if err != nil {
			got = err.Error()
		}

		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestLimitsAsPeopleWriteThem(t *testing.T) {
	const rate = 10 << 20

	for text, want := range map[string]fsm.Bandwidth{
		"10MiB 18:00-24:00":     {Rate: rate, From: "18:00", To: "00:00"},
		"10MiB 0:00-24:00":      {Rate: rate},
		"10 MiB/s 8:00 – 18:00": {Rate: rate, From: "08:00", To: "18:00"},
		"10485760 24:00-06:00 Etc/GMT-1": {
			Rate: rate,
			From: "00:00",
			To:   "06:00",
			Zone: "Etc/GMT-1",
		},
	} {
		got, err := ParseLimits([]string{text})
		if err != nil || got[0] != want {
			t.Errorf("%q: got %+v and %v, want %+v", text, got, err, want)
		}
	}
}
