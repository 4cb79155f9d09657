package sesamapi_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestProxyUsesAccountOfGroup(t *testing.T) {
	env, c := resttest.WithServer(t, func(rw http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(rw, "[]") })
	env.Must(t, "system:test", &command.CreateUser{
		ID:       "low",
		Name:     "low",
		Groups:   []string{fsm.BackupUsers},
		Password: resttest.AdminHash(),
	})

	node := env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1",
		`{"accounts":[{"group":"Backup users","user":"starter","password":"pass"}]}`)
	said := fmt.Sprint(node)
	if !strings.Contains(said, "starter") || strings.Contains(said, "pass}") {
		t.Errorf("got %s, want %q in said and no %q in it", said, "starter", "pass}")
	}

	rec := env.Ask(t, "POST", "/v1/nodes/sesam-1/proxy/sep/api/v2/backups/start", "[]",
		"Authorization", "Bearer "+env.SpeaksFor(t, "low"))
	switch {
	case rec.Code != 200:
		t.Errorf("status %d, want 200: %s", rec.Code, rec.Body)
	case len(c.Accounts) != 1:
		t.Errorf("c.Accounts = %+v, want a length of 1", c.Accounts)
	case c.Accounts[0].Account != "starter":
		t.Errorf("c.Accounts[0].Account = %q, want starter", c.Accounts[0].Account)
	case c.Accounts[0].Password != "pass":
		t.Errorf("c.Accounts[0].Password = %q, want pass", c.Accounts[0].Password)
	}
}

// Groups with the same account must use the same password. Otherwise, each request would end
// the session of the other group.
func TestGroupsWithSameAccountSharePassword(t *testing.T) {
	env, c := resttest.WithServer(t, func(rw http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(rw, "[]") })
	for _, accounts := range []string{
		`{"group":"Backup users","user":"starter","password":"old"}`,
		`{"group":"Backup users","user":"starter"},{"group":"Restore users","user":"starter","password":"new"}`,
	} {
		env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"accounts":[`+accounts+`]}`)
	}

	for name, group := range map[string]string{"low": fsm.BackupUsers, "lower": fsm.RestoreUsers} {
		env.Must(t, "system:test", &command.CreateUser{
			ID:       name,
			Name:     name,
			Groups:   []string{group},
			Password: resttest.AdminHash(),
		})

		env.Ask(t, "GET", "/v1/nodes/sesam-1/proxy/sep/api/v2/clients", "", "Authorization",
			"Bearer "+env.SpeaksFor(t, name))
	}

	switch {
	case len(c.Accounts) != 2:
		t.Errorf("c.Accounts = %+v, want a length of 2", c.Accounts)
	case c.Accounts[0].Password != "new":
		t.Errorf("c.Accounts[0].Password = %q, want new", c.Accounts[0].Password)
	case c.Accounts[0].Password != c.Accounts[1].Password:
		t.Errorf("c.Accounts[0].Password = %q, want %q", c.Accounts[0].Password, c.Accounts[1].Password)
	case c.Accounts[0].Said != c.Accounts[1].Said:
		t.Errorf("c.Accounts[0].Said = %v, want %v", c.Accounts[0].Said, c.Accounts[1].Said)
	}
}

// Some old calls of the server change objects by GET. They need the same rights, audit events
// and cross-origin checks as other changes.
func TestChangesByGET(t *testing.T) {
	env, c := resttest.WithServer(t, func(rw http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(rw, "[]") })
	env.Must(t, "system:test", &command.CreateUser{
		ID:       "aud",
		Name:     "aud",
		Groups:   []string{fsm.Auditors},
		Password: resttest.AdminHash(),
	})

	reader := "Bearer " + env.SpeaksFor(t, "aud")
	cookie := rest.CookieName + "=" + env.Login(t, "admin", resttest.AdminPassword)
	recorded := 0.0
	for path, changes := range map[string]bool{
		"tasks/web-files/forceRemove":    true,
		"tasks/web-files/delete/":        true,
		"externalGroups/3/%64elete":      true,
		"roleRelations/3/delete;a=b%2Fc": true,
		"v2/backups/web/deleteTask":      true,
		"v2/backups/start?a=b":           true,
		"v2/auth/logout":                 true,
		"tasks":                          false,
		"v2/backups/tasks/delete-old":    false,
		"v2/backups/findTasks":           false,
		"server/getInfo":                 false,
		"v2/clients?next=/delete":        false,
	} {
		path = "/v1/nodes/sesam-1/proxy/sep/api/" + path
		if changes {
			recorded++
		}
		if rec := env.Ask(t, "GET", path, ""); rec.Code != 200 {
			t.Errorf("%s: got %d %s, want status 200", path, rec.Code, rec.Body)
		}
		if events := env.Want(t, 200, "GET", "/v1/events?action=server.call", ""); events["total"] != recorded {
			t.Fatalf("%s: %v audit events, want %v", path, events["total"], recorded)
		}

		asked := len(c.Accounts)
		if rec := env.Ask(t, "GET", path, "", "Authorization", reader); rec.Code != 403 {
			t.Errorf("%s for a user with read rights only: got %d, want 403", path, rec.Code)
		}
		rec := env.Ask(t, "GET", path, "", "Authorization", "", "Cookie", cookie, "Sec-Fetch-Site", "cross-site")
		if changes && (rec.Code != 403 || len(c.Accounts) != asked) {
			t.Errorf("%s from another origin: %d", path, rec.Code)
		}
	}
}
