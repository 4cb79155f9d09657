package storedfiles

import (
	"testing"
	"time"
)

// Dates outside the range of the zip format become the nearest valid date.
func TestZipDates(t *testing.T) {
	for at, year := range map[int64]int{0: 1980, 1769904000: 2026, 13569465600: 2107} {
		if got := zipDate(time.Unix(at, 0).UTC()); got.Year() != year {
			t.Errorf("the date %d becomes %v", at, got)
		}
	}
}
