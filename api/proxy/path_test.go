package proxy

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// elsewhere starts a server that must not get any request, and returns its host:port.
func elsewhere(t *testing.T) string {
	t.Helper()
	other := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("another server was asked for %s", r.RequestURI)
	}))
	t.Cleanup(other.Close)

	return strings.TrimPrefix(other.URL, "https://")
}

// No spelling of a path leads out of its directory or to another host.
func TestPathsThatLeadElsewhere(t *testing.T) {
	env, _ := newTestEnv(t, func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the server was asked for %s", r.RequestURI)
	})
	other := elsewhere(t)
	for _, bad := range []string{
		"/../x",
		"/a/../../x",
		"/./x",
		"/a/%2e%2e/x",
		"/a/%2E./x",
		"/a/.%2e%2fx",
		"/a/..%2fx",
		"/a%2f..%2fx",
		"/a/..%5cx",
		"/a\\..\\x",
		"/%252e%252e/x",
		"/a/%25252e%25252e/x",
		"/a/..;/x",
		"/a/..;x=1/y",
		"/a/%2e%2e%3b/x",
		"/a/..%20/x",
		"//" + other + "/x",
		"/%2f/" + other + "/..",
		"/\\" + other,
		"/http://" + other + "/x",
		"/https%3a%2f%2f" + other + "/",
		"/a%00b",
		"/a%0d%0aHost:%20" + other,
		"/a%2525252525252fx",
		"/%252e%252e/x%25zz",
		"/a%25zz%252f%252e%252e%252fx",
		"/%2525zz/%25252e%25252e/x",
	} {
		for _, path := range paths {
			r := httptest.NewRequestWithContext(t.Context(), "GET", "/", nil)
			r.URL.Path, r.URL.RawPath = unescaped(path+bad), path+bad
			rec := httptest.NewRecorder()
			env.ServeHTTP(rec, r)

			if rec.Code != 422 && rec.Code != 404 {
				t.Errorf("%s%s: %d %s", path, bad, rec.Code, rec.Body)
			}
		}
	}

	for _, node := range []string{
		other, "sesam-1@" + other, "sesam-1:443", "sesam-1%2f..%2fx", "%73esam-1.", "..", "%2e%2e",
	} {
		rec := env.ask(t, "GET", "/sesam/"+node+"/x", "")
		if rec.Code != 404 && rec.Code != 422 {
			t.Errorf("node %s: %d", node, rec.Code)
		}
	}

	if rec := env.ask(t, "GET", "https://"+other+"/sesam/sesam-1/x", ""); rec.Code != 422 {
		t.Errorf("another host: got %d, want 422", rec.Code)
	}
}

// unescaped decodes a path as HTTP servers do. A path with invalid escapes stays as it is.
func unescaped(s string) string {
	out, err := http.NewRequest("GET", "http://h"+s, nil)
	if err != nil {
		return s
	}
	return out.URL.Path
}

func TestPathsArriveUnchanged(t *testing.T) {
	var got string
	env, _ := newTestEnv(t, func(_ http.ResponseWriter, r *http.Request) { got = r.RequestURI })
	for _, good := range []string{
		"/",
		"/sep/api/",
		"/sep/api/v2/mediapools/a%2Fb",
		"/a%20b",
		"/a;v=1",
		"/...",
		"/a..b",
		"/%C3%A9",
		"/a+b",
		"/a//b",
		"/100%25",
		"/100%25/%2541%25zz",
	} {
		for _, path := range []string{"/sesam/sesam-1", "/sesam/%73esam-1", "/v1/nodes/v1/proxy"} {
			got = ""
			rec := env.ask(t, "GET", path+good, "")
			if rec.Code != 200 || got != good {
				t.Errorf("%s%s: %d, the server is asked for %q", path, good, rec.Code, got)
			}
		}
	}
}

func TestRedirectsStayWithTheServer(t *testing.T) {
	var status int
	var location string
	env, server := newTestEnv(t, func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Location", location)
		rw.WriteHeader(status)
		_, _ = io.WriteString(rw, "body")
	})

	host, other := strings.TrimPrefix(server.URL, "https://"), elsewhere(t)
	for _, c := range []struct {
		status   int
		location string
		answer   int
		leads    string // below the path that leads to the server
	}{
		{302, "/sep/ui/?a=b#c", 302, "/sep/ui/?a=b#c"},
		{302, "next", 302, "/sep/next"},
		{301, server.URL, 301, "/"},
		{307, "http://" + host + "/x%2Fy", 307, "/x%2Fy"},
		{303, "//" + strings.ToUpper(host) + "/x", 303, "/x"},
		{302, "../../../x", 302, "/x"},
		{302, "https://" + other + "/x", 502, ""},
		{308, "//" + other, 502, ""},
		{302, "https://" + host + "@" + other + "/", 502, ""},
		{302, "https://user@" + host + "/", 502, ""},
		{302, "javascript:alert(1)", 502, ""},
		{302, "https://[::1", 502, ""},
		{201, "/sep/api/v2/clients/7", 201, "/sep/api/v2/clients/7"},
		{201, "https://" + other + "/7", 201, ""},
	} {
		status, location = c.status, c.location
		for _, path := range paths {
			rec := env.ask(t, "GET", path+"/sep/here", "")
			leads := rec.Header().Get("Location")
			want := ""
			if c.leads != "" {
				want = path + c.leads
			}

			if rec.Code != c.answer || leads != want {
				t.Errorf("%d to %s: got %d to %q, want %d to %q", c.status, c.location, rec.Code, leads, c.answer, want)
			}
		}
	}
}

// The server was added by its address. Its certificate names example.com.
func TestRedirectsToOtherNamesOfTheServer(t *testing.T) {
	env, server := newTestEnv(t, func(rw http.ResponseWriter, r *http.Request) {
		http.Redirect(rw, r, "https://"+r.URL.RawQuery+"/ui", http.StatusFound)
	})

	port := server.URL[strings.LastIndex(server.URL, ":"):]
	for host, want := range map[string]string{
		"Example.com" + port: paths[0] + "/ui",
		"localhost" + port:   paths[0] + "/ui",
		"sesam-1" + port:     paths[0] + "/ui",
		"127.0.0.2" + port:   "",
		"localhost":          "",
		port:                 "",
	} {
		if got := env.ask(t, "GET", paths[0]+"/?"+host, "").Header().Get("Location"); got != want {
			t.Errorf("%s: got %q, want %q", host, got, want)
		}
	}
}
