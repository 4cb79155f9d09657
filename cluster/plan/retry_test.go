package plan

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

func TestPausesEndAtTheirLimit(t *testing.T) {
	failed := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	stored := &fsm.RepositoryCopy{Failures: 4, TriedAt: table.At(failed)}
	interrupted := waitingRun{
		run:  &fsm.Run{Status: fsm.Interrupted, Attempt: 4},
		meta: &table.Meta{UpdatedAt: table.At(failed)},
	}

	for _, test := range []struct{ limit, run, copy time.Duration }{
		{6 * time.Hour, 40 * time.Second, 8 * time.Minute},
		{time.Minute, 40 * time.Second, time.Minute},
		{5 * time.Second, 5 * time.Second, 5 * time.Second},
	} {
		if got := interrupted.retryAt(test.limit).Sub(failed); got != test.run {
			t.Errorf("limit %v: a run waits %v, want %v", test.limit, got, test.run)
		}
		if got := jobRetryAt(fsm.Replica{RepositoryCopy: stored}, test.limit).Sub(failed); got != test.copy {
			t.Errorf("limit %v: a copy waits %v, want %v", test.limit, got, test.copy)
		}
	}
}
