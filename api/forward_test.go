package api_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"bcm/api/forwarded"
	"bcm/api/proxy"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// A follower redirects requests for servers to the leader, and forwards those of the console.
func TestFollowersSendRequestsToTheLeader(t *testing.T) {
	env, _ := resttest.WithServer(t, func(http.ResponseWriter, *http.Request) {
		t.Error("a follower sent a request to the server")
	})
	var got *http.Request

	leader := testenv.UnstartedServer(t, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		got = r
		rw.Header().Set(rest.ServedByHeader, "manager-2")
		rw.Header().Set("Content-Security-Policy", "sandbox")
		_, _ = io.WriteString(rw, "from the leader")
	}))

	leader.StartTLS()
	defer leader.Close()

	env.ClusterStatus.IsLeader = false
	env.ClusterStatus.Leader = "m2"
	env.ClusterStatus.LeaderName = "manager-2"
	env.ClusterStatus.LeaderAPI = leader.Listener.Addr().String()

	env.API.Managers = func(id string) http.RoundTripper {
		if id != "m2" {
			t.Errorf("the request was forwarded to %s, want m2", id)
		}
		return leader.Client().Transport
	}

	for _, path := range []string{"/v1/nodes/sesam-1/proxy/sep/a%2Fb?c=d&e", "/sesam/sesam-1/sep/a%2Fb?c=d&e"} {
		rec := env.Ask(t, "POST", path, "body")
		to := rec.Header().Get("Location")
		if rec.Code != 307 || to != "https://"+env.ClusterStatus.LeaderAPI+path {
			t.Errorf("%s: status %d, redirected to %s", path, rec.Code, to)
		}
	}

	cookie := rest.CookieName + "=" + env.Login(t, "admin", resttest.AdminPassword)
	rec := env.Ask(t, "POST", "https://grid/v1/nodes/sesam-1/proxy/x?y", "body", "Authorization", "", "Cookie", cookie)
	if rec.Code != 422 || got != nil {
		t.Errorf("request with a host in its target: got %d, want status 422 and nil", rec.Code)
	}

	rec = env.Ask(t, "POST", "/v1/nodes/sesam-1/proxy/sep/a%2Fb?c=d;e", "body", "Authorization", "", "Cookie", cookie)
	switch {
	case rec.Code != 200:
		t.Fatalf("request of the console: status %d, want 200: %s", rec.Code, rec.Body)
	case rec.Body.String() != "from the leader":
		t.Fatalf("request of the console: rec.Body = %q, want %q", rec.Body.String(), "from the leader")
	case fmt.Sprint(rec.Header()[rest.ServedByHeader]) != "[manager-2]":
		t.Fatalf("request of the console: served by = %q, want %q",
			fmt.Sprint(rec.Header()[rest.ServedByHeader]), "[manager-2]")
	}

	switch {
	case got.RequestURI != "/v1/nodes/sesam-1/proxy/sep/a%2Fb?c=d;e":
		t.Errorf("at the leader: got.RequestURI = %q, want %q",
			got.RequestURI, "/v1/nodes/sesam-1/proxy/sep/a%2Fb?c=d;e")
	case got.Host != "example.com":
		t.Errorf("at the leader: got.Host = %q, want example.com", got.Host)
	case got.Header.Get("Cookie") != cookie:
		t.Errorf("at the leader: Cookie = %q, want %q", got.Header.Get("Cookie"), cookie)
	case got.Header.Get(proxy.ForwardedHeader) != "manager-1":
		t.Errorf("at the leader: got.Header.Get(proxy.ForwardedHeader) = %q, want manager-1",
			got.Header.Get(proxy.ForwardedHeader))
	}

	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/nodes/sesam-1/proxy/x", "", "Authorization", "", "Cookie",
		cookie, proxy.ForwardedHeader, "manager-3"))
	if p.Status != 503 {
		t.Errorf("forwarded twice: got %+v, want status 503", p)
	}

	rec = env.Ask(t, "GET", "/v1/nodes/sesam-1/proxy/x", "", "Authorization", "", "Cookie", rest.CookieName+"=wrong")
	if rec.Code != 401 {
		t.Errorf("without a session: got %d, want 401", rec.Code)
	}

	leader.Close()
	p = resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/nodes/sesam-1/proxy/x", "", "Authorization", "", "Cookie", cookie))
	if p.Code != fsm.Unavailable {
		t.Errorf("the leader is down: got %+v, want Code %q", p, fsm.Unavailable)
	}

	env.ClusterStatus.LeaderAPI = ""
	if p := resttest.ProblemIn(t, env.Ask(t, "GET", "/sesam/sesam-1/x", "")); p.Status != 503 {
		t.Errorf("without a leader: got %+v, want status 503", p)
	}
}

// Behind a reverse proxy nobody is redirected, and the leader still learns who asks.
func TestRequestsOfReverseProxiesAreForwarded(t *testing.T) {
	env, _ := resttest.WithServer(t, func(http.ResponseWriter, *http.Request) {})
	leader := testenv.UnstartedServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, env.API.Proxy().WithClient(r).RemoteAddr, r.Header.Get(forwarded.PrefixHeader), r.URL.Path)
	}))
	leader.StartTLS()
	defer leader.Close()

	env.ClusterStatus.IsLeader = false
	env.ClusterStatus.LeaderAPI = leader.Listener.Addr().String()
	env.API.Managers = func(string) http.RoundTripper { return leader.Client().Transport }
	env.API.Proxies, _ = forwarded.New([]string{"192.0.2.1"}, "/backup")
	token := env.Login(t, "admin", resttest.AdminPassword)

	for _, path := range []string{"/v1/nodes/sesam-1/proxy/x", "/sesam/sesam-1/sep/api/v2/auth/login"} {
		r, rec := httptest.NewRequest("POST", "/backup"+path, nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+token)
		r.Header.Set("X-Forwarded-For", "198.51.100.7")
		r.Header.Set("Bcm-Forwarded-For", fmt.Sprintf("%x", "198.51.100.8:0")) // not sealed

		env.API.Handler().ServeHTTP(rec, r)
		if want := "198.51.100.7:0" + path; rec.Body.String() != want {
			t.Errorf("got status %d and %q, want %q", rec.Code, rec.Body, want)
		}
	}
}
