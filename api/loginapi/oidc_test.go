package loginapi_test

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/providers"
)

const console = "https://example.com" // the host of the requests in tests

func cookieOf(rec *httptest.ResponseRecorder, name string) string {
	for _, line := range rec.Header().Values("Set-Cookie") {
		if value, ok := strings.CutPrefix(strings.Split(line, ";")[0], name+"="); ok {
			return value
		}
	}

	return ""
}

// loginPages is a provider as a browser sees it.
type loginPages interface {
	LogIn(address, subject string) (callback string)
}

// visitProvider begins a login, and returns the cookie and the address with which the browser comes back.
func (g grid) visitProvider(o loginPages, subject, next string) (cookie, callback string) {
	g.t.Helper()

	rec := g.Ask(g.t, "GET", "/v1/login/oidc/corp?next="+next, "", "Authorization", "")
	if rec.Code != 303 || !strings.Contains(rec.Header().Get("Set-Cookie"), "SameSite=Lax") {
		g.t.Fatalf("got %d %v %s, want a redirect with a lax cookie", rec.Code, rec.Header(), rec.Body)
	}

	return "__Host-bcm-login=" + cookieOf(rec, "__Host-bcm-login"), o.LogIn(rec.Header().Get("Location"), subject)
}

func (g grid) comeBack(status int, cookie, callback string) *httptest.ResponseRecorder {
	g.t.Helper()

	rec := g.Ask(g.t, "GET", strings.TrimPrefix(callback, console), "", "Authorization", "", "Cookie", cookie)
	if rec.Code != status {
		g.t.Fatalf("got %d %s, want %d", rec.Code, rec.Body, status)
	}

	return rec
}

func (g grid) logInAt(o loginPages, status int, subject string) *httptest.ResponseRecorder {
	g.t.Helper()
	cookie, callback := g.visitProvider(o, subject, "/")

	return g.comeBack(status, cookie, callback)
}

func TestOpenIDConnect(t *testing.T) {
	t.Parallel()

	g, o := newGrid(t), providers.StartOIDC(t, console+"/v1/login/callback")
	person := func(name string, groups ...string) providers.Claims {
		return providers.Claims{"preferred_username": name, "groups": groups}
	}
	users := map[string]providers.Claims{"1": person("ada", "ops"), "2": person("eve"), "3": person("Admin", "ops")}
	o.SetUsers(users)

	g.do(201, "POST /v1/providers",
		object{"name": "corp", "issuer": o.URL, "client_id": "bcm", "secret": "old", "ca": o.CA})
	g.has(g.do(200, "POST /v1/providers/corp/test", nil), "--console-url", "refuses the client", "--claim corp=")
	g.has(g.Ask(t, "GET", "/v1/login/oidc/corp", "").Body, "--console-url")

	g.do(200, "PATCH /v1/settings", object{"console": object{"urls": []string{console + ":443/"}}})
	g.do(200, "PATCH /v1/providers/corp", object{"secret": password, "factors": []string{"any"}})
	g.do(422, "PATCH /v1/groups/Operators", object{"claims": []string{"crop=ops"}})
	g.do(200, "PATCH /v1/groups/Operators", object{"claims": []string{"corp=ops"}, "require_factor": true})
	if got := g.do(200, "POST /v1/providers/corp/test", nil); got["ok"] != true {
		t.Errorf("got %v, want no fault", got)
	}

	g.has(g.logInAt(o, 403, "2").Body, "no group that gives rights")
	g.has(g.logInAt(o, 403, "3").Body, "bcm user update", "--subject")

	cookie, callback := g.visitProvider(o, "1", "//elsewhere.test")
	otherCookie, _ := g.visitProvider(o, "1", "/")
	g.comeBack(401, "", callback)
	g.comeBack(401, otherCookie, callback)

	g.Rebuild(t, g.API.Config) // another manager, which shares only the state
	if to := g.comeBack(303, cookie, callback).Header().Get("Location"); to != "/" {
		t.Errorf("got a redirect to %s, want /", to)
	}

	g.comeBack(502, cookie, callback)

	users["1"] = person("lovelace", "ops")
	o.SetUsers(users)
	ada := cookieOf(g.logInAt(o, 303, "1"), rest.CookieName)
	g.has(g.as(ada, 200, "GET /v1/me", nil), "name:ada", "Operators")
	g.as(ada, 200, "GET /v1/nodes", nil) // the provider is trusted to ask for factors
	token := fmt.Sprint(g.as(ada, 201, "POST /v1/api-tokens", object{"rights": []string{"data:read"}})["token"])

	for _, options := range []object{{}, {"dry_run": true}, {}} { // each round needs the newest refresh token
		g.sync(options, "")
	}

	var rounds sync.WaitGroup // the provider would revoke the grant if two rounds used the same token
	for range 5 {
		rounds.Go(func() { g.sync(object{}, "") })
	}
	rounds.Wait()

	g.do(200, "PATCH /v1/providers/corp", object{"secret": "expired"})
	g.has(g.do(502, "POST /v1/providers/corp/sync", nil), "may have expired")
	g.as(ada, 200, "GET /v1/me", nil)
	g.do(200, "PATCH /v1/providers/corp", object{"secret": password})

	o.SetUsers(nil)
	g.sync(object{}, "suspend ada")
	g.as(ada, 401, "GET /v1/me", nil)
	g.as(token, 401, "GET /v1/me", nil)

	o.SetUsers(users)
	g.logInAt(o, 303, "1")
	g.as(token, 200, "GET /v1/me", nil)

	g.do(200, "PATCH /v1/users/ada", object{"enabled": false})
	g.logInAt(o, 401, "1")
	g.do(409, "PATCH /v1/providers/corp", object{"issuer": "https://other.test", "secret": "other"})

	o.Stop()
	g.logIn(200, "admin", resttest.AdminPassword)
	g.has(g.Ask(t, "GET", "/v1/login/oidc/corp", "").Body, "The login has failed")
}

func TestLemonLDAP(t *testing.T) {
	testenv.Long(t, "it needs a further provider")
	t.Parallel()
	g, d := newGrid(t), providers.StartOpenLDAP(t)
	d.AddUsers("ada", "bob", "cy")
	d.AddGroup("ops", providers.UserDN("ada"), providers.UserDN("bob"), providers.UserDN("cy"))

	l := providers.StartLemonLDAP(t, d, console+"/v1/login/callback")
	g.addProvider(l.URL, l.CA)
	g.has(g.do(200, "POST /v1/providers/corp/test", nil), "ok:false", "offline_access")
	g.do(200, "PATCH /v1/providers/corp", object{"scopes": []string{"profile", "email", "groups", "offline_access"}})

	sessions := g.sessionsAt(l, "ada", "bob", "cy")
	g.wantTestPasses()
	g.sync(object{}, "")

	d.Remove(providers.UserDN("ada"))
	d.Set(providers.GroupDN("ops"), "member", providers.UserDN("cy"))
	g.sync(object{"dry_run": true}, "suspend ada, suspend bob")
	g.sync(object{}, "suspend ada, suspend bob")
	g.wantAccess(sessions, 401, 401, 200)
}
