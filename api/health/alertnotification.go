package health

import (
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// An undelivered notification causes an alert after this many attempts, or after this time.
const (
	deliveryAttemptsBeforeAlert = 5
	deliveryDelayBeforeAlert    = 15 * time.Minute
)

// checkNotifications reports receivers whose notifications don't arrive, or not at all addresses.
func (a *collector) checkNotifications() {
	for r := range a.View.Receivers.All() {
		p := problem{
			severity: warning,
			kind:     alerttype.NotificationsFailing,
			impact:   ImpactOther,
			object:   model.ObjectOf(a.View.Receivers.Name(), r.ID, r.Name),
		}

		if n := a.oldestUndelivered(r); n != nil {
			p.since = n.CreatedAt
			p.harm = r.Name + " gets no messages about problems"
			if n.IsPartial() {
				p.harm = "Some chats of " + p.object.Name + " get no messages about problems"
			}

			p.cause = withReason("Notifications have not arrived since "+a.formatTime(n.CreatedAt), n.Error)
			p.nextStep = "Check the receiver and the mail server, and send a test message"
			p.command = "bcm receiver test " + advice.Quote(r.Name)
			p.action = postAction("Send test message", fsm.ClusterWrite, "/v1/receivers/"+r.ID+"/test", nil)
			a.add(p)
		} else if n := a.newestRefused(r); n != nil {
			partial := n.PartialFor(r.To)
			p.harm = "Messages about problems don't reach " + joinNames(partial.Pending)
			p.cause = capitalise(partial.Reason)
			p.nextStep = "Repair the mailbox, or give the receiver only addresses that work"
			p.command = "bcm receiver update " + advice.Quote(r.Name) + " --email ADDRESS"
			a.add(p)
		}
	}
}

// oldestUndelivered returns the oldest notification that keeps failing, or nil. It skips e-mails
// that have reached somebody.
func (a *collector) oldestUndelivered(r *fsm.Receiver) (oldest *fsm.Notification) {
	for n := range a.View.Notifications.By("receiver", r.ID) {
		partlyMailed := len(r.To) > 0 && n.IsPartial()
		if n.Status != fsm.NotificationQueued || n.Failures == 0 || partlyMailed {
			continue
		}

		late := r.Enabled && n.CreatedAt.Add(deliveryDelayBeforeAlert) <= table.At(a.Now)
		if !late && n.Failures < deliveryAttemptsBeforeAlert {
			continue
		}
		if oldest == nil || n.CreatedAt < oldest.CreatedAt {
			oldest = n
		}
	}

	return oldest
}

// newestRefused returns the newest e-mail that some addresses keep refusing, or nil. An e-mail that
// is no longer tried counts until another one has reached everybody.
func (a *collector) newestRefused(r *fsm.Receiver) (newest *fsm.Notification) {
	var delivered table.Time
	for n := range a.View.Notifications.By("receiver", r.ID) {
		if n.Status == fsm.NotificationDelivered {
			delivered = max(delivered, n.EndedAt)
		}
		if keepsBeingRefused(r, n) && (newest == nil || n.CreatedAt > newest.CreatedAt) {
			newest = n
		}
	}

	if newest != nil && newest.Status != fsm.NotificationQueued && newest.EndedAt <= delivered {
		return nil
	}

	return newest
}

// keepsBeingRefused reports whether some current addresses of a receiver keep refusing an e-mail.
func keepsBeingRefused(r *fsm.Receiver, n *fsm.Notification) bool {
	partial := n.PartialFor(r.To)
	if !r.Enabled || partial == nil {
		return false
	}

	return len(partial.Pending) > 0 && (n.Failures >= deliveryAttemptsBeforeAlert || partial.Permanent)
}
