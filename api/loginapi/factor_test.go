package loginapi_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/pki"
)

// nextCode lets time pass, and returns the code that an app then shows.
func (g grid) nextCode(secret any) string {
	g.t.Helper()
	g.Tick(time.Minute)

	code, err := totp.GenerateCode(fmt.Sprint(secret), g.Clock())
	if err != nil {
		g.t.Fatal(err)
	}

	return code
}

// enrol adds an app, and returns its secret and the recovery codes.
func (g grid) enrol(session string) (secret any, recovery []any) {
	g.t.Helper()

	offer := g.as(session, 200, "POST /v1/me/factor-offers", object{"type": "totp"})
	g.as(session, 422, "POST /v1/me/factors", object{"ticket": offer["ticket"], "code": "12345"})

	request := object{"ticket": offer["ticket"], "code": g.nextCode(offer["secret"]), "name": "phone"}
	recovery, _ = g.as(session, 200, "POST /v1/me/factors", request)["recovery_codes"].([]any)

	return offer["secret"], recovery
}

func (g grid) ticketOf(name string) any {
	g.t.Helper()
	refusal := g.logIn(401, name, resttest.AdminPassword)
	g.has(refusal, "second_factor_required")

	return refusal["second_factor"].(object)["ticket"]
}

func (g grid) finish(status int, ticket, code any) object {
	g.t.Helper()
	return g.as("", status, "POST /v1/login/finish", object{"ticket": ticket, "code": code})
}

func TestCodesAndTicketsWorkOnce(t *testing.T) {
	g := newGrid(t)
	other, session := g.session("admin", resttest.AdminPassword), g.session("admin", resttest.AdminPassword)
	secret, recovery := g.enrol(session)
	g.as(other, 401, "GET /v1/me", nil) // it began without a factor

	g.Logins = nil
	ticket, code := g.ticketOf("admin"), g.nextCode(secret)
	if len(g.Logins) > 0 {
		t.Errorf("got the results %v before the factor, want none", g.Logins)
	}

	g.as(fmt.Sprint(ticket), 401, "GET /v1/me", nil)
	g.finish(200, ticket, code)
	g.finish(401, g.ticketOf("admin"), code[:3]+" "+code[3:])
	g.has(g.finish(401, ticket, g.nextCode(secret)), "used already")

	g.finish(200, g.ticketOf("admin"), strings.ToUpper(fmt.Sprint(recovery[0])))
	g.finish(401, g.ticketOf("admin"), recovery[0])
	g.has(g.as(session, 200, "GET /v1/me/factors", nil), "recovery_codes_left:9")

	ticket = g.ticketOf("admin")
	g.Tick(time.Hour)
	g.has(g.finish(401, ticket, g.nextCode(secret)), "expired")

	ticket = g.ticketOf("admin")
	g.do(200, "PATCH /v1/users/admin", object{"password": resttest.AdminPassword})
	g.has(g.finish(401, ticket, g.nextCode(secret)), "has just changed")

	g.as("", 200, "POST /v1/login",
		object{"name": "admin", "password": resttest.AdminPassword, "code": g.nextCode(secret)})
}

func TestTenWrongCodes(t *testing.T) {
	g := newGrid(t)
	secret, _ := g.enrol(g.session("admin", resttest.AdminPassword))

	ticket := g.ticketOf("admin")
	for range 10 {
		g.finish(401, ticket, "wrong")
	}

	g.finish(429, g.ticketOf("admin"), g.nextCode(secret))
	g.Tick(time.Hour)
	g.finish(200, g.ticketOf("admin"), g.nextCode(secret))
}

func TestRequiredFactor(t *testing.T) {
	g := newGrid(t)
	g.addUser("ada", fsm.Operators)
	token := g.SpeaksFor(t, "u-ada")
	g.do(200, "PATCH /v1/groups/Operators", object{"require_factor": true})

	in := g.logIn(200, "ada", resttest.AdminPassword)
	g.has(in, "must_enrol:true")
	ada := fmt.Sprint(in["token"])

	for _, r := range g.API.Routes {
		allowed := strings.Contains("getMe logout listFactors offerFactor addFactor", r.ID)
		if !allowed && r.Right != "anyone" && r.Method != "*" {
			if rec := g.Ask(t, r.Methods()[0], r.Path, "", "Authorization", "Bearer "+ada); rec.Code != 403 {
				t.Errorf("%s: got %d, want 403", r.ID, rec.Code)
			}
		}
	}

	g.as(token, 200, "GET /v1/nodes", nil)
	g.as(token, 403, "POST /v1/me/factor-offers", object{"type": "totp"})
	g.has(g.as(ada, 409, "POST /v1/me/factor-offers", object{"type": "passkey"}), "--console-url")

	g.enrol(ada)
	g.as(ada, 200, "GET /v1/nodes", nil)

	g.Tick(11 * time.Minute)
	g.has(g.as(ada, 403, "DELETE /v1/me/factors/phone", nil), "log in again")

	g.do(403, "DELETE /v1/users/admin/factors", nil)
	g.do(204, "DELETE /v1/users/ada/factors", nil)
	g.as(ada, 401, "GET /v1/me", nil)
	g.has(g.logIn(200, "ada", resttest.AdminPassword), "must_enrol:true")
}

func TestLoginThroughBrowser(t *testing.T) {
	g := newGrid(t)
	browser := g.logIn(200, "admin", resttest.AdminPassword)
	challenge := object{"challenge": hex.EncodeToString(pki.HashSecret("mine"))}
	g.do(403, "POST /v1/login/tickets", challenge)

	ticket := g.as(fmt.Sprint(browser["token"]), 200, "POST /v1/login/tickets", challenge)["ticket"]
	g.as("", 401, "POST /v1/login/finish", object{"ticket": ticket, "verifier": "stolen"})
	g.Tick(5 * time.Minute)

	in := g.as("", 200, "POST /v1/login/finish", object{"ticket": ticket, "verifier": "mine"})
	g.as("", 401, "POST /v1/login/finish", object{"ticket": ticket, "verifier": "mine"})
	g.as(fmt.Sprint(in["token"]), 403, "POST /v1/me/factor-offers", object{"type": "totp"})

	if got, want := fmt.Sprint(in["expires_at"])[:19], fmt.Sprint(browser["expires_at"])[:19]; got != want {
		t.Errorf("got a session until %s, want %s like that of the browser", got, want)
	}
}

func TestSessionsCanBeListedAndEnded(t *testing.T) {
	g := newGrid(t)
	g.addUser("ada", fsm.Operators)
	admin, ada := g.session("admin", resttest.AdminPassword), g.session("ada", resttest.AdminPassword)

	g.has(g.as(ada, 200, "GET /v1/sessions", nil), "total:1", "user:ada", "from:192.0.2.1")
	g.as(ada, 403, "GET /v1/sessions?user=admin", nil)

	admins, _, _ := g.Page(t, "/v1/sessions?user=admin")
	adas, _, _ := g.Page(t, "/v1/sessions?user=ada")
	g.as(ada, 403, "DELETE /v1/sessions/"+admins[0], nil)
	g.as(admin, 204, "DELETE /v1/sessions/"+adas[0], nil)
	g.as(ada, 401, "GET /v1/me", nil)

	g.Tick(time.Hour)
	g.has(g.do(200, "GET /v1/sessions", nil), "total:0")
}

func TestTokensEndWithTheirUser(t *testing.T) {
	g := newGrid(t)
	for _, end := range []func(name string){
		func(name string) { g.do(204, "DELETE /v1/users/"+name, nil) },
		func(name string) {
			g.do(200, "PATCH /v1/users/"+name, object{"enabled": false})
			g.do(200, "PATCH /v1/users/"+name, object{"enabled": true})
		},
	} {
		g.addUser("ada", fsm.Administrators)
		token := g.SpeaksFor(t, "u-ada")
		join := g.as(token, 201, "POST /v1/join-tokens", object{"roles": []string{fsm.RoleBackupManager}})
		end("ada")

		g.as(token, 401, "GET /v1/me", nil)
		if row, _ := g.Current().Tokens.Get(fmt.Sprint(join["id"])); !row.Revoked {
			t.Error("got a working join token, want it revoked")
		}
	}

	brief := fmt.Sprint(g.do(201, "POST /v1/api-tokens", object{"ttl": "2m"})["token"])
	g.as(brief, 422, "POST /v1/api-tokens", object{"ttl": "1h"})
	next := fmt.Sprint(g.as(brief, 201, "POST /v1/api-tokens", object{})["token"])
	g.Tick(3 * time.Minute)
	g.as(next, 401, "GET /v1/me", nil)
}

func TestDomainOfPasskeys(t *testing.T) {
	g := newGrid(t)
	for _, c := range []struct{ urls, want string }{
		{"https://10.0.0.1:7443", ""},
		{"https://Backup.example.org/", "backup.example.org"},
		{"https://m1.grid.example.org:7443 https://m2.grid.example.org:7443", "grid.example.org"},
		{"https://m2.grid.example.org:7443", "grid.example.org"},
		{"https://one.org https://two.org", "one.org"},
	} {
		got := g.do(200, "PATCH /v1/settings", object{"console": object{"urls": strings.Fields(c.urls)}})
		if domain := got["console"].(object)["passkey_domain"]; domain != c.want {
			t.Errorf("%s: got the domain %q, want %q", c.urls, domain, c.want)
		}
	}

	for _, wrong := range []string{"http://a.org", "a.org", "https://a.org/bcm", "https://u@a.org", "https://a.org?x"} {
		g.do(422, "PATCH /v1/settings", object{"console": object{"urls": []string{wrong}}})
	}
}
