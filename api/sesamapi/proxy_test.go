package sesamapi_test

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"bcm/api/apitest"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// proxied is a proxy path to the server sesam-1.
const proxied = "/v1/nodes/sesam-1/proxy/ws"

func TestProxyUsesAccountOfServer(t *testing.T) {
	var got *http.Request
	env, c := resttest.WithServer(t, func(rw http.ResponseWriter, r *http.Request) {
		got = r
		rw.Header().Set("X-SEP-Session", "of the account")
		rw.Header().Set("Set-Cookie", "session=of-the-account")
		_, _ = io.WriteString(rw, "[]")
	})

	rec := env.Ask(t, "GET", "/v1/nodes/sesam-1/proxy/sep/api/v2/clients?redirect=x&wait=y", "",
		"X-SEP-Session", "forged", "Cookie", "a=b", "Origin", "https://example.com")
	switch {
	case rec.Code != 200:
		t.Fatalf("status %d, want 200: %s", rec.Code, rec.Body)
	case rec.Body.String() != "[]":
		t.Fatalf("rec.Body = %q, want %q", rec.Body.String(), "[]")
	case got.RequestURI != "/sep/api/v2/clients?redirect=x&wait=y":
		t.Fatalf("got.RequestURI = %q, want %q", got.RequestURI, "/sep/api/v2/clients?redirect=x&wait=y")
	}

	switch {
	case got.Header.Get("X-SEP-Session") != "of the account":
		t.Errorf("X-SEP-Session = %q, want %q", got.Header.Get("X-SEP-Session"), "of the account")
	case got.Header.Get("Authorization") != "":
		t.Errorf("Authorization = %q, want none", got.Header.Get("Authorization"))
	case got.Header.Get("Cookie") != "":
		t.Errorf("Cookie = %q, want none", got.Header.Get("Cookie"))
	case got.Header.Get("Origin") != "":
		t.Errorf("Origin = %q, want none", got.Header.Get("Origin"))
	}

	if strings.Contains(fmt.Sprint(rec.Header()), "account") {
		t.Errorf("the user received the headers %v", rec.Header())
	}
	a := c.Accounts[0]
	switch {
	case a.Account != "bcm":
		t.Errorf("a.Account = %q, want bcm", a.Account)
	case a.Password != "s3cret":
		t.Errorf("a.Password = %q, want s3cret", a.Password)
	case a.Fingerprint != resttest.Fingerprint:
		t.Errorf("a.Fingerprint = %q, want %q", a.Fingerprint, resttest.Fingerprint)
	case a.ID != "v1":
		t.Errorf("a.ID = %q, want v1", a.ID)
	}
	if events := env.Want(t, 200, "GET", "/v1/events?action=server.call", ""); events["total"] != 0.0 {
		t.Errorf("the audit trail records a read request: got %v, want total 0", events)
	}

	env.Ask(t, "POST", "/v1/nodes/sesam-1/proxy/sep/api/v2/clients/create?secret=1", `{}`)
	events := env.Want(t, 200, "GET", "/v1/events?action=server.call", "")
	row, _ := events["items"].([]any)[0].(map[string]any)
	switch {
	case events["total"] != 1.0:
		t.Errorf("events.total = %v, want 1", events["total"])
	case row["by"] != "user:admin":
		t.Errorf("row.by = %v, want user:admin", row["by"])
	case row["detail"] != "POST /sep/api/v2/clients/create":
		t.Errorf("row.detail = %v, want %q", row["detail"], "POST /sep/api/v2/clients/create")
	}

	env.Refuse = fsm.Errorf(fsm.Unavailable, "no leader")
	got = nil
	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/nodes/sesam-1/proxy/sep/api/v2/clients/create", `{}`))
	if p.Status != 503 || got != nil {
		t.Errorf("a change that can't be audited: %+v, sent to the server: got %v, want status 503 and nil", p, got)
	}
}

func TestRightsToTheProxy(t *testing.T) {
	env, _ := resttest.WithServer(t, func(http.ResponseWriter, *http.Request) {
		t.Error("a request without the right reached the server")
	})
	for group, right := range map[string]string{fsm.Auditors: "nodes:write", fsm.Operators: "users:write"} {
		name := "of-" + strings.ToLower(group)
		env.Must(t, "system:test", &command.CreateUser{
			ID:       name,
			Name:     name,
			Groups:   []string{group},
			Password: resttest.AdminHash(),
		})

		p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/nodes/sesam-1/proxy/sep/api/v2/users/create", "",
			"Authorization", "Bearer "+env.SpeaksFor(t, name)))
		if p.Status != 403 || !strings.Contains(p.Detail, right) {
			t.Errorf("%s: got %+v, want status 403 and %q in Detail", group, p, right)
		}
	}

	for path, status := range map[string]int{"/v1/nodes/backup-1/proxy/x": 409, "/v1/nodes/nope/proxy/x": 404} {
		if p := resttest.ProblemIn(t, env.Ask(t, "GET", path, "")); p.Status != status {
			t.Errorf("%s: got %+v, want status %v", path, p, status)
		}
	}

	cookie := rest.CookieName + "=" + env.Login(t, "admin", resttest.AdminPassword)
	for name, header := range map[string][]string{
		"a form":      {"POST", "", ""},
		"a WebSocket": {"GET", "Upgrade", "websocket"},
	} {
		rec := env.Ask(t, header[0], "/v1/nodes/sesam-1/proxy/x", "", "Authorization", "", "Cookie",
			cookie, "Sec-Fetch-Site", "cross-site", "Upgrade", header[2])
		if rec.Code != 403 {
			t.Errorf("%s from another origin: got %d, want 403", name, rec.Code)
		}
	}
}

// sockets returns a function that opens upgraded connections through the API.
func sockets(t *testing.T, env *resttest.Env) func(path, token string) *apitest.Socket {
	t.Helper()
	front, client := env.ServeHTTPS(t)
	return func(path, token string) *apitest.Socket {
		t.Helper()
		return apitest.OpenSocket(
			t,
			front.Listener.Addr().String(),
			client.Transport.(*http.Transport).TLSClientConfig,
			path,
			token,
		)
	}
}

// Upgraded connections are authenticated only once, so they must end when the user loses the
// right to them.
func TestUpgradedConnectionsEndWithTheRight(t *testing.T) {
	env, _ := resttest.WithServer(t, apitest.Echo)
	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1",
		`{"accounts":[{"group":"Backup users","user":"starter","password":"pass"}]}`)
	open := sockets(t, env)
	mine := open(proxied, env.Token)

	ended := make(map[string]*apitest.Socket)
	for who, end := range map[string]func(token string) fsm.Command{
		"removed":  func(string) fsm.Command { return &command.RemoveUser{ID: "removed"} },
		"disabled": func(string) fsm.Command { return &command.UpdateUser{ID: "disabled", Enabled: new(bool)} },
		"no-group": func(string) fsm.Command { return &command.UpdateUser{ID: "no-group", Groups: &[]string{}} },
		"lower": func(string) fsm.Command {
			return &command.UpdateUser{ID: "lower", Groups: &[]string{fsm.BackupUsers}}
		}, // the new group uses another account
		"revoked":    func(token string) fsm.Command { return &command.RevokeToken{ID: token} },
		"logged-out": func(token string) fsm.Command { return &command.EndSession{ID: token} },
	} {
		env.Must(t, "system:test", &command.CreateUser{
			ID:       who,
			Name:     who,
			Groups:   []string{fsm.Administrators},
			Password: resttest.AdminHash(),
		})

		secret, by := env.SpeaksFor(t, who), "user:admin"
		if who == "logged-out" {
			secret, by = env.Login(t, who, resttest.AdminPassword), "user:"+who
		}
		token, _, err := command.Authenticate(env.State.Now(), pki.HashSecret(secret), table.At(env.Clock()))
		if err != nil {
			t.Fatal(err)
		}

		ended[who] = open(proxied, secret)
		ended[who].AssertEchoes(t, who)
		env.Must(t, by, end(token.ID))
	}

	for who, s := range ended {
		s.AssertClosed(t, who)
	}

	mine.AssertEchoes(t, "a user who keeps the right")
	env.Must(t, "user:admin", &command.RemoveNode{ID: "v1"})
	mine.AssertClosed(t, "the server is removed")
}

func TestUpgradedConnectionsEndWithTheSession(t *testing.T) {
	env, _ := resttest.WithServer(t, apitest.Echo)
	s := sockets(t, env)(proxied, env.Login(t, "admin", resttest.AdminPassword))
	s.AssertEchoes(t, "at first")
	env.Tick(fsm.SessionIdle)
	s.AssertClosed(t, "half an hour later")
}

// The base address that the API returns must be a valid URL for any server name.
func TestBaseAddressIsValidURL(t *testing.T) {
	env, _ := resttest.WithServer(t, nil)
	env.AddSesam(t, env.Key, "v9", "Büro 2", func(rw http.ResponseWriter, _ *http.Request) {
		rw.WriteHeader(http.StatusTeapot)
	})
	ways := env.Want(t, 200, "GET", "/v1/nodes/v9", "")["server"].(map[string]any)["ways"].([]any)
	at, _ := ways[0].(map[string]any)["at"].([]any)[0].(string)

	u, err := url.Parse(at)
	if err != nil || u.String() != at {
		t.Fatalf("%q is not a valid URL: got %v, want no error and u %q", at, err, at)
	}
	if rec := env.Ask(t, "GET", u.EscapedPath()+"/sep/api/", ""); rec.Code != http.StatusTeapot {
		t.Errorf("%s: got %d %s, want status %v", at, rec.Code, rec.Body, http.StatusTeapot)
	}
}

// A port that a manager could not open is shown by the server and by an alert.
func TestClosedPortsAreShown(t *testing.T) {
	env, _ := resttest.WithServer(t, nil)
	env.Must(t, "user:admin", &command.UpdateServer{
		ID:        "v1",
		Entrances: &[]fsm.Entrance{{Listen: 18401}, {Listen: 21000, To: 11000}},
	})

	shown := func() string {
		out := env.Want(t, 200, "GET", "/v1/nodes/sesam-1", "")
		return fmt.Sprint(out["server"].(map[string]any)["ways"], env.Ask(t, "GET", "/v1/alerts", "").Body)
	}

	env.Must(t, "node:m1", &command.ReportEntrances{
		ID:     "m1",
		Closed: map[int]string{18401: "another program listens at it"},
	})

	for _, want := range []string{
		"manager-1:another program listens at it",
		"Port 18401 is not open there: another program listens at it",
	} {
		if got := shown(); !strings.Contains(got, want) {
			t.Errorf("%q is missing: got %s, want %q in it", want, got, want)
		}
	}

	env.Must(t, "node:m1", &command.ReportEntrances{ID: "m1"})
	for _, address := range []string{
		"https://127.0.0.1:7443/sesam/sesam-1",
		"https://127.0.0.1:18401",
		"127.0.0.1:21000",
	} {
		got := shown()
		if !strings.Contains(got, address) || strings.Contains(got, "another program") {
			t.Errorf("%s is missing, or a port still counts as closed: got %s, want %q in it and no %q in it",
				address, got, address, "another program")
		}
	}
}

func TestTunnelsAreShown(t *testing.T) {
	env, _ := resttest.WithServer(t, nil)
	env.Admit(t, "n7", "near-1", fsm.RoleSesam)
	env.NodeTunnels = map[string][]string{"n7": {"n1"}}
	if n := env.Want(t, 200, "GET", "/v1/nodes/near-1", ""); fmt.Sprint(n["tunnels"]) != "[backup-1]" {
		t.Errorf("the node's tunnels: %v", n["tunnels"])
	}

	page := env.Ask(t, "GET", "/metrics", "").Body.String()
	for _, line := range []string{
		`bcm_tunnel_open{node="backup-1"} 1`,
		`bcm_tunnel_streams{node="backup-1"} 3`,
		`bcm_tunnel_bytes_total{direction="to",node="backup-1"} 10`,
		`bcm_tunnel_bytes_total{direction="from",node="backup-1"} 20`,
	} {
		if !strings.Contains(page, line) {
			t.Errorf("the metrics lack %s", line)
		}
	}
}

func TestInvalidEntrances(t *testing.T) {
	env, _ := resttest.WithServer(t, nil)
	for name, c := range map[string]struct {
		body   string
		status int
		says   string
	}{
		"no port":         {`{"entrances":[{"listen":0}]}`, 422, "between 1 and 65535"},
		"out of range":    {`{"entrances":[{"listen":70000}]}`, 422, "70000"},
		"the manager's":   {`{"entrances":[{"listen":7443}]}`, 409, "manager-1"},
		"to elsewhere":    {`{"entrances":[{"listen":2222,"to":22}]}`, 422, "port 22"},
		"no name":         {`{"sni":"not a name"}`, 422, "not a name"},
		"with labels":     {`{"sni":"a","labels":{"a":"b"}}`, 422, "labels: can't be changed"},
		"of another node": {`{"sni":"a","mode":"active"}`, 422, "send two requests"},
		"words":           {`{"entrances":[{"listen":"x"}]}`, 422, "listen"},
	} {
		p := resttest.ProblemIn(t, env.Ask(t, "PATCH", "/v1/nodes/sesam-1", c.body))
		if p.Status != c.status || !strings.Contains(fmt.Sprintf("%+v", p), c.says) {
			t.Errorf("%s: %+v", name, p)
		}
	}

	out := env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1",
		`{"sni":"sesam-1.example.org","entrances":[{"listen":18401},{"listen":21000,"to":11000}]}`)
	s := fmt.Sprint(out["server"])
	if !strings.Contains(s, "sesam-1.example.org") || !strings.Contains(s, "listen.sesam") {
		t.Error(s)
	}
	if p := resttest.ProblemIn(t, env.Ask(t, "PATCH", "/v1/nodes/backup-1", `{"sni":"a"}`)); p.Status != 409 {
		t.Errorf("got %+v, want status 409", p)
	}
}

func TestInvalidServersOfClients(t *testing.T) {
	env, _ := resttest.WithServer(t, nil)
	for name, c := range map[string]struct {
		path, body string
		status     int
		says       string
	}{
		"no client":    {"nope", `{"server":"sesam-1"}`, 404, "nope"},
		"no server":    {"c1", `{"server":"nope"}`, 422, "no node"},
		"another node": {"c1", `{"server":"backup-1"}`, 422, "not a SEP sesam server"},
		"no body":      {"c1", `{}`, 422, "server"},
	} {
		p := resttest.ProblemIn(t, env.Ask(t, "PUT", "/v1/assignments/"+c.path, c.body))
		if p.Status != c.status || !strings.Contains(fmt.Sprint(p), c.says) {
			t.Errorf("%s: %+v", name, p)
		}
	}
}
