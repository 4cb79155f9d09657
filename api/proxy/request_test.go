package proxy

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

func TestPassThroughChangesNothing(t *testing.T) {
	var got *http.Request
	var body string
	env, server := newTestEnv(t, func(rw http.ResponseWriter, r *http.Request) {
		data, _ := io.ReadAll(r.Body)
		got, body = r, string(data)
		rw.Header().Set("X-Theirs", "yes")
		rw.WriteHeader(http.StatusTeapot)
		_, _ = io.WriteString(rw, "null")
	})

	rec := env.ask(t, "POST", "/sesam/sesam-1/sep/api/v2/locations/find/?a=1;b&c=%zz",
		`{"name":"*"}`, "Content-Type", "application/json",
		"Authorization", "Basic QWRt", "X-SEP-Session", "mine", "X-Sesam-Dateformat", "yyyy", "Bcm-Mine", "secret",
		"Cookie", "theirs=\"a b\"; __Host-bcm=secret; x=y", "X-Forwarded-Host", "evil", "Forwarded", "host=evil")
	switch {
	case rec.Code != http.StatusTeapot:
		t.Fatalf("the answer: status %d, want %v: %s", rec.Code, http.StatusTeapot, rec.Body)
	case rec.Body.String() != "null":
		t.Fatalf("the answer: rec.Body = %q, want null", rec.Body.String())
	case rec.Header().Get("X-Theirs") != "yes":
		t.Fatalf("the answer: X-Theirs = %q, want yes", rec.Header().Get("X-Theirs"))
	}

	switch {
	case got.RequestURI != "/sep/api/v2/locations/find/?a=1;b&c=%zz":
		t.Errorf("got.RequestURI = %q, want %q", got.RequestURI, "/sep/api/v2/locations/find/?a=1;b&c=%zz")
	case got.Method != "POST":
		t.Errorf("got.Method = %q, want POST", got.Method)
	case body != `{"name":"*"}`:
		t.Errorf("body = %q, want %q", body, `{"name":"*"}`)
	case got.Host != strings.TrimPrefix(server.URL, "https://"):
		t.Errorf("got.Host = %q, want %q", got.Host, strings.TrimPrefix(server.URL, "https://"))
	}

	for name, want := range map[string]string{
		"Authorization":      "Basic QWRt",
		"X-SEP-Session":      "mine",
		"X-Sesam-Dateformat": "yyyy",
		"Content-Type":       "application/json",
		"Cookie":             "theirs=\"a b\"; x=y",
		"X-Forwarded-Host":   "",
		"Forwarded":          "",
		"X-Forwarded-For":    "192.0.2.1",
	} {
		if have := got.Header.Get(name); have != want {
			t.Errorf("%s: got %q, want %q", name, have, want)
		}
	}

	all := fmt.Sprint(got.Header)
	if strings.Contains(all, "secret") || strings.Contains(all, "Bcm-Mine") {
		t.Errorf("the server gets the header %s", all)
	}

	env.ask(t, "GET", "/sesam/v1/sep/api/x%20y", "", "Authorization", "Bearer "+pki.NewBearer(pki.BearerAPI))
	if got.Header.Get("Authorization") != "" || got.RequestURI != "/sep/api/x%20y" {
		t.Errorf("a token of the cluster: got %q %s, want no Authorization and got.RequestURI %q",
			got.Header.Get("Authorization"), got.RequestURI, "/sep/api/x%20y")
	}
	if len(env.servers.Accounts) > 0 {
		t.Error("the cluster's account was used")
	}

	env.counted(t, `requests_total{code="418",node="sesam-1",way="passthrough"} 2`,
		`bytes_total{direction="from",node="sesam-1",way="passthrough"} 8`)
}

func TestPassThroughIsOffByDefault(t *testing.T) {
	env, _ := newTestEnv(t, func(http.ResponseWriter, *http.Request) { t.Error("the server was asked") })
	env.update(t, &command.UpdateServer{PassThrough: new(false)})
	texts := make(map[string]bool)
	for _, node := range []string{"sesam-1", "sesam-9", "manager-1"} {
		p := refusal(t, env.ask(t, "GET", "/sesam/"+node+"/sep/api/", ""))
		if p.Status != 404 {
			t.Errorf("%s: got %+v, want status 404", node, p)
		}
		texts[strings.ReplaceAll(p.Detail, node, "")] = true
	}

	if len(texts) != 1 {
		t.Errorf("the answers tell which nodes exist: got %v, want 1 of them", texts)
	}
}

func TestPassThroughRefuses(t *testing.T) {
	env, _ := newTestEnv(t, func(http.ResponseWriter, *http.Request) { t.Error("the server was asked") })
	for _, path := range []string{"/sesam/", "/sesam/sesam-1"} {
		if p := refusal(t, env.ask(t, "GET", path, "")); p.Status != 404 {
			t.Errorf("%s: got %+v, want status 404", path, p)
		}
	}

	rec := env.ask(t, "PROPFIND", "/sesam/sesam-1/x", "")
	p := refusal(t, rec)
	if p.Status != 405 || !strings.Contains(rec.Header().Get("Allow"), "GET") {
		t.Errorf("got %+v %v, want status 405 and %q in Allow", p, rec.Header(), "GET")
	}

	env.counted(t, `requests_total{code="404",node="",way="passthrough"} 2`,
		`requests_total{code="405",node="",way="passthrough"} 1`)
}

// The cache of destinations must not outlive the state that it was made from.
func TestDestinationsFollowTheState(t *testing.T) {
	asked := ""
	env, server := newTestEnv(t, func(http.ResponseWriter, *http.Request) { asked = "the old one" })
	other := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked = "the new one" }))
	defer other.Close()

	for _, c := range []struct {
		change command.UpdateServer
		status int
		asked  string
	}{
		{command.UpdateServer{}, 200, "the old one"},
		{command.UpdateServer{PassThrough: new(false)}, 404, ""},
		{command.UpdateServer{PassThrough: new(true), Address: &other.URL}, 200, "the new one"},
		{command.UpdateServer{Address: &server.URL}, 200, "the old one"},
	} {
		env.update(t, &c.change)
		for range 2 {
			asked = ""
			rec := env.ask(t, "GET", "/sesam/sesam-1/x", "")
			if rec.Code != c.status || asked != c.asked {
				t.Errorf("%d instead of %d, %q was asked instead of %q", rec.Code, c.status, asked, c.asked)
			}
		}
	}
}

func TestFailuresOfTheServer(t *testing.T) {
	release := make(chan struct{})
	env, server := newTestEnv(t, func(rw http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/html":
			rw.Header().Set("Content-Type", "text/html")
			rw.Header().Set("Strict-Transport-Security", "max-age=1")
			rw.Header().Set("Clear-Site-Data", `"*"`)
			rw.Header().Add("Set-Cookie", "__Host-bcm=stolen; Secure; Path=/")
			rw.Header().Add("Set-Cookie", "id=7; Path=/sep; Domain=example.com")
			_, _ = io.WriteString(rw, "<script>")
		case "/slow":
			<-release
		case "/truncated":
			rw.Header().Set("Content-Length", "1000")
			_, _ = io.WriteString(rw, "half")
		}
	})
	defer close(release)

	front, client := env.serve(t)
	rec := env.ask(t, "GET", "/sesam/sesam-1/html", "")
	switch {
	case rec.Code != 200:
		t.Errorf("a page: status %d, want 200: %s", rec.Code, rec.Body)
	case !strings.HasPrefix(rec.Header().Get("Content-Security-Policy"), "sandbox"):
		t.Errorf("a page: Content-Security-Policy = %q, want it to begin with sandbox",
			rec.Header().Get("Content-Security-Policy"))
	case rec.Header().Get("Clear-Site-Data") != "":
		t.Errorf("a page: Clear-Site-Data = %q, want none", rec.Header().Get("Clear-Site-Data"))
	case rec.Header().Get("Strict-Transport-Security") != "":
		t.Errorf("a page: Strict-Transport-Security = %q, want none", rec.Header().Get("Strict-Transport-Security"))
	case fmt.Sprint(rec.Header()["Set-Cookie"]) != "[id=7; Path=/sesam/sesam-1/sep]":
		t.Errorf("a page: Set-Cookie = %q, want %q",
			fmt.Sprint(rec.Header()["Set-Cookie"]), "[id=7; Path=/sesam/sesam-1/sep]")
	}

	if resp, err := client.Get(front.URL + "/sesam/sesam-1/truncated"); err == nil {
		if data, err := io.ReadAll(resp.Body); err == nil {
			t.Errorf("half an answer looks complete: %q", data)
		}
		resp.Body.Close()
	}

	env.servers.ResponseTimeout = time.Millisecond
	p := refusal(t, env.ask(t, "GET", "/v1/nodes/sesam-1/proxy/slow", ""))
	switch {
	case p.Status != 504:
		t.Errorf("slow: status %d, want 504: %s", p.Status, p.Detail)
	case p.Code != problem.GatewayTimeout:
		t.Errorf("slow: p.Code = %q, want %q", p.Code, problem.GatewayTimeout)
	case !strings.Contains(p.Detail, "sesam-1"):
		t.Errorf("slow: p.Detail = %q, want it to contain sesam-1", p.Detail)
	}

	server.CloseClientConnections()
	server.Listener.Close()
	begin := time.Now()
	p = refusal(t, env.ask(t, "GET", "/sesam/sesam-1/x", ""))
	switch {
	case p.Status != 502:
		t.Errorf("stopped: status %d, want 502: %s", p.Status, p.Detail)
	case p.Code != problem.BadGateway:
		t.Errorf("stopped: p.Code = %q, want %q", p.Code, problem.BadGateway)
	case !strings.Contains(p.Detail, "sesam-1"):
		t.Errorf("stopped: p.Detail = %q, want it to contain sesam-1", p.Detail)
	case strings.Contains(p.Detail, "127.0.0.1"):
		t.Errorf("stopped: p.Detail = %q, want it without 127.0.0.1", p.Detail)
	case time.Since(begin) > 5*time.Second:
		t.Errorf("stopped: time.Since(begin) = %v, want at most %v", time.Since(begin), 5*time.Second)
	}

	p = refusal(t, env.ask(t, "GET", "/v1/nodes/sesam-1/proxy/x", ""))
	if p.Status != 502 || !strings.Contains(p.Detail, "refused") {
		t.Errorf("stopped, for a user: got %+v, want status 502 and %q in Detail", p, "refused")
	}
}

func TestServersBehindANode(t *testing.T) {
	asked := 0
	env, server := newTestEnv(t, func(http.ResponseWriter, *http.Request) { asked++ })
	env.Admit(t, "n7", "near-1", fsm.RoleSesam)
	env.update(t, &command.UpdateServer{Via: new("near-1")})
	env.Must(t, "plan:members", &command.MarkNode{ID: "n7", From: fsm.Online, To: fsm.Offline})

	for _, path := range paths {
		p := refusal(t, env.ask(t, "GET", path+"/", ""))
		if p.Status != 502 ||
			!strings.Contains(p.Detail, "server sesam-1 can only be reached through node near-1, which is offline") {
			t.Errorf("%s while the node is offline: got %+v, want status 502 and %q in Detail",
				path, p, "server sesam-1 can only be reached through node near-1, which is offline")
		}
	}

	env.Must(t, "plan:members", &command.MarkNode{ID: "n7", From: fsm.Offline, To: fsm.Online})
	rec := env.ask(t, "GET", "/v1/nodes/sesam-1/proxy/", "")
	switch {
	case rec.Code != 200:
		t.Errorf("status %d, want 200: %s", rec.Code, rec.Body)
	case asked != 1:
		t.Errorf("asked = %v, want 1", asked)
	case len(env.servers.Accounts) != 1:
		t.Errorf("env.servers.Accounts = %+v, want a length of 1", env.servers.Accounts)
	case env.servers.Accounts[0].Via != "n7":
		t.Errorf("env.servers.Accounts[0].Via = %q, want n7", env.servers.Accounts[0].Via)
	}

	server.Close()
	for _, path := range paths {
		p := refusal(t, env.ask(t, "GET", path+"/", ""))
		if p.Status != 502 || !strings.Contains(p.Detail, "server sesam-1 cannot be reached through node near-1") {
			t.Errorf("%s when no tunnel leads to the server: got %+v, want status 502 and %q in Detail",
				path, p, "server sesam-1 cannot be reached through node near-1")
		}
	}
}

func TestTooManyRequests(t *testing.T) {
	env, _ := newTestEnv(t, func(http.ResponseWriter, *http.Request) {})
	for _, client := range []string{"v1 admin", "v1 192.0.2.1"} {
		for range maxPerClient {
			leave, err := env.proxy.requests.acquire("v1", client)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(leave)
		}
	}

	for _, path := range paths {
		rec := env.ask(t, "GET", path+"/x", "")
		p := refusal(t, rec)
		if p.Status != 429 || rec.Header().Get("Retry-After") == "" {
			t.Errorf("%s: %+v", path, p)
		}
	}

	env.counted(t, `requests_total{code="429",node="sesam-1",way="proxy"} 1`,
		`requests_total{code="429",node="sesam-1",way="passthrough"} 1`)
}
