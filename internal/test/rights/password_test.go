package rights_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

const lastFormat = 15

// repairedHistories locked people out or let them in until format 15.
var repairedHistories = []struct {
	name, finding string
	history       func(w *world, a, b *server)
}{
	{"namesakes are linked", "changes the access", func(w *world, a, b *server) {
		w.pairKim(a, b)
	}},
	{"a gain waits for the password", "changes the access", func(w *world, a, b *server) {
		old := w.pairKim(a, b)
		w.expectSameAccess(b, "a gain", func() { w.setGroups(w.user("kim"), "administrators") })

		w.setPassword(w.user("kim"))
		w.rest()
		w.expectAccess(b, old, false)
		w.expectGroup(b, "kim", "ADMIN", true)
	}},
	{"an administrator steps down", "can log in: false", func(w *world, a, b *server) {
		w.addAccount(a, "kim", true, "ADMIN")
		w.addAccount(b, "kim", true, "ADMIN")
		w.takeOverAll()
		old := b.named(user, "kim").password
		w.pairing(b, b.named(user, "kim"))

		w.setGroups(w.user("kim"), "operators")
		w.rest()
		w.expectAccess(b, old, true)
		w.expectGroup(b, "kim", "OPERATOR", true)
		w.expectGroup(b, "kim", "ADMIN", false)
	}},
	{"a login replaces a password only for a gain", "changes the access", func(w *world, _, b *server) {
		w.addAccount(b, "kim", true, "RESTORE")
		w.createUser("kim", "restore-users")
		w.takeOverAll()
		w.expectSameAccess(b, "a link and a login", func() {
			w.pairing(b, b.named(user, "kim"))
			w.logIn(w.user("kim"))
		})

		w.setList("db", []string{w.user("kim").ID}, nil)
		w.rest()
		w.logIn(w.user("kim"))
		w.rest()
		if !b.has(fact{who: b.named(user, "kim"), verb: isGranted, text: listOf("db")}) {
			w.failf("kim is not on the list")
		}
	}},
	{"a database import follows a new installation", "logs in to A", func(w *world, a, _ *server) {
		w.addServerGroup(a, "desk", "ReadOnly")
		w.addAccount(a, "kim", true, "ADMIN")
		w.addAccount(a, "lee", true, "desk")
		w.takeOverAll()
		a.takeImage()

		w.end(w.user("kim"), "disable", &command.UpdateUser{ID: w.user("kim").ID, Enabled: new(false)})
		w.putBack(a, 0)
		w.putBack(a, 1)
		w.expectAccess(a, a.named(user, "lee").password, true)
		if !w.isInStep(a) {
			w.failf("A is not in step: %v", w.stored(a).Sync.Drift)
		}
	}},
	{"a password is reset with a comment", "kim in ADMIN: true", func(w *world, a, _ *server) {
		w.createUser("kim", "operators")
		w.takeOverAll()
		w.edit(a, "v2/users/update",
			body{"id": a.named(user, "kim").id, "password": passwordPrefix + "thief", "usercomment": "reset"})
		w.rest()

		w.setGroups(w.user("kim"), "administrators")
		w.rest()
		w.expectGroup(a, "kim", "ADMIN", false)

		w.logIn(w.user("kim"))
		w.rest()
		w.expectGroup(a, "kim", "ADMIN", true)
		w.expectAccess(a, passwordPrefix+"thief", false)
	}},
	{"an account is renamed on its server", "can log in: false", func(w *world, a, _ *server) {
		w.addAccount(a, "kim", true, "ADMIN")
		w.takeOverAll()
		kim := a.named(user, "kim")
		w.renameOnServer(a, kim)
		w.expectAccess(a, kim.password, true)
	}},
	{"an imported user may watch the console", "changes the access", func(w *world, a, _ *server) {
		w.addAccount(a, "kim", true, "ADMIN")
		w.takeOverAll()
		w.expectSameAccess(a, "a group of the grid", func() { w.setGroups(w.user("kim"), "auditors") })
	}},
	{"a client with a list is renamed", "the grant stays", func(w *world, a, _ *server) {
		w.createUser("vic", "restore-users")
		w.takeOverAll()
		w.setList("db", []string{w.user("vic").ID}, nil)
		w.rest()
		w.edit(a, "v2/clients/update", body{"id": 1, "name": "db2"})
		w.rest()

		w.run("acl remove clients/db", &command.RemoveACL{Noun: "clients", Object: "db"}, func() {})
		w.rest()
		if a.has(fact{who: a.named(user, "vic"), verb: isGranted, text: listOf("db")}) {
			w.failf("the grant stays")
		}
	}},
	{"a later client has the name of one with a list", "is on a list", func(w *world, a, _ *server) {
		w.createUser("vic", "restore-users")
		w.takeOverAll()
		w.setList("web", []string{w.user("vic").ID}, nil)
		w.rest()
		w.edit(a, "v2/clients/delete", 2)
		w.rest()
		w.edit(a, "v2/clients/create", body{"name": "web", "location": 0})
		w.rest()

		if slices.ContainsFunc(a.facts, func(f fact) bool { return f.verb == isGranted }) {
			w.failf("vic is on a list")
		}
	}},
}

// The last format must fail, which shows that each history sees its fault.
func TestRepairedHistories(t *testing.T) {
	for _, known := range repairedHistories {
		t.Run(known.name, func(t *testing.T) {
			history := func(w *world) { known.history(w, w.addServer("A", variant{}), w.addServer("B", variant{})) }
			live(t, 0, fsm.Version, history).report(t)

			found := strings.Join(live(t, 0, lastFormat, history).findings, "\n")
			if !strings.Contains(found, known.finding) {
				t.Errorf("in format %d, the judge finds %q, want %q", lastFormat, found, known.finding)
			}
		})
	}
}

// pairKim pairs the accounts of one person on two servers, and returns her password on the second.
func (w *world) pairKim(a, b *server) string {
	w.addAccount(a, "kim", true, "RESTORE")
	w.addAccount(b, "kim", true, "RESTORE")
	w.takeOverAll()

	kim := b.named(user, "kim")
	password := kim.password
	w.expectSameAccess(b, "a link", func() { w.pairing(b, kim) })

	return password
}

func (w *world) expectSameAccess(s *server, event string, cause func()) {
	before := s.probe()
	cause()
	w.rest()

	for password, could := range before {
		if can := s.probe()[password]; !slices.Equal(could, can) {
			w.failf("%s changes the access of %s on %s from %q to %q", event, password, s.name, could, can)
		}
	}
}

func (w *world) expectAccess(s *server, password string, want bool) {
	if got := len(s.probe()[password]) > 0; got != want {
		w.failf("%s can log in: %v", password, got)
	}
}

func (w *world) expectGroup(s *server, name, groupName string, want bool) {
	if got := s.has(fact{who: s.named(user, name), verb: isIn, group: s.named(group, groupName)}); got != want {
		w.failf("%s in %s: %v", name, groupName, got)
	}
}

func (w *world) logIn(u *fsm.User) {
	w.logf("%s logs in to bcm", u.Name)
	check(w.apply("system:login", &command.OfferPassword{ID: u.ID, Password: u.Password, Secret: []byte(u.Password)},
		func() {}))
}
