package exclude

import (
	"strings"
	"testing"
)

func TestWholeAndRelativePatterns(t *testing.T) {
	srv := Root{Path: "/srv", Aliases: []string{"/srv/.bcm", "/disk/srv"}}
	chroot := Root{Path: "/var/chroot", RepeatedNames: []string{"var"}}

	for _, c := range []struct {
		root                    Root
		patterns, leftOut, kept string
	}{
		{srv, "/srv/a", "a", "srv/a"},
		{srv, "/srv/.bcm/a", "a", "b/a"},
		{srv, "/disk/*/a", "a", "b/a"},
		{srv, "/srv/*/cache", "a/cache", "cache"},
		{srv, "/srv", "srv/a", "a"},
		{srv, "/*/cache", "a/cache", "cache"},
		{srv, "**/srv/**", "srv/a", "a"},
		{srv, "/disk/**", "disk/a", "a"},
		{srv, "./a/*;!./a/b", "a/c", "a/b"},
		{srv, "a/**/b", "a/b", "ab"},
		{srv, " /srv/a \r", "a", "b"},
		{srv, `a\ `, "a ", "a"},
		{srv, "* ", "a ", "a"},
		{srv, ";/;./;/srv/;a", "a", "b/c"},
		{srv, "*.tmp", "\xff\n.tmp", "a.tmp\n"},
		{srv, "/etc/a;b", "b", "etc/a"}, // a whole path in the other root
		{chroot, "/var/*/cache", "var/lib/cache", "cache"},
		{chroot, "cache;!/var/*/cache", "a/cache", "cache"},
		{Root{Path: "/a[bc]*"}, "/a[bc]*/x", "x", "y"},
		{Root{Path: "/"}, "/tmp/*", "tmp/a", "home/tmp/a"},
	} {
		l, err := New(strings.Split(c.patterns, ";"), []Root{c.root, {Path: "/etc"}})
		if err != nil {
			t.Fatal(err)
		}

		if !omits(l, c.root.Path, c.leftOut) {
			t.Errorf("%q in %s keeps %q, want it left out", c.patterns, c.root.Path, c.leftOut)
		}
		if omits(l, c.root.Path, c.kept) {
			t.Errorf("%q in %s leaves out %q, want it kept", c.patterns, c.root.Path, c.kept)
		}
	}
}

func TestInvalidPatterns(t *testing.T) {
	for _, typed := range []string{"[a-z", `a\`, "/srv/[", "[[:colour:]]"} {
		if _, err := New([]string{typed}, []Root{{Path: "/srv"}}); err == nil {
			t.Errorf("%q is accepted, want an error", typed)
		}
	}
}

func TestFilesBelowAnExceptionGetNoNote(t *testing.T) {
	list, err := New([]string{"/home/*/Library/*", "!/home/ann/Library/Mail"}, []Root{{Path: "/home"}})
	if err != nil {
		t.Fatal(err)
	}

	list.Excludes("/home", "ann/Library/Caches", true)
	list.Excludes("/home", "ann/Library/Mail", true)
	list.Excludes("/home", "ann/Library/Mail/inbox", false)

	if notes := list.Notes(); len(notes) > 0 {
		t.Errorf("got the notes %q, want none", notes)
	}
}
