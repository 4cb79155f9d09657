package cluster

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/internal/backoff"
)

const (
	planPause    = 10 * time.Millisecond // minimum pause between two runs of a plan, however busy the log is
	firstBackoff = time.Second
	maxBackoff   = 30 * time.Second
)

// Plan returns the commands that a state needs at a point in time. It has no side effects:
// the same state and time produce the same commands. It is called again when the state
// changes, at next (never, if that is zero), and when a term begins.
type Plan func(v *fsm.View, now time.Time) (cmds []fsm.Command, next time.Time)

// runPlan applies the commands of a plan until the term ends. A refused command also changes
// the state's index and would wake the plan at once, so runPlan waits after a refusal, longer
// each time. While the time is not sure, it leaves out the commands that delete because of it.
func (n *Node) runPlan(term context.Context, name string, plan Plan) {
	by := "plan:" + name
	log := n.log.Named("plan." + name)
	retry := backoff.New(firstBackoff, maxBackoff)

	for term.Err() == nil {
		select {
		case n.planning <- struct{}{}:
		case <-term.Done():
			return
		}

		v, begin := n.state.Now(), time.Now()
		cmds, next := plan(v, n.cfg.Now())
		rested := time.Now().Add(restAfter(begin, 0))
		<-n.planning

		if !next.IsZero() {
			next = time.Now().Add(next.Sub(n.cfg.Now())) // waiting needs this process's own clock
		}
		if slices.ContainsFunc(cmds, machine.Expires) && !n.TimeIsSure() {
			cmds = slices.DeleteFunc(slices.Clone(cmds), machine.Expires)
		}

		if err := n.applyCommands(term, by, cmds); err != nil {
			if term.Err() != nil {
				return
			}

			delay := retry.Next()
			log.Warn("commands of a plan refused; trying again later", "error", err, "after", delay)
			_ = backoff.Sleep(term, delay)
			continue
		}

		retry.Reset()
		waitUntil(term, v.Stale(), next)
		_ = backoff.Sleep(term, max(planPause, time.Until(rested)))
	}
}

// applyCommands applies commands in their order, as the leader, and waits for all of them.
func (n *Node) applyCommands(ctx context.Context, by string, cmds []fsm.Command) (err error) {
	const atOnce = 256 // the changes of people and nodes get in between

	for some := range slices.Chunk(cmds, atOnce) {
		err = errors.Join(err, n.applyAtOnce(ctx, by, some))
		if ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
	}

	return err
}

func (n *Node) applyAtOnce(ctx context.Context, by string, cmds []fsm.Command) error {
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
		if _, err := n.proposals.Wait(ctx, p); err != nil {
			errs = append(errs, err)
		}
	}

	return errors.Join(errs...)
}
