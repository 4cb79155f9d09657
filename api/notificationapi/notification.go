package notificationapi

import (
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/notify"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Notification is a message to a receiver.
type Notification struct {
	rest.Meta

	// Name of the receiver
	Receiver string `json:"receiver"`

	// alert, resolved or report
	Type string `json:"type"`

	// queued, delivered, failed, or withdrawn if the problem was solved before anybody was told
	Status string `json:"status"`

	Subject string `json:"subject"`

	// Number of failed attempts to deliver it
	Attempts int `json:"attempts"`

	// Error of the last attempt
	Error string `json:"error"`

	// Time of the next attempt; null if none is planned
	RetryAt *time.Time `json:"retry_at"`

	// Time of the delivery; null if it was not delivered
	ArrivedAt *time.Time `json:"arrived_at"`
}

func notificationMeta(n *fsm.Notification) *table.Meta { return &n.Meta }

// NotificationNoun defines the notifications that were queued for receivers.
func NotificationNoun() rest.Noun[fsm.Notification, Notification] {
	return rest.Noun[fsm.Notification, Notification]{
		Name:        "notifications",
		Right:       fsm.ClusterRead,
		OperationID: "listNotifications",
		Summary:     "List the notifications of the last weeks with their delivery",
		Table:       func(v *fsm.View) table.Table[fsm.Notification] { return v.Notifications },
		Meta:        notificationMeta,
		Show:        showNotification,
		Redact:      redactNotification,
		DefaultSort: "-created_at",
		Filters: []listing.Filter[fsm.Notification]{
			{
				Name:          "status",
				Summary:       "Status of the delivery",
				AllowedValues: rest.Strings(fsm.NotificationStatuses()),
				Has:           func(n *fsm.Notification, key string) bool { return string(n.Status) == key },
			},
			{
				Name:    "receiver",
				Summary: "Id or name of the receiver",
				Index:   "receiver",
				Has:     func(n *fsm.Notification, key string) bool { return n.Receiver == key },
				Key: func(v *fsm.View, value string) (string, error) {
					if r, ok := v.Receivers.Find(value); ok {
						return r.ID, nil
					}
					return "", rest.Unknown("receiver", "receiver", value)
				},
			},
		},
		Orders: []listing.Order[fsm.Notification]{listing.ByCreation("created", notificationMeta)},
	}
}

func showNotification(_ *rest.API, v *fsm.View, n *fsm.Notification) Notification {
	out := Notification{
		Meta:     rest.MetaOf(&n.Meta),
		Receiver: n.Receiver,
		Type:     string(n.Type),
		Status:   string(n.Status),
		Subject:  notify.Subject(n),
		Attempts: n.Failures,
		Error:    n.Error,
	}
	if r, ok := v.Receivers.Get(n.Receiver); ok {
		out.Receiver = r.Name
	}

	switch n.Status {
	case fsm.NotificationQueued:
		out.RetryAt = model.TimeOrNil(n.RetryAt)
	case fsm.NotificationDelivered:
		out.ArrivedAt = model.TimeOrNil(n.EndedAt)
	case fsm.NotificationFailed, fsm.NotificationWithdrawn:
	}

	return out
}

// redactNotification hides the output of commands, which the subject can quote from an alert.
func redactNotification(c *rest.Call, _ *fsm.Notification, shown *Notification) {
	shown.Subject = c.Filter().Output(shown.Subject)
}
