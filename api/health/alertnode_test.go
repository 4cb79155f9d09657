package api

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/notificationapi"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/internal/notify"
)

// mentions checks whether the answer to a GET request contains a text.
func (w *testEnv) mentions(t *testing.T, path, text string, want bool) {
	t.Helper()
	if got := w.ask(t, "GET", path, "").Body.String(); strings.Contains(got, text) != want {
		t.Errorf("got %s; want %q in it: %v", got, text, want)
	}
}

func TestStorageThatLeftIsMissed(t *testing.T) {
	w, _ := newNotifyEnv(t)
	missed := func(want bool) {
		t.Helper()
		w.mentions(t, "/v1/alerts", "node_offline", want)
		w.mentions(t, "/v1/protection", "can't be restored now", true)
	}

	w.Must(t, "node:n2", &command.LeaveNode{ID: "n2"})
	missed(false)
	w.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Left, To: fsm.Offline})
	missed(true)

	w.want(t, 200, "PATCH", "/v1/nodes/n2", `{"site":"cellar"}`)
	missed(true)
	w.want(t, 200, "PATCH", "/v1/nodes/n2", `{"mode":"maintenance"}`)
	missed(false)
}

func TestRestartOfManagerRaisesNoAlert(t *testing.T) {
	w, _ := newNotifyEnv(t)
	w.three(0)
	w.status.Members[1].Healthy = true
	w.status.Members[2].Healthy = true
	w.Must(t, "node:m1", &command.LeaveNode{ID: "m1"})

	missed := func(want bool) {
		t.Helper()
		w.mentions(t, "/v1/alerts", "no_failure_tolerance", want)
		w.mentions(t, "/v1/alerts", "node_offline", want)
	}

	missed(false)
	w.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Left, To: fsm.Offline})
	missed(true)
	w.want(t, 200, "PATCH", "/v1/nodes/m1", `{"mode":"maintenance"}`)
	missed(false)
}

// A manager that is back needs a moment to become healthy. That is still part of its reboot.
func TestManagerThatCatchesUpCountsAsRebooting(t *testing.T) {
	w, _ := newNotifyEnv(t)
	w.three(0)
	w.status.Members[1].Healthy = true
	w.status.Members[2].Healthy = true
	w.Must(t, "node:m1", &command.LeaveNode{ID: "m1"})
	w.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Left, To: fsm.Offline})
	w.Must(t, "plan:members", &command.MarkNode{ID: "m1", From: fsm.Offline, To: fsm.Online})

	for _, wantOutage := range []bool{true, false} {
		alerts, err := notificationapi.CurrentAlerts(w.api, w.view())
		if err != nil {
			t.Fatal(err)
		}

		i := slices.IndexFunc(alerts, func(a notify.Alert) bool { return a.Kind == "no_failure_tolerance" })
		if i < 0 || alerts[i].Outage != wantOutage {
			t.Errorf("got %+v, want no_failure_tolerance with Outage %v", alerts, wantOutage)
		}
		w.Tick(2 * time.Minute)
	}
}

// A storage that waits for its first copy can't stand in for the one with the data.
func TestEmptyStorageIsNotRead(t *testing.T) {
	w, _ := newNotifyEnv(t)
	twoStorages(t, w)
	w.Must(t, "node:n2", &command.LeaveNode{ID: "n2"})

	w.mentions(t, "/v1/files?name=a.txt", `"unavailable":["storage-1"]`, true)
	got := dispatch.RepositoryAccess(w.view(), "r1", "").Storages
	if len(got) != 1 || got[0].ID != "n2" {
		t.Errorf("got the storages %v to read from, want only n2", got)
	}
}

func TestHarmOfOfflineNodes(t *testing.T) {
	w, _ := newNotifyEnv(t)
	w.Admit(t, "b8", "backup-8", fsm.RoleBackupManager)
	w.Admit(t, "s8", "storage-8", fsm.RoleStorage)

	for _, id := range []string{"b8", "s8"} {
		w.Must(t, "plan:members", &command.MarkNode{ID: id, From: fsm.Online, To: fsm.Offline})
	}

	w.mentions(t, "/v1/alerts", "Other storages take the backups instead of storage-8", true)
	w.mentions(t, "/v1/alerts", "Other nodes run the backups of backup-8", true)

	w.want(t, 200, "PATCH", "/v1/tasks/t1", `{"nodes":["backup-8"]}`)
	w.mentions(t, "/v1/alerts", "No other node may run the backups of files: backup-8", true)
}

func TestAddressesWithNames(t *testing.T) {
	w, sent := newNotifyEnv(t)
	const from = "Datensicherung München <bcm@example.org>"
	server := w.want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"`+from+`"}`)
	if server["from"] != from {
		t.Errorf("got the sender %q, want %q", server["from"], from)
	}

	w.want(t, 422, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"a@x, b@x"}`)

	w.want(t, 201, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["Ada Ü <a@x>; c@x"," b@x, a@x"]}`)
	w.want(t, 200, "PATCH", "/v1/receivers/ops", `{"to":["c@x, Bob <b@x>, a@x"]}`) // the same, so no test
	if got, want := sent(), []string{"test a@x b@x c@x"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWrongChatURLsAreRefusedUntested(t *testing.T) {
	w, _ := newNotifyEnv(t)
	for url, want := range map[string]string{
		"https://hooks.slack.com/services/A/B/C": "slack://hook:A-B-C@webhook",
		"telegramm://token@telegram":             "telegram, twilio",
		"ntfy://user:12#34@ntfy/topic":           "%23",
	} {
		answer := w.ask(t, "POST", "/v1/receivers?untested=true", `{"name":"c","type":"chat","url":"`+url+`"}`)
		if answer.Code != 422 || !strings.Contains(answer.Body.String(), want) {
			t.Errorf("%s: got %d %s, want 422 with %q", url, answer.Code, answer.Body, want)
		}
	}
}

func TestDeadAddressIsNamed(t *testing.T) {
	w, _ := newNotifyEnv(t)
	w.want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:465","from":"bcm@example.org"}`)
	w.mentions(t, "/v1/mail-server", `"tls"`, true)
	made := w.want(t, 201, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["ada@x","gone@x"]}`)
	id, _ := made["id"].(string)

	report := fsm.NewNotification{ID: "n1", Receiver: id, Type: fsm.ReportNotification}
	w.Must(t, "system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{report}})

	for _, answer := range []string{"450 greylisted", "550 unknown"} {
		text := "delivered to all except gone@x: recipient gone@x: " + answer
		w.Must(t, "system:notify", &command.RecordNotification{ID: "n1", Error: text})
		w.mentions(t, "/v1/alerts", "reach gone@x", answer[0] == '5')
	}

	w.want(t, 200, "PATCH", "/v1/receivers/ops", `{"to":["ada@x"]}`)
	w.mentions(t, "/v1/alerts", "notifications_failing", false)
}

func TestAlertTypes(t *testing.T) {
	var listed []string
	for _, one := range notify.AlertTypes() {
		listed = append(listed, one.Name)
	}

	if raised := kindsOfAlerts(t); !slices.Equal(listed, raised) {
		t.Errorf("package alerttype lists %q, want %q", listed, raised)
	}

	w, _ := newNotifyEnv(t)
	w.want(t, 422, "POST", "/v1/receivers", `{"name":"h","type":"webhook","url":"https://h","alerts":["no_leadr"]}`)
	w.want(t, 201, "POST", "/v1/receivers", `{"name":"h","type":"webhook","url":"https://h","alerts":["no_leader"]}`)
	w.want(t, 422, "PATCH", "/v1/receivers/h", `{"alerts":["no_leadr"]}`)
}
