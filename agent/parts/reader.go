package parts

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/stall"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/panics"
)

// Worker does the work of one part. The limits of the source apply to all readers together, so it must
// divide them by limitDivisor. It returns soon after ctx ends, with [fsm.EndStopped] unless the part is
// complete.
type Worker func(ctx context.Context, part fsm.PartWork, limitDivisor int) fsm.PartResult

// tryID identifies one assignment of a part to a reader. A reader may get the same part again after returning
// it.
type tryID struct {
	number int
	try    int32
}

// reader works on the parts of one order.
type reader struct {
	order  command.ReaderOrder
	work   Worker
	outbox *outbox
	log    hclog.Logger

	current tryID              // zero while the reader is idle
	stop    context.CancelFunc // of the current part
	results chan fsm.PartResult

	reported map[tryID]bool
	// failed is the last part that has failed. As long as the order lists it, the managers have not decided
	// whether the reader may go on, so the reader starts no other part.
	failed tryID
}

// Read works on the parts in a messenger's order, one at a time, until ctx ends. It begins the next
// part while the result of the last one is still on its way. It returns nil if the cluster has
// withdrawn the order of an idle reader, which is the usual end.
func Read(ctx context.Context, messenger agent.Messenger, work Worker, log hclog.Logger) error {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)

	o, changed := messenger.Order()
	r := &reader{
		order:    command.ReaderOrder{ID: o.ID, Attempt: o.Attempt},
		work:     work,
		outbox:   newOutbox(ctx, messenger, abort),
		log:      log,
		results:  make(chan fsm.PartResult, 1),
		reported: make(map[tryID]bool),
	}

	defer r.outbox.close()

	go stall.Of(ctx).WatchLocal(ctx, func(cause string) {
		r.outbox.send(&command.StallReader{ReaderOrder: r.order, Cause: cause})
	})

	for ; ctx.Err() == nil; o, changed = messenger.Order() {
		if o.Reading != nil {
			r.follow(ctx, o.Reading)
		}

		select {
		case <-changed:
		case <-ctx.Done():
		case result := <-r.results:
			r.finish(ctx, result)
		}
	}

	cause := context.Cause(ctx)
	if r.current != (tryID{}) {
		r.finish(ctx, <-r.results)
	} else if errors.Is(cause, agent.ErrWithdrawn) {
		return nil
	}

	return cause
}

// follow starts, stops and returns parts as the order says.
func (r *reader) follow(ctx context.Context, reading *fsm.Reading) {
	mayStart := r.current == tryID{}
	for _, p := range reading.Parts {
		switch id := (tryID{p.Number, p.Try}); {
		case id == r.current:
			if p.Stop {
				r.stop()
			}
		case id == r.failed:
			mayStart = false
		case r.reported[id]:
		case p.Stop || p.Recalled:
			r.report(id, fsm.PartResult{End: fsm.EndReturned})
		case mayStart:
			mayStart = false
			r.start(ctx, p, reading.Shares)
		}
	}
}

func (r *reader) start(ctx context.Context, p fsm.HeldPart, limitDivisor int) {
	ctx, r.stop = context.WithCancel(ctx)
	r.current = tryID{p.Number, p.Try}
	r.log.Debug("part started", "part", p.Number, "name", p.Name)

	go func() {
		begin := time.Now()
		result, err := panics.Catch(func() (fsm.PartResult, error) {
			return r.work(ctx, p.PartWork, limitDivisor), nil
		})

		if caught, ok := errors.AsType[*panics.Error](err); ok {
			r.log.Error("part panicked", "part", p.Number, "panic", caught.Value, "stack", caught.Stack)
			result = fsm.PartResult{End: fsm.EndFailed, Failure: err.Error()}
		}

		if len(result.Data) > fsm.MaxPartData {
			failure := fmt.Sprintf("its result is larger than %d bytes", fsm.MaxPartData)
			result = fsm.PartResult{End: fsm.EndPermanentFailure, Failure: failure}
		}

		result.Took = time.Since(begin)
		r.results <- result
	}()
}

// finish reports the result of the current part. If the end of the order has interrupted the part,
// the cluster gives it to another reader instead.
func (r *reader) finish(ctx context.Context, result fsm.PartResult) {
	id := r.current
	r.current = tryID{}
	r.stop()

	if ctx.Err() != nil && result.End != fsm.EndComplete {
		return
	}

	if result.End.IsDone() {
		r.log.Debug("part ended", "part", id.number, "end", result.End, "took", result.Took)
	} else {
		r.log.Warn("part failed", "part", id.number, "error", result.Failure)
		r.failed = id
	}

	r.report(id, result)
}

func (r *reader) report(id tryID, result fsm.PartResult) {
	r.reported[id] = true
	r.outbox.send(&command.FinishPart{
		ReaderOrder: r.order,
		Number:      id.number,
		Try:         id.try,
		Result:      result,
	})
}
