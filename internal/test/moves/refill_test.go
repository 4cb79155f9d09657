package moves_test

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/sesamsim/api"
)

const day = 24 * time.Hour

// reinstall empties A, after a person has deleted a task there.
func (w *world) reinstall() {
	w.a.addTask("erp-gone")
	w.restart(0)
	w.a.remove("tasks", "erp-gone")
	w.restart(0)

	w.follow(w.a, "erp", "web")
	w.a.install("A", w.a.Guesses)
	w.a.logIn()
}

func (w *world) expectRefilled(s *server) {
	w.t.Helper()
	w.expectStatus(sesamclient.Done, "")
	w.expectMoved(s)
	w.expect(s.named("tasks", "erp-gone") == nil, "a deleted task has returned")
	w.expectKept(0)
}

func (w *world) expectKept(n int) {
	w.t.Helper()
	w.expectSame("kept clients", w.state.Now().KeptClients.Len(), n)
}

func TestRefill(t *testing.T) {
	liveEach(t, map[string]func(*world){
		"same watch": func(w *world) {
			w.reinstall()
			w.notice()
			w.move(drain(w.a, w.a))
			w.expectRefilled(w.a)
		},
		"after an outage": func(w *world) {
			w.reinstall()
			w.a.die()
			w.rest()
			w.a.comeBack()
			w.rest()
			w.move(drain(w.a, w.a))
			w.expectRefilled(w.a)
		},
		"on another server after 40 days": func(w *world) {
			w.reinstall()
			w.restart(0)
			w.restart(40 * day)
			w.move(drain(w.a, w.b))
			w.expectRefilled(w.b)
		},
		"emptied in the middle of a read": func(w *world) {
			w.follow(w.a, "erp", "web")
			w.after("A backupevents", func() { w.a.install("A", w.a.Guesses) })
			w.notice()
			w.notice()
			w.move(drain(w.a, w.b))
			w.expectRefilled(w.b)
		},
		"denial of a lost group": func(w *world) {
			w.a.setList("clients", "erp", "deny group temps")
			w.reinstall()
			w.notice()
			w.run(&command.RetrySync{IDs: []string{"A"}})
			w.rest()
			for name := range people {
				if w.a.named("users", name) != nil { // bcm no longer knows the password
					w.a.remove("users", name)
				}
			}

			w.a.logIn()
			w.move(drain(w.a, w.a))
			w.expectRefilled(w.a)
		},
	})
}

func TestInterruptedRefill(t *testing.T) {
	interrupt(t, setting{}, []fault{lostAnswer, killedLeader, sourceRestarts}, func(w *world, _ fault, arm func()) {
		w.reinstall()
		w.restart(0)
		arm()
		w.move(drain(w.a, w.a))
		w.a.comeBack()
		w.onCall = nil
		w.rest()
		w.move(drain(w.a, w.a))
		w.expectRefilled(w.a)
	})
}

func TestListThatIsWronglyEmptyOnce(t *testing.T) {
	for _, list := range []string{"clients", "backups/findTasks", "backupevents", "schedules", "locations", "acls"} {
		emptyOnce := func(w *world, s *server) {
			s.lack(api.Lack{Paths: []string{list}, Form: "empty"})
			w.after(s.Name+" "+list+" ", func() { s.lack() })
		}

		liveEach(t, map[string]func(*world){
			list + " for a new leader": func(w *world) {
				emptyOnce(w, w.a)
				w.restart(0)
				w.notice()
				w.expectKept(0)
				w.move(assign(w.a, w.b))
				w.expectMoved(w.b)
			},
			list + " in the last read": func(w *world) {
				emptyOnce(w, w.a)
				for w.onCall != nil {
					w.pass(time.Second)
				}

				if w.rest(); list == "backups/findTasks" {
					_, err := w.request(assign(w.a, w.b))
					w.expectText(err, "could not be read")
					w.notice()
				}

				w.move(assign(w.a, w.b))
				w.expectMoved(w.b)
			},
			list + " on the target": func(w *world) {
				w.moveHalf()
				emptyOnce(w, w.b)
				w.finish(assign(w.a, w.b))
				w.expectMoved(w.b)
			},
		})
	}
}

func TestDeletedClientIsKeptFor30Days(t *testing.T) {
	for _, days := range []time.Duration{29, 31} {
		live(t, setting{}, func(w *world) {
			w.follow(w.a, "web")
			w.a.remove("tasks", "web-files")
			w.a.remove("clients", "web")
			w.notice()
			w.restart(days * day)

			if days > 30 {
				w.expectKept(0)
				return
			}

			w.move(sesamclient.Request{Client: fsm.RemoteObjectID("A", fsm.ServerClient, "web"), To: "A"})
			w.expectRefilled(w.a)
		})
	}
}

func TestRefillOfAMovedClient(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.move(assign(w.a, w.b))
		w.b.install("B", w.b.Guesses)
		w.b.logIn()
		w.notice()
		w.move(assign(w.b, w.b))
		w.expectStatus(sesamclient.Done, "")
		list, _ := w.state.Now().RemoteObject("B", fsm.ServerACL, "clients/erp")
		w.expectText(fsm.ValueOf(list).Facts.Rights, "GROUP/ADMIN allow= deny=f")
	})
}
