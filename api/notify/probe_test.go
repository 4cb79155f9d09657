package notify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/pki"
)

type remoteFunc func(id string, body []byte) error

func (f remoteFunc) Probe(_ context.Context, id string, body []byte) error { return f(id, body) }

func TestLeaderDecides(t *testing.T) {
	c := apitest.NewCluster()
	c.Init(t, pki.Key{})
	c.Admit(t, "m2", "manager-2", fsm.RoleManager)
	c.Admit(t, "m3", "manager-3", fsm.RoleManager)

	refused := errors.New("refused")

	for name, test := range map[string]struct {
		results map[string]error // of the leader m2, and of m3
		want    string
	}{
		"all work":       {nil, "[] <nil>"},
		"leader fails":   {map[string]error{"m2": refused}, "[] refused (tried from manager-2"},
		"follower fails": {map[string]error{"m3": refused}, "while manager-3 leads: refused] <nil>"},
	} {
		p := Prober{
			View:   c.State.Now(),
			Leader: "manager-2",
			Send:   func(context.Context, Target, Message) error { return errors.New("sent from here") },
			Remote: remoteFunc(func(id string, body []byte) error {
				var r request
				err := json.Unmarshal(body, &r)
				if err != nil || (r.Message != nil) != (id == "m2") {
					t.Errorf("%s: %s got %s (%v), want a message only on the leader", name, id, body, err)
				}

				return test.results[id]
			}),
		}

		warnings, err := p.Receiver(t.Context(), Target{Type: fsm.EmailReceiver}, Message{})
		if got := fmt.Sprint(warnings, err); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestIsLoopback(t *testing.T) {
	for address, want := range map[string]bool{
		"localhost:25":             true,
		"localhost.localdomain:25": true,
		"127.0.1.1:25":             true,
		"[::1]:25":                 true,
		"mail.example.org:25":      false,
		"10.0.0.1:25":              false,
	} {
		if got := isLoopback(address); got != want {
			t.Errorf("%s: got %v, want %v", address, got, want)
		}
	}
}
