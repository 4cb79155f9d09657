package moves_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamclient"
	"bcm/internal/test/sesamsim/api"
)

type edit = sesamclient.Edit

// edit changes a client or a task of A, and returns the status and the message of the job, or the refusal.
func (w *world) edit(do fsm.StepKind, name string, e edit) string {
	w.isEdit = true
	e.Do, e.Name = do, name
	if e.Kind = fsm.ServerClient; strings.Contains(name, "-") {
		e.Kind = fsm.ServerTask
	}

	id := fmt.Sprint("job-", w.index)
	if err := w.try(&command.EditRemote{ID: id, Server: "A", Edit: e}); err != nil {
		return err.Error()
	}

	w.rest()
	j, _ := w.state.Now().Jobs.Get(id)

	return fmt.Sprint(j.Status, ": ", j.Error)
}

func TestInterruptedEdits(t *testing.T) {
	for _, strict := range []string{"", "A"} {
		interrupt(t, setting{strict: strict}, []fault{lostAnswer, killedLeader}, func(w *world, _ fault, arm func()) {
			succeed := func(do fsm.StepKind, name string, e edit) {
				w.t.Helper()
				w.expectText(w.edit(do, name, e), string(fsm.Succeeded))
			}

			w.follow(w.a, "crm")
			arm()
			succeed(fsm.CreateStep, "crm", edit{Location: new("GERMANY/BER")})
			succeed(fsm.CreateStep, "crm-all", edit{
				Client:   "crm",
				Source:   new("/srv"),
				Schedule: new("NIGHT"),
				Pool:     new("DISK"),
			})
			succeed(fsm.ChangeStep, "crm-all", edit{Source: new("/data"), Schedule: new("WEEKEND")})
			w.expectSame("task", w.a.observe().tasks["crm-all"],
				"{crm /data [WEEKLY 17 FULL DISK] [Sat 17:00 FULL DISK]}")

			result := w.edit(fsm.ChangeStep, "crm-all", edit{Enabled: new(false)})
			w.expectRuns(w.a, "crm-all", strings.Contains(result, "disable crm-all on the server"))
			succeed(fsm.ChangeStep, "crm", edit{Location: new("GERMANY/MUC"), Enabled: new(false)})
			client := w.a.named("clients", "crm")
			w.expect(client["location"] == w.a.named("locations", "MUC")["id"] && !client.Bool("permit"), "%v", client)

			lists := w.a.Rows("acls")
			w.a.setList("tasks", "crm-all", "allow group RESTORE")
			w.a.setList("clients", "crm", "allow group RESTORE")
			succeed(fsm.RemoveStep, "crm-all", edit{})
			succeed(fsm.RemoveStep, "crm", edit{})
			w.expect(w.a.named("clients", "crm") == nil, "the client is still there")
			w.expectSame("lists", w.a.Rows("acls"), lists)
		})
	}
}

// The saveset is newer than bcm's last read, and the task's state doesn't show it.
func TestNothingWithSavesetsIsDeleted(t *testing.T) {
	for name, lack := range map[string]api.Lack{
		"whole":      {},
		"capped":     {Limit: 2},
		"empty":      {Form: "empty"},
		"html":       {Form: "html"},
		"forbidden":  {Status: http.StatusForbidden},
		"other keys": {Rename: map[string]string{"task": "job", "client": "host", "clientId": ""}},
	} {
		for _, strict := range []string{"", "A"} {
			t.Run(name+strict, func(t *testing.T) {
				live(t, setting{strict: strict}, func(w *world) {
					w.follow(w.a, "erp", "crm")
					w.a.addClient("crm", "LOCAL")
					w.a.addTask("erp-new")
					w.restart(0)

					lack.Paths = []string{"backups", "backups/find"}
					w.a.lack(lack)
					w.a.addSaveset("erp-new")
					w.a.set("tasks", "erp-new", "resultsSts", "NONE")
					w.expectText(w.edit(fsm.RemoveStep, "erp-new", edit{}), "savesets")

					w.a.addTask("crm-all")
					w.a.addSaveset("crm-all")
					w.expectText(w.edit(fsm.RemoveStep, "crm", edit{}), "savesets")
					w.expectText(w.edit(fsm.RemoveStep, "erp", edit{}), "savesets")
					w.expectRuns(w.a, "erp-db", strict != "")
				})
			})
		}
	}
}

func TestRemovedTaskStaysBehind(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.expectText(w.edit(fsm.RemoveStep, "erp-files", edit{}), "disabled instead")
		w.move(assign(w.a, w.b))
		w.expectStatus(sesamclient.Done, "")
		w.expect(w.b.named("tasks", "erp-files") == nil, "the removed task was copied")
	})
}

func TestLocationEndsNoDenial(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.expectText(w.edit(fsm.ChangeStep, "erp", edit{Location: new("FRANCE")}), "denies group ADMIN")
		w.expectText(w.edit(fsm.ChangeStep, "erp", edit{Location: new("GERMANY/BER")}), "succeeded")
	})
}

func TestBlockingEventStays(t *testing.T) {
	live(t, setting{}, func(w *world) {
		w.a.add("backupevents", body{"object": "erp-db", "scheduleName": "WEEKEND", "suppress": true, "priority": "9"})
		w.notice()
		before := len(w.a.Rows("backupevents"))
		w.expectText(w.edit(fsm.ChangeStep, "erp-db", edit{Schedule: new("")}), "succeeded")
		w.expectSame("removed events", before-len(w.a.Rows("backupevents")), 2)
	})
}
