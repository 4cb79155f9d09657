package cluster

import (
	"context"
	"errors"
	"time"

	"bcm/fsm"
	"bcm/fsm/machine"
)

const (
	planPause    = 10 * time.Millisecond // minimum pause between two runs of a plan, however busy the log is
	firstBackoff = time.Second
	maxBackoff   = 30 * time.Second
)

// runPlan applies the commands of a plan until the term ends. A refused command also changes
// the state's index and would wake the plan at once, so runPlan waits after a refusal, longer
// each time.
func (n *Node) runPlan(term context.Context, name string, plan Plan) {
	by := "plan:" + name
	log := n.log.Named("plan." + name)
	backoff := firstBackoff
	for term.Err() == nil {
		v := n.state.Now()
		cmds, next := plan(v, time.Now())
		if err := n.applyCommands(term, by, cmds); err != nil {
			if term.Err() != nil {
				return
			}

			log.Warn("commands of a plan refused; trying again later", "error", err, "after", backoff)
			waitUntil(term, nil, time.Now().Add(backoff))
			backoff = min(2*backoff, maxBackoff)
			continue
		}

		backoff = firstBackoff
		waitUntil(term, v.Stale(), next)
		waitUntil(term, nil, time.Now().Add(planPause))
	}
}

// applyCommands applies commands in their order, as the leader, and waits for all of them.
func (n *Node) applyCommands(ctx context.Context, by string, cmds []fsm.Command) error {
	var pending []*proposal
	var errs []error
	for _, cmd := range cmds {
		e, err := machine.NewEntry(ctx, by, cmd)
		if err == nil {
			var p *proposal
			if p, err = n.enqueue(ctx, e); err == nil {
				pending = append(pending, p)
			}
		}

		if err != nil {
			errs = append(errs, err)
		}
	}

	for _, p := range pending {
		if _, err := n.proposals.wait(ctx, p); err != nil {
			errs = append(errs, err)
		}
	}

	return errors.Join(errs...)
}

// waitUntil waits for wake, until a time unless that is zero, or until ctx ends.
func waitUntil(ctx context.Context, wake <-chan struct{}, until time.Time) {
	var alarm <-chan time.Time
	if !until.IsZero() {
		t := time.NewTimer(time.Until(until))
		defer t.Stop()
		alarm = t.C
	}

	select {
	case <-wake:
	case <-alarm:
	case <-ctx.Done():
	}
}

// waitUntilStale is like pause, but also returns when there is a newer state than v.
func waitUntilStale(ctx context.Context, v *fsm.View, wake <-chan struct{}, until time.Time) {
	t := time.NewTimer(time.Until(until))
	defer t.Stop()
	select {
	case <-v.Stale():
	case <-wake:
	case <-t.C:
	case <-ctx.Done():
	}
}
