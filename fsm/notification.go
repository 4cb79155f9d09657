package fsm

import (
	"slices"
	"strings"
	"time"

	"bcm/fsm/table"
)

// Notification is a message to a receiver. It stays in the state until it has been
// delivered, so that the next leader continues where the last one stopped.
type Notification struct {
	table.Meta
	Receiver string             `cbor:"receiver"` // id
	Type     NotificationType   `cbor:"type"`
	Alerts   []NotifiedAlert    `cbor:"alerts,omitempty"` // the alerts that it reports
	Report   string             `cbor:"report,omitempty"` // the text of a report
	Status   NotificationStatus `cbor:"status"`
	Failures int                `cbor:"failures,omitempty"`
	RetryAt  table.Time         `cbor:"retry_at,omitempty"`
	Error    string             `cbor:"error,omitempty"` // of the last attempt
	EndedAt  table.Time         `cbor:"ended_at,omitempty"`

	Partial *PartialDelivery `cbor:"partial,omitempty" since:"9"` // read it with [Notification.PartialFor]
	Month   string           `cbor:"month,omitempty" since:"10"`  // of a monthly report, such as 2026-01
}

// PartialDelivery describes a message that has reached only some of its addresses or chats.
type PartialDelivery struct {
	Pending   []string `cbor:"pending,omitempty"`   // the recipients that still need it
	Reason    string   `cbor:"reason,omitempty"`    // why they did not get it
	Permanent bool     `cbor:"permanent,omitempty"` // a mail server has said that waiting won't help
}

// PartialFor returns what is left to do for the receiver's present recipients. It returns nil unless the
// message has reached some recipients and not others.
func (n *Notification) PartialFor(recipients []string) *PartialDelivery {
	if n.Partial == nil {
		return parsePartial(recipients, n.Error)
	}

	p := *n.Partial
	p.Pending = slices.DeleteFunc(slices.Clone(recipients), func(address string) bool {
		return !slices.Contains(n.Partial.Pending, address)
	})

	return &p
}

// IsPartial reports whether the message has reached some recipients and not others.
func (n *Notification) IsPartial() bool { return n.PartialFor(nil) != nil }

// NotifiedAlert is an alert as it appears in a notification.
type NotifiedAlert struct {
	ID       string     `cbor:"id"` // see [AlertID]
	Severity Severity   `cbor:"severity"`
	Text     string     `cbor:"text"`
	Since    table.Time `cbor:"since,omitempty"`

	CausedBy string `cbor:"caused_by,omitempty" since:"14"` // id of the alert that explains it
}

// NotificationType says what a notification is about.
type NotificationType string

// The types of notifications.
const (
	AlertNotification    NotificationType = "alert"
	ResolvedNotification NotificationType = "resolved" // the problems of earlier alerts are solved
	ReportNotification   NotificationType = "report"
)

// NotificationStatus is the delivery status of a notification.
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
	// MaxNotifications is how many ended notifications are kept.
	MaxNotifications = 1000
	// MinRetryDelay is the pause after the first failed delivery. It doubles with each further one.
	MinRetryDelay = 30 * time.Second
	// MaxRetryDelay is the longest pause between two attempts to deliver a notification.
	MaxRetryDelay = time.Hour
)

// NotificationSchema describes the table and its indexes.
var NotificationSchema = table.Define(table.Schema[Notification]{
	Name:  "notifications",
	Since: 4,
	Meta:  func(n *Notification) *table.Meta { return &n.Meta },
	Indexes: []table.Index[Notification]{
		table.ByNumber(table.CreatedIndex, func(n *Notification) *table.Time { return &n.CreatedAt }, nil),
		table.ByText("receiver", func(n *Notification) *string { return &n.Receiver }, nil),
		table.ByText("status", func(n *Notification) *string { return (*string)(&n.Status) }, nil),
	},
})

// NewTable returns an empty table for these rows.
func (*Notification) NewTable() table.Any { return table.New(NotificationSchema) }

// KnownAlert is an alert that somebody was told about, that a new leader has found, or that a user
// has silenced. It is removed when the problem is solved, unless its silence has a later end.
type KnownAlert struct {
	table.Meta                // ID: see [AlertID]
	QueuedFor   []string      `cbor:"told,omitempty"` // ids of receivers with a notification about it, sorted
	DeliveredTo []string      `cbor:"got,omitempty"`  // ids of receivers that got the notification, sorted
	Silence     *AlertSilence `cbor:"silence,omitempty"`
}

// AlertSilence stops notifications about an alert.
type AlertSilence struct {
	Until  table.Time `cbor:"until,omitempty"` // 0 means until the problem is solved
	By     string     `cbor:"by"`              // name of the user
	At     table.Time `cbor:"at"`
	Reason string     `cbor:"reason,omitempty"`
}

// IsSilenced reports whether nobody is to be told about the alert now.
func (a *KnownAlert) IsSilenced(now table.Time) bool {
	return a.Silence != nil && (a.Silence.Until == 0 || a.Silence.Until > now)
}

// IsSilencedBeyond reports whether the alert has a silence with an end after a time.
func (a *KnownAlert) IsSilencedBeyond(at table.Time) bool {
	return a.Silence != nil && a.Silence.Until > at
}

// AlertID returns the id of an alert.
func AlertID(kind, noun, id string) string { return kind + ":" + noun + ":" + id }

// SplitAlertID is the reverse of [AlertID].
func SplitAlertID(alert string) (kind, noun, id string) {
	kind, object, _ := strings.Cut(alert, ":")
	noun, id, _ = strings.Cut(object, ":")

	return kind, noun, id
}

// KnownAlertSchema describes the table and its indexes.
var KnownAlertSchema = table.Define(table.Schema[KnownAlert]{
	Name:  "known_alerts",
	Since: 4,
	Meta:  func(a *KnownAlert) *table.Meta { return &a.Meta },
})

// NewTable returns an empty table for these rows.
func (*KnownAlert) NewTable() table.Any { return table.New(KnownAlertSchema) }

// NewNotification is a notification to queue.
type NewNotification struct {
	ID       string           `cbor:"id"`
	Receiver string           `cbor:"receiver"` // id
	Type     NotificationType `cbor:"type"`
	Alerts   []NotifiedAlert  `cbor:"alerts,omitempty"`
	Report   string           `cbor:"report,omitempty"`
	Month    string           `cbor:"month,omitempty" since:"10"`
	IsOfDisk bool             `cbor:"of_disk,omitempty" since:"17"` // a report about a removable disk

	// Repeats says that the receiver may have been told about an alert already, which has spread since.
	Repeats bool `cbor:"repeats,omitempty" since:"17"`
}

// UnresolvedAlerts returns the alerts of a notification whose problems have not been solved.
func (t *Tables) UnresolvedAlerts(n *Notification) (current []NotifiedAlert) {
	for _, a := range n.Alerts {
		known, ok := t.KnownAlerts.Get(a.ID)
		if ok && (len(known.QueuedFor) > 0 || t.ReplaysBefore(14)) {
			current = append(current, a)
		}
	}

	return current
}

// MailServer returns the mail server, and false if none is set.
func (t *Tables) MailServer() (m MailServer, ok bool) {
	t.readSetting(MailServerSetting, &m)
	return m, m.Address != ""
}
