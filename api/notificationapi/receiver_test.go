package notificationapi_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestReceiverIsTestedFirst(t *testing.T) {
	env, sent := resttest.WithNotifications(t)

	// there is no mail server
	env.Want(t, 409, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["ops@example.org"]}`)
	env.Want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"bcm@example.org"}`)
	env.Want(t, 201, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["ops@example.org"]}`)
	hook := env.Want(t, 201, "POST", "/v1/receivers",
		`{"name":"hook","type":"webhook","url":"https://user:secret@hooks/x?token=secret"}`)

	key, _ := hook["key"].(string)
	if !strings.HasPrefix(key, "whsec_") || hook["url"] != "https://hooks/…" {
		t.Errorf("got %v, want key to begin with whsec_ and url %q", hook, "https://hooks/…")
	}

	// the address stays
	env.Want(t, 200, "PATCH", "/v1/receivers/ops", `{"severity":"critical","to":["ops@example.org"]}`)
	env.Want(t, 200, "PATCH", "/v1/receivers/ops", `{"to":["boss@example.org"]}`)
	env.Want(t, 204, "POST", "/v1/receivers/hook/test", "")
	want := []string{
		"test ops@example.org",
		"test https://user:secret@hooks/x?token=secret",
		"test boss@example.org",
		"test https://user:secret@hooks/x?token=secret",
	}
	if got := sent(); !slices.Equal(got, want) {
		t.Errorf("sent %q", got)
	}
	if text := env.Ask(t, "GET", "/v1/receivers", "").Body.String(); strings.Contains(text, "secret") {
		t.Errorf("the list shows secrets: got %s, want no %q in it", text, "secret")
	}
}

func TestBadReceivers(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"bcm@example.org"}`)

	for body, want := range map[string]string{
		`{"name":"x","type":"email"}`:                             "name 1 to 100 e-mail addresses",
		`{"name":"x","type":"email","to":["ops"]}`:                "is not an e-mail address",
		`{"name":"x","type":"email","to":["nobody@example.org"]}`: "550 no such user",
		`{"name":"x","type":"webhook"}`: "is required for a " +
			"receiver of type webhook",
		`{"name":"x","type":"webhook","url":"ftp://x"}`:  "begins with https://",
		`{"name":"x","type":"pigeon","url":"https://x"}`: "is not one of email, webhook, chat",
		`{"name":"x","type":"email","to":["a@b.org"],"severity":"mild"}`: "is not one of critical, " +
			"warning, notice",
		`{"name":"x","type":"email","to":["a@b.org"],"hours":"8-18"}`:                       "is not a time of day",
		`{"name":"x","type":"email","to":["a@b.org"],"hours":"08:00"}`:                      "is not a span",
		`{"name":"x","type":"email","to":["a@b.org"],"weekdays":["monday"]}`:                "is not one of sun, mon",
		`{"name":"x","type":"email","to":["a@b.org"],"zone":"Mars"}`:                        "Mars",
		`{"name":"x","type":"email","to":["a@b.org"],"alerts":["Backup failed"]}`:           "is not a type of alert",
		`{"name":"x","type":"email","to":["a@b.org"],"report_at":"25:00","zone":"Etc/UTC"}`: "is not a time of day",
	} {
		answer := env.Ask(t, "POST", "/v1/receivers", body)
		if answer.Code != 422 || !strings.Contains(answer.Body.String(), want) {
			t.Errorf("%s: got %d %s, want status 422 and %q in the body", body, answer.Code, answer.Body, want)
		}
	}

	if n := env.State.Now().Receivers.Len(); n != 0 {
		t.Errorf("%d receivers were saved", n)
	}

	env.Want(t, 404, "PUT", "/v1/alerts/backup_failed:tasks:none/silence", `{}`)
	env.Want(t, 404, "DELETE", "/v1/alerts/backup_failed:tasks:none/silence", "")
}

func TestAddressesWithNames(t *testing.T) {
	env, sent := resttest.WithNotifications(t)
	const from = "Datensicherung München <bcm@example.org>"
	server := env.Want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"`+from+`"}`)
	if server["from"] != from {
		t.Errorf("got the sender %q, want %q", server["from"], from)
	}

	env.Want(t, 422, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"a@x, b@x"}`)

	env.Want(t, 201, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["Ada Ü <a@x>; c@x"," b@x, a@x"]}`)
	env.Want(t, 200, "PATCH", "/v1/receivers/ops", `{"to":["c@x, Bob <b@x>, a@x"]}`) // the same, so no test
	if got, want := sent(), []string{"test a@x b@x c@x"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWrongChatURLsAreRefusedUntested(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	for url, want := range map[string]string{
		"https://hooks.slack.com/services/A/B/C": "slack://hook:A-B-C@webhook",
		"telegramm://token@telegram":             "telegram, twilio",
		"ntfy://user:12#34@ntfy/topic":           "%23",
	} {
		answer := env.Ask(t, "POST", "/v1/receivers?untested=true", `{"name":"c","type":"chat","url":"`+url+`"}`)
		if answer.Code != 422 || !strings.Contains(answer.Body.String(), want) {
			t.Errorf("%s: got %d %s, want 422 with %q", url, answer.Code, answer.Body, want)
		}
	}
}

func TestDeadAddressIsNamed(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:465","from":"bcm@example.org"}`)
	env.Mentions(t, "/v1/mail-server", `"tls"`, true)
	made := env.Want(t, 201, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["ada@x","gone@x"]}`)
	id, _ := made["id"].(string)

	report := fsm.NewNotification{ID: "n1", Receiver: id, Type: fsm.ReportNotification}
	env.Must(t, "system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{report}})

	for _, answer := range []string{"450 greylisted", "550 unknown"} {
		text := "delivered to all except gone@x: recipient gone@x: " + answer
		env.Must(t, "system:notify", &command.RecordNotification{ID: "n1", Error: text})
		env.Mentions(t, "/v1/alerts", "reach gone@x", answer[0] == '5')
	}

	env.Want(t, 200, "PATCH", "/v1/receivers/ops", `{"to":["ada@x"]}`)
	env.Mentions(t, "/v1/alerts", "notifications_failing", false)
}
