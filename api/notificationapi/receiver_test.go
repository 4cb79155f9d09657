package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/notify"
)

// newNotifyEnv returns a test environment with notifications, and the addresses that got a test
// message.
func newNotifyEnv(t *testing.T) (w *testEnv, sent func() []string) {
	w = newPopulatedEnv(t)
	w.Must(t, "node:m1", &command.ReportNode{ID: "m1", Version: "test", Understands: fsm.Version})
	w.Must(t, "plan:members", &fsm.RaiseVersion{To: fsm.Version})
	var got []string

	w.api.Notify = func(_ context.Context, to notify.Target, m notify.Message) error {
		place := strings.Join(append(slices.Clone(to.To), to.URL), " ")
		if strings.Contains(place, "nobody") {
			return errors.New("550 no such user")
		}

		got = append(got, m.Type+" "+strings.TrimSpace(place))
		return nil
	}

	return w, func() []string {
		defer func() { got = nil }()
		return got
	}
}

func TestReceiverIsTestedFirst(t *testing.T) {
	w, sent := newNotifyEnv(t)

	// there is no mail server
	w.want(t, 409, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["ops@example.org"]}`)
	w.want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"bcm@example.org"}`)
	w.want(t, 201, "POST", "/v1/receivers", `{"name":"ops","type":"email","to":["ops@example.org"]}`)
	hook := w.want(t, 201, "POST", "/v1/receivers",
		`{"name":"hook","type":"webhook","url":"https://user:secret@hooks/x?token=secret"}`)

	key, _ := hook["key"].(string)
	if !strings.HasPrefix(key, "whsec_") || hook["url"] != "https://hooks/…" {
		t.Errorf("%v", hook)
	}

	// the address stays
	w.want(t, 200, "PATCH", "/v1/receivers/ops", `{"severity":"critical","to":["ops@example.org"]}`)
	w.want(t, 200, "PATCH", "/v1/receivers/ops", `{"to":["boss@example.org"]}`)
	w.want(t, 204, "POST", "/v1/receivers/hook/test", "")
	want := []string{
		"test ops@example.org",
		"test https://user:secret@hooks/x?token=secret",
		"test boss@example.org",
		"test https://user:secret@hooks/x?token=secret",
	}
	if got := sent(); !slices.Equal(got, want) {
		t.Errorf("sent %q", got)
	}
	if text := w.ask(t, "GET", "/v1/receivers", "").Body.String(); strings.Contains(text, "secret") {
		t.Errorf("the list shows secrets: %s", text)
	}
}

func TestBadReceivers(t *testing.T) {
	w, _ := newNotifyEnv(t)
	w.want(t, 200, "PUT", "/v1/mail-server?untested=true", `{"address":"mail:587","from":"bcm@example.org"}`)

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
		answer := w.ask(t, "POST", "/v1/receivers", body)
		if answer.Code != 422 || !strings.Contains(answer.Body.String(), want) {
			t.Errorf("%s: %d %s", body, answer.Code, answer.Body)
		}
	}

	if n := w.State.Now().Receivers.Len(); n != 0 {
		t.Errorf("%d receivers were saved", n)
	}

	w.want(t, 404, "PUT", "/v1/alerts/backup_failed:tasks:none/silence", `{}`)
	w.want(t, 404, "DELETE", "/v1/alerts/backup_failed:tasks:none/silence", "")
}
