package duration_test

import (
	"testing"
	"time"

	"bcm/internal/duration"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0":       0,
		"0d":      0,
		"90m":     90 * time.Minute,
		"-5s":     -5 * time.Second,
		"7d":      168 * time.Hour,
		" 2d ":    48 * time.Hour,
		"1.5d":    36 * time.Hour,
		"1d12h5m": 36*time.Hour + 5*time.Minute,
		"65535d":  65535 * duration.Day,
	} {
		got, err := duration.Parse(text)
		if got != want || err != nil {
			t.Errorf("%q: got %v, %v, want %v", text, got, err, want)
		}
	}

	for _, text := range []string{
		"", "d", "7", "-1d", "1d-2h", "1d2", "12h1d", "1d1d", "1w", "7 days", "1,5d", "106752d", "106751d24h",
		"99999999999999999999d",
	} {
		if got, err := duration.Parse(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}
