package model

import (
	"strings"
	"testing"
)

func TestReadCron(t *testing.T) {
	for text, want := range map[string]string{
		"30 2 * * *":          "30 2 * * *",
		" 30  2 * * MON-fri ": "30  2 * * MON-fri",
		"0 0 1 jan *":         "0 0 1 jan *",
		"@Daily":              "@daily",
		"@every 2h":           "@every 2h",
		"0 0 29 2 *":          "0 0 29 2 *",
		"0 0 31 2 mon":        "0 0 31 2 mon",
		"@midnight":           "@midnight",
		"@annually":           "@annually",
		"0 0 * * 7":           "0 0 * * 0",
		"0 0 * * 5-7":         "0 0 * * 5,6,0",
		"0 0 * * fri-sun":     "0 0 * * 5,6,0",
		"0 0 * * 1-7/2":       "0 0 * * 1,3,5,0",
		"0 0 * * 0-7":         "0 0 * * 0,1,2,3,4,5,6",
		"0 0 * * 2,7":         "0 0 * * 2,0",
		"0 0 2-6/2 * 3":       "0 0 2-6/2 * 3",
	} {
		got, err := NormaliseCron(text)
		if err != nil || got != want {
			t.Errorf("%q: got %q, %v, want no error and %q", text, got, err, want)
		}
	}

	for text, says := range map[string]string{
		"30 2 31 2 *":            "never",
		"0 0 30 2 *":             "never",
		"0 0 31 4,6,9,11 *":      "never",
		"@reboot":                "@daily",
		"0 0 * * 8":              "cannot be read",
		"30 2 * *":               "cannot be read",
		"CRON_TZ=UTC 30 2 * * *": "zone",
		"":                       "cannot be read",
		"0 0 * * 1-8":            "cannot be read",
	} {
		got, err := NormaliseCron(text)
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: got %q, %v, want an error and %q in the error", text, got, err, says)
		}
	}
}

// The syntax of other schedulers is refused with advice.
func TestCronOfOtherSchedulers(t *testing.T) {
	for text, want := range map[string]string{
		"0 30 2 * * *":                    "without seconds",
		"30 2 * * * root /usr/bin/backup": "a user or a command",
		"@daily root backup":              "without a user",
		"0 23 L * *":                      "'last day'",
		"0 2 * * 5#1":                     "'first fri'",
		"0 22-4/2 * * *":                  "22-23,0-4",
		"*-*-* 02:30:00":                  "use a calendar",
	} {
		_, err := NormaliseCron(text)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
