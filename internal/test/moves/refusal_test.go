package moves_test

import (
	"net/http"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/sesamsim/api"
)

func TestRefusalsWriteNothing(t *testing.T) {
	type request = sesamclient.Request
	for reason, prepare := range map[string]func(*world, *request){
		"B has no media pool TAPE-A":      func(_ *world, r *request) { r.Pools = nil },
		`A has no media pool "DSIK"`:      func(_ *world, r *request) { r.Pools["DSIK"] = "DISK" },
		"is on A already":                 func(w *world, r *request) { *r = assign(w.a, w.a) },
		"client name erp is in other use": func(w *world, _ *request) { w.b.addClient("ERP", "USA") },

		"is a PROXY client":   func(w *world, _ *request) { w.a.set("clients", "erp", "accessMode", "PROXY") },
		"is a VIRTUAL client": func(w *world, _ *request) { w.a.set("clients", "erp", "accessMode", "VIRTUAL") },
		"contradict":          func(w *world, _ *request) { w.a.setList("clients", "erp", "allow user ada") },
		"follows a calendar":  func(w *world, _ *request) { w.a.set("schedules", "NIGHT", "pBase", "CALENDAR") },
		"B is not reached":    func(w *world, _ *request) { w.b.die() },

		"server's own host": func(_ *world, r *request) { r.Client = fsm.RemoteObjectID("A", fsm.ServerClient, "A") },
		"blocking event":    func(w *world, _ *request) { w.a.set("backupevents", "FILES@NIGHT", "suppress", true) },
		"task name erp-db is in other use": func(w *world, _ *request) {
			w.b.add("tasks", body{"name": "erp-db", "client": "mail"})
		},
		"denies user olga, which is not linked": func(w *world, _ *request) {
			w.a.add("users", body{"name": stranger, "groups": people[stranger], "password": password})
			w.a.setList("locations", "MUC", "deny user olga")
		},
		"very large": func(w *world, _ *request) {
			w.a.set("tasks", "erp-db", "exclude", strings.Repeat("x", fsm.MaxRemoteDoc))
		},
		"has a secret": func(w *world, _ *request) {
			w.a.lack(api.Lack{Paths: []string{"clients"}, Set: body{"password": "x"}})
		},
		"of A could not be read": func(w *world, _ *request) {
			w.a.lack(api.Lack{Paths: []string{"backupgroups*"}, Status: http.StatusForbidden})
		},
		"A is standalone": func(w *world, _ *request) {
			w.run(&command.UpdateServer{ID: "A", Mode: new(fsm.Standalone)})
		},
	} {
		t.Run(reason, func(t *testing.T) {
			live(t, setting{}, func(w *world) {
				r := assign(w.a, w.b)
				prepare(w, &r)
				w.restart(0)

				_, err := w.request(r)
				w.rest()
				w.expectText(err, reason)
				w.expectSame("writes", w.writes, 0)
			})
		})
	}
}

func TestPreviewNamesTheDifferences(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.b.set("mediapools", "DISK", "eol", int64(7))
		w.a.add("commands", body{"name": "flush"})
		w.a.add("commandevents", body{"name": "flush", "object": "flush", "clientId": "erp", "scheduleName": "NIGHT"})
		w.notice()

		notes := w.move(assign(w.a, w.b))
		w.expectText(notes, "shorter retention: DISK")
		w.expectText(notes, "NIGHT becomes NIGHT-A")
		w.expectText(notes, "command event flush")
		w.expectSame("gains", w.gains, "[user olga (OPERATOR)]")
		w.expectSame("pool of the first backup", w.b.named("backups", "erp-db")["mediaPool"], "TAPE-B")
	})
}

func TestNamesakeThatIsNewerThanThePlanStays(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.b.addClient("erp", "USA")
		w.move(assign(w.a, w.b))
		w.expectStatus(sesamclient.Failed, "another client of this name")
		w.expect(w.b.named("tasks", "erp-db") == nil, "the namesake has got a task")
	})
}
