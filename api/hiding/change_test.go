package hiding_test

import (
	"strings"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestWaysRoundAccessListsAreRefused(t *testing.T) {
	const password = `"password":"correct horse battery"`

	env := resttest.WithHiddenObjects(t)
	for _, c := range []struct{ request, body, want string }{
		{"PATCH /v1/nodes/hush-node-1", `{"mode":"maintenance"}`, "not on the access list"},
		{"DELETE /v1/nodes/hush-node-1?force", "", "not on the access list"},
		{"POST /v1/certificates/h-agent-certificate/revoke", "", "not on the access list"},
		{"DELETE /v1/join-tokens/h-token", "", "not on the access list"},
		{"DELETE /v1/nodes/storage-1?force", "", "drain it first"},
		{"PATCH /v1/tasks/files", `{"schedule":"hush-schedule"}`, "list of schedules/hush-schedule"},
		{"PATCH /v1/users/lena", "{" + password + "}", "may not set the password of user lena"},
		{"POST /v1/api-tokens", `{"user":"lena"}`, "may not create a token for user lena"},
		{"PATCH /v1/users/eve", `{"groups":["Nearly all","Insiders"]}`, "may not add members to group Insiders"},
		{"POST /v1/users", `{"name":"mole","groups":["Insiders"],` + password + "}", "may not add members"},
		{"GET /v1/clients/hush-client", "", "list of clients/hush-client"},
		{"GET /v1/tasks/hush-task-h-client", "", "list of a hidden client"},
		{"GET /v1/repositories/open/snapshots", "", "list of a hidden client"},
	} {
		method, path, _ := strings.Cut(c.request, " ")

		rec := env.Ask(t, method, path, c.body, "Authorization", env.Outsiders["eve"])
		if rec.Code != 403 || !strings.Contains(rec.Body.String(), c.want) {
			t.Errorf("%s: got %d %s, want 403 with %q", c.request, rec.Code, rec.Body, c.want)
		}
	}
}

func TestAccessListsLeaveOtherWorkAlone(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	eve := env.Outsiders["eve"]
	lena := "Bearer " + env.SpeaksFor(t, "u-lena")
	env.Must(t, "user:admin", &command.CreateTask{
		ID:       "scheduled",
		Name:     "scheduled",
		Client:   "c1",
		Source:   fsm.Source{Paths: []string{"/srv"}},
		Schedule: "h-schedule",
	})

	for _, c := range []struct {
		as, request, body string
		status            int
		want              string
	}{
		{lena, "GET /v1/nodes", "", 200, "hush-node-1"},
		{lena, "GET /v1/notifications", "", 200, "hush-"},
		{lena, "GET /v1/approvals", "", 200, "has data of repository hush-client"},
		{lena, "PATCH /v1/nodes/hush-node-1", `{"mode":"maintenance"}`, 200, "maintenance"},
		{eve, "GET /v1/notifications", "", 200, "manager-1"},
		{eve, "GET /v1/events?action=node.join", "", 200, "storage-1"},
		{eve, "GET /v1/join-tokens", "", 200, "join-n1"},
		{eve, "GET /v1/repositories/c1/snapshots/snap-1/files", "", 200, "a.txt"},
		{eve, "PATCH /v1/tasks/scheduled", `{"schedule":"hush-schedule"}`, 200, "hush-schedule"},
		{eve, "PATCH /v1/nodes/storage-1", `{"mode":"draining"}`, 200, "draining"},
		{eve, "DELETE /v1/nodes/storage-2?force", "", 204, ""},
		{eve, "PATCH /v1/users/lena", `{"full_name":"Lena"}`, 200, "Lena"},
		{eve, "POST /v1/api-tokens", `{"user":"olga"}`, 201, "olga"},
	} {
		method, path, _ := strings.Cut(c.request, " ")

		rec := env.Ask(t, method, path, c.body, "Authorization", c.as)
		if rec.Code != c.status || !strings.Contains(rec.Body.String(), c.want) {
			t.Errorf("%s: got %d %.300s, want %d with %q", c.request, rec.Code, rec.Body, c.status, c.want)
		}
	}
}

func TestRedactedMessages(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	env.Must(t, "user:admin", env.ClientWithRepository("a", "data"), env.ClientWithRepository("b", "Büro 2"))
	env.Hide(t, "clients", "a")
	env.Hide(t, "clients", "b")

	eve, _ := env.Current().Users.Named("eve")
	filter := (&rest.Call{View: env.Current(), User: eve}).Filter()

	for _, c := range []struct{ message, request, want string }{
		{"list of clients/data", "", "list of a hidden client"},
		{"repository data. It has data", "", "a hidden repository. It has data"},
		{"repositories/data and client Büro 2, too", "", "a hidden repository and a hidden client, too"},
		{"client data-1, client data.example.org", "", "client data-1, client data.example.org"},
		{"task data", "", "task data"},
		{"client data", `{"name":"Data"}`, "client data"},
		{"client data", `{"name":"database"}`, "a hidden client"},
	} {
		if got := filter.Redact(c.message, c.request); got != c.want {
			t.Errorf("%q for the request %q: got %q, want %q", c.message, c.request, got, c.want)
		}
	}
}

func TestAccountsGetNoGroupWithMoreAccess(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	env.AddServer(t, "va", "a")

	const servers = `[{"server":"a","groups":["Insiders"]}]`
	env.Want(t, 200, "PATCH", "/v1/users/olga", `{"servers":`+servers+`}`)

	for request, body := range map[string]string{
		"PATCH /v1/users/eve":  `{"accounts":` + servers + `}`,
		"PATCH /v1/users/olga": `{"password":"correct horse battery"}`,
		"POST /v1/users":       `{"name":"mole","password":"correct horse battery","servers":` + servers + `}`,
	} {
		method, path, _ := strings.Cut(request, " ")

		rec := env.Ask(t, method, path, body, "Authorization", env.Outsiders["eve"])
		if rec.Code != 403 || !strings.Contains(rec.Body.String(), "access list hides") {
			t.Errorf("%s: got %d %s, want a refusal because of a list", request, rec.Code, rec.Body)
		}
	}
}
