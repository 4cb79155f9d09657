package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"bcm/api/alerttype"
	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// Quorum is the group of managers as one of them sees it.
type Quorum struct {
	Manager    string // name of this manager
	HasLeader  bool   // and a majority that can store its changes
	Missing    string // names the missing managers, with their problems
	IsReporter bool   // of the managers that reach each other, this one sends the alert
}

// leaderlessRetryPause is the initial pause of a delivery without a leader. Each failure doubles
// it.
const leaderlessRetryPause = 15 * time.Second

// WatchLeader tells the receivers when there is no leader, since only a leader sends the other
// notifications. Every manager runs it until ctx ends. These messages are not stored, because the
// state can't change.
func (n *Notifier) WatchLeader(ctx context.Context, quorum func() Quorum) {
	tick := time.NewTicker(n.cfg.Timing.CheckEvery)
	defer tick.Stop()

	var running sync.WaitGroup
	defer running.Wait()

	var waited time.Duration // counted in ticks, so that a suspended process does not alert when it resumes
	var solved chan struct{} // nil until the outage is reported

	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}

		q := quorum()
		if q.HasLeader {
			if solved != nil {
				close(solved)
			}

			waited, solved = 0, nil

			continue
		}

		waited += n.cfg.Timing.CheckEvery
		if solved != nil || !q.IsReporter || waited < max(n.cfg.Timing.Delay, rebootTime) {
			continue
		}

		v, err := n.cfg.Cluster.View(ctx, fsm.Local())
		if err != nil {
			continue
		}

		end := make(chan struct{})
		solved = end
		alert := leaderlessAlert(v, q, time.Now().Add(-waited))
		for r := range v.Receivers.All() {
			if r.Enabled && matchesRule(&r.Rule, &alert) {
				running.Go(func() { n.notifyDirectly(ctx, v, r, alert, end) })
			}
		}
	}
}

// leaderlessAlert returns the alert of a manager that has no leader. It can't know whether the
// others are down or only out of its reach.
func leaderlessAlert(v *fsm.View, q Quorum, since time.Time) Alert {
	const text = "%s has seen no majority of the managers since %s: %s. Unless only this manager is cut off, " +
		"no new backups start and no other alerts are sent. Check the network and the disks, " +
		"and start the missing managers: systemctl start bcm-manager"

	return Alert{
		ID:       fsm.AlertID(string(alerttype.NoLeader), "cluster", string(v.Setting(fsm.ClusterID))),
		Kind:     string(alerttype.NoLeader),
		Severity: fsm.SeverityCritical,
		Text:     fmt.Sprintf(text, q.Manager, since.UTC().Format(timeLayout), cmp.Or(q.Missing, "there is no leader")),
		Since:    table.At(since),
	}
}

// notifyDirectly tells a receiver about an alert, and again when its problem is solved.
func (n *Notifier) notifyDirectly(
	ctx context.Context,
	v *fsm.View,
	r *fsm.Receiver,
	a Alert,
	solved <-chan struct{},
) {
	t, err := TargetOf(v, r, n.cfg.Unseal)
	if err != nil {
		n.cfg.Log.Warn("notification not delivered", "receiver", r.Name, "error", err)
		return
	}

	message := func(kind fsm.NotificationType) Message {
		return render(v, fsm.Notification{
			Meta: table.Meta{ID: n.cfg.NewID(), CreatedAt: table.At(time.Now())},
			Type: kind,
			Alerts: []fsm.NotifiedAlert{{
				ID:       a.ID,
				Severity: a.Severity,
				Text:     a.Text,
				Since:    a.Since,
			}},
		}, zoneOf(&r.Rule))
	}

	if !n.sendWithRetries(ctx, r, &t, message(fsm.AlertNotification), solved) {
		return
	}

	select {
	case <-solved:
	case <-ctx.Done():
		return
	}

	ctx, cancel := context.WithTimeout(ctx, fsm.GiveUpAfter)
	defer cancel()

	n.sendWithRetries(ctx, r, &t, message(fsm.ResolvedNotification), nil)
}

// sendWithRetries sends a message until all recipients have it, or until stop is closed. It reports
// whether anybody got it, and removes the recipients that did not from the target.
func (n *Notifier) sendWithRetries(
	ctx context.Context,
	r *fsm.Receiver,
	t *Target,
	m Message,
	stop <-chan struct{},
) bool {
	pending := *t
	if len(pending.To) == 0 {
		pending.To = t.recipients()
	}

	all := pending.To

	pause := leaderlessRetryPause
	retries := backoff.New(2*leaderlessRetryPause, n.cfg.Timing.MaxRetryPause)

	for {
		if inActiveHours(&r.Rule, time.Now()) {
			err := n.cfg.Send(ctx, pending, m)
			if err == nil {
				return true
			}
			if refused, ok := errors.AsType[*recipientsError](err); ok {
				pending.To = refused.addresses
			}

			n.cfg.Log.Warn("notification not delivered", "receiver", r.Name, "error", err)
			pause = retries.Next()
		}

		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return false
		case <-stop:
			missed := func(one string) bool { return slices.Contains(pending.To, one) }
			t.To = slices.DeleteFunc(slices.Clone(all), missed)

			return len(t.To) > 0
		}
	}
}
