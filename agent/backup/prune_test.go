package backup

import (
	"strings"
	"testing"
	"time"
)

func TestPruneSaysWhatHoldsItBack(t *testing.T) {
	for age, want := range map[time.Duration]string{
		23 * time.Hour: "",
		50 * time.Hour: "held back: backup b1 began 50 hours ago and has not ended",
	} {
		got := strings.Join(pruneOutcome(PruneStats{HeldBy: "b1", HeldFor: age}).Warnings, "")
		if before, _, _ := strings.Cut(got, ";"); before != want {
			t.Errorf("after %v: got %q, want %q", age, got, want)
		}
	}
}
