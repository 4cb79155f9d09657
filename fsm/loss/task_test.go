package loss

import (
	"testing"
	"time"

	"bcm/fsm"
)

func TestAverageInterval(t *testing.T) {
	for cron, want := range map[string]time.Duration{
		"30 2 * * *":  fsm.Day,
		"0 3 * * 0":   7 * fsm.Day,
		"*/5 * * * *": 5 * time.Minute,
		"*/5 * * * 0": 35 * time.Minute, // all slots of a short sample would lie in one Sunday
	} {
		if got := averageInterval(&fsm.Schedule{Cron: cron}, time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)); got != want {
			t.Errorf("%s: got %v, want %v", cron, got, want)
		}
	}
}
