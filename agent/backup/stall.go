package backup

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"bcm/agent"
	"bcm/agent/stall"
	"bcm/fsm"
)

// ErrHung is wrapped by the error of work that was left behind, because it was blocked in a system call
// when it should end.
var ErrHung = errors.New("doesn't respond")

// managersCause is the cause of a stall while a run waits for an answer of the cluster.
var managersCause = stall.Cause{Text: "the managers have not answered; they may have no leader"}

// engineCause returns the cause of a stall if neither a file system nor a storage is to blame. Prunes of
// large repositories compute for a long time.
func engineCause(kind fsm.OrderKind) stall.Cause {
	return stall.Cause{
		Text:    "it is still working on the repository's indexes and lists of files",
		Planned: kind == fsm.PruneOrder,
	}
}

// sourceCause returns the cause of a stall for which a source is to blame.
func sourceCause(s *fsm.Source) stall.Cause {
	switch s.Kind().Name {
	case fsm.CommandSource:
		return stall.Cause{Text: "the task's command gives no output"}
	case fsm.FileSource:
		paths := strings.Join(s.Paths, " or ")
		return stall.Cause{Text: "the file system of " + paths + " does not respond", Local: true}
	}

	return stall.Cause{Text: s.Describe() + " gives no data"}
}

// targetCause returns the cause of a stall for which the target of a restore is to blame.
func targetCause(t Target) stall.Cause {
	if t.Disk != "" {
		return stall.Cause{Text: "the disk " + t.Disk + " does not respond", Local: true}
	}

	place := t.Dir
	if t.ToOrigin {
		place = "the original location"
	}

	return stall.Cause{Text: "the file system of " + place + " does not respond", Local: true}
}

// leaveIfSourceHangs returns a context that ends if the source hangs while another node may reach it.
func leaveIfSourceHangs(ctx context.Context, o fsm.Order) (_ context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	if o.Division != nil && o.Division.Readers > 1 && o.Attempt <= fsm.MaxMoves {
		go stall.Of(ctx).WatchLocal(ctx, func(cause string) { cancel(fmt.Errorf("%w: %s", agent.ErrStalled, cause)) })
	}

	return ctx, func() { cancel(nil) }
}
