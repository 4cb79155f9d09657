package fsm

import (
	"slices"
	"testing"
	"time"

	"bcm/fsm/table"
)

func TestFullIn(t *testing.T) {
	const quota, never = 1000, -1

	for name, c := range map[string]struct {
		daily []int64
		want  int64
	}{
		"only the first backup": {[]int64{500}, never},
		"steady growth":         {[]int64{500, 510, 520}, 48},
		"shrinking":             {[]int64{500, 400}, never},
		"above the quota":       {[]int64{500, 1200}, 0},
		"growth weeks ago":      {append([]int64{100}, slices.Repeat([]int64{900}, 15)...), never},
	} {
		var stored CopyUsage
		now := table.At(time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC))
		stored.Record(UsageReport{Bytes: 1}, false, 1, now.Add(23*time.Hour)) // during the first backup

		for _, bytes := range c.daily {
			now = now.Add(24 * time.Hour)
			stored.Record(UsageReport{Bytes: bytes}, false, 1, now)
		}

		got, ok := stored.FullIn(quota, now)
		if !ok {
			got = never
		}
		if got != c.want {
			t.Errorf("%s: full in %d days, want %d", name, got, c.want)
		}
	}
}
