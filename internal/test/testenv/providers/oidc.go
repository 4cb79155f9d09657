package providers

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bcm/internal/test/testenv"
)

// Claims are what a provider says about a user.
type Claims = map[string]any

// OIDC is a running provider of OpenID Connect. Its client bcm has the secret [Password]. It sends groups only
// as the user's information, and each refresh token works once.
type OIDC struct{ *Server }

// StartOIDC starts a provider without users.
func StartOIDC(t testing.TB, redirect string) *OIDC {
	t.Helper()

	root, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}").Output()
	check(t, err)

	console := filepath.Join(strings.TrimSpace(string(root)), "ui")
	if _, err := os.Stat(filepath.Join(console, "node_modules", "oidc-provider")); err != nil {
		t.Skip("oidc-provider is not installed; run make build")
	}

	s, address := newServer(t, "127.0.0.1"), testenv.ReserveAddress(t)
	s.URL = "https://" + address

	o := &OIDC{s}
	o.SetUsers(nil)
	s.start(address, "node", filepath.Join(console, "e2e", "provider.mjs"), s.URL, s.dir, redirect, Password)

	return o
}

// SetUsers replaces the users, which are given by their subjects.
func (o *OIDC) SetUsers(users map[string]Claims) {
	data, err := json.Marshal(users)
	check(o.t, err)
	o.write("users.json", string(data))
}

// LogIn does what a person does in a browser that was sent to an address. It returns the address to which the
// provider sends the browser back.
func (o *OIDC) LogIn(address, subject string) string {
	o.t.Helper()

	login := url.Values{"prompt": {"login"}, "login": {subject}}

	return o.browse(address, nil, login, url.Values{"prompt": {"consent"}})
}

// browse sends one form after the other, or opens the page for nil, until the provider sends the browser back.
func (s *Server) browse(address string, forms ...url.Values) string {
	s.t.Helper()

	jar, err := cookiejar.New(nil)
	check(s.t, err)

	browser := &http.Client{
		Jar:       jar,
		Transport: &http.Transport{TLSClientConfig: s.TLS(), DisableKeepAlives: true},
		CheckRedirect: func(next *http.Request, _ []*http.Request) error {
			if !strings.HasPrefix(next.URL.String(), s.URL) {
				return http.ErrUseLastResponse
			}
			return nil
		},
	}

	var page []byte
	for _, form := range forms {
		method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[form == nil]
		request, err := http.NewRequestWithContext(s.t.Context(), method, address, strings.NewReader(form.Encode()))
		check(s.t, err)
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")

		answer, err := browser.Do(request)
		check(s.t, err)

		page, _ = io.ReadAll(answer.Body) // only for the message
		check(s.t, answer.Body.Close())

		if back := answer.Header.Get("Location"); back != "" {
			return back
		}

		address = answer.Request.URL.String()
	}

	s.t.Fatalf("the provider doesn't send the browser back: %s", page)

	return ""
}
