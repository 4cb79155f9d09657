package loginapi_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

func (g grid) wantKeptPassword(user, want string) {
	g.t.Helper()
	p, _ := g.Current().Passwords.Get(user)

	got, _ := pki.Open(g.Key, "secret/"+user, fsm.ValueOf(p).Sealed) // empty if none is kept
	if string(got) != want {
		g.t.Errorf("got the password %q for the servers of %s, want %q", got, user, want)
	}
}

// promote gives users a further group, and records that their accounts wait for it.
func (g grid) promote(users ...string) {
	g.t.Helper()
	for _, id := range users {
		g.Must(g.t, "user:admin", &command.UpdateUser{ID: id, Groups: &[]string{fsm.Administrators}})
	}

	g.Must(g.t, "plan:sync", &command.RecordDrift{ID: "va", Revision: sesamsync.Revision(g.Current().Tables)})
}

func TestLoginBringsPasswordToServers(t *testing.T) {
	g := newGrid(t)
	g.addUser("eva")
	g.addUser("otto")
	g.AddNamesakes(t)
	g.Decide(t, fsm.ServerUser, "a", "eva", false)
	g.Decide(t, fsm.ServerUser, "a", "otto", false)

	secret, _ := g.enrol(g.session("otto", resttest.AdminPassword))
	g.wantKeptPassword("u-otto", "") // the server is standalone
	g.Must(t, "user:admin", &command.UpdateServer{ID: "va", Mode: new(fsm.Managed)})

	g.logIn(200, "eva", resttest.AdminPassword)
	g.wantKeptPassword("u-eva", "") // her account keeps its own while it gains nothing
	g.promote("u-eva", "u-otto")

	g.logIn(401, "eva", "a wrong password")
	g.wantKeptPassword("u-eva", "")
	g.as("", 200, "POST /v1/login", object{"name": "eva", "password": resttest.AdminPassword + " ", "may_trim": true})
	g.wantKeptPassword("u-eva", resttest.AdminPassword)

	g.finish(401, g.ticketOf("otto"), "12345")
	g.wantKeptPassword("u-otto", "")
	g.finish(200, g.ticketOf("otto"), g.nextCode(secret))
	g.wantKeptPassword("u-otto", resttest.AdminPassword)
}
