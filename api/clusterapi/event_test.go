package clusterapi_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Entries about refused logins count as refused, although recording them succeeded.
func TestRefusedLoginsAreFiltered(t *testing.T) {
	env := resttest.New(t)
	env.Must(t, "system:login", &command.RefuseLogins{
		Tries: []fsm.RefusedLogins{{From: "10.0.0.9", WrongPasswords: 1}},
	})

	for result, want := range map[string]float64{"unauthorized": 1, "ok": 0} {
		page := env.Want(t, 200, "GET", "/v1/events?action=login.refuse&result="+result, "")
		if page["total"] != want {
			t.Errorf("%v refused logins have the result %s, want %v", page["total"], result, want)
		}
	}
}
