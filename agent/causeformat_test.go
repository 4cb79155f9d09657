package agent

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
)

type unableRole struct{ fakeRole }

func (*unableRole) Do(context.Context, fsm.Order, func(fsm.Progress)) (fsm.Outcome, error) {
	return fsm.Outcome{}, fsm.WithCause(fsm.CauseCheckNotRun, os.ErrPermission)
}

func TestNewCauseWaitsForItsFormat(t *testing.T) {
	for formats, want := range map[int]fsm.Cause{14: fsm.CauseOther, 15: fsm.CauseCheckNotRun} {
		synctest.Test(t, func(t *testing.T) {
			cluster := newFakeCluster()
			cluster.formats = formats
			cluster.order(backup("b1", 1))
			_, stop := launch(t, t.TempDir(), cluster, &unableRole{})
			advance(time.Second)
			stop()

			if got := cluster.finishes("b1")[0].Outcome.Cause; got != want {
				t.Errorf("format %d: got the cause %d, want %d", formats, got, want)
			}
		})
	}
}
