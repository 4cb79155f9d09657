package fsm

import (
	"slices"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/check"
	"bcm/fsm/receiver"
	"bcm/fsm/table"
)

// Notification is a message to a receiver. It stays in the state until it has been
// delivered, so that the next leader continues where the last one stopped.
type Notification struct {
	Meta
	Receiver string             `cbor:"receiver"` // id
	Type     NotificationType   `cbor:"type"`
	Alerts   []NotifiedAlert    `cbor:"alerts,omitempty"` // that it is about
	Report   string             `cbor:"report,omitempty"` // the text of a daily report
	Status   NotificationStatus `cbor:"status"`
	Failures int                `cbor:"failures,omitempty"`
	RetryAt  Time               `cbor:"retry_at,omitempty"`
	Error    string             `cbor:"error,omitempty"` // of the last attempt
	EndedAt  Time               `cbor:"ended_at,omitempty"`
}

// NotifiedAlert is an alert as a notification tells it.
type NotifiedAlert struct {
	ID       string            `cbor:"id"` // see [AlertID]
	Severity receiver.Severity `cbor:"severity"`
	Text     string            `cbor:"text"`
	Since    Time              `cbor:"since,omitempty"`
}

// NotificationType says what a notification is about.
type NotificationType string

// The types of notifications.
const (
	AlertNotification    NotificationType = "alert"
	ResolvedNotification NotificationType = "resolved" // the problems of earlier alerts are solved
	ReportNotification   NotificationType = "report"
)

// NotificationStatus says how far a notification is.
type NotificationStatus string

// The statuses of notifications.
const (
	NotificationQueued    NotificationStatus = "queued"
	NotificationDelivered NotificationStatus = "delivered"
	NotificationFailed    NotificationStatus = "failed"    // given up after [GiveUpAfter]
	NotificationWithdrawn NotificationStatus = "withdrawn" // the problem was solved before anybody was told
)

// NotificationStatuses returns the statuses of notifications.
func NotificationStatuses() []NotificationStatus {
	return []NotificationStatus{NotificationQueued, NotificationDelivered, NotificationFailed, NotificationWithdrawn}
}

const (
	// GiveUpAfter is how long a notification is tried.
	GiveUpAfter = 3 * 24 * time.Hour
	// maxNotifications is how many ended notifications are kept.
	maxNotifications = 1000
	firstRetry       = 30 * time.Second
	lastRetry        = time.Hour
)

var notifications = table.Define(table.Schema[Notification]{
	Name:  "notifications",
	Since: 4,
	Meta:  func(n *Notification) *Meta { return &n.Meta },
	Indexes: []table.Index[Notification]{
		table.ByNumber(table.CreatedIndex, func(n *Notification) *Time { return &n.CreatedAt }, nil),
		table.ByText("receiver", func(n *Notification) *string { return &n.Receiver }, nil),
		table.ByText("status", func(n *Notification) *string { return (*string)(&n.Status) }, nil),
	},
})

func (*Notification) define() (schema table.AnySchema, commands []kind) {
	return notifications, []kind{
		command[QueueNotifications]("notification.queue", 4, "", "system").routine(),
		command[RecordNotification]("notification.record", 4, "", "system").routine(),
	}
}

// KnownAlert is an alert that somebody was told about, or that a user has silenced. It is
// removed when the problem is solved.
type KnownAlert struct {
	Meta                  // ID: see [AlertID]
	Told    []string      `cbor:"told,omitempty"` // ids of receivers with a notification about it, sorted
	Got     []string      `cbor:"got,omitempty"`  // those to whom it has been delivered, sorted
	Silence *AlertSilence `cbor:"silence,omitempty"`
}

// AlertSilence stops notifications about an alert.
type AlertSilence struct {
	Until  Time   `cbor:"until,omitempty"` // 0 means until the problem is solved
	By     string `cbor:"by"`              // name of the user
	At     Time   `cbor:"at"`
	Reason string `cbor:"reason,omitempty"`
}

// Silent reports whether nobody is to be told about the alert now.
func (a *KnownAlert) Silent(now Time) bool {
	return a.Silence != nil && (a.Silence.Until == 0 || a.Silence.Until > now)
}

// AlertID returns the id of an alert.
func AlertID(kind, noun, id string) string { return kind + ":" + noun + ":" + id }

var knownAlerts = table.Define(table.Schema[KnownAlert]{
	Name:  "known_alerts",
	Since: 4,
	Meta:  func(a *KnownAlert) *Meta { return &a.Meta },
})

func (*KnownAlert) define() (schema table.AnySchema, commands []kind) {
	return knownAlerts, []kind{
		command[SilenceAlert]("alert.silence", 4, BackupsRun, ""),
	}
}

// QueueNotifications queues notifications, and records which alerts have ended.
type QueueNotifications struct {
	Items []NewNotification `cbor:"items,omitempty"`
	Ended []string          `cbor:"ended,omitempty"` // ids of alerts whose problem is solved
}

// NewNotification is a notification to queue.
type NewNotification struct {
	ID       string           `cbor:"id"`
	Receiver string           `cbor:"receiver"` // id
	Type     NotificationType `cbor:"type"`
	Alerts   []NotifiedAlert  `cbor:"alerts,omitempty"`
	Report   string           `cbor:"report,omitempty"`
}

func (c *QueueNotifications) apply(tx *Tx) (string, error) {
	tx.aboutCluster()
	for i := range c.Items {
		if err := tx.queueNotification(&c.Items[i]); err != nil {
			return "", err
		}
	}
	if len(c.Ended) > 0 {
		tx.endAlerts(c.Ended)
	}
	tx.trimNotifications()
	return tx.object.ID, nil
}

// queueNotification stores a notification. It refuses one about an alert that the receiver
// was told about already: the last leader queued it after this one had looked.
func (tx *Tx) queueNotification(n *NewNotification) error {
	r, ok := tx.Receivers.Get(n.Receiver)
	if !ok {
		return notFound("receiver", n.Receiver)
	}
	if err := checkNewID(tx.Notifications, "notification", n.ID); err != nil {
		return err
	}
	switch n.Type {
	case AlertNotification:
		for _, alert := range n.Alerts {
			a := tx.knownAlert(alert.ID)
			if slices.Contains(a.Told, r.ID) {
				return Errorf(Conflict, "receiver %s was told about %s already", r.Name, alert.ID)
			}
			a.Told = with(a.Told, r.ID)
			put(tx, tx.KnownAlerts, &a)
		}
	case ReportNotification:
		reported := *r
		reported.ReportedAt = tx.At
		put(tx, tx.Receivers, &reported)
	}
	put(tx, tx.Notifications, &Notification{Meta: Meta{ID: n.ID}, Receiver: n.Receiver, Type: n.Type, Alerts: n.Alerts, Report: n.Report,
		Status: NotificationQueued})
	return nil
}

// knownAlert returns a copy of a known alert, or a new one.
func (tx *Tx) knownAlert(id string) KnownAlert {
	if a, ok := tx.KnownAlerts.Get(id); ok {
		return *a
	}
	return KnownAlert{Meta: Meta{ID: id}}
}

// with returns a sorted list with one more id.
func with(ids []string, id string) []string { return sorted(append(slices.Clone(ids), id)) }

// endAlerts forgets alerts, and withdraws queued notifications that are only about alerts that
// have ended.
func (tx *Tx) endAlerts(ids []string) {
	for _, id := range ids {
		drop(tx, tx.KnownAlerts, id)
	}
	for _, old := range slices.Collect(tx.Notifications.By("status", string(NotificationQueued))) {
		if old.Type == AlertNotification && len(tx.Current(old)) == 0 {
			n := *old
			n.Status, n.EndedAt = NotificationWithdrawn, tx.At
			put(tx, tx.Notifications, &n)
		}
	}
}

// Current returns the alerts of a notification whose problems have not been solved.
func (t *tables) Current(n *Notification) (current []NotifiedAlert) {
	for _, a := range n.Alerts {
		if _, ok := t.KnownAlerts.Get(a.ID); ok {
			current = append(current, a)
		}
	}
	return current
}

// forgetReceiver removes a receiver from an alert.
func (tx *Tx) forgetReceiver(old *KnownAlert, receiver string) {
	a, it := *old, func(id string) bool { return id == receiver }
	a.Told, a.Got = slices.DeleteFunc(slices.Clone(a.Told), it), slices.DeleteFunc(slices.Clone(a.Got), it)
	put(tx, tx.KnownAlerts, &a)
}

// trimNotifications removes the oldest notifications that have ended, if there are too many.
func (tx *Tx) trimNotifications() {
	var old []string
	for _, n := range tx.Notifications.Walk(table.CreatedIndex, false, nil) {
		if tx.Notifications.Len()-len(old) <= maxNotifications {
			break
		}
		if n.Status != NotificationQueued {
			old = append(old, n.ID)
		}
	}
	for _, id := range old {
		drop(tx, tx.Notifications, id)
	}
}

// RecordNotification records an attempt to deliver a notification.
type RecordNotification struct {
	ID    string `cbor:"id"`
	Error string `cbor:"error,omitempty"` // "" after a success
}

func (c *RecordNotification) apply(tx *Tx) (string, error) {
	old, ok := tx.Notifications.Get(c.ID)
	if !ok {
		return "", notFound("notification", c.ID)
	}
	n := *old
	switch {
	case n.Status == NotificationDelivered:
		return n.ID, nil
	case c.Error == "":
		n.Status, n.Error, n.EndedAt = NotificationDelivered, "", tx.At
	default:
		n.Failures++
		n.Error, n.RetryAt = check.Truncate(c.Error, maxMessage), tx.At.Add(calendar.PauseAfter(n.Failures, firstRetry, lastRetry))
		if tx.At.Sub(n.CreatedAt) > GiveUpAfter {
			n.Status, n.EndedAt = NotificationFailed, tx.At
		}
	}
	put(tx, tx.Notifications, &n)
	if n.Status == NotificationDelivered && n.Type == AlertNotification {
		for _, alert := range tx.Current(&n) {
			a := tx.knownAlert(alert.ID)
			a.Got = with(a.Got, n.Receiver)
			put(tx, tx.KnownAlerts, &a)
		}
	}
	return n.ID, nil
}

// SilenceAlert stops notifications about an alert, or starts them again.
type SilenceAlert struct {
	Alert  string `cbor:"alert"`           // id
	Until  Time   `cbor:"until,omitempty"` // 0 means until the problem is solved
	Reason string `cbor:"reason,omitempty"`
	End    bool   `cbor:"end,omitempty"`
}

func (c *SilenceAlert) apply(tx *Tx) (string, error) {
	if c.Until != 0 && c.Until <= tx.At {
		return "", invalidField("until", "must lie in the future")
	}
	if err := check.Text("reason", c.Reason, maxMessage); err != nil {
		return "", err
	}
	a := tx.knownAlert(c.Alert)
	_, by := splitBy(tx.By)
	a.Silence = &AlertSilence{Until: c.Until, By: by, At: tx.At, Reason: c.Reason}
	if c.End {
		a.Silence = nil
	}
	put(tx, tx.KnownAlerts, &a)
	return a.ID, nil
}
