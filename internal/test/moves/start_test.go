package moves_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/sesamsim/api"
)

func TestMoveNeedsTheStartsOfTheOldServer(t *testing.T) {
	listShows := func(members body) func(*world) {
		return func(w *world) {
			w.after("B backups/start", func() { w.b.lack(api.Lack{Paths: []string{"backupevents"}, Set: members}) })
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Failed, "lists no event that starts its")
			w.expectRuns(w.a, "erp-db", true)
			w.expectRuns(w.a, "erp-files", true)

			w.b.lack()
			w.finish(assign(w.a, w.b))
			w.expectMoved(w.b)
		}
	}

	liveEach(t, map[string]func(*world){
		"events of groups": listShows(body{"grpFlag": true}),
		"disabled events":  listShows(body{"exec": false}),
		"other times": func(w *world) {
			w.after("B backups/start", func() { w.b.set("schedules", "WEEKEND", "sa", false) })
			w.move(assign(w.a, w.b))
			w.expectStatus(sesamclient.Failed, "full backups at the times of the schedule WEEKEND")
			w.expectRuns(w.a, "erp-db", true)
		},
	})
}

func TestUnknownMembersAreNamedAndNotCopied(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.a.lack(api.Lack{Paths: []string{"backupevents", "backups/findTasks"}, Set: body{"parallel": 4}})
		w.restart(0)

		notes := w.move(assign(w.a, w.b)) // B would refuse the member
		w.expectText(notes, "task erp-db has settings that bcm doesn't know and doesn't copy: parallel")
		w.expectText(notes, "event FILES #1 has settings")
		w.expectMoved(w.b)
	})
}

func TestTaskWithoutAnEventNeedsAChoice(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.a.addDailyTask("erp-hana")
		w.restart(0)
		w.follow(w.a, "erp")

		r := assign(w.a, w.b)
		w.expectText(w.try(&command.MoveClients{Request: r}), "task erp-hana has backups that no event explains")
		w.move(w.withOffers(r))
		w.expectStatus(sesamclient.Done, "erp-hana had backups that no event started")

		v := w.state.Now()
		moved, _ := v.RemoteObject("B", fsm.ServerTask, "erp-hana")
		w.expectSame("interval", sesamclient.IntervalOf(v.Tables, moved), fsm.Day)
	})
}

func TestChangeOnAServerLeavesATrace(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.a.set("users", "rosa", "groups", []int64{w.a.named("groups", "OPERATOR").Int("id")})
		w.notice()
		w.a.set("users", "rosa", "mtime", time.Now().UnixMilli())
		w.notice()

		var rows []string
		for e := range w.state.Now().Events.By("object", "rosa") {
			rows = append(rows, e.Detail)
		}

		w.expectText(strings.Join(rows, "\n"), ""+
			"user rosa, changed on A: enabled, groups RESTORE → enabled, groups OPERATOR\n"+
			"user rosa, set by bcm on A: enabled, groups OPERATOR → enabled, groups RESTORE\n"+
			"user rosa, changed on A: perhaps its password")
	})
}

func TestUserWithoutAGroupHasNoAccount(t *testing.T) {
	live(t, setting{}, func(w *world) {
		setGroup := func(id string) {
			w.run(&command.UpdateUser{ID: "aud", Groups: &[]string{id}})
			w.notice()
		}

		w.run(&command.CreateUser{
			ID:       "aud",
			Name:     "aud",
			Groups:   []string{fsm.Auditors},
			Password: password,
			Secret:   []byte(password),
		})
		w.notice()
		w.expect(w.a.named("users", "aud") == nil, "an auditor has got an account")

		for _, group := range []string{fsm.Operators, fsm.Auditors, fsm.Operators} {
			setGroup(group)
			w.expectSame("enabled in "+group, w.a.named("users", "aud").Bool("enabled"), group == fsm.Operators)
		}

		setGroup(fsm.Auditors)
		w.onCall = func(c call) fault {
			w.expect(!strings.Contains(c.text, "Password-2"), "the password is sent: %s", c.text)
			return ""
		}
		w.run(&command.UpdateUser{ID: "aud", Password: new("Password-2"), Secret: []byte("Password-2")})
		w.notice()
	})
}

func TestClientWithOnlyOtherTasksIsNew(t *testing.T) {
	for name, isReplaced := range map[string]bool{"replaced": true, "other task": false} {
		t.Run(name, func(t *testing.T) {
			live(t, setting{}, func(w *world) {
				w.run(&command.PutACL{Noun: "clients", Object: "A/web", Users: []string{"rosa"}})
				w.notice()

				w.a.remove("tasks", "web-files")
				if id := w.a.named("clients", "web")["id"]; isReplaced {
					w.a.remove("clients", "web")
					w.a.add("clients", body{"name": "web", "id": id})
				}
				w.a.addTask("web-shop")
				w.notice()

				w.expectSame("it keeps its list", w.state.Now().ACLs.Len() == 1, !isReplaced)
			})
		})
	}
}

func TestTaskWithTooFewEventsNeedsAChoice(t *testing.T) {
	withWeeklyEvent := func(isEnabled bool) func(*world) {
		return func(w *world) {
			w.a.addSchedule("RARELY", "WEEKLY", 3)
			w.a.set("schedules", "RARELY", "exec", isEnabled)
			w.a.addDailyTask("erp-hana")
			w.a.addEvent("erp-hana@RARELY", "FULL", "DISK")
			w.restart(0)
			w.follow(w.a, "erp")
			w.pass(time.Hour)
			w.a.addSaveset("erp-hana")
			w.restart(0)

			refusal := w.try(&command.MoveClients{Request: assign(w.a, w.b)})
			w.expectText(refusal, "task erp-hana has backups that no event explains")
		}
	}

	liveEach(t, map[string]func(*world){"weekly": withWeeklyEvent(true), "disabled": withWeeklyEvent(false)})
}

func TestWrongEventDoesNotStay(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.b.lack(api.Lack{Paths: []string{"backupevents/create"}, Ignore: []string{"fdiType"}})
		w.move(assign(w.a, w.b))
		w.expectStatus(sesamclient.Failed, "other values for fdiType")

		w.b.lack()
		notes := w.move(assign(w.a, w.b))
		w.expect(!strings.Contains(strings.Join(notes, "\n"), "further event"), "an event has stayed: %q", notes)
		w.expectMoved(w.b)
	})
}

func TestDisablingAppliesToAnUnreadChange(t *testing.T) {
	live(t, setting{}, func(w *world) {
		rosa, _ := w.state.Now().Users.Find("rosa")
		disable := &command.UpdateUser{ID: rosa.ID, Enabled: new(false)}
		isAwaited := func() bool { return w.state.Now().PairingOn("A", fsm.ServerUser, rosa.ID).AwaitedRead != 0 }

		w.run(&command.UpdateServer{ID: "A", Policy: new(fsm.ReportDrift)})
		w.run(disable)
		w.notice()

		w.a.set("users", "rosa", "enabled", true)
		w.run(disable)
		w.expect(isAwaited(), "the last report counts as evidence")
		w.notice()
		w.expect(!isAwaited() && !w.a.named("users", "rosa").Bool("enabled"), "the account still works")

		// The order ends with the read, so a later change is left to a person again.
		w.run(disable)
		w.notice()
		w.a.set("users", "rosa", "enabled", true)
		w.notice()
		w.expect(w.a.named("users", "rosa").Bool("enabled"), "a later change was undone under the policy report")
	})
}

// addDailyTask adds a task that has succeeded on each of the last four days.
func (s *server) addDailyTask(name string) {
	s.addTask(name)
	for days := range 4 {
		at := time.Now().Add(-time.Duration(days)*fsm.Day - time.Hour).UnixMilli()
		s.add("backups", body{"task": name, "startTime": at, "dataSize": savesetBytes})
	}
}
