package api_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// converse sends a request for each line "METHOD PATH BODY → STATUS TEXT", and looks for the text in the answer.
// Servers accept each change, but their lists stay as they are. It needs a bubble.
func converse(t *testing.T, env *resttest.Env, script string, headers ...string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(script)) {
		request, answer, _ := strings.Cut(strings.TrimSpace(line), " → ")
		status, text, _ := strings.Cut(answer, " ")
		q, before := append(strings.SplitN(request, " ", 3), ""), env.Current()

		go func() {
			rec := env.Ask(t, q[0], "/v1/"+q[1], q[2], headers...)
			if strconv.Itoa(rec.Code) != status || !strings.Contains(rec.Body.String(), text) {
				t.Errorf("%s: got %d %s, want %s", request, rec.Code, rec.Body, answer)
			}
			if rec.Code >= 400 && clientsIndex(env.Current()) != clientsIndex(before) {
				t.Errorf("%s: got a change, want none after a refusal", request)
			}
		}()

		synctest.Wait()
		env.FinishServerJobs(t, "")
		synctest.Wait()
	}
}

// clientsIndex returns the index of the last change that concerns the clients of servers.
func clientsIndex(v *fsm.View) uint64 {
	return max(v.Jobs.LastIndex(), v.ClientMoves.LastIndex(), v.KeptClients.LastIndex(), v.Servers.LastIndex())
}

func inBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

var serverClientScripts = map[string]string{
	"a retired client that only carries a list": `
		POST clients {"name":"erp"} → 201 erp
		GET protection?origin=cluster&status=unprotected → 200 No task backs it up
		PATCH clients/erp {"retired":true} → 200 erp
		GET protection?origin=cluster&status=retired → 200 has no backups`,
	"fields without a counterpart": `
		POST clients {"name":"pc","server":"old","copies":2} → 422 no counterpart
		POST clients {"name":"pc","location":"MUC"} → 422 needs a SEP sesam server
		PATCH clients/erp {"name":"other"} → 422 no counterpart
		PATCH clients/erp {"enabled":false,"retired":true} → 422 changes only bcm
		PATCH clients/c1 {"enabled":false} → 422 only for
		PATCH clients/c1 {"location":"MUC"} → 422 only for
		POST tasks {"name":"x","client":"erp","source":{"command":["date"]}} → 422 source.command
		POST tasks {"name":"x","client":"erp","source":{"paths":["/"]},"retention":{"last":1}} → 422 no counterpart
		POST tasks {"name":"x","client":"c1","source":{"paths":["/"]},"pool":"WEEK"} → 422 needs a client of
		PATCH tasks/erp-all {"enabled":false,"priority":2} → 422 no counterpart
		PATCH tasks/files {"pool":"WEEK"} → 422 only for`,
	"bad values": `
		POST clients {"name":"pc","server":"backup-1"} → 422 backup-1
		POST clients {"name":"ERP","server":"old"} → 409 in use on old
		POST clients {"name":"pc","server":"old","location":"local"} → 422 spells it LOCAL
		POST tasks {"name":"x","client":"erp","source":{"paths":["/"]},"schedule":"NIGHT"} → 422 WEEK (7 days)
		PATCH tasks/erp-all {"source":{"paths":["/a,b"]}} → 422 have no commas
		PATCH tasks/erp-all {"schedule":"nightly"} → 422 has no schedule
		DELETE clients/erp → 409 remove them first
		POST moves {"to":"new"} → 422 name either
		POST moves {"client":"c1","to":"new"} → 404 only their clients
		POST moves {"client":"erp","to":"old"} → 409 on old already
		POST moves {"client":"erp","to":"new","pools":{"MONTH":"TAPE"}} → 422 new has no media pool
		POST moves {"client":"erp","to":"new","pools":{"TAPE":"MONTH"}} → 422 old has no media pool`,
	"ambiguous names": `
		PATCH clients/twin {"enabled":false} → 409 new/twin
		DELETE tasks/twin-all → 409 new/twin-all
		POST tasks {"name":"x","client":"twin","source":{"paths":["/"]}} → 409 new/twin
		POST backups {"task":"twin-all"} → 409 new/twin-all
		POST moves {"client":"twin","to":"new"} → 409 in other use
		POST moves {"client":"old/twin","to":"new"} → 409 in other use
		PATCH tasks/` + fsm.RemoteObjectID("id-old", fsm.ServerTask, "twin-all") + ` {"enabled":true} → 200 "old"
		POST clients {"name":"erp"} → 201
		DELETE clients/erp → 204
		GET jobs?kind=change → 200 "total":1`,
	"a standalone server": `
		PATCH nodes/old {"cluster_mode":"standalone"} → 200
		POST clients {"name":"pc","server":"old"} → 409 is standalone
		PATCH tasks/erp-all {"enabled":false} → 409 is standalone
		DELETE tasks/erp-all → 409 is standalone
		POST moves {"client":"erp","to":"new"} → 409 is standalone
		POST moves {"from":"new","to":"old"} → 409 is standalone
		PATCH tasks/erp-all {"max_age":"48h"} → 200
		PATCH clients/erp {"retired":true} → 200`,
	"files and batches": `
		POST config/apply {"yaml":"tasks: [{name: x, client: erp, source: {paths: [/a]}}]"} → 422 erp
		POST config/apply {"yaml":"tasks: [{name: x, client: old/erp, source: {paths: [/a]}}]"} → 422
		POST config/apply {"yaml":"clients: [{name: pc, server: old}]"} → 200
		PATCH tasks {"items":[{"task":"old/erp-all","change":{"enabled":false}}]} → 422
		POST config/apply {"yaml":"clients: [{name: erp}]"} → 200
		POST config/apply {"yaml":"tasks: [{name: erp-all, client: erp, source: {paths: [/a]}}]"} → 200
		GET jobs?kind=change → 200 "total":0`,
	"the audit trail": `
		PATCH tasks/erp-all {"source":{"paths":["/data"]}} → 200
		GET events?action=server.edit&q=old/erp-all → 200 source: /data
		POST moves {"from":"old","to":"new","dry_run":true} → 200 in other use
		GET events?action=client.move → 200 "total":0
		POST moves {"from":"old","to":"new"} → 200
		GET events?action=client.move → 200 1 client to new
		GET events?action=client.move → 200 old/erp
		GET nodes/old → 200 draining`,
}

func withTwoServers(t *testing.T, env *resttest.Env) *resttest.Env {
	env.ManageServer(t, "old", "erp", "twin")
	env.ManageServer(t, "new", "twin")
	return env
}

func TestServerClients(t *testing.T) {
	for name, script := range serverClientScripts {
		inBubble(t, name, func(t *testing.T) { converse(t, withTwoServers(t, resttest.Golden(t)), script) })
	}
}

func TestServerClientsNeedRights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMatrix(t)
		withTwoServers(t, m.Env)
		const noAnswer = 504 // the job is queued, but no server takes it

		for _, c := range []struct {
			status             int
			method, path, body string
			further            []fsm.Right
		}{
			{200, "POST", "moves", `{"client":"erp","to":"new"}`, []fsm.Right{fsm.BackupsRun, fsm.GroupsWrite}},
			{200, "POST", "moves", `{"from":"old","to":"new","dry_run":true}`, []fsm.Right{fsm.GroupsWrite}},
			{noAnswer, "PATCH", "clients/erp", `{"location":"MUC"}`, []fsm.Right{fsm.GroupsWrite}},
			{noAnswer, "POST", "clients", `{"name":"pc","server":"old"}`, nil},
			{noAnswer, "DELETE", "tasks/erp-all", "", nil},
		} {
			q := goldenRequest{"", c.method, "/v1/" + c.path, c.body}
			if got := m.check(t, q, append(c.further, fsm.DataWrite)); got != c.status {
				t.Errorf("%v: got %d, want %d", q, got, c.status)
			}
		}
	})
}

func TestShorterPoolNeedsApproval(t *testing.T) {
	for request, list := range map[string]string{
		`PATCH tasks/erp-all {"pool":"WEEK"}`:                             "jobs?kind=change",
		`POST moves {"client":"erp","to":"new","pools":{"MONTH":"WEEK"}}`: "moves",
		`POST moves {"from":"old","to":"new","pools":{"MONTH":"WEEK"}}`:   "moves",
	} {
		inBubble(t, list, func(t *testing.T) {
			env := withTwoServers(t, resttest.Golden(t))
			root := "Bearer " + env.SpeaksFor(t, "u-root")
			converse(t, env, request+" → 202 shortens the retention\nGET "+list+` → 200 "total":0`)

			grant := "POST approvals/" + fsm.Without(idsIn(env.Current().Approvals), []string{"a1", "a2"})[0] + "/grant"
			converse(t, env, grant+" → 200\nGET "+list+` → 200 "total":1`, "Authorization", root)
		})
	}
}

func TestAssignOnlyRoutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := withTwoServers(t, resttest.Golden(t))
		for _, c := range []struct{ client, server, says, want string }{
			{"twin", "old", `"server":"old"`, "[id-old]"},
			{"twin", "new", `"server":"new"`, "[id-new]"},
			{"twin", "", "", "[id-new id-old]"},
			{"erp", "new", "new has no client erp", "[id-new]"},
			{"erp", "", `"server":"old"`, "[id-old]"},
		} {
			converse(t, env, fmt.Sprintf(`PUT assignments/%s {"server":%q} → 200 %s`, c.client, c.server, c.says))
			var got []string
			for _, s := range placement.ResponsibleServers(env.Current(), c.client) {
				got = append(got, s.ID)
			}

			if fmt.Sprint(got) != c.want {
				t.Errorf("%s assigned to %q: got the route %v, want %s", c.client, c.server, got, c.want)
			}
		}

		converse(t, env, `GET moves → 200 "total":0
			GET jobs?kind=change → 200 "total":0`)
	})
}
