package usage

import (
	"strings"
	"testing"
	"time"
)

func TestSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "17": 17, "1k": 1024, "1KB": 1000, "1.5KiB": 1536, "2 GiB": 2 << 30, "500MB": 500_000_000, "3b": 3,
	} {
		got, err := Size("quota", text)
		if err != nil || got != want {
			t.Errorf("%q: %d %v, wanted %d", text, got, err, want)
		}
	}

	for _, text := range []string{"", "x", "-1", "1XB", "NaN", "1e30TB", "KB"} {
		if got, err := Size("quota", text); err == nil {
			t.Errorf("%q: %d, wanted an error", text, got)
		}
	}
}

func TestExactTime(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}

	for text, want := range map[string]string{
		"2026-12-26 11:41:25":           "2026-12-26T11:41:25+01:00",
		"2026-07-26T11:41":              "2026-07-26T11:41:00+02:00",
		"2026-12-26 11:41:25.000123-05": "2026-12-26T11:41:25.000123-05:00",
		" 2026-12-26 11:41:25.5 UTC":    "2026-12-26T11:41:25.5Z",
		"2026-12-26 09:20:30.500 CET":   "2026-12-26T09:20:30.5+01:00",
		"2026-10-25 02:30:00 CEST":      "2026-10-25T02:30:00+02:00",
		"2026-12-26 09:20:30 EST":       "2026-12-26T09:20:30-05:00",
		"90m":                           "2026-12-31T10:30:00+01:00",
		"2026-10-25 02:30:00":           "add the offset",
		"2026-03-29 02:30:00":           "add the offset",
		"2026-12-26 11:41:25 IST":       "write a time as",
	} {
		at, err := ExactTime(time.Date(2026, 12, 31, 12, 0, 0, 0, berlin), "until", text)
		got := at.Format(time.RFC3339Nano)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
