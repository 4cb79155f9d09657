package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// QueueNotifications queues notifications, and records which alerts have ended.
type QueueNotifications struct {
	Items []fsm.NewNotification `cbor:"items,omitempty"`
	Ended []string              `cbor:"ended,omitempty"` // ids of alerts whose problem is solved

	Waiting []string `cbor:"waiting,omitempty" since:"14"` // ids of alerts that a new leader has found
}

// Apply implements [fsm.Command].
func (c *QueueNotifications) Apply(tx *fsm.Tx) (string, error) {
	tx.SetClusterObject()
	for i := range c.Items {
		if err := queueNotification(tx, &c.Items[i]); err != nil {
			return "", err
		}
	}

	for _, id := range c.Waiting {
		fsm.Put(tx, tx.KnownAlerts, new(knownAlert(tx, id)))
	}

	if len(c.Ended) > 0 {
		endAlerts(tx, c.Ended)
	}

	trimNotifications(tx)
	return tx.Object.ID, nil
}

// queueNotification stores a notification. It refuses one about an alert that the receiver
// was told about already: the last leader queued it after this one had looked.
func queueNotification(tx *fsm.Tx, n *fsm.NewNotification) error {
	r, ok := tx.Receivers.Get(n.Receiver)
	if !ok {
		return fsm.MissingObject("receiver", n.Receiver)
	}
	if err := fsm.CheckNewID(tx.Notifications, "notification", n.ID); err != nil {
		return err
	}

	switch {
	case n.Type == fsm.AlertNotification:
		for _, alert := range n.Alerts {
			a := knownAlert(tx, alert.ID)
			if slices.Contains(a.QueuedFor, r.ID) && !n.Repeats {
				return fsm.Errorf(fsm.Conflict, "receiver %s was told about %s already", r.Name, alert.ID)
			}

			a.QueuedFor = addID(a.QueuedFor, r.ID)
			fsm.Put(tx, tx.KnownAlerts, &a)
		}
	case n.Type == fsm.ReportNotification && !n.IsOfDisk:
		reported := *r
		if n.Month == "" {
			reported.ReportedAt = tx.At
		} else {
			reported.MonthlyAt = tx.At
		}

		fsm.Put(tx, tx.Receivers, &reported)
	}

	fsm.Put(tx, tx.Notifications, &fsm.Notification{
		ID:       n.ID,
		Receiver: n.Receiver,
		Type:     n.Type,
		Alerts:   n.Alerts,
		Report:   n.Report,
		Month:    n.Month,
		Status:   fsm.NotificationQueued,
	})

	return nil
}

// knownAlert returns a copy of a known alert, or a new one.
func knownAlert(tx *fsm.Tx, id string) fsm.KnownAlert {
	if a, ok := tx.KnownAlerts.Get(id); ok {
		return *a
	}
	return fsm.KnownAlert{ID: id}
}

// addID returns a sorted list with one more id.
func addID(ids []string, id string) []string { return table.SortedSet(append(slices.Clone(ids), id)) }

// endAlerts forgets alerts except for silences with a later end. It withdraws queued notifications that
// are only about alerts that have ended.
func endAlerts(tx *fsm.Tx, ids []string) {
	for _, id := range ids {
		a := knownAlert(tx, id)
		if !tx.ReplaysBefore(14) && a.IsSilencedBeyond(tx.SureTime()) {
			a.QueuedFor, a.DeliveredTo = nil, nil
			fsm.Put(tx, tx.KnownAlerts, &a)
		} else {
			fsm.Drop(tx, tx.KnownAlerts, id)
		}
	}

	for _, old := range slices.Collect(tx.Notifications.By("status", string(fsm.NotificationQueued))) {
		if old.Type == fsm.AlertNotification && len(tx.UnresolvedAlerts(old)) == 0 {
			n := *old
			n.Status, n.EndedAt = fsm.NotificationWithdrawn, tx.At
			fsm.Put(tx, tx.Notifications, &n)
		}
	}
}

// forgetReceiver removes a receiver from an alert.
func forgetReceiver(tx *fsm.Tx, old *fsm.KnownAlert, receiver string) {
	a := *old
	isReceiver := func(id string) bool { return id == receiver }
	a.QueuedFor = slices.DeleteFunc(slices.Clone(a.QueuedFor), isReceiver)
	a.DeliveredTo = slices.DeleteFunc(slices.Clone(a.DeliveredTo), isReceiver)
	fsm.Put(tx, tx.KnownAlerts, &a)
}

// trimNotifications removes the oldest notifications that have ended, if there are too many.
func trimNotifications(tx *fsm.Tx) {
	var old []string
	for _, n := range tx.Notifications.Walk(table.CreatedIndex, false, nil) {
		if tx.Notifications.Len()-len(old) <= fsm.MaxNotifications {
			break
		}
		if n.Status != fsm.NotificationQueued {
			old = append(old, n.ID)
		}
	}

	for _, id := range old {
		fsm.Drop(tx, tx.Notifications, id)
	}
}

// RecordNotification records an attempt to deliver a notification.
type RecordNotification struct {
	ID    string `cbor:"id"`
	Error string `cbor:"error,omitempty"` // "" after a success

	Partial *fsm.PartialDelivery `cbor:"partial,omitempty" since:"9"` // after a failure
}

// Apply schedules the next attempt after a failure, until [fsm.GiveUpAfter] has passed.
func (c *RecordNotification) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Notifications.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("notification", c.ID)
	}

	n := *old
	switch {
	case n.Status == fsm.NotificationDelivered:
		return n.ID, nil
	case c.Error == "":
		n.Status = fsm.NotificationDelivered
		n.Error, n.Partial = "", nil
		n.EndedAt = tx.At
	default:
		n.Failures++
		n.Error, n.Partial = fsm.Truncate(c.Error, fsm.MaxMessage), c.Partial
		n.RetryAt = tx.At.Add(backoff.Delay(fsm.MinRetryDelay, fsm.MaxRetryDelay, n.Failures))
		if tx.At.Sub(n.CreatedAt) > fsm.GiveUpAfter {
			n.Status, n.EndedAt = fsm.NotificationFailed, tx.At
		}
	}

	fsm.Put(tx, tx.Notifications, &n)
	if n.Status == fsm.NotificationDelivered && n.Type == fsm.AlertNotification {
		for _, alert := range tx.UnresolvedAlerts(&n) {
			a := knownAlert(tx, alert.ID)
			a.DeliveredTo = addID(a.DeliveredTo, n.Receiver)
			fsm.Put(tx, tx.KnownAlerts, &a)
		}
	}

	return n.ID, nil
}

// SilenceAlert stops notifications about an alert, or starts them again.
type SilenceAlert struct {
	Alert  string     `cbor:"alert"`           // id
	Until  table.Time `cbor:"until,omitempty"` // 0 means until the problem is solved
	Reason string     `cbor:"reason,omitempty"`
	End    bool       `cbor:"end,omitempty"`
}

// Apply implements [fsm.Command].
func (c *SilenceAlert) Apply(tx *fsm.Tx) (string, error) {
	if c.Until != 0 && c.Until <= tx.At {
		return "", fsm.InvalidField("until", "must lie in the future")
	}
	if err := fsm.CheckText("reason", c.Reason, fsm.MaxMessage); err != nil {
		return "", err
	}

	a := knownAlert(tx, c.Alert)
	_, by := fsm.SplitAuthor(tx.By)
	a.Silence = &fsm.AlertSilence{
		Until:  c.Until,
		By:     by,
		At:     tx.At,
		Reason: c.Reason,
	}
	if c.End {
		a.Silence = nil
	}

	fsm.Put(tx, tx.KnownAlerts, &a)
	if tx.AwaitsFormat(17) {
		return a.ID, nil
	}

	tx.Object.Name, tx.Detail = alertName(tx, a.ID), c.describe()
	if !c.End {
		unqueueAlert(tx, a.ID)
	}

	return a.ID, nil
}

func (c *SilenceAlert) describe() string {
	text := "silenced until the problem is solved"
	switch {
	case c.End:
		return "the silence has ended"
	case c.Until != 0:
		text = "silenced until " + c.Until.String()
	}

	if c.Reason != "" {
		text += ": " + c.Reason
	}

	return fsm.Truncate(text, fsm.MaxEventDetail)
}

// alertName returns the type of an alert with the name of its object, such as "node_offline: storage-1".
func alertName(tx *fsm.Tx, alert string) string {
	kind, noun, id := fsm.SplitAlertID(alert)
	if t := tx.TableNamed(noun); t != nil {
		o, ok := fsm.ObjectIn(t, id)
		if ok && o.Name != "" {
			return kind + ": " + o.Name
		}
	}

	return kind
}

// unqueueAlert takes an alert out of the messages that wait for their receivers. These hear of it after the silence.
func unqueueAlert(tx *fsm.Tx, id string) {
	isSilenced := func(a fsm.NotifiedAlert) bool { return a.ID == id }

	for _, old := range slices.Collect(tx.Notifications.By("status", string(fsm.NotificationQueued))) {
		if old.Type != fsm.AlertNotification || !slices.ContainsFunc(old.Alerts, isSilenced) {
			continue
		}

		n := *old
		if n.Alerts = slices.DeleteFunc(slices.Clone(n.Alerts), isSilenced); len(tx.UnresolvedAlerts(&n)) == 0 {
			n.Alerts = old.Alerts
			n.Status, n.EndedAt = fsm.NotificationWithdrawn, tx.At
		}
		fsm.Put(tx, tx.Notifications, &n)

		if a := knownAlert(tx, id); !slices.Contains(a.DeliveredTo, n.Receiver) {
			forgetReceiver(tx, &a, n.Receiver)
		}
	}
}
