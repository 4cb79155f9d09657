package api

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestDisableGroup(t *testing.T) {
	w := newOutsiders(t)
	olga := []string{"Authorization", w.outsiders["olga"]}
	w.want(t, 200, "GET", "/v1/tasks", "", olga...)

	if g := w.want(t, 200, "PATCH", "/v1/groups/Operators", `{"enabled":false}`); g["enabled"] != false {
		t.Errorf("got %v, want a disabled group", g)
	}

	w.want(t, 403, "GET", "/v1/tasks", "", olga...)
	w.want(t, 200, "GET", "/v1/me", "", olga...)
	w.want(t, 409, "PATCH", "/v1/groups/Superusers", `{"enabled":false}`)
	w.want(t, 201, "POST", "/v1/groups", `{"name":"later","enabled":false}`)

	if list := w.want(t, 200, "GET", "/v1/groups?enabled=false", ""); list["total"] != 2.0 {
		t.Errorf("got %v, want the two disabled groups", list)
	}

	x := w.want(t, 200, "GET", "/v1/access/explain?user=olga&right=data:read", "")
	if want := "olga lacks the right data:read; disabled groups would give it: Operators"; x["text"] != want {
		t.Errorf("got %q, want %q", x["text"], want)
	}

	w.want(t, 200, "PATCH", "/v1/groups/Operators", `{"enabled":true}`)
	w.want(t, 200, "GET", "/v1/tasks", "", olga...)
}

func TestDisabledGroupOnAccessList(t *testing.T) {
	w := newHiddenEnv(t)
	bert := []string{"Authorization", w.outsiders["bert"]}
	eve := []string{"Authorization", w.outsiders["eve"]}
	w.want(t, 200, "PATCH", "/v1/users/bert", `{"groups":["Backup users","Insiders"]}`)
	w.want(t, 200, "GET", "/v1/clients/hush-client", "", bert...)

	w.want(t, 200, "PATCH", "/v1/groups/Insiders", `{"enabled":false}`)
	if list := fmt.Sprint(w.want(t, 200, "GET", "/v1/clients", "", bert...)); strings.Contains(list, hush) {
		t.Errorf("a member of the disabled group sees hidden clients: %s", list)
	}

	x := w.want(t, 200, "GET", "/v1/access/explain?user=bert&right=data:read&object=clients/hush-client", "")
	if got := fmt.Sprint(x["allowed"], x["disabled"]); got != "false [Insiders]" {
		t.Errorf("got %v, want a refusal that names Insiders", x)
	}

	// Each of these would give eve access once the group is enabled.
	w.want(t, 403, "PATCH", "/v1/groups/Insiders", `{"enabled":true}`, eve...)
	w.want(t, 403, "PATCH", "/v1/users/bert", `{"password":"a long enough passphrase"}`, eve...)
	w.want(t, 403, "PATCH", "/v1/users/eve", `{"groups":["Nearly all","Insiders"]}`, eve...)
}

func TestProxyRefusesAccountOfDisabledGroup(t *testing.T) {
	w, _ := newSesamEnv(t, func(rw http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(rw, "[]") })
	w.Must(t, "node:m1", &command.ReportNode{ID: "m1", Version: "test", Understands: fsm.Version})
	w.Must(t, "plan:members", &fsm.RaiseVersion{To: fsm.Version})
	w.Must(t, "system:test", &command.CreateUser{
		ID:       "low",
		Name:     "low",
		Groups:   []string{fsm.BackupUsers, fsm.Auditors},
		Password: adminHash(),
	})

	w.want(t, 200, "PATCH", "/v1/nodes/sesam-1",
		`{"accounts":[{"group":"Backup users","user":"starter","password":"pass"}]}`)
	low := "Bearer " + w.speaksFor(t, "low")

	for _, c := range []struct {
		change string
		want   int
	}{
		{change: `{"enabled":false}`, want: 403},
		{change: `{"enabled":true}`, want: 200},
	} {
		w.want(t, 200, "PATCH", "/v1/groups/backup-users", c.change)
		rec := w.ask(t, "GET", "/v1/nodes/sesam-1/proxy/sep/api/v2/clients", "", "Authorization", low)
		if rec.Code != c.want {
			t.Errorf("after %s: got %d %s, want %d", c.change, rec.Code, rec.Body, c.want)
		}
	}
}
