package forwarded

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

const cookie = "__Host-bcm"

// ask sends a request from an address through a handler that repeats what it got.
func ask(t *testing.T, trust *Trust, from, path string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, "https://manager-1:7443"+path, nil)
	r.RemoteAddr = from
	for i := 0; i+1 < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}

	w := httptest.NewRecorder()
	trust.Handler(
		cookie,
		http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			host, _, _ := strings.Cut(r.RemoteAddr, "]")
			if !strings.HasPrefix(host, "[") {
				host, _, _ = strings.Cut(host, ":")
			}

			fmt.Fprintf(w, "%s %s %s %q",
				strings.Trim(host, "["), r.Host, r.URL.EscapedPath(), r.Header.Get(PrefixHeader))
		}),
		func(w http.ResponseWriter, err error) { http.Error(w, err.Error(), http.StatusUnprocessableEntity) },
	).ServeHTTP(
		w, r)

	return w
}

func trust(t *testing.T, path string, proxies ...string) *Trust {
	t.Helper()
	made, err := New(proxies, path)
	if err != nil {
		t.Fatal(err)
	}

	return made
}

func TestRequests(t *testing.T) {
	removing := trust(t, "", "10.0.0.5", "10.1.0.0/16", "fd00::/8")
	passing := trust(t, "/backups/", "10.0.0.5")
	for name, c := range map[string]struct {
		trust      *Trust
		from, path string
		headers    []string
		want       string
	}{
		"no trust": {
			from:    "10.0.0.5:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "1.1.1.1", PrefixHeader, "/x"},
			want:    `10.0.0.5 manager-1:7443 / ""`,
		},
		"stranger": {
			trust:   removing,
			from:    "10.0.0.6:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "1.1.1.1", "X-Forwarded-Host", "evil", PrefixHeader, "/x"},
			want:    `10.0.0.6 manager-1:7443 / ""`,
		},
		"all headers": {
			trust: removing,
			from:  "10.0.0.5:1",
			path:  "/nodes",
			headers: []string{
				"X-Forwarded-For", "1.1.1.1", "X-Forwarded-Host", "example.org:444", PrefixHeader, "/backup/",
			},
			want: `1.1.1.1 example.org:444 /nodes "/backup"`,
		},
		"no headers": {
			trust: removing,
			from:  "10.0.0.5:1",
			path:  "/nodes",
			want:  `10.0.0.5 manager-1:7443 /nodes ""`,
		},
		"forged first hop": {
			trust:   removing,
			from:    "10.0.0.5:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "6.6.6.6, 1.1.1.1"},
			want:    `1.1.1.1 manager-1:7443 / ""`,
		},
		"chain of proxies": {
			trust:   removing,
			from:    "10.0.0.5:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "6.6.6.6, 1.1.1.1", "X-Forwarded-For", "10.1.2.3"},
			want:    `1.1.1.1 manager-1:7443 / ""`,
		},
		"only proxies": {
			trust:   removing,
			from:    "10.0.0.5:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "10.1.9.9,10.1.2.3"},
			want:    `10.1.9.9 manager-1:7443 / ""`,
		},
		"not an address": {
			trust:   removing,
			from:    "10.0.0.5:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "1.1.1.1, unknown, 10.1.2.3"},
			want:    `10.1.2.3 manager-1:7443 / ""`,
		},
		"ports": {
			trust:   removing,
			from:    "[fd00::7%eth0]:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "[2001:db8::1]:99"},
			want:    `2001:db8::1 manager-1:7443 / ""`,
		},
		"IPv4 in IPv6": {
			trust:   removing,
			from:    "[::ffff:10.0.0.5]:1",
			path:    "/",
			headers: []string{"X-Forwarded-For", "1.1.1.1:80"},
			want:    `1.1.1.1 manager-1:7443 / ""`,
		},
		"removed path": {
			trust:   removing,
			from:    "10.0.0.5:1",
			path:    "/backups/b1",
			headers: []string{PrefixHeader, "/backups"},
			want:    `10.0.0.5 manager-1:7443 /backups/b1 "/backups"`,
		},
		"configured path": {
			trust: passing,
			from:  "10.0.0.5:1",
			path:  "/backups/backups/a%2Fb",
			want:  `10.0.0.5 manager-1:7443 /backups/a%2Fb "/backups"`,
		},
		"configured path, root": {
			trust: passing,
			from:  "10.0.0.5:1",
			path:  "/backups",
			want:  `10.0.0.5 manager-1:7443 / "/backups"`,
		},
		"configured path, direct": {
			trust: passing,
			from:  "10.0.0.6:1",
			path:  "/backups/b1",
			want:  `10.0.0.6 manager-1:7443 /backups/b1 ""`,
		},
		"configured path, another": {
			trust: passing,
			from:  "10.0.0.5:1",
			path:  "/backupsets",
			want:  `10.0.0.5 manager-1:7443 /backupsets ""`,
		},
	} {
		if got := ask(t, c.trust, c.from, c.path, c.headers...).Body.String(); got != c.want {
			t.Errorf("%s: the handler got %s, want %s", name, got, c.want)
		}
	}
}

func TestInvalidHeaders(t *testing.T) {
	all := trust(t, "", "10.0.0.5")
	for _, c := range [][2]string{
		{PrefixHeader, "//evil.example"},
		{PrefixHeader, `/a"><script>`},
		{PrefixHeader, "/a/../b"},
		{PrefixHeader, "backup"},
		{"X-Forwarded-Host", "a/b"},
		{"X-Forwarded-Host", "a b"},
	} {
		w := ask(t, all, "10.0.0.5:1", "/", c[0], c[1])
		if w.Code != http.StatusUnprocessableEntity || !strings.Contains(w.Body.String(), c[0]) {
			t.Errorf("%s: %q: %d %s", c[0], c[1], w.Code, w.Body)
		}
	}
}

func TestInvalidTrust(t *testing.T) {
	for _, c := range []struct {
		proxies []string
		path    string
		says    string
	}{
		{[]string{"proxy.example.org"}, "", `trusted_proxies: "proxy.example.org" is not an IP address`},
		{[]string{"10.0.0.0/33"}, "", `trusted_proxies: "10.0.0.0/33"`},
		{[]string{"10.0.0.5"}, "backup", "path_prefix: "},
		{[]string{"10.0.0.5"}, "https://example.org/backup", "path_prefix: "},
		{nil, "/backup", "path_prefix: it applies only to trusted proxies"},
	} {
		_, err := New(c.proxies, c.path)
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("New(%q, %q): %v, want %s", c.proxies, c.path, err, c.says)
		}
	}
}

// Redirects and cookies lead to the public path, and the session cookie comes back under its own
// name.
func TestResponses(t *testing.T) {
	proxy := trust(t, "", "10.0.0.5")
	answer := func(headers ...string) http.Header {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.RemoteAddr = "10.0.0.5:1"
		for i := 0; i+1 < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}

		w := httptest.NewRecorder()
		proxy.Handler(cookie, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			h := w.Header()
			h.Set("Location", "/v1/clients/c1")
			h.Set("Content-Location", "https://other.example/")
			h.Set("Strict-Transport-Security", "max-age=1")

			http.SetCookie(w, &http.Cookie{
				Name:     cookie,
				Value:    "secret",
				Path:     "/",
				Secure:   true,
				HttpOnly: true,
			})

			http.SetCookie(w, &http.Cookie{Name: "server", Value: "x", Path: "/v1/nodes/s/proxy/"})
			h.Set("Seen", r.Header.Get("Cookie"))
			w.WriteHeader(http.StatusCreated)
			_, _ = w.Write([]byte("done"))
		}), nil).ServeHTTP(w, r)

		return w.Result().Header
	}

	below := answer(PrefixHeader, "/backup", "Cookie", "__Secure-bcm=mine; a=b; __Host-bcm=of-another-grid")
	for name, want := range map[string]string{
		"Location":                  "/backup/v1/clients/c1",
		"Content-Location":          "https://other.example/",
		"Strict-Transport-Security": "",
		"Seen":                      "__Host-bcm=mine; a=b",
	} {
		if got := below.Get(name); got != want {
			t.Errorf("below a path: %s: %q, want %q", name, got, want)
		}
	}

	got := strings.Join(below["Set-Cookie"], "\n")
	if got != "__Secure-bcm=secret; Path=/backup/; HttpOnly; Secure\nserver=x; Path=/backup/v1/nodes/s/proxy/" {
		t.Errorf("below a path, the cookies are\n%s", got)
	}

	root := answer("Cookie", "__Host-bcm=mine", "X-Forwarded-Proto", "https")
	switch {
	case root.Get("Location") != "/v1/clients/c1":
		t.Errorf("at the root: Location = %q, want /v1/clients/c1", root.Get("Location"))
	case !strings.HasPrefix(root.Get("Set-Cookie"), "__Host-bcm=secret; Path=/;"):
		t.Errorf("at the root: Set-Cookie = %q, want it to begin with %q",
			root.Get("Set-Cookie"), "__Host-bcm=secret; Path=/;")
	case root.Get("Seen") != "__Host-bcm=mine":
		t.Errorf("at the root: Seen = %q, want %q", root.Get("Seen"), "__Host-bcm=mine")
	case root.Get("Strict-Transport-Security") == "":
		t.Error("at the root: Strict-Transport-Security is empty, want a value")
	}

	if plain := answer("X-Forwarded-Proto", "http"); plain.Get("Strict-Transport-Security") != "" {
		t.Error("a client without TLS is told to use only TLS")
	}
}
