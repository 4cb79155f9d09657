package backup

import (
	"os"
	"strings"
	"testing"

	"bcm/fsm"
)

func TestConfinement(t *testing.T) {
	dir := t.TempDir()
	if fsm.SystemFolder(dir) != "" {
		t.Skipf("SKIPPED: the temporary directory %s is in a system folder", dir)
	}

	for link, to := range map[string]string{"etc": "/etc", "top": "/", "out": "..", "in": "sub"} {
		if err := os.MkdirAll(dir+"/restore/sub", 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(to, dir+"/restore/"+link); err != nil {
			t.Fatal(err)
		}
	}

	anywhere := &Confinement{}
	listed := &Confinement{Folders: []string{"/missing", dir + "/restore/"}}
	for _, c := range []struct {
		name   string
		within *Confinement
		dir    string
		origin bool
		says   string // "" if it is permitted
	}{
		{"not confined", nil, "/etc", false, ""},
		{"a new folder", anywhere, dir + "/a/b", false, ""},
		{"a system folder", anywhere, "/etc/new", false, "system folder /etc"},
		{"a similar name", anywhere, "/etcetera", false, ""},
		{"a link to a system folder", anywhere, dir + "/restore/etc", false, "system folder /etc"},
		{"a new folder behind a link", anywhere, dir + "/restore/top/etc/a/b", false, "system folder /etc"},
		{"a link above system folders", anywhere, dir + "/restore/top", false, "system folder"},
		{"a system folder as the origin", listed, "/etc", true, ""},
		{"an origin that became a link", anywhere, dir + "/restore/etc", true, "system folder /etc"},
		{"an origin outside of the list", listed, dir + "/data", true, ""},
		{"a listed folder", listed, dir + "/restore", false, ""},
		{"a link within a listed folder", listed, dir + "/restore/in/new", false, ""},
		{"a link out of a listed folder", listed, dir + "/restore/out/new", false, "only restores below"},
		{"beside a listed folder", listed, dir + "/restored", false, "only restores below"},
	} {
		got := c.within.Check(c.dir, c.origin)
		if (got == nil) != (c.says == "") || got != nil && !strings.Contains(got.Error(), c.says) {
			t.Errorf("%s: got %v, want %q", c.name, got, c.says)
		}
	}
}
