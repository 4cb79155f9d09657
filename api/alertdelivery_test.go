package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/notify/alerttype"
)

// mentions checks whether the answer to a GET request contains a text.
func (w *world) mentions(t *testing.T, path, text string, want bool) {
	t.Helper()
	if got := w.ask(t, "GET", path, "").Body.String(); strings.Contains(got, text) != want {
		t.Errorf("got %s; want %q in it: %v", got, text, want)
	}
}

func TestStorageThatLeftIsMissed(t *testing.T) {
	w, _ := newNotifyWorld(t)
	missed := func(want bool) {
		t.Helper()
		w.mentions(t, "/v1/alerts", "The only copy for", want)
		w.mentions(t, "/v1/protection", "is offline", want)
	}

	w.Must(t, "node:n2", &fsm.LeaveNode{ID: "n2"})
	w.Tick(110 * time.Second)
	missed(false)
	w.Tick(10 * time.Second)
	missed(true)

	w.want(t, 200, "PUT", "/v1/alerts/node_offline:nodes:n2/silence", `{}`)
	w.want(t, 200, "PATCH", "/v1/nodes/n2", `{"site":"cellar"}`)
	missed(true)
	w.want(t, 200, "PATCH", "/v1/nodes/n2", `{"mode":"maintenance"}`)
	missed(false)
}

func TestRestartOfManagerRaisesNoAlert(t *testing.T) {
	w, _ := newNotifyWorld(t)
	w.three(0)
	w.status.Members[1].Healthy, w.status.Members[2].Healthy = true, true
	w.Must(t, "node:m1", &fsm.LeaveNode{ID: "m1"})

	for _, want := range []bool{false, true} {
		w.mentions(t, "/v1/alerts", "no_failure_tolerance", want)
		w.mentions(t, "/v1/alerts", "node_offline", want)
		w.Tick(2 * time.Minute)
	}
}

func TestDeadAddressIsNamed(t *testing.T) {
	w, _ := newNotifyWorld(t)
	w.want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:465","from":"bcm@example.org"}`)
	w.mentions(t, "/v1/mail-server", `"tls"`, true)
	made := w.want(t, 201, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["ada@x","gone@x"]}`)
	id, _ := made["id"].(string)

	report := fsm.NewNotification{ID: "n1", Receiver: id, Type: fsm.ReportNotification}
	w.Must(t, "system:notify", &fsm.QueueNotifications{Items: []fsm.NewNotification{report}})
	for _, answer := range []string{"450 greylisted", "550 unknown"} {
		text := "delivered to all except gone@x: recipient gone@x: " + answer
		w.Must(t, "system:notify", &fsm.RecordNotification{ID: "n1", Error: text})
		w.mentions(t, "/v1/alerts", "reach gone@x", answer[0] == '5')
	}

	w.want(t, 200, "PATCH", "/v1/receivers/ops", `{"to":["ada@x"]}`)
	w.mentions(t, "/v1/alerts", "notifications_failing", false)
}

func TestAlertTypes(t *testing.T) {
	var listed []string
	for _, one := range alerttype.All() {
		listed = append(listed, one.Name)
	}
	if raised := kindsOfAlerts(t); !slices.Equal(listed, raised) {
		t.Errorf("package alerttype lists %q, want %q", listed, raised)
	}

	w, _ := newNotifyWorld(t)
	w.want(t, 422, "POST", "/v1/receivers", `{"name":"h","type":"webhook","url":"https://h","alerts":["no_leadr"]}`)
	w.want(t, 201, "POST", "/v1/receivers", `{"name":"h","type":"webhook","url":"https://h","alerts":["no_leader"]}`)
	w.want(t, 422, "PATCH", "/v1/receivers/h", `{"alerts":["no_leadr"]}`)
}
