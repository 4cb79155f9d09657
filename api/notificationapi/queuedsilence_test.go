package notificationapi_test

import (
	"fmt"
	"slices"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestSilenceReachesQueuedMessages(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	receiver := env.Want(t, 201, "POST", "/v1/receivers",
		`{"name":"duty","type":"webhook","url":"https://example.org"}`)
	silenced := fsm.NotifiedAlert{ID: fsm.AlertID("node_offline", "nodes", "n2")}
	other := fsm.NotifiedAlert{ID: fsm.AlertID("node_offline", "nodes", "n1")}

	items := []fsm.NewNotification{{
		ID:       "both",
		Receiver: fmt.Sprint(receiver["id"]),
		Type:     fsm.AlertNotification,
		Alerts:   []fsm.NotifiedAlert{silenced, other},
	}}
	env.Must(t, "system:notify", &command.QueueNotifications{Items: items})

	env.Must(t, "user:admin", &command.SilenceAlert{Alert: silenced.ID})
	if n, _ := env.Current().Notifications.Get("both"); !slices.Equal(n.Alerts, []fsm.NotifiedAlert{other}) {
		t.Errorf("the message has %v, want only %v", n.Alerts, other)
	}
	if known, _ := env.Current().KnownAlerts.Get(silenced.ID); len(known.QueuedFor) > 0 {
		t.Errorf("the alert counts as queued for %v, want it to be sent after the silence", known.QueuedFor)
	}

	env.Must(t, "user:admin", &command.SilenceAlert{Alert: other.ID})
	if n, _ := env.Current().Notifications.Get("both"); n.Status != fsm.NotificationWithdrawn {
		t.Errorf("the message is %s, want it withdrawn", n.Status)
	}

	env.Mentions(t, "/v1/events?action=alert.silence", "node_offline: storage-1", true)
}
