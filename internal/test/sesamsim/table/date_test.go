package table

import (
	"testing"
	"time"
)

func TestDatePattern(t *testing.T) {
	at := time.Date(2026, 3, 4, 15, 6, 7, 89_000_000, time.UTC)
	for pattern, want := range map[DatePattern]string{
		"yyyy-MM-dd HH:mm:ss":          "2026-03-04 15:06:07",
		"d.M.yy h:m a":                 "4.3.26 3:6 PM",
		"EEE, dd MMM yyyy":             "Wed, 04 Mar 2026",
		"EEEE MMMM":                    "Wednesday March",
		"yyyy-MM-dd'T'HH:mm:ss.SSSXXX": "2026-03-04T15:06:07.089Z",
		"''D z Z":                      "'63 UTC +0000",
		"'it''s' yyyy":                 "it's 2026",
		"'open":                        "open",
		"D":                            "63",
	} {
		if got := pattern.format(at.UnixMilli(), time.UTC); got != want {
			t.Errorf("%s: %q, want %q", pattern, got, want)
		}
	}
}
