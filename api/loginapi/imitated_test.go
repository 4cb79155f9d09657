package loginapi_test

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/api/rest"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
)

// imitated is a provider that answers as the documents and bug reports of others say.
type imitated struct {
	url string
	key *rsa.PrivateKey

	mu       sync.Mutex
	claims   object
	without  string            // field that its answers lack
	refusals map[string]string // error codes by user; "lost" drops the answer
	onlyPost bool              // it takes the client's secret only in the body
}

func withImitated(t *testing.T) (grid, *imitated) {
	t.Parallel()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}

	p := &imitated{key: key, claims: object{"groups": []string{"ops"}}, refusals: map[string]string{}}
	public := oidctest.PublicKey{PublicKey: key.Public(), KeyID: "k", Algorithm: oidc.RS256}
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{public}}
	routes := http.NewServeMux()
	routes.Handle("/", keys)
	routes.HandleFunc("/token", p.serveToken)

	server := httptest.NewTLSServer(routes)
	t.Cleanup(server.Close)
	keys.SetIssuer(server.URL)
	p.url = server.URL

	g := newGrid(t)
	g.addProvider(p.url, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))

	return g, p
}

func (p *imitated) change(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

func (p *imitated) refuse(code string, users ...string) {
	for _, name := range users {
		p.change(func() { p.refusals[name] = code })
	}
}

func (p *imitated) LogIn(address, subject string) string {
	to, _ := url.Parse(address)
	return "/v1/login/callback?state=" + to.Query().Get("state") + "&code=" + subject + "." + to.Query().Get("nonce")
}

func (p *imitated) serveToken(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()

	name, nonce, _ := strings.Cut(r.FormValue("code")+r.FormValue("refresh_token"), ".")
	now := time.Now().Unix()
	claims := object{"iss": p.url, "aud": "bcm", "sub": name, "preferred_username": name, "nonce": nonce}
	claims["iat"], claims["exp"] = now, now
	maps.Copy(claims, p.claims)

	text, _ := json.Marshal(claims)
	answer := object{"access_token": name, "refresh_token": name}
	answer["id_token"] = oidctest.SignIDToken(p.key, "k", oidc.RS256, string(text))
	delete(answer, p.without)

	code := p.refusals[name]
	if p.onlyPost && r.FormValue("client_secret") == "" {
		code = "invalid_client"
	}

	w.Header().Set("Content-Type", "application/json")
	if code == "lost" {
		panic(http.ErrAbortHandler)
	} else if code != "" {
		w.WriteHeader(http.StatusBadRequest)
		answer = object{"error": code}
	}

	_ = json.NewEncoder(w).Encode(answer)
}

// addProvider makes the requests of the manual's commands.
func (g grid) addProvider(issuer, ca string) {
	g.do(200, "PATCH /v1/settings", object{"console": object{"urls": []string{console}}})
	g.do(201, "POST /v1/providers",
		object{"name": "corp", "issuer": issuer, "client_id": "bcm", "secret": password, "ca": ca})
	g.do(200, "PATCH /v1/groups/Operators", object{"claims": []string{"corp=ops"}})
}

func (g grid) sessionsAt(p loginPages, users ...string) (sessions []string) {
	g.t.Helper()
	for _, name := range users {
		sessions = append(sessions, cookieOf(g.logInAt(p, 303, name), rest.CookieName))
	}
	return sessions
}

func (g grid) wantAccess(tokens []string, statuses ...int) {
	g.t.Helper()
	for i, status := range statuses {
		g.as(tokens[i], status, "GET /v1/nodes", nil)
	}
}

func (g grid) wantTestPasses() {
	g.t.Helper()
	if got := g.do(200, "POST /v1/providers/corp/test", nil); got["ok"] != true {
		g.t.Errorf("got %v, want no fault", got)
	}
}

func TestRefusalsOfRefreshTokens(t *testing.T) {
	for _, c := range []struct{ name, first, then, who, want string }{
		{"another code", "", "invalid_request", "ada", "suspend ada"},
		{"another code for all", "", "invalid_request", "ada bob", "hold ada, hold bob"},
		{"said only in a dry run", "invalid_grant", "invalid_request", "ada bob", "suspend ada, suspend bob"},
		{"after a lost answer", "lost", "invalid_grant", "ada", "hold ada"},
		{"a fault of the provider", "", "server_error", "ada", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			g, p := withImitated(t)
			g.sessionsAt(p, "ada", "bob")

			p.refuse(c.first, strings.Fields(c.who)...)
			g.do(200, "POST /v1/providers/corp/sync", object{"dry_run": true})
			p.refuse(c.then, strings.Fields(c.who)...)
			g.sync(object{}, c.want)

			if g.hasAlert("provider_") == strings.HasPrefix(c.want, "suspend") {
				t.Errorf("got the alerts %v, want one unless the user is suspended", g.Alerts(t))
			}
		})
	}
}

func TestUserWithoutRefreshTokenIsNamed(t *testing.T) {
	g, p := withImitated(t)
	p.change(func() { p.without, p.onlyPost = "refresh_token", true })
	sessions := g.sessionsAt(p, "ada")

	g.has(g.do(200, "POST /v1/providers/corp/test", nil), "ok:false", "if ada left")
	g.has(g.do(200, "POST /v1/providers/corp/sync", nil), "unconfirmed:[ada]")
	g.has(g.do(200, "GET /v1/alerts", nil), "no answer about ada")

	p.change(func() { p.claims["groups"] = "/ops" })
	g.has(g.logInAt(p, 403, "ada").Body, "it has sent: /ops")
	g.wantAccess(sessions, 401)
	g.has(g.do(200, "POST /v1/providers/corp/test", nil), "ok:false", "/ops")
	g.has(g.Logins, "ada at corp")
}

func TestAdministratorEndsAccess(t *testing.T) {
	g, p := withImitated(t)
	made := g.as(g.sessionsAt(p, "ada", "bob")[0], 201, "POST /v1/api-tokens", object{"rights": []string{"nodes:read"}})
	token := []string{fmt.Sprint(made["token"])}

	p.change(func() { p.without = "id_token" }) // says nothing about the groups
	g.has(g.do(502, "POST /v1/providers/corp/sync", nil), "no answer about ada, bob")
	g.has(g.do(200, "POST /v1/providers/corp/test", nil), "ok:false", "only at a login")

	g.do(200, "PATCH /v1/providers/corp", object{"enabled": false})
	g.wantAccess(token, 401)
	g.do(200, "PATCH /v1/providers/corp", object{"enabled": true})
	g.wantAccess(token, 200)

	p.change(func() { p.without = "" })
	g.do(200, "PATCH /v1/groups/Operators", object{"claims": []string{}})
	g.wantAccess(token, 403)
	g.sync(object{}, "suspend ada, suspend bob")
}

func TestFactorOfAProvider(t *testing.T) {
	g, p := withImitated(t)
	earlier := g.sessionsAt(p, "ada")
	g.do(200, "PATCH /v1/groups/Operators", object{"require_factor": true})
	g.wantAccess(earlier, 401)

	for _, c := range []struct {
		amr, acr, factors string
		status            int
	}{
		{"", "", "", 403}, {"pwd", "1", "", 403}, {"otp", "", "", 403}, {"pwd otp", "", "", 303}, {"mfa", "", "", 303},
		{"pwd", "gold", "gold", 303}, {"mfa", "", "gold", 403}, {"pwd", "", "any", 303},
	} {
		p.change(func() { p.claims["amr"], p.claims["acr"] = strings.Fields(c.amr), c.acr })
		g.do(200, "PATCH /v1/providers/corp", object{"factors": append([]string{}, strings.Fields(c.factors)...)})
		g.logInAt(p, c.status, "ada")
	}
}
