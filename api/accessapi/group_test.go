package accessapi_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestDisableGroup(t *testing.T) {
	env := resttest.WithOutsiders(t)
	olga := []string{"Authorization", env.Outsiders["olga"]}
	env.Want(t, 200, "GET", "/v1/tasks", "", olga...)

	if g := env.Want(t, 200, "PATCH", "/v1/groups/Operators", `{"enabled":false}`); g["enabled"] != false {
		t.Errorf("got %v, want a disabled group", g)
	}

	env.Want(t, 403, "GET", "/v1/tasks", "", olga...)
	env.Want(t, 200, "GET", "/v1/me", "", olga...)
	env.Want(t, 409, "PATCH", "/v1/groups/Superusers", `{"enabled":false}`)
	env.Want(t, 201, "POST", "/v1/groups", `{"name":"later","enabled":false}`)

	if list := env.Want(t, 200, "GET", "/v1/groups?enabled=false", ""); list["total"] != 2.0 {
		t.Errorf("got %v, want the two disabled groups", list)
	}

	x := env.Want(t, 200, "GET", "/v1/access/explain?user=olga&right=data:read", "")
	if want := "olga lacks the right data:read; disabled groups would give it: Operators"; x["text"] != want {
		t.Errorf("got %q, want %q", x["text"], want)
	}

	env.Want(t, 200, "PATCH", "/v1/groups/Operators", `{"enabled":true}`)
	env.Want(t, 200, "GET", "/v1/tasks", "", olga...)
}

func TestDisabledGroupOnAccessList(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	bert := []string{"Authorization", env.Outsiders["bert"]}
	eve := []string{"Authorization", env.Outsiders["eve"]}
	env.Want(t, 200, "PATCH", "/v1/users/bert", `{"groups":["Backup users","Insiders"]}`)
	env.Want(t, 200, "GET", "/v1/clients/hush-client", "", bert...)

	env.Want(t, 200, "PATCH", "/v1/groups/Insiders", `{"enabled":false}`)
	if list := fmt.Sprint(env.Want(t, 200, "GET", "/v1/clients", "", bert...)); strings.Contains(list, resttest.Hush) {
		t.Errorf("a member of the disabled group sees hidden clients: %s", list)
	}

	x := env.Want(t, 200, "GET", "/v1/access/explain?user=bert&right=data:read&object=clients/hush-client", "")
	if got := fmt.Sprint(x["allowed"], x["disabled"]); got != "false [Insiders]" {
		t.Errorf("got %v, want a refusal that names Insiders", x)
	}

	// Each of these would give eve access once the group is enabled.
	env.Want(t, 403, "PATCH", "/v1/groups/Insiders", `{"enabled":true}`, eve...)
	env.Want(t, 403, "PATCH", "/v1/users/bert", `{"password":"a long enough passphrase"}`, eve...)
	env.Want(t, 403, "PATCH", "/v1/users/eve", `{"groups":["Nearly all","Insiders"]}`, eve...)
}

func TestProxyRefusesAccountOfDisabledGroup(t *testing.T) {
	env, _ := resttest.WithServer(t, func(rw http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(rw, "[]") })
	env.Must(t, "system:test", &command.CreateUser{
		ID:       "low",
		Name:     "low",
		Groups:   []string{fsm.BackupUsers, fsm.Auditors},
		Password: resttest.AdminHash(),
	})

	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1",
		`{"accounts":[{"group":"Backup users","user":"starter","password":"pass"}]}`)
	low := "Bearer " + env.SpeaksFor(t, "low")

	for _, c := range []struct {
		change string
		want   int
	}{
		{change: `{"enabled":false}`, want: 403},
		{change: `{"enabled":true}`, want: 200},
	} {
		env.Want(t, 200, "PATCH", "/v1/groups/backup-users", c.change)
		rec := env.Ask(t, "GET", "/v1/nodes/sesam-1/proxy/sep/api/v2/clients", "", "Authorization", low)
		if rec.Code != c.want {
			t.Errorf("after %s: got %d %s, want %d", c.change, rec.Code, rec.Body, c.want)
		}
	}
}
