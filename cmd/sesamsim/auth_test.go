package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const goodLogin = `{"username":"Administrator","secret":"sesam","type":"CLASSIC"}`

func TestLoginShapes(t *testing.T) {
	for release, shape := range map[string]func(any) string{
		"5.1": func(v any) string {
			s, _ := v.(string)
			return s
		},
		"5.2": func(v any) string {
			m, _ := v.(map[string]any)
			s, _ := m["sessionId"].(string)
			return s
		},
	} {
		t.Run(release, func(t *testing.T) {
			env := newTestEnv(t, "--release="+release)
			for _, kind := range []string{"CLASSIC", "DEFAULT", "WEB"} {
				id := shape(env.as(nil).post("auth/login", strings.Replace(goodLogin, "CLASSIC", kind, 1)).json())
				if len(id) < 16 {
					t.Fatalf("no session: %q", id)
				}
				env.as(header("x-sep-session", id)).get("clients").wantColumn("id", `[0]`)
			}

			full := env.get("server/info").object()["release"].(string)
			if !strings.HasPrefix(full, release+".") {
				t.Errorf("release %s", full)
			}
		})
	}
}

func TestSessions(t *testing.T) {
	env := newTestEnv(t)
	first, second := env.session(t), env.session(t)
	env.as(first).get("auth/logout").wantJSON("null")
	env.as(first).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	env.as(first).get("auth/logout").wantJSON("null")
	env.clock.advance(29 * time.Minute)
	env.as(second).get("clients").wantColumn("id", `[0]`)
	env.clock.advance(29 * time.Minute) // the session is alive because it was used in between
	env.as(second).get("clients").wantColumn("id", `[0]`)
	env.clock.advance(31 * time.Minute)
	env.as(second).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")

	// An expired session together with valid credentials is accepted.
	env.do("GET", "clients", "", header(sessionHeader, "dead")).wantColumn("id", `[0]`)
	env.as(nil).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
}

// session logs in as the superuser.
func (env *testEnv) session(t *testing.T) func(*http.Request) {
	t.Helper()
	id, _ := env.as(nil).post("auth/login", goodLogin).object()["sessionId"].(string)
	if id == "" {
		t.Fatal("no session")
	}

	return header(sessionHeader, id)
}

func TestOldLogin(t *testing.T) {
	env := newTestEnv(t)
	for _, body := range []string{`["Administrator","sesam"]`, `[["Administrator","sesam"]]`} {
		a := env.as(nil).post(v1+"server/login", body)
		switch {
		case a.status != http.StatusOK:
			t.Fatalf("a.status = %v, want %v", a.status, http.StatusOK)
		case strings.ContainsAny(a.text, `"{ `):
			t.Fatal("strings.ContainsAny(a.text, `{ `) = true, want false")
		case !strings.HasPrefix(a.header.Get("Content-Type"), "text/plain"):
			t.Fatalf("Content-Type = %q, want it to begin with text/plain", a.header.Get("Content-Type"))
		}

		env.as(header(sessionHeader, a.text)).get("clients").wantColumn("id", `[0]`)
		env.as(header(sessionHeader, `"`+a.text+`"`)).get(v1 + "server/getInfo").wantMembers(`{"restPort":11401}`)
	}

	env.as(nil).post(v1+"server/login", `["Administrator","x"]`).
		wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	env.as(nil).post(v1+"server/login", `["Administrator"]`).wantError(http.StatusBadRequest,
		"CLIENT_ERROR_BAD_REQUEST")
}

func TestWrongCredentials(t *testing.T) {
	env := newTestEnv(t)
	for _, body := range []string{
		`{"username":"Administrator","secret":"x"}`,
		`{"username":"nobody","secret":"sesam"}`,
		`{"username":"","secret":""}`,
	} {
		env.as(nil).post("auth/login", body).wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	}

	env.as(basic("Administrator", "x")).get(v1+"roles").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	env.as(basic("Administrator", "")).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")

	// A user without a password can't log in with an empty one.
	env.post("users/create", `{"name":"bare","groups":["ADMIN"]}`)
	env.as(basic("bare", "")).get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
}

func TestAccountLock(t *testing.T) {
	env := newTestEnv(t, "--lock-after=3")
	env.post("users/create", `{"name":"ada","password":"right","groups":["ADMIN"]}`)
	ada := env.as(basic("ada", "right"))
	wrong := env.as(basic("ada", "wrong"))
	session := env.as(nil).post("auth/login", `{"username":"ada","secret":"right"}`).object()["sessionId"].(string)

	for range 2 {
		wrong.get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	}

	ada.get("clients").wantColumn("id", `[0]`) // resets the count
	for range 3 {
		wrong.get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	}

	ada.get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	env.as(header(sessionHeader, session)).get("clients").wantError(http.StatusUnauthorized,
		"CLIENT_ERROR_UNAUTHORIZED")
	env.post(controlPath+"users/unlock", `{"user":"ada"}`).wantJSON(`{"locked":false}`)
	ada.get("clients").wantColumn("id", `[0]`)
	env.post(controlPath+"users/lock", `{"user":"ada"}`).wantJSON(`{"locked":true}`)
	ada.get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	password, _ := env.post("users/ada/resetPassword", "").json().(string)
	env.as(basic("ada", password)).get("clients").wantColumn("id", `[0]`)
	env.post(controlPath+"users/lock", `{"user":"nobody"}`).wantError(http.StatusNotFound, "object.not.found.id")
}

func TestUsers(t *testing.T) {
	env := newTestEnv(t)
	u := env.post("users/create",
		`{"name":"ada","password":"one","groups":["ADMIN",{"id":4},2,{"name":"ADMIN"}]}`).object()
	for _, never := range []string{"password", "hash", "locked", "made"} {
		if _, there := u[never]; there {
			t.Errorf("%s is in the response", never)
		}
	}

	env.get("users/2").wantMembers(`{"enabled":true,"groups":[{"id":1,"name":"ADMIN"},{"id":4,` +
		`"name":"BACKUP"},{"id":2,"name":"OPERATOR"}]}`)
	ada := env.as(basic("ada", "one"))
	ada.get("clients").wantColumn("id", `[0]`)
	ada.post("users/update", `{"id":2,"groups":["SUPERUSER"]}`).
		wantError(http.StatusForbidden, "CLIENT_ERROR_FORBIDDEN")
	env.post("users/update", `{"id":2,"password":"two"}`)
	ada.get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	ada = env.as(basic("ada", "two"))
	ada.get("clients").wantColumn("id", `[0]`)
	env.post("users/update", `{"name":"ada","enabled":false}`)
	ada.get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	env.post("users/update", `{"name":"ada","enabled":true,"password":null}`)
	session := env.as(nil).post("auth/login", `{"username":"ada","secret":"two"}`).object()["sessionId"].(string)
	reset := env.post("users/2/resetPassword", `{}`).json().(string)
	env.as(basic("ada", reset)).get("clients").wantColumn("id", `[0]`)
	env.post("users/delete", "2").wantJSON("2")

	// The next user gets the same id but must not get the old session.
	env.clock.advance(time.Second)
	env.post("users/create", `{"name":"bob","password":"b","groups":["SUPERUSER"]}`).wantMembers(`{"id":2}`)
	env.as(header(sessionHeader, session)).get("clients").wantError(http.StatusUnauthorized,
		"CLIENT_ERROR_UNAUTHORIZED")
	env.post("users/9/resetPassword", "").wantError(http.StatusNotFound, "object.not.found.id")

	for _, c := range [][2]string{
		{"delete", "1"},
		{"update", `{"id":1,"enabled":false}`},
		{"update", `{"id":1,"name":"x"}`},
	} {
		a := env.post("users/"+c[0], c[1])
		a.wantError(http.StatusMethodNotAllowed, "CLIENT_ERROR_METHOD_NOT_ALLOWED")
		if !strings.Contains(a.text, `"type":"NOT_EDITABLE"`) {
			t.Error(a.text)
		}
	}
}

func TestWithoutUsers(t *testing.T) {
	env := newTestEnv(t, "--users=false", "--cluster-mode=false")
	for _, p := range []string{"users", "users/1", "/bcm-ext/v1/cluster-mode"} {
		env.get(p).wantError(http.StatusNotFound, "CLIENT_ERROR_NOT_FOUND")
	}

	env.post("users/create", `{"name":"a"}`).wantError(http.StatusNotFound, "CLIENT_ERROR_NOT_FOUND")
	env.get("clients").wantColumn("id", `[0]`)
}

func TestPasswordPolicy(t *testing.T) {
	env := newTestEnv(t, "--password-policy=complex")
	for _, p := range []string{"short1A", "alllower1", "ALLUPPER1", "NoDigitsHere"} {
		env.post("users/create", fmt.Sprintf(`{"name":"ada","password":%q}`, p)).
			wantError(http.StatusBadRequest, "password.policy")
	}

	env.post("users/create", `{"name":"ada","password":"Good-Enough-1"}`).wantMembers(`{"id":2}`)
	env.post("users/update", `{"id":2,"password":"bad","usercomment":"x"}`).
		wantError(http.StatusBadRequest, "password.policy")
	env.get("users/2").wantMembers(`{"usercomment":null}`)
}

func TestLocalAccess(t *testing.T) {
	env := newTestEnv(t, "--local-full-access")
	env.as(nil).get("users").wantColumn("id", `[1]`)
	dir := t.TempDir()
	err := os.WriteFile(filepath.Join(dir, "sm.ini"), []byte("; settings\n[UI]\nlocalFullAccess = true\n"), 0o600)
	if err != nil {
		t.Fatal(err)
	}

	newTestEnv(t, "--ini-dir="+dir).as(nil).post("externalgroups/find", "{}").wantColumn("id", `[]`)
}

// TestDirectory checks that a directory user needs a matching external group to log in.
func TestDirectory(t *testing.T) {
	path := filepath.Join(t.TempDir(), "profile.json")
	profile := `{"roles":[{"id":4,"name":"Custom"}],"directories":[{"credential":"ldap",
	  "users":[{"name":"eve","password":"e","groups":["cn=ops"]},
	    {"name":"Administrator","password":"other","groups":["cn=ops"]}]}]}`
	if err := os.WriteFile(path, []byte(profile), 0o600); err != nil {
		t.Fatal(err)
	}

	env := newTestEnv(t, "--profile="+path)
	eve := env.as(basic("eve", "e"))
	none := func() {
		t.Helper()
		eve.get("clients").wantError(http.StatusUnauthorized, "CLIENT_ERROR_UNAUTHORIZED")
	}

	none()
	env.post("credentials/create", `{"name":"ldap","type":"LDAP"}`)
	none()
	env.post("externalgroups/create", `{"externalId":"cn=ops"}`)
	none()
	env.post("externalgroups/1/groups", `[["OPERATOR"]]`)
	eve.get("clients").wantColumn("id", `[0]`)
	eve.post("clients/create", `{"name":"a"}`).wantError(http.StatusForbidden, "CLIENT_ERROR_FORBIDDEN")
	env.as(basic("Administrator", "other")).get("clients").wantError(http.StatusUnauthorized,
		"CLIENT_ERROR_UNAUTHORIZED")
	env.post("credentials/update", `{"id":1,"enabled":false}`)
	none()
	env.get(v1+"roles").wantColumn("name", `["Custom"]`)
}
