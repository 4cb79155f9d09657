package resttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/api/health"
	"bcm/api/notify"
)

// Alerts returns the current alerts, each as severity, kind and name.
func (env *Env) Alerts(t *testing.T, headers ...string) (says []string) {
	t.Helper()
	rec := env.Ask(t, "GET", "/v1/alerts", "", headers...)
	var out health.Alerts
	err := json.Unmarshal(rec.Body.Bytes(), &out)
	if err != nil || rec.Code != 200 || out.Total != len(out.Items) {
		t.Fatalf("%d %s", rec.Code, rec.Body)
	}

	for _, a := range out.Items {
		if a.Text == "" || a.Object.ID == "" {
			t.Errorf("alert without a text or an object: %+v", a)
		}
		says = append(says, strings.TrimSpace(fmt.Sprint(a.Severity, " ", a.Kind, " ", a.Object.Name)))
	}

	return says
}

// Mentions checks whether the answer to a GET request contains a text.
func (env *Env) Mentions(t *testing.T, path, text string, want bool) {
	t.Helper()
	if got := env.Ask(t, "GET", path, "").Body.String(); strings.Contains(got, text) != want {
		t.Errorf("got %s; want %q in it: %v", got, text, want)
	}
}

// WithNotifications returns a test environment with notifications, and the addresses that got a test
// message.
func WithNotifications(t *testing.T) (env *Env, sent func() []string) {
	env = Populated(t)
	var got []string

	env.API.Notify = func(_ context.Context, to notify.Target, m notify.Message) error {
		place := strings.Join(append(slices.Clone(to.To), to.URL), " ")
		if strings.Contains(place, "nobody") {
			return errors.New("550 no such user")
		}

		got = append(got, m.Type+" "+strings.TrimSpace(place))
		return nil
	}

	return env, func() []string {
		defer func() { got = nil }()
		return got
	}
}
