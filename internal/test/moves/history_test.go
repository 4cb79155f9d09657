package moves_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/sesamsim"
	"bcm/internal/test/sesamsim/api"
)

// moveHalf moves erp-db to B, while the backup of erp-files fails.
func (w *world) moveHalf() {
	w.b.endRuns("SUCCESSFUL", "ERROR")
	w.move(assign(w.a, w.b))
	w.expectStatus(sesamclient.Failed, `"sm_setup set_client A" undoes it`)
	w.expectRuns(w.a, "erp-files", true)
	w.expectRuns(w.a, "erp-db", false)
}

func (w *world) expectRuns(s *server, task string, want bool) {
	w.t.Helper()
	w.expectSame(task+" runs on "+s.Name, s.observe().tasks[task].starts != nil, want)
}

func TestMovingBack(t *testing.T) {
	for seed, strict := range []string{"", "", "AB", "A"} {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			live(t, setting{uint64(seed), strict}, func(w *world) {
				events := w.a.Rows("backupevents")
				w.finish(assign(w.a, w.b))
				w.obey(w.b)
				w.finish(assign(w.b, w.a))
				w.expectMoved(w.a)
				w.expectSame("events", w.a.Rows("backupevents"), events)
			})
		})
	}
}

func TestTaskStaysRemovedAfterMovingBack(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.move(assign(w.a, w.b))
		w.isEdit = true
		removal := edit{Do: fsm.RemoveStep, Kind: fsm.ServerTask, Name: "erp-files"}
		w.run(&command.EditRemote{ID: "removal", Server: "B", Edit: removal})
		w.rest()
		w.move(assign(w.b, w.a))

		a, _ := w.state.Now().Servers.Get("A")
		w.expectRuns(w.a, "erp-files", false)
		w.expect(sesamclient.IsRemoved(a, "erp-files", false), "A still expects backups of the removed task")
		w.expect(!sesamclient.IsRemoved(a, "erp-db", false), "the other task counts as removed")
	})
}

func TestDrainAndReturnWithNewDenials(t *testing.T) {
	live(t, setting{}, func(w *world) {
		clients := []string{"erp", "web", "crm", "dns"}
		for _, name := range clients[2:] {
			w.a.addClient(name, "GERMANY/MUC")
			w.a.setList("clients", name, "deny group RESTORE")
		}

		w.notice()
		w.follow(w.a, clients...)
		w.move(drain(w.a, w.b))
		w.expectMoved(w.b)

		w.b.setList("clients", "erp", "deny user otto")
		w.b.setList("clients", "crm", "deny user tina")
		w.b.setList("clients", "dns", "deny user rosa")
		w.run(&command.UpdateNode{ID: "A", Mode: new(fsm.Active)})
		w.notice()
		w.follow(w.b, append(clients, "mail")...)
		w.move(drain(w.b, w.a))
		w.expectStatus(sesamclient.Done, "")
		w.expectMoved(w.a)
	})
}

func TestOnToAThirdServerWhileTheFirstIsDead(t *testing.T) {
	live(t, setting{}, func(w *world) {
		c := w.third()
		w.a.die()
		w.rest()
		w.expectText(w.move(assign(w.a, w.b)), "uses its copy")
		w.move(assign(w.b, c))
		w.expectStatus(sesamclient.Moved, "A is not reached")

		w.a.comeBack()
		w.rest()
		w.expectStatus(sesamclient.Done, "")
		w.expectMoved(c)
	})
}

func TestUnfinishedMove(t *testing.T) {
	liveEach(t, map[string]func(*world){
		"repeated": func(w *world) {
			w.moveHalf()
			w.move(assign(w.a, w.b))
			w.expectMoved(w.b)
		},
		"given up": func(w *world) {
			w.moveHalf()
			w.move(assign(w.a, w.a))
			w.expectStatus(sesamclient.Done, "")
			w.expectOnlyOn(w.a)
		},
		"return given up": func(w *world) {
			w.move(assign(w.a, w.b))
			w.a.endRuns("ERROR", "ERROR")
			w.move(assign(w.b, w.a))
			w.move(assign(w.b, w.b))
			w.expectMoved(w.b)
		},
		"redirected": func(w *world) {
			c := w.third()
			w.moveHalf()
			w.move(assign(w.a, c))
			w.expectMoved(c)
		},
		"redirected while a task stops": func(w *world) {
			c := w.third()
			w.after("A backups/updateTask", func() {
				_, err := w.request(assign(w.a, c))
				check(err)
			})
			c.endRuns("ERROR")
			w.move(assign(w.a, w.b))
			w.notice()
			w.move(assign(w.a, c))
			w.expectMoved(c)
		},
		"source removed": func(w *world) {
			w.moveHalf()
			w.a.die()
			w.run(&command.RemoveNode{ID: "A", Force: true})
			w.move(assign(w.b, w.b))
			w.expectMoved(w.b)
		},
		"target removed": func(w *world) {
			w.moveHalf()
			w.b.die()
			w.rest()
			w.run(&command.RemoveNode{ID: "B", Force: true})
			w.rest()
			w.expectStatus(sesamclient.Failed, "moved back")
			w.move(assign(w.a, w.a))
			w.expectOnlyOn(w.a)
		},
	})
}

func TestChangesOnTheOldServer(t *testing.T) {
	liveEach(t, map[string]func(*world){
		"task changed": func(w *world) {
			w.b.Results.SetRuns(sesamsim.Runs{RunTime: api.Duration(time.Minute)})
			w.after("B backups/start", func() { w.a.set("tasks", "erp-db", "source", "/new") })
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Failed, "were changed on A")
			w.expectRuns(w.a, "erp-db", true)
		},
		"task changed since the last read": func(w *world) {
			w.after("B backups/start", func() { w.a.set("tasks", "erp-db", "source", "/new") })
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Failed, "were changed on A")
			w.expectRuns(w.a, "erp-db", true)
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Done, "")
			w.expectSame("source on B", w.b.named("tasks", "erp-db").Text("source"), "/new")
		},
		"tasks changed and added before the repetition": func(w *world) {
			w.moveHalf()
			w.a.set("tasks", "erp-files", "source", "/new")
			w.a.addTask("erp-logs")
			w.a.addEvent("erp-logs@NIGHT", "F", "DISK")
			moved := w.original.tasks["erp-db"]
			w.original = w.a.observe()
			w.original.tasks["erp-db"] = moved

			w.notice()
			w.move(assign(w.a, w.b))
			w.expectMoved(w.b)
		},
		"old image": func(w *world) {
			w.move(assign(w.a, w.b))
			w.a.set("tasks", "erp-db", "exec", true)
			w.notice()
			v := w.state.Now()
			w.expectSame("still running", sesamclient.StillRunning(v.Tables, v.MoveOf("A", "erp"), "A"), "[erp-db]")
			w.move(assign(w.a, w.b))
			w.expectMoved(w.b)
		},
		"return after the target's death": func(w *world) {
			w.a.die()
			w.rest()
			w.move(assign(w.a, w.b))
			w.b.die()
			w.rest()
			w.a.comeBack()
			w.rest()
			w.expectStatus(sesamclient.Waiting, "B is not reached")
			w.expectOnlyOn(w.a)
		},
	})
}

func TestTaskLosesTheGrantsOfADeletedOne(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.b.setList("tasks", "2", "allow group RESTORE")
		w.b.setList("tasks", "erp-db", "allow group RESTORE")
		w.restart(0)
		w.move(assign(w.a, w.b))
		w.expectMoved(w.b)
		w.expectSame("rosa sees erp-db", w.b.observe().sees[sight{"rosa", "erp-db"}], false)
	})
}

func TestAlteredScheduleIsNotCopiedAgain(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.b.lack(api.Lack{Paths: []string{"schedules/create"}, Ignore: []string{"startTime"}})
		for range 2 {
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Failed, "schedule NIGHT-A: the server shows other values for startTime")
		}
	})
}

func TestChangesDuringAMoveAreCopiedToo(t *testing.T) {
	histories := map[string]func(*world){}
	for name, change := range map[string]func(*server){
		"event":  func(s *server) { s.addEvent("erp-files@WEEKEND", "F", "TAPE-A") },
		"denial": func(s *server) { s.setList("clients", "erp", "allow group BACKUP", "deny group OPERATOR") },
		"task": func(s *server) {
			s.addTask("erp-logs")
			s.addEvent("erp-logs@NIGHT", "F", "DISK")
		},
	} {
		histories[name] = func(w *world) {
			w.after("B backups/start", func() {
				change(w.a)
				w.original = w.a.observe()
			})
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Failed, "a repeated move copies")
			w.expectRuns(w.a, "erp-files", name != "task")
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Done, "")
			w.expectMoved(w.b)
		}
	}

	liveEach(t, histories)
}

func TestGivingUpLeavesTheOldClientAsItWas(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.after("B backups/start", func() { w.b.set("clients", "erp", "permit", false) })
		w.move(assign(w.a, w.b))
		w.expectStatus(sesamclient.Waiting, "the old task runs on")
		w.move(assign(w.a, w.a))
		w.expectSame("enabled on A", w.a.named("clients", "erp").Bool("permit"), true)
		w.expectOnlyOn(w.a)
	})
}

func TestGivingUpNeedsNothingCopied(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.moveHalf()
		w.a.set("clients", "erp", "accessMode", "PROXY")
		w.notice()
		w.move(assign(w.a, w.a))
		w.expectOnlyOn(w.a)
	})
}
