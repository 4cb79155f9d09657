package exclude

import (
	"strings"
	"testing"
)

func TestNoteAboutTheFoldersOfServices(t *testing.T) {
	for _, c := range []struct {
		root, pattern, entry string
		want                 bool
	}{
		{"/", "/var/cache/*", "var/cache/bind", true},
		{"/", "/var/cache/**", "var/cache/bind", true},
		{"/", "/var/cache/", "var/cache", true},
		{"/", "/var/cache/squid/*", "var/cache/squid/00", false},
		{"/srv/shop", "/var/cache/*", "var/cache/prod", false},
	} {
		list, err := New([]string{c.pattern}, []Root{{Path: c.root}})
		if err != nil || !list.Excludes(c.root, c.entry, true) {
			t.Fatalf("%+v: not left out: %v", c, err)
		}

		if notes := strings.Join(list.Notes(), "\n"); strings.Contains(notes, "restored machine") != c.want {
			t.Errorf("%+v: got the notes %q", c, notes)
		}
	}
}
