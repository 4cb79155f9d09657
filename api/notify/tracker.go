package notify

import (
	"cmp"
	"slices"
	"time"

	"bcm/api/alerttype"
	"bcm/fsm"
	"bcm/fsm/table"
)

// alertTracker decides when an alert has lasted long enough for a message, and when its problem counts
// as solved. A new leader begins with an empty one.
type alertTracker struct {
	timing    Timing
	started   time.Time // of this process
	began     time.Time // time of the first update
	updated   time.Time // time of the last update
	sightings map[string]sighting
	lastDue   map[string]time.Time // when each queued notification was last due
}

// sighting is the history of an alert that exists or is known.
type sighting struct {
	since    time.Time // when it appeared, or disappeared
	gone     bool
	cause    string    // id of its last cause
	causedAt time.Time // when it last had one
}

// update compares the current alerts with the known ones. It returns the alerts that have
// existed for long enough, and the ids of known ones whose problem is solved.
func (w *alertTracker) update(v *fsm.View, alerts []Alert, now time.Time) (stable []Alert, ended []string) {
	// Only the wall clock shows that the machine was suspended. That is like a start.
	if now.Round(0).Sub(w.updated) > healTime {
		w.began = now
	}

	w.updated = now
	before := w.sightings
	w.sightings = make(map[string]sighting, len(alerts))
	note := func(id, cause string, gone bool) {
		s, ok := before[id]
		if !ok || s.gone != gone {
			s.since, s.gone = now, gone
		}
		if cause != "" {
			s.cause, s.causedAt = cause, now
		}

		w.sightings[id] = s
	}

	isStable := make(map[string]bool)
	for _, a := range mergeByID(alerts) { // causes come before their consequences
		note(a.ID, a.CausedBy, false)
		if isStable[a.CausedBy] || w.isStable(v, &a, now) {
			stable, isStable[a.ID] = append(stable, a), true
		}
	}

	for known := range v.KnownAlerts.All() {
		if _, exists := w.sightings[known.ID]; !exists {
			note(known.ID, "", true)
		}
	}

	return stable, w.solved(v, now)
}

// isStable reports whether an alert has existed for long enough to be sent without a cause.
func (w *alertTracker) isStable(v *fsm.View, a *Alert, now time.Time) bool {
	s, patience := w.sightings[a.ID], max(w.timing.Delay, w.timing.healTime())
	known, isKnown := v.KnownAlerts.Get(a.ID)

	switch {
	case a.CausedBy == "" && !a.Outage && w.isRecovering(s, now): // a spare ends the cause, but not the outage
		return false
	case isKnown && now.Sub(known.CreatedAt.Time()) >= patience: // perhaps under several leaders
		return true
	case a.CausedBy != "": // its cause may keep coming and going
		return now.Sub(s.since) >= patience
	case w.isStarting(now) && w.mayHeal(a):
		return false
	case !a.Outage || a.Since == 0 || !w.timing.allowsReboots():
		return now.Sub(s.since) >= w.timing.Delay
	}

	// Nodes need a moment to find a new leader.
	return now.Sub(a.Since.Time()) >= w.timing.outageDelay() && now.Sub(w.began) >= w.timing.Delay
}

// isRecovering reports whether an alert had a cause so recently that it may still end by itself.
func (w *alertTracker) isRecovering(s sighting, now time.Time) bool {
	return now.Sub(s.causedAt) < w.timing.healTime()
}

// isStarting reports whether the leader is new.
func (w *alertTracker) isStarting(now time.Time) bool {
	return now.Sub(w.began) < w.timing.healTime()
}

// mayHeal reports whether a start may explain an alert. It doesn't explain a node that this manager has
// just seen fail, such as the last leader.
func (w *alertTracker) mayHeal(a *Alert) bool {
	since := a.Since.Time()
	justFailed := a.Outage && !since.Before(w.started) && w.began.Sub(since) < rebootTime

	return !justFailed && alerttype.Has(a.Kind, alerttype.Heals)
}

// maxWaiting bounds the number of waiting alerts in one change of the state.
const maxWaiting = 5000

// waiting returns the ids of the alerts that a new leader must record. Otherwise their delay would begin
// again with each leader, and a manager that keeps restarting would never send them.
func (w *alertTracker) waiting(v *fsm.View, alerts []Alert, now time.Time) (ids []string) {
	if !w.isStarting(now) {
		return nil
	}

	for _, a := range alerts {
		if !v.KnownAlerts.Has(a.ID) && len(ids) < maxWaiting {
			ids = append(ids, a.ID)
		}
	}

	return ids
}

// solved returns the ids of the known alerts that are over. A cause and its consequences wait for each
// other for a while, so that they share one message.
func (w *alertTracker) solved(v *fsm.View, now time.Time) (ids []string) {
	lingering := make(map[string]bool) // by cause
	for known := range v.KnownAlerts.All() {
		s := w.sightings[known.ID]
		isOver := s.gone && now.Sub(s.since) >= w.timing.Delay

		switch told := len(known.QueuedFor) > 0; {
		case told && !isOver && w.isRecovering(s, now):
			lingering[s.cause] = true
		case !told && known.IsSilencedBeyond(sureTime(v, now)): // only its silence is left
		case isOver || s.gone && !told && known.Silence == nil:
			ids = append(ids, known.ID)
		}
	}

	return slices.DeleteFunc(ids, func(id string) bool {
		cause := w.sightings[id].cause

		return lingering[id] || lingering[cause] && w.sightings[cause].gone
	})
}

// sureTime returns the time, or 0 while nothing may end because of it.
func sureTime(v *fsm.View, now time.Time) table.Time {
	if at := table.At(now); v.TimeIsSure(at) {
		return at
	}

	return 0
}

// mergeByID joins alerts with the same id, such as those about two copies of one repository. The
// state refuses a notification that names an id twice.
func mergeByID(alerts []Alert) (all []Alert) {
	position := make(map[string]int, len(alerts))
	for _, a := range alerts {
		if i, ok := position[a.ID]; ok {
			all[i].Text += "\n  " + a.Text
			if a.CausedBy != all[i].CausedBy {
				all[i].CausedBy = "" // no single cause explains it
			}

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
