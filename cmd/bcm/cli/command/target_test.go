package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The right cluster is selected, and the token of one cluster is never sent to another.
func TestTarget(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	ca := write("ca.pem", "dev CA")
	other := write("other.pem", "other CA")
	write("dev.json",
		`{"managers":[{"url":"https://127.0.0.1:1"},{"url":"https://127.0.0.1:2"}],`+
			`"admin":{"name":"admin","token":"dev"},"ca":"`+
			ca+`"}`)

	kept := session{
		Addr:  []string{"https://a:7443", "https://b:7443"},
		User:  "ada",
		Token: "kept",
		CA:    "kept CA",
	}

	for _, c := range []*struct {
		name             string
		flag             App
		env              map[string]string
		session          bool
		addrs, token, ca string
	}{
		{name: "nothing", addrs: localAddr},
		{
			name:    "session",
			session: true,
			addrs:   "https://a:7443 https://b:7443",
			token:   "kept",
			ca:      "kept CA",
		},
		{
			name:    "one of the session's managers",
			session: true,
			env:     map[string]string{"BCM_ADDR": "b"},
			addrs:   "https://b:7443",
			token:   "kept",
			ca:      "kept CA",
		},
		{
			name:    "another cluster",
			session: true,
			env:     map[string]string{"BCM_ADDR": "https://c:7443"},
			addrs:   "https://c:7443",
		},
		{
			name:    "another cluster among the session's",
			session: true,
			env:     map[string]string{"BCM_ADDR": "a,c"},
			addrs:   "https://a:7443 https://c:7443",
		},
		{
			name:    "environment",
			session: true,
			env:     map[string]string{"BCM_ADDR": "c:1, https://d/", "BCM_TOKEN": "t", "BCM_CACERT": other},
			addrs:   "https://c:1 https://d",
			token:   "t",
			ca:      "other CA",
		},
		{
			name:  "flags",
			flag:  App{addr: "e", token: "f", cacert: other},
			env:   map[string]string{"BCM_ADDR": "c", "BCM_TOKEN": "t", "BCM_CACERT": ca},
			addrs: "https://e:7443",
			token: "f",
			ca:    "other CA",
		},
		{
			name:    "bcm dev",
			session: true,
			env:     map[string]string{"BCM_DATA_DIR": dir},
			addrs:   "https://127.0.0.1:1 https://127.0.0.1:2",
			token:   "dev",
			ca:      "dev CA",
		},
		{
			name:    "a data directory without dev.json",
			session: true,
			env:     map[string]string{"BCM_DATA_DIR": t.TempDir()},
			addrs:   "https://a:7443 https://b:7443",
			token:   "kept",
			ca:      "kept CA",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := &c.flag
			config := t.TempDir()
			a.Env = func(name string) string { return c.env[name] }
			a.ConfigDir = func() (string, error) { return config, nil }
			if c.session {
				if err := a.saveSession(kept); err != nil {
					t.Fatal(err)
				}
			}

			got, err := a.target()
			if err != nil {
				t.Fatal(err)
			}
			addrs := strings.Join(got.addrs, " ")
			if addrs != c.addrs {
				t.Errorf("got the addresses %q, want %q", addrs, c.addrs)
			}
			if got.token != c.token {
				t.Errorf("got the token %q, want %q", got.token, c.token)
			}
			if string(got.ca) != c.ca {
				t.Errorf("got the CA %q, want %q", string(got.ca), c.ca)
			}
		})
	}
}
