package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"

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
}

// alertTracker remembers when each alert appeared, and when each known alert disappeared. A new
// leader begins with an empty one, which only delays notifications.
type alertTracker struct {
	timing               Timing
	began                time.Time // time of the first update
	firstSeen, goneSince map[string]time.Time
	lastDue              map[string]time.Time // when each queued notification was last due
}

// update compares the current alerts with the known ones. It returns the alerts that have
// existed for long enough, and the ids of known ones whose problem is solved.
func (w *alertTracker) update(v *fsm.View, alerts []Alert, now time.Time) (stable []Alert, ended []string) {
	if w.began.IsZero() {
		w.began = now
	}

	seen := make(map[string]time.Time, len(alerts))
	for _, a := range mergeByID(alerts) {
		since, ok := w.firstSeen[a.ID]
		if !ok {
			since = now
		}

		seen[a.ID] = since
		if w.isStable(&a, since, now) {
			stable = append(stable, a)
		}
	}

	gone := make(map[string]time.Time)
	for known := range v.KnownAlerts.All() {
		if _, exists := seen[known.ID]; exists {
			continue
		}

		since, ok := w.goneSince[known.ID]
		if !ok {
			since = now
		}

		gone[known.ID] = since
		if now.Sub(since) >= w.timing.Delay {
			ended = append(ended, known.ID)
		}
	}

	w.firstSeen, w.goneSince = seen, gone
	return stable, ended
}

// isStable reports whether an alert that was first seen at some time has existed for long enough.
func (w *alertTracker) isStable(a *Alert, seen, now time.Time) bool {
	if !a.Outage || a.Since == 0 || !w.timing.allowsReboots() {
		return now.Sub(seen) >= w.timing.Delay
	}

	// Nodes need a moment to find a new leader.
	return now.Sub(a.Since.Time()) >= w.timing.outageDelay() && now.Sub(w.began) >= w.timing.Delay
}

// mergeByID joins alerts with the same id, such as those about two copies of one repository. The
// state refuses a notification that names an id twice.
func mergeByID(alerts []Alert) (all []Alert) {
	position := make(map[string]int, len(alerts))
	for _, a := range alerts {
		if i, ok := position[a.ID]; ok {
			all[i].Text += "\n  " + a.Text
			continue
		}

		position[a.ID] = len(all)
		all = append(all, a)
	}

	return all
}

// dueNotifications returns the notifications to deliver now, by receiver.
func (w *alertTracker) dueNotifications(v *fsm.View, now time.Time) map[string][]*fsm.Notification {
	due := make(map[string][]*fsm.Notification)
	tried := make(map[string]time.Time)

	for one := range v.Notifications.By("status", string(fsm.NotificationQueued)) {
		tried[one.ID] = cmp.Or(w.lastDue[one.ID], now)
		overdue := now.Sub(tried[one.ID]) >= w.timing.MaxRetryPause

		if overdue || one.RetryAt <= table.At(now) {
			due[one.Receiver] = append(due[one.Receiver], one)
			tried[one.ID] = now
		}
	}

	w.lastDue = tried

	return due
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
		if len(unsent) > 0 && n.mayNotify(v, r, unsent, now) {
			all = append(all, queueCommand(fsm.NewNotification{
				ID:       newID(),
				Receiver: r.ID,
				Type:     fsm.AlertNotification,
				Alerts:   unsent,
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
	for _, a := range stable {
		known, ok := v.KnownAlerts.Get(a.ID)
		suppressed := ok && (known.IsSilenced(table.At(now)) || slices.Contains(known.QueuedFor, r.ID))
		if !matchesRule(&r.Rule, &a) || suppressed {
			continue
		}

		unsent = append(unsent, fsm.NotifiedAlert{
			ID:       a.ID,
			Severity: a.Severity,
			Text:     a.Text,
			Since:    a.Since,
		})
	}

	return unsent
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

func isNodeOffline(a fsm.NotifiedAlert) bool { return strings.HasPrefix(a.ID, "node_offline:") }

// lastAlertNotification returns the newest notification about alerts for a receiver, or nil.
func lastAlertNotification(v *fsm.View, r *fsm.Receiver) (last *fsm.Notification) {
	for n := range v.Notifications.By("receiver", r.ID) {
		if n.Type == fsm.AlertNotification && (last == nil || n.CreatedAt > last.CreatedAt) {
			last = n
		}
	}

	return last
}
