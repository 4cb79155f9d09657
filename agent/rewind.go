package agent

import (
	"context"
	"sync"

	"bcm/fsm"
	"bcm/fsm/command"
)

// witness remembers the newest state of the cluster that a storage has seen, so that the cluster can
// notice that its state went back. Only storages do this, because they are few and hold the data.
type witness struct {
	agent     *Agent
	seen      fsm.Witness
	reporting sync.WaitGroup
}

func (w *witness) active() bool { return w.agent.roles[fsm.RoleStorage] != nil }

// observe takes note of an answer. It has the cluster check the earlier one if the managers were away
// in between, or if this one is older.
func (w *witness) observe(ctx context.Context, orders *fsm.Orders, wereAway bool) {
	before, now := w.seen, orders.Witness
	w.seen = now

	older := now.Epoch < before.Epoch || now.Epoch == before.Epoch && now.Event < before.Event
	if !w.active() || before.Event == "" || !older && !wereAway {
		return
	}

	w.reporting.Go(func() {
		messenger := newOrderMessenger(w.agent.cfg.Cluster, w.agent.cfg.Node, fsm.Order{})
		if err := messenger.Report(ctx, &command.ReportRewind{Seen: before}); err != nil {
			w.agent.log.Debug("could not report the newest state that this node has seen", "error", err)
		}
	})
}
