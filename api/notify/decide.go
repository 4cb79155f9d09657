package notify

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/api/alerttype"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Alert is a current problem.
type Alert struct {
	ID       string // see [fsm.AlertID]
	Kind     string
	Severity fsm.Severity
	Text     string
	Since    table.Time // 0 if unknown
	Outage   bool       // the alert is about an offline node, which may just be rebooting
	CausedBy string     // id of the alert that explains it, if any
	SpreadAt table.Time // when it last reached a further client; it is then sent again
}

// maxChangeSize bounds the size of a change of the state, in bytes. The log refuses more than 2
// MiB. Thousands of clients can fail at once, so one notification can't always list all alerts.
const maxChangeSize = 1 << 20

// planNotifications returns the changes that queue notifications and forget alerts that have ended.
func (n *Notifier) planNotifications(
	v *fsm.View,
	stable []Alert,
	ended []string,
	now time.Time,
) (all []*command.QueueNotifications) {
	newID := n.cfg.NewID
	if len(ended) > 0 {
		all = endAlerts(v, ended, newID)
	}

	for r := range v.Receivers.All() {
		if !r.Enabled || !inActiveHours(&r.Rule, now) {
			continue
		}

		unsent := unsentAlerts(v, r, stable, now)
		unsent = unsent[:countFitting(unsent)]
		wasTold := func(a fsm.NotifiedAlert) bool { return isQueuedFor(v, r, a.ID) }
		if len(unsent) > 0 && n.mayNotify(v, r, unsent, now) {
			all = append(all, queueCommand(fsm.NewNotification{
				ID:       newID(),
				Receiver: r.ID,
				Type:     fsm.AlertNotification,
				Alerts:   unsent,
				Repeats:  slices.ContainsFunc(unsent, wasTold),
			}))
		}
	}

	return all
}

// queueCommand returns the change that queues a notification.
func queueCommand(n fsm.NewNotification) *command.QueueNotifications {
	return &command.QueueNotifications{Items: []fsm.NewNotification{n}}
}

// endAlerts returns the changes that forget ended alerts and notify the receivers that were told
// about them. A change that would be too large is divided.
func endAlerts(v *fsm.View, ended []string, newID func() string) []*command.QueueNotifications {
	q := &command.QueueNotifications{Ended: ended}
	size := 0
	for r := range v.Receivers.All() {
		if !r.Enabled {
			continue
		}

		if solved := resolvedAlerts(v, r, ended); len(solved) > 0 {
			q.Items = append(q.Items, fsm.NewNotification{
				ID:       newID(),
				Receiver: r.ID,
				Type:     fsm.ResolvedNotification,
				Alerts:   solved,
			})

			size += sizeOf(solved...)
		}
	}

	if size <= maxChangeSize || len(ended) == 1 {
		return []*command.QueueNotifications{q}
	}

	half := len(ended) / 2
	return append(endAlerts(v, ended[:half], newID), endAlerts(v, ended[half:], newID)...)
}

// countFitting returns how many of the alerts fit into one change, at least one.
func countFitting(alerts []fsm.NotifiedAlert) int {
	size := 0
	for i, a := range alerts {
		size += sizeOf(a)
		if size > maxChangeSize && i > 0 {
			return i
		}
	}

	return len(alerts)
}

// sizeOf returns about how many bytes alerts take in a change.
func sizeOf(alerts ...fsm.NotifiedAlert) (size int) {
	const overhead = 50 // names of fields, severity and time
	for _, a := range alerts {
		size += len(a.ID) + len(a.Text) + overhead
	}
	return size
}

// unsentAlerts returns the alerts that a receiver should be told about.
func unsentAlerts(v *fsm.View, r *fsm.Receiver, stable []Alert, now time.Time) (unsent []fsm.NotifiedAlert) {
	told := sync.OnceValue(func() map[string]fsm.Severity { return toldSeverities(v, r) })
	for _, a := range stable {
		known, ok := v.KnownAlerts.Get(a.ID)
		wasTold := isQueuedFor(v, r, a.ID) && !hasSpread(v, r, &a, known)
		suppressed := wasTold || ok && known.IsSilenced(table.At(now))
		if !matchesRule(&r.Rule, &a) || suppressed {
			continue
		}

		// A later consequence is news only if it is worse than its cause, or if the receiver asks for its type.
		if a.CausedBy != "" && len(r.Rule.Alerts) == 0 {
			cause, knowsCause := told()[a.CausedBy]
			if knowsCause && cause.Rank() <= a.Severity.Rank() {
				continue
			}
		}

		unsent = append(unsent, fsm.NotifiedAlert{
			ID:       a.ID,
			Severity: a.Severity,
			Text:     a.Text,
			Since:    a.Since,
			CausedBy: a.CausedBy,
		})
	}

	return unsent
}

func isQueuedFor(v *fsm.View, r *fsm.Receiver, alert string) bool {
	known, ok := v.KnownAlerts.Get(alert)
	return ok && slices.Contains(known.QueuedFor, r.ID)
}

// hasSpread reports whether an alert has reached a further client since a receiver was last told about it.
func hasSpread(v *fsm.View, r *fsm.Receiver, a *Alert, known *fsm.KnownAlert) bool {
	if a.SpreadAt == 0 {
		return false
	}

	isThis := func(told fsm.NotifiedAlert) bool { return told.ID == a.ID }
	for _, n := range v.Notifications.Walk(table.CreatedIndex, true, nil) {
		if n.Receiver == r.ID && slices.ContainsFunc(n.Alerts, isThis) {
			return a.SpreadAt > n.CreatedAt
		}
	}

	return a.SpreadAt > known.UpdatedAt // that notification is too old to be kept
}

// toldSeverities returns the severities with which a receiver was told about the known alerts. They may
// have become worse since.
func toldSeverities(v *fsm.View, r *fsm.Receiver) map[string]fsm.Severity {
	told := make(map[string]fsm.Severity)
	for _, n := range v.Notifications.Walk(table.CreatedIndex, false, nil) {
		if n.Receiver != r.ID || n.Type != fsm.AlertNotification || n.Status == fsm.NotificationFailed {
			continue
		}

		for _, a := range n.Alerts {
			if isQueuedFor(v, r, a.ID) {
				told[a.ID] = a.Severity
			}
		}
	}

	return told
}

// resolvedAlerts returns the ended alerts that a receiver has been notified of, with the texts
// of that notification.
func resolvedAlerts(v *fsm.View, r *fsm.Receiver, ended []string) (solved []fsm.NotifiedAlert) {
	known := make(map[string]*fsm.KnownAlert)
	for _, id := range ended {
		a, ok := v.KnownAlerts.Get(id)
		if ok && slices.Contains(a.QueuedFor, r.ID) {
			known[id] = a
		}
	}

	if len(known) == 0 {
		return nil
	}

	notified := make(map[string]fsm.NotifiedAlert)
	for n := range v.Notifications.By("receiver", r.ID) {
		for _, a := range n.Alerts {
			k := known[a.ID]
			if k == nil || n.Type != fsm.AlertNotification {
				continue
			}

			reachedSome := n.IsPartial() && n.CreatedAt >= k.CreatedAt
			if reachedSome || slices.Contains(k.DeliveredTo, r.ID) {
				notified[a.ID] = a
			}
		}
	}

	for _, id := range ended {
		if a, ok := notified[id]; ok {
			solved = append(solved, a)
		}
	}

	slices.SortStableFunc(solved, func(a, b fsm.NotifiedAlert) int { // each cause before its consequences
		return cmp.Or(cmp.Compare(cmp.Or(a.CausedBy, a.ID), cmp.Or(b.CausedBy, b.ID)),
			cmp.Compare(a.CausedBy, b.CausedBy))
	})

	return solved
}

// massFailureAlerts is the number of alerts that counts as a mass failure. Its message waits only a
// tenth of [Timing.Interval].
const massFailureAlerts = 10

// mayNotify reports whether enough time has passed since a receiver's last message about new
// alerts.
func (n *Notifier) mayNotify(v *fsm.View, r *fsm.Receiver, unsent []fsm.NotifiedAlert, now time.Time) bool {
	last := lastAlertNotification(v, r)
	if last == nil || slices.ContainsFunc(unsent, isNodeOffline) {
		return true // an outage has waited for a reboot already
	}

	// The last alerts of a mass failure arrive late, so the next message is also sent sooner.
	pause := n.cfg.Timing.Interval
	if len(unsent) >= massFailureAlerts || len(last.Alerts) >= massFailureAlerts {
		pause /= 10
	}

	return now.Sub(last.CreatedAt.Time()) >= pause
}

func isNodeOffline(a fsm.NotifiedAlert) bool {
	return strings.HasPrefix(a.ID, string(alerttype.NodeOffline)+":")
}

// lastAlertNotification returns the newest notification about alerts for a receiver, or nil.
func lastAlertNotification(v *fsm.View, r *fsm.Receiver) (last *fsm.Notification) {
	for n := range v.Notifications.By("receiver", r.ID) {
		if n.Type == fsm.AlertNotification && (last == nil || n.CreatedAt > last.CreatedAt) {
			last = n
		}
	}

	return last
}
