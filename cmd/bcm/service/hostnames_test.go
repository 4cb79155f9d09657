package service

import (
	"strings"
	"testing"
)

func TestHostNames(t *testing.T) {
	for name, c := range map[string]struct{ host, hosts, resolver, want string }{
		"no files":       {"m1", "", "", "m1"},
		"Debian":         {"M1", "127.0.0.1 localhost\n127.0.1.1\tm1.Example.org m1\n", "", "m1 m1.example.org"},
		"other hosts":    {"m1", "10.0.0.2 m10.example.org m10 # m1.old.org", "", "m1"},
		"search domains": {"m1", "", "nameserver ::1\n\nsearch a.org b.org. ; c.org", "m1 m1.a.org m1.b.org"},
		"a domain":       {"m1", "", "#search a.org\ndomain b.org\r\n", "m1 m1.b.org"},
		"a full name":    {"m1.example.org", "", "search a.org", "m1 m1.example.org"},
	} {
		if got := strings.Join(hostNames(c.host, c.hosts, c.resolver), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
