package sesam

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/internal/panics"
)

// checkTimeout is the time limit of the check whether a server still responds.
const checkTimeout = 5 * time.Second

// parallelSteps is the number of steps sent to a server in parallel, so that the network's
// latency matters less. The other connections of [rest.maxConns] are for reading its state.
const parallelSteps = 6

// applySteps carries out steps in order, independent ones in parallel. If a step fails, the
// others are still tried, unless the server no longer responds. applySteps returns an error for
// each step (nil if it was carried out, [errNotTried] if it wasn't tried), and whether the server
// responded to the end.
func applySteps(
	ctx context.Context,
	c *rest.Client,
	n *nameIndex,
	steps []fsm.Step,
	begin func(*fsm.Step),
) ([]error, bool) {
	var unusable atomic.Bool
	ids := make([]string, len(steps))
	errs := make([]error, len(steps))
	for first := 0; first < len(steps); {
		end := first + countIndependent(steps[first:])
		var tries errgroup.Group
		tries.SetLimit(parallelSteps)

		for i := first; i < end; i++ {
			tries.Go(func() error {
				defer panics.Recover(func(err error) { errs[i] = err })

				if unusable.Load() || ctx.Err() != nil {
					errs[i] = errNotTried
					return errNotTried
				}

				begin(&steps[i])
				ids[i], errs[i] = applyStep(ctx, c, n, &steps[i])
				if isUnusable(errs[i]) && !isResponding(ctx, c) {
					unusable.Store(true)
				}

				return errs[i]
			})
		}

		_ = tries.Wait() // errs has all errors
		for ; first < end; first++ {
			s := &steps[first]
			if s.Kind == fsm.ServerGroup && errs[first] == nil {
				n.renamed[s.Name] = s.NewName
			}
			if s.Do == fsm.CreateStep && ids[first] != "" {
				n.ids[s.Kind][s.Name], n.created[fsm.Subject(s.Kind, s.Name)] = ids[first], true
			}
		}
	}

	return errs, !unusable.Load()
}

// isResponding reports whether the server still responds after a failed call, so that only that
// call is the problem.
func isResponding(ctx context.Context, c *rest.Client) bool {
	ctx, stop := context.WithTimeout(ctx, checkTimeout)
	defer stop()
	_, err := c.Get(ctx, rest.PathV2+"server/info")
	return !isUnusable(err)
}

var errNotTried = errors.New("not tried")

// failUnreportedPasswords fails the steps that have set a password, and reports whether there were any.
// It is for orders whose effect the cluster has not seen. The cluster would forget the password, and then
// take the late report of the change for a reset on the server.
func failUnreportedPasswords(steps []fsm.Step, errs []error, cause error) (failed bool) {
	for i := range steps {
		if errs[i] == nil && steps[i].Kind == fsm.ServerUser && steps[i].Secret != "" {
			errs[i], failed = fmt.Errorf("the new password is not confirmed, and will be sent again: %w", cause), true
		}
	}

	return failed
}

// outcomeOf returns the outcome of an order from the errors of its steps.
func outcomeOf(steps []fsm.Step, errs []error, responds bool) (fsm.Outcome, error) {
	out := fsm.Outcome{AllTried: responds}
	var failed []error
	for i, err := range errs {
		if err == nil {
			out.Stats.Files++
			continue
		}

		out.UndoneSteps = append(out.UndoneSteps, int32(i))
		s := &steps[i]
		if !errors.Is(err, errNotTried) && !errors.Is(err, errOutdated) {
			failed = append(failed, fmt.Errorf("%s %s %s: %w", s.Do, s.Kind, s.Name, err))
			out.Warnings = append(out.Warnings, failed[len(failed)-1].Error())
		}
	}

	return out, errors.Join(failed...)
}

// countIndependent returns how many of the first steps can be done in any order: steps of one kind
// that all create or change objects, or all disable or remove them. There is at most one step
// per object.
func countIndependent(steps []fsm.Step) int {
	clears := func(s fsm.Step) bool { return s.Do == fsm.DisableStep || s.Do == fsm.RemoveStep }
	n := 1
	for n < len(steps) && steps[n].Kind == steps[0].Kind && clears(steps[n]) == clears(steps[0]) {
		n++
	}

	return n
}

// isUnusable reports whether an error means that further calls would fail, too.
func isUnusable(err error) bool {
	return errors.Is(err, rest.ErrUnreachable) ||
		errors.Is(err, rest.ErrLogin) ||
		errors.Is(err, rest.ErrFingerprint) ||
		errors.Is(err, rest.ErrProtocol)
}
