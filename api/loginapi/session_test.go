package loginapi_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/loginapi"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestSession(t *testing.T) {
	env := resttest.Populated(t)
	rec := env.Ask(t, "POST", "/v1/login", resttest.LoginBody("ada", resttest.AdminPassword), "Authorization", "")
	cookies := rec.Result().Cookies()
	if len(cookies) != 1 || rec.Code != 200 {
		t.Fatalf("got %d %s, want len(cookies) 1 and status 200", rec.Code, rec.Body)
	}

	c := cookies[0]
	switch {
	case c.Name != rest.CookieName:
		t.Errorf("c.Name = %q, want %q", c.Name, rest.CookieName)
	case !c.Secure:
		t.Error("c.Secure = false, want true")
	case !c.HttpOnly:
		t.Error("c.HttpOnly = false, want true")
	case c.SameSite != http.SameSiteStrictMode:
		t.Errorf("c.SameSite = %v, want %v", c.SameSite, http.SameSiteStrictMode)
	case c.Path != "/":
		t.Errorf("c.Path = %q, want /", c.Path)
	case c.Domain != "":
		t.Errorf("c.Domain = %q, want none", c.Domain)
	}

	by := []string{"Authorization", "", "Cookie", c.Name + "=" + c.Value}
	me := env.Want(t, 200, "GET", "/v1/me", "", by...)
	if me["user"].(map[string]any)["name"] != "ada" || me["served_by"] != "manager-1" {
		t.Errorf("me: got %v, want me.user.(map[string]any).name ada and served_by manager-1", me)
	}

	got := env.Ask(t, "POST", "/v1/logout", "", by...)
	if got.Code != 204 || got.Result().Cookies()[0].MaxAge >= 0 {
		t.Errorf("logout: status %d, or the cookie was not deleted", got.Code)
	}

	env.Want(t, 401, "GET", "/v1/me", "", by...)
	if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/logout", "")); p.Code != fsm.Conflict {
		t.Errorf("logging out with an API token: got %+v, want Code %q", p, fsm.Conflict)
	}

	token := env.Login(t, "ada", resttest.AdminPassword)
	for lived := time.Duration(0); lived < loginapi.SessionLife-time.Minute; lived += 20 * time.Minute {
		env.Want(t, 200, "GET", "/v1/me", "", "Authorization", "Bearer "+token)
		env.Tick(20 * time.Minute)
	}

	env.Tick(time.Minute)
	env.Want(t, 401, "GET", "/v1/me", "", "Authorization", "Bearer "+token)
}

// The error for a failed login does not say whether the name or the password was wrong.
func TestWrongLogins(t *testing.T) {
	env := resttest.Populated(t)
	var details []string
	for _, c := range [][2]string{
		{"ada", "wrong"},
		{"nobody", "wrong"},
		{"bob", resttest.AdminPassword},
		{"ada", ""},
		{"", ""},
		{"u-ada", resttest.AdminPassword},
		{"ada", strings.Repeat("x", 5000)},
	} {
		rec := env.Ask(t, "POST", "/v1/login", resttest.LoginBody(c[0], c[1]), "Authorization", "")
		p := resttest.ProblemIn(t, rec)
		if p.Status != 401 || len(rec.Result().Cookies()) > 0 {
			t.Errorf("%v: got %d, want status 401 and no rec.Result().Cookies()", c, p.Status)
		} else {
			details = append(details, p.Detail)
		}
	}

	for _, d := range details {
		if d != details[0] {
			t.Errorf("the error messages differ: %q and %q", d, details[0])
		}
	}
}

// Pages of other origins can't use the session cookie to change anything.
func TestCrossOrigin(t *testing.T) {
	env := resttest.Populated(t)
	cookie := rest.CookieName + "=" + env.Login(t, "admin", resttest.AdminPassword)
	for _, c := range []struct {
		name, header, value string
		status              int
	}{
		{"same origin", "Sec-Fetch-Site", "same-origin", 201},
		{"another site", "Sec-Fetch-Site", "cross-site", 403},
		{"a sister site", "Sec-Fetch-Site", "same-site", 403},
		{"another origin", "Origin", "https://evil.example", 403},
	} {
		rec := env.Ask(t, "POST", "/v1/clients", `{"name":"`+c.name+`"}`, "Authorization", "",
			"Cookie", cookie, c.header, c.value)
		if rec.Code != c.status {
			t.Errorf("%s: got %d %s, want status %v", c.name, rec.Code, rec.Body, c.status)
		}
	}
}

func TestChangingTheOwnPassword(t *testing.T) {
	env := resttest.Populated(t)
	mine := env.Login(t, "ada", resttest.AdminPassword)
	other := env.Login(t, "ada", resttest.AdminPassword)
	by := []string{"Authorization", "Bearer " + mine}
	change := func(old, password string) string {
		return `{"old_password":"` + old + `","new_password":"` + password + `"}`
	}
	env.Want(t, 422, "POST", "/v1/me/password", change("wrong", "correct horse battery"), by...)
	env.Want(t, 422, "POST", "/v1/me/password", change(resttest.AdminPassword, "short"), by...)
	env.Want(t, 204, "POST", "/v1/me/password", change(resttest.AdminPassword, "correct horse battery"), by...)
	env.Want(t, 200, "GET", "/v1/me", "", by...)
	env.Want(t, 401, "GET", "/v1/me", "", "Authorization", "Bearer "+other)
	env.Want(t, 401, "POST", "/v1/login", resttest.LoginBody("ada", resttest.AdminPassword))
	env.Login(t, "ada", "correct horse battery")
}

// Changes that remove rights from a user apply to open sessions immediately.
func TestLostRightsApplyImmediately(t *testing.T) {
	for name, change := range map[string]fsm.Command{
		"disabled":         &command.UpdateUser{ID: "u-ada", Enabled: new(bool)},
		"removed":          &command.RemoveUser{ID: "u-ada"},
		"without a group":  &command.UpdateUser{ID: "u-ada", Groups: &[]string{}},
		"another password": &command.UpdateUser{ID: "u-ada", Password: new(string)},
	} {
		env := resttest.Populated(t)
		token := env.Login(t, "ada", resttest.AdminPassword)
		env.Want(t, 200, "GET", "/v1/nodes", "", "Authorization", "Bearer "+token)
		env.Must(t, "user:admin", change)

		rec := env.Ask(t, "GET", "/v1/nodes", "", "Authorization", "Bearer "+token)
		if rec.Code != 401 && rec.Code != 403 {
			t.Errorf("%s: %d", name, rec.Code)
		}
	}
}

// The API enforces ranks: users can't grant more rights than they have.
func TestRanks(t *testing.T) {
	env := resttest.Populated(t)
	env.Must(t, "user:admin", &command.CreateUser{
		ID:       "u-deputy",
		Name:     "deputy",
		Groups:   []string{fsm.Administrators},
		Password: resttest.AdminHash(),
	})

	by := []string{"Authorization", "Bearer " + env.SpeaksFor(t, "u-deputy")}
	for path, body := range map[string]string{
		"/v1/users/ada":    `{"groups":["Superusers"]}`,
		"/v1/users/deputy": `{"groups":["Superusers"]}`,
		"/v1/users/admin":  `{"password":"correct horse battery"}`,
	} {
		p := resttest.ProblemIn(t, env.Ask(t, "PATCH", path, body, by...))
		if p.Status != 403 || p.Code != fsm.Denied {
			t.Errorf("%s %s: got %+v, want status 403 and Code %q", path, body, p, fsm.Denied)
		}
	}

	env.Want(t, 403, "DELETE", "/v1/users/admin", "", by...)
	env.Want(t, 403, "POST", "/v1/api-tokens", `{"user":"admin"}`, by...)
	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"groups":["Administrators"]}`, by...)
}

// Each login attempt is rate-limited by the client's network before the password is checked,
// and its result is reported to the cluster.
func TestLoginsAreLimited(t *testing.T) {
	env := resttest.Populated(t)
	spoofed := []string{"Authorization", "", "X-Forwarded-For", "203.0.113.7"}
	env.Want(t, 200, "POST", "/v1/login", resttest.LoginBody("ada", resttest.AdminPassword), spoofed...)
	env.Want(t, 401, "POST", "/v1/login", resttest.LoginBody("ada", "wrong"), spoofed...)
	env.Want(t, 401, "POST", "/v1/login", resttest.LoginBody("ghost", strings.Repeat("x", 5000)), spoofed...)
	env.Wait = 1300 * time.Millisecond
	rec := env.Ask(t, "POST", "/v1/login", resttest.LoginBody("ada", resttest.AdminPassword), spoofed...)

	p := resttest.ProblemIn(t, rec)
	switch {
	case p.Status != 429:
		t.Errorf("status %d, want 429: %s", p.Status, p.Detail)
	case p.Code != fsm.Exhausted:
		t.Errorf("p.Code = %q, want %q", p.Code, fsm.Exhausted)
	case rec.Header().Get("Retry-After") != "2":
		t.Errorf("Retry-After = %q, want 2", rec.Header().Get("Retry-After"))
	}
	rec = env.Ask(t, "POST", "/v1/me/password", `{"old_password":"x","new_password":"correct horse battery"}`)
	if p := resttest.ProblemIn(t, rec); p.Status != 429 {
		t.Errorf("changing the password: got %+v, want status 429", p)
	}

	want := []string{
		"ada 192.0.2.1 true", "ada 192.0.2.1 false", "ghost 192.0.2.1 false",
		"ada 192.0.2.1 put off", "admin 192.0.2.1 put off",
	}
	if !slices.Equal(env.Logins, want) {
		t.Errorf("wrong login attempts were reported: got %q, want %q", env.Logins, want)
	}
}

// A session ends after half an hour without requests. An active session lasts up to the
// maximum lifetime, and its last use is stored every few minutes.
func TestIdleSessionsEnd(t *testing.T) {
	env := resttest.Populated(t)
	used := env.Login(t, "ada", resttest.AdminPassword)
	idle := env.Login(t, "ada", resttest.AdminPassword)
	me := func(token string, status int) {
		t.Helper()
		env.Want(t, status, "GET", "/v1/me", "", "Authorization", "Bearer "+token)
	}

	seen := func() (n int) {
		for s := range env.State.Now().Tokens.By("kind", string(fsm.Session)) {
			if s.SeenAt != 0 {
				n++
			}
		}

		return n
	}

	env.Tick(fsm.SessionTouchInterval - time.Minute)
	me(used, 200)
	if seen() != 0 {
		t.Error("every request is stored as the last use")
	}

	env.Tick(10 * time.Minute)
	stale := env.State.Now().Stale()
	me(used, 200)
	<-stale

	if seen() != 1 {
		t.Error("the last use is not stored")
	}

	env.Tick(20 * time.Minute)
	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/me", "", "Authorization", "Bearer "+idle))
	if p.Status != 401 || !strings.Contains(p.Detail, "30 minutes") {
		t.Errorf("an idle session: got %+v, want status 401 and %q in Detail", p, "30 minutes")
	}

	env.Mu.Lock()
	env.Refuse = fsm.Errorf(fsm.Unavailable, "no leader")
	env.Mu.Unlock()

	for range 5 {
		me(used, 200) // the session continues even if its use can't be stored
		env.Tick(fsm.SessionIdle - time.Minute)
	}

	env.Tick(2 * time.Minute)
	me(used, 401)
	env.Want(t, 200, "GET", "/v1/me", "") // API tokens have no idle timeout
}
