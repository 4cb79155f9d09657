package agent

import (
	"errors"
	"fmt"
	"testing"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestReportHasCause(t *testing.T) {
	for _, c := range []struct {
		cancelled error
		err       error
		want      fsm.Cause
	}{
		{err: fmt.Errorf("node b1: %w", fsm.ErrDamaged), want: fsm.CauseDamage},
		{err: errors.New("source: /repository damaged"), want: fsm.CauseOther},
		{err: fmt.Errorf("%w: /srv", ErrStalled), want: fsm.CauseStall},
		{cancelled: ErrStopping, err: errors.New("cancelled"), want: fsm.CauseShutdown},
	} {
		end := finalRecord(c.cancelled, fsm.Outcome{}, c.err)
		a := attempt{Kind: fsm.BackupOrder, Outcome: end.Outcome, Cause: end.Cause}

		var got fsm.Cause
		switch report := a.report().(type) {
		case *command.FinishBackup:
			got = report.Outcome.Cause
		case *command.InterruptBackup:
			got = report.Cause
		}

		if got != c.want {
			t.Errorf("%v: got cause %d, want %d", c.err, got, c.want)
		}
	}
}

func TestLostGrantOnlyInterruptsARun(t *testing.T) {
	for refusal, want := range map[error]bool{blob.ErrNoGrant: true, blob.ErrForbidden: false} {
		end := finalRecord(nil, fsm.Outcome{}, fmt.Errorf("read blob: %w", refusal))
		if got := end.Event == eventInterrupted; got != want {
			t.Errorf("%v: got the end %v, want an interruption: %v", refusal, end.Event, want)
		}
	}
}
