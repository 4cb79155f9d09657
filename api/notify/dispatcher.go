package notify

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// dispatcher delivers notifications in the background, so that a slow receiver delays no others.
type dispatcher struct {
	cfg     Config
	running sync.WaitGroup

	mu     sync.Mutex
	busy   map[string]bool  // by receiver
	paused map[string]pause // by receiver
}

// pause is a time without messages that a webhook or chat service has asked for. Changing the
// receiver ends it.
type pause struct {
	until     time.Time
	updatedAt table.Time // of the receiver
}

// busyReceivers returns the ids of the receivers with a running delivery.
func (d *dispatcher) busyReceivers() map[string]bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	return maps.Clone(d.busy)
}

// start begins to deliver notifications to a receiver, unless it has asked for a pause.
func (d *dispatcher) start(term context.Context, v *fsm.View, r *fsm.Receiver, queue []*fsm.Notification) {
	d.mu.Lock()
	defer d.mu.Unlock()

	p := d.paused[r.ID]
	if p.updatedAt == r.UpdatedAt && time.Now().Before(p.until) {
		return
	}

	delete(d.paused, r.ID)
	d.busy[r.ID] = true

	d.running.Go(func() {
		err := d.deliver(term, v, r, queue)

		d.mu.Lock()
		defer d.mu.Unlock()

		delete(d.busy, r.ID)
		if e, ok := errors.AsType[*refusalError](err); ok {
			d.paused[r.ID] = pause{time.Now().Add(min(e.retryAfter, d.cfg.Timing.MaxRetryPause)), r.UpdatedAt}
		}
	})
}

// deliver delivers notifications, oldest first, until an error that concerns the whole receiver.
func (d *dispatcher) deliver(
	term context.Context,
	v *fsm.View,
	r *fsm.Receiver,
	queue []*fsm.Notification,
) error {
	slices.SortFunc(queue, func(a, b *fsm.Notification) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) })

	// A running delivery outlasts the term, because the next leader would repeat it.
	ctx, cancel := withGrace(term, sendTimeout)
	defer cancel()

	t, unreadable := TargetOf(v, r, d.cfg.Unseal)
	all := t.recipients()

	for _, n := range queue {
		if err := term.Err(); err != nil {
			return err
		}

		m, ok := messageOf(v, r, n)
		if !ok {
			continue // all its alerts have ended, so the state machine withdraws it
		}

		pending := all
		if partial := n.PartialFor(all); partial != nil {
			pending = partial.Pending
		}

		err := unreadable
		if err == nil && n.Month != "" {
			m.Files, err = d.cfg.monthlyFiles(v, n.Month)
		}
		if err == nil {
			err = d.send(ctx, t, pending, m)
		}

		refused, onlyAddresses := errors.AsType[*recipientsError](err)
		if onlyAddresses {
			pending = refused.addresses
		}

		if err := d.record(ctx, r, resultOf(n.ID, all, pending, err)); err != nil {
			return err
		}
		if err != nil && !onlyAddresses {
			return err
		}
	}

	return nil
}

// send sends a message. If the target has several recipients, only the pending ones get it.
func (d *dispatcher) send(ctx context.Context, t Target, pending []string, m Message) error {
	if len(t.recipients()) > 0 && len(pending) == 0 {
		return nil // the refused ones were removed from the receiver
	}

	t.To = pending

	return d.cfg.Send(ctx, t, m)
}

// record stores the result of an attempt.
func (d *dispatcher) record(ctx context.Context, r *fsm.Receiver, result *command.RecordNotification) error {
	log := d.cfg.Log.With("receiver", r.Name, "notification", result.ID)
	if result.Error != "" {
		log.Warn("notification not delivered; trying again later", "error", result.Error)
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), sendTimeout)
	defer cancel()

	_, err := d.cfg.Cluster.Apply(ctx, actor, result)
	if err != nil {
		log.Warn("delivery of a notification not recorded; it may arrive twice", "error", err)
	}

	return err
}

// withGrace returns a context that ends some time after its parent.
func withGrace(parent context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() {
		if backoff.Sleep(ctx, grace) == nil {
			cancel()
		}
	})

	return ctx, func() {
		stop()
		cancel()
	}
}
