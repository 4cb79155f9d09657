package machine

import (
	"testing"

	"bcm/fsm"
)

// A reader's current rate falls at the end of each part. The estimated time must not follow it.
func TestRemainingTimeOfADividedRunIsSteady(t *testing.T) {
	e := newDividedEnv(t, threeReaders)
	e.assign(1, "d2")
	e.assign(2, "d2")
	e.finish(1, fsm.EndComplete) // 100 bytes in one second

	reported := map[string]fsm.Progress{
		e.run:                       {Attempt: 1, Phase: fsm.PhaseParts, TotalBytes: 1100},
		e.division().ReaderID("d2"): {Attempt: 1, Bytes: 100, Rate: 1},
	}

	got, _ := fsm.DividedProgress(e.view(), e.run, func(id string) (fsm.Progress, bool) {
		p, ok := reported[id]
		return p, ok
	})
	if got.ETA != 11 {
		t.Errorf("got %d seconds for 1000 bytes at 100 bytes a second, want 11", got.ETA)
	}
}
