package rights_test

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// knownHistories gave rights by accident while equal names counted as the same object.
var knownHistories = []struct {
	name, finding string
	history       func(w *world, a, b *server)
}{
	{"a leaver has a namesake", "user mueller is in ADMIN", func(w *world, _, b *server) {
		w.addAccount(b, "mueller", false, "RESTORE")
		w.createUser("mueller", "administrators")
		w.takeOverAll()
	}},
	{"two servers have a namesake", "user mueller is enabled user mueller is in ADMIN", func(w *world, a, b *server) {
		w.addAccount(a, "mueller", true, "ADMIN")
		w.addAccount(b, "mueller", false, "RESTORE")
		w.takeOverAll()
	}},
	{"an external group has a namesake", "CN=ops is in ADMIN", func(w *world, _, b *server) {
		w.mapExternal(b, "CN=ops", "RESTORE")
		w.updateGroup(w.group("Administrators"), "--external", command.UpdateGroup{External: &externalNames})
		w.takeOverAll()
	}},
	{"a server disables an account", "user ada is enabled", func(w *world, a, _ *server) {
		w.createUser("ada", "operators")
		w.takeOverAll()
		w.update(a, a.named(user, "ada"), "enabled", false)
	}},
	{"a monitoring account gets a password", "monitor gains the right", func(w *world, _, b *server) {
		w.addAccount(b, "monitor", true, "OPERATOR")
		w.takeOverAll()
		w.setPassword(w.user("monitor"))
	}},
	{"a client with a denial is restricted", "OPERATOR escapes the denials", func(w *world, a, _ *server) {
		w.setEntry(a, listOf("db"), a.named(group, "OPERATOR"), "deny")
		w.createUser("otto", "operators")
		w.createUser("rosa", "restore-users")
		w.takeOverAll()
		w.setList("db", []string{w.user("rosa").ID}, nil)
		w.rest()
		w.run("acl remove clients/db", &command.RemoveACL{Noun: "clients", Object: "db"}, func() {})
	}},
	{"a denied group is renamed", "otto escapes the denials of support", func(w *world, a, _ *server) {
		w.addServerGroup(a, "support", "ReadOnly")
		w.addAccount(a, "otto", true, "support")
		w.setEntry(a, listOf("db"), a.named(group, "support"), "deny")
		w.takeOverAll()
		w.updateGroup(w.group("support"), "--name desk", command.UpdateGroup{Name: new("desk")})
	}},
	{"groups of one name have other roles", "user otto is in support", func(w *world, a, b *server) {
		w.addServerGroup(a, "support", "ReadOnly")
		w.addServerGroup(b, "support", "All")
		w.addAccount(a, "otto", true, "support")
		w.takeOverAll()
		w.setPassword(w.user("otto"))
	}},
	{"a group may not read data", "group desk has the role ReadOnly", func(w *world, _, _ *server) {
		w.createGroup("desk", fsm.ClusterRead)
		w.createUser("ada", w.group("desk").ID)
		w.takeOverAll()
	}},
}

// The former format must fail, which shows that the judge sees each fault.
func TestKnownHistories(t *testing.T) {
	for _, known := range knownHistories {
		t.Run(known.name, func(t *testing.T) {
			on := func(v variant) func(*world) {
				return func(w *world) { known.history(w, w.addServer("A", v), w.addServer("B", v)) }
			}

			live(t, 0, fsm.Version, on(variant{})).report(t)
			live(t, 0, fsm.Version, on(variant{Strict: true, UserWins: true, DropsDenials: true})).report(t)

			found := strings.Join(live(t, 0, formerFormat, on(variant{})).findings, "\n")
			if !strings.Contains(found, known.finding) {
				t.Errorf("in format %d, the judge finds %q, want %q", formerFormat, found, known.finding)
			}
		})
	}
}

func TestGrantWaitsForADoubtedAccount(t *testing.T) {
	live(t, 0, formerFormat, func(w *world) {
		w.unjudged = true
		a, b := w.addServer("A", variant{}), w.addServer("B", variant{})
		w.addAccount(a, "rosa", true, "RESTORE")
		w.addAccount(b, "rosa", true, "RESTORE")
		w.takeOverAll()
		w.upgrade()

		w.setList("db", []string{w.user("rosa").ID}, nil)
		w.rest()

		for s, want := range map[*server]bool{a: true, b: false} {
			if s.has(fact{who: s.named(user, "rosa"), verb: isGranted, text: listOf("db")}) != want {
				w.failf("rosa must be on the list of A only")
			}
		}
	}).report(t)
}

func TestAdoptingMapsNoFurtherGroup(t *testing.T) {
	live(t, 0, fsm.Version, func(w *world) {
		a := w.addServer("A", variant{})
		w.setEntry(a, listOf("db"), a.named(group, "ADMIN"), "deny")
		w.run("node update A --drift adopt", &command.UpdateServer{ID: "A", Policy: new(fsm.AdoptDrift)}, func() {})
		w.takeOverAll()
		w.updateGroup(w.group("Operators"), "--external", command.UpdateGroup{External: &externalNames})
		w.rest()
		w.mapExternal(a, "CN=ops", "ADMIN")
	}).report(t)
}

func TestRenamingWaitsForAFreeName(t *testing.T) {
	live(t, 0, fsm.Version, func(w *world) {
		a := w.addServer("A", variant{})
		w.createGroup("tape", fsm.DataRead)
		w.takeOverAll()
		w.addServerGroup(a, "Tape")
		w.rest()
		w.updateGroup(w.group("tape"), "--name Tape", command.UpdateGroup{Name: new("Tape")})
	}).report(t)
}

func TestRepairByHandKeepsADenial(t *testing.T) {
	live(t, 0, fsm.Version, func(w *world) {
		a := w.addServer("A", variant{})
		w.setEntry(a, listOf("db"), a.named(group, "RESTORE"), "deny")
		w.createUser("eve", "operators")
		w.run("node update A --drift report", &command.UpdateServer{ID: "A", Policy: new(fsm.ReportDrift)}, func() {})
		w.takeOverAll()

		eve := a.named(user, "eve")
		w.update(a, eve, "groups", []string{"OPERATOR", "RESTORE"})
		w.update(a, eve, "enabled", false)
		w.rest()
		w.syncNow(a)

		if w.rest(); !a.has(fact{who: eve, verb: isEnabled}) {
			w.failf("eve stays disabled")
		}
	}).report(t)
}

func TestPairingChoosesTheExactName(t *testing.T) {
	live(t, 0, formerFormat, func(w *world) {
		w.unjudged = true
		a, b := w.addServer("A", variant{}), w.addServer("B", variant{})
		w.addAccount(a, "rosa", true, "RESTORE")
		w.addAccount(b, "rosa", true, "SUPERUSER")
		w.createUser("Rosa", "operators")
		w.rest()
		w.takeOver(a)
		w.upgrade()

		w.takeOver(b)
		w.pairing(b, b.named(user, "rosa"))
	}).report(t)
}

func TestUpgradeLeavesDeletionsToAPerson(t *testing.T) {
	live(t, 0, formerFormat, func(w *world) {
		w.unjudged = true
		a := w.addServer("A", variant{})
		w.createUser("eve", "operators")
		w.createGroup("tape", fsm.DataRead)
		w.updateGroup(w.group("Operators"), "--external", command.UpdateGroup{External: &externalNames})
		w.setList("db", nil, []string{"restore-users"})
		w.run("node update A --drift report", &command.UpdateServer{ID: "A", Policy: new(fsm.ReportDrift)}, func() {})
		w.takeOverAll()

		w.edit(a, "v2/acls/delete", a.Rows("acls")[0].Int("id"))
		for _, one := range filter(a.all(user, group, external), isCustom) {
			w.edit(a, "v2/"+tableOf[one.kind]+"/delete", one.id)
		}

		w.upgrade()
	}).report(t)
}

func (w *world) takeOverAll() {
	w.rest()
	for _, s := range w.servers {
		w.takeOver(s)
	}
}

func (w *world) user(name string) *fsm.User {
	u, _ := w.state.Now().Users.Named(name)
	return u
}

func (w *world) group(name string) *fsm.Group {
	g, _ := w.state.Now().Groups.Named(name)
	return g
}
