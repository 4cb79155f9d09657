package sesam

import (
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
)

func TestLeftoversOfTrialAppear(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		seen, all := make(seenTrials), []fsm.Observed{{Name: "bcm-check-abcdefgh2345"}, {Name: "bcm-check-mine"}}
		if got := seen.without(all); len(got) != 1 {
			t.Errorf("during the check: got %v, want only the other object", got)
		}

		time.Sleep(2 * time.Minute)
		if got := seen.without(all); len(got) != 2 {
			t.Errorf("after the check: got %v, want both", got)
		}
	})
}
