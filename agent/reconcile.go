package agent

import (
	"context"
	"time"

	"bcm/fsm"
)

// reconcile starts and stops work so that it matches the node's orders.
func (a *Agent) reconcile(workCtx, reportCtx context.Context, orders fsm.Orders) {
	a.reconcileMu.Lock()
	defer a.reconcileMu.Unlock()

	if !a.acceptOrders(orders) {
		a.log.Debug("ignored the orders of a manager that lags behind", "index", orders.Index)
		return
	}

	wanted := make(map[string]bool, len(orders.Items))
	standing := make(map[string]fsm.Order)
	for _, o := range orders.Items {
		if o.Kind.Standing() {
			standing[o.ID] = fsm.Order{
				ID:   o.ID,
				Kind: o.Kind,
				Role: o.Role,
			}

			a.passStandingOrder(o, orders.At())
			continue
		}

		wanted[o.ID] = true
		a.reconcileOrder(workCtx, reportCtx, o)
	}

	for id, o := range a.standingOrders {
		if _, still := standing[id]; !still {
			a.passStandingOrder(o, orders.At()) // the order was removed
		}
	}

	a.standingOrders = standing
	for _, j := range a.runningJobs() {
		if !wanted[j.order.ID] {
			j.cancel(ErrWithdrawn)
		}
	}
}

// acceptOrders reports whether an answer may be acted on. A manager that lags behind doesn't know
// the newest orders yet, and what it omits must not be stopped. If only older answers arrive for
// longer than ignoreOlderOrdersFor, the cluster was restored from an older state, and they count.
func (a *Agent) acceptOrders(orders fsm.Orders) bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	if orders.At().Less(a.newestOrders.At()) && time.Since(a.newestOrdersAt) < ignoreOlderOrdersFor {
		return false
	}

	if orders.Epoch > a.newestOrders.Epoch && a.cfg.Identity != nil {
		a.cfg.Identity.renewSoon() // a restored state may know only a certificate that has expired
	}

	a.newestOrders, a.newestOrdersAt = orders, time.Now()
	a.outbox.retryEarly(orders.Index)
	return true
}

// passStandingOrder hands a standing order to its role.
func (a *Agent) passStandingOrder(o fsm.Order, at fsm.Fence) {
	if k, ok := a.roles[o.Role].(Keeper); ok {
		k.Keep(o, at)
		return
	}
	a.log.Debug("no role for this standing order", "order", o.ID, "role", o.Role)
}

// reconcileOrder starts, cancels or reports the attempt of one order, as needed.
func (a *Agent) reconcileOrder(workCtx, reportCtx context.Context, o fsm.Order) {
	a.mu.Lock()
	known := a.journal.get(o.ID, o.Attempt)
	highest := a.journal.highestFence(o.ID)
	running := a.jobs[o.ID]
	if known != nil && known.Repository != "" {
		known.Elsewhere = known.Repository != repositoryOf(o)
	}
	a.mu.Unlock()

	cleaning := a.pendingCleanup(o.Task)
	if o.Kind == fsm.PartsOrder {
		cleaning = nil // the cleanup of its own run waits for it
	}
	if o.LogOnly && cleaning != nil && cleaning.order.Level == fsm.Full {
		cleaning = nil // the log of a database goes on beside its copy
	}

	switch {
	case known == nil && o.Fence.Less(highest):
		a.log.Warn("order refused: its fence is lower than one already seen", "run", o.ID, "attempt",
			o.Attempt, "fence", o.Fence, "seen", highest)
	case running != nil && running.order.Attempt == o.Attempt:
		previous, _ := running.messenger.Order()
		running.messenger.update(o)
		if o.Cancel {
			running.cancel(ErrCancelled)
		} else if storageMoved(running.order, o) || volumeMoved(previous, o) {
			running.cancel(errStorageMoved)
		}
	case running != nil:
		running.awaited = true
		running.cancel(ErrWithdrawn)
	case known == nil && cleaning != nil && !o.Cancel:
		cleaning.awaited = true
	case known == nil:
		a.startAttempt(workCtx, reportCtx, o, record{
			Event:      eventAccepted,
			ID:         o.ID,
			Attempt:    o.Attempt,
			Kind:       o.Kind,
			Fence:      &o.Fence,
			Repository: repositoryOf(o),
		})
	case known.Event == eventAccepted:
		a.startAttempt(workCtx, reportCtx, o)
	case known.Event == eventAcknowledged && known.mayBeOlderThan(repeatResultAfter):
		a.log.Info("the order is still open; reporting the result again", "run", o.ID, "attempt", o.Attempt)
		a.outbox.addResult(reportCtx, attemptKey{o.ID, o.Attempt})
	}
}

func repositoryOf(o fsm.Order) string { return fsm.ValueOf(o.Repository).Namespace }
