package moves_test

import (
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// withOffers returns a request with all choices that its preview offers.
func (w *world) withOffers(r sesamclient.Request) sesamclient.Request {
	for _, p := range must(sesamclient.PlanMoves(w.state.Now().Tables, r, table.At(time.Now()))) {
		r.Choices = table.SortedSet(slices.Concat(r.Choices, p.Offers))
	}
	return r
}

func TestOneCommandMovesAllClientsOfADeadServer(t *testing.T) {
	intern := func(w *world) { w.a.add("users", body{"name": "intern", "enabled": false, "password": password}) }

	for choice, obstruct := range map[string]func(*world){
		sesamclient.DropBlocks: func(w *world) {
			w.a.addSchedule("HOLIDAYS", "CALENDAR", 0)
			w.a.addEvent("FILES@HOLIDAYS", "I", "DISK")
			w.a.set("backupevents", "FILES@HOLIDAYS", "suppress", true)
		},
		sesamclient.DropCalendars: func(w *world) {
			w.a.addSchedule("QUARTER", "CALENDAR", 0)
			w.a.addEvent("erp-db@QUARTER", "F", "DISK")
		},
		sesamclient.DropDenial + "user/intern": func(w *world) {
			intern(w)
			w.a.setList("locations", "MUC", "deny user intern")
		},
		sesamclient.DropGrants: func(w *world) { w.a.setList("clients", "erp", "allow user ada") },
		sesamclient.SameClient + "erp": func(w *world) {
			w.a.set("clients", "erp", "accessMode", "PROXY")
			w.b.addClient("erp", "USA")
			w.b.addTask("erp-db")
			w.b.addEvent("erp-db@NIGHT", "F", "DISK")
		},
	} {
		t.Run(choice, func(t *testing.T) {
			live(t, setting{}, func(w *world) {
				obstruct(w)
				w.restart(0)
				w.follow(w.a, "erp", "web")
				w.a.die()
				w.rest()

				r := w.withOffers(drain(w.a, w.b))
				w.expectSame("offers", r.Choices, []string{choice})
				w.move(r)
				w.expectStatus(sesamclient.Moved, "")

				w.a.comeBack()
				w.rest()
				w.expectStatus(sesamclient.Done, "")
				for _, task := range []string{"erp-db", "erp-files", "web-files"} {
					w.expectRuns(w.b, task, true)
					w.expectRuns(w.a, task, false)
				}
			})
		})
	}
}

func TestRenamedTaskMovesBack(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.b.add("tasks", body{"name": "erp-db", "client": "mail"})
		w.restart(0)
		w.isEdit = true

		r := w.withOffers(assign(w.a, w.b))
		w.expectText(w.move(r), "task erp-db is called erp-db-A on B")
		w.expectStatus(sesamclient.Done, "")
		w.expectRuns(w.b, "erp-db-A", true)
		w.expectRuns(w.a, "erp-db", false)

		w.move(assign(w.b, w.a))
		w.expectStatus(sesamclient.Done, "")
		w.expectRuns(w.a, "erp-db", true)
		w.expectRuns(w.b, "erp-db-A", false)
		w.expect(w.a.named("tasks", "erp-db-A") == nil, "A has got a second task")
		w.expect(w.b.named("tasks", "erp-db").Bool("exec"), "the namesake on B was stopped")
	})
}

func TestRepeatedMoveNamesATaskThatRunsNowhere(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.move(assign(w.a, w.b))
		w.b.set("tasks", "erp-db", "exec", false)
		w.notice()

		_, err := w.request(assign(w.a, w.b))
		w.expectText(err, "no server runs task erp-db")
	})
}

func TestServerThatRefusesTheLoginIsNotDead(t *testing.T) {
	live(t, setting{}, func(w *world) {
		check(w.apply("node:m1", &command.ObserveServer{ID: "A", Error: "info: " + fsm.LoginRefusal}))
		_, err := w.request(assign(w.a, w.b))
		w.expectText(err, "--password")
	})
}
