package backup

import (
	"os"
	"strings"
	"testing"

	"bcm/fsm"
)

func TestConfinement(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(dir+"/restore/sub", 0o700); err != nil {
		t.Fatal(err)
	}

	for link, to := range map[string]string{"etc": "/etc", "out": "..", "in": "sub", "lost": "/lost", "loop": "loop"} {
		if err := os.Symlink(to, dir+"/restore/"+link); err != nil {
			t.Fatal(err)
		}
	}

	const notListed, otherLink = "restore_folders", "leads through a symlink"
	listed := &Confinement{Folders: []string{"/missing", dir + "/restore/"}}
	followed := fsm.ResolvedPaths{{Path: dir + "/restore/in", Target: dir + "/restore/sub"}}
	distrusted := &Confinement{OnlyKnownLinks: true}

	for _, c := range []struct {
		name   string
		within *Confinement
		dir    string
		origin bool
		says   string // "" if it is permitted
	}{
		{"not confined", nil, "/etc", false, ""},
		{"no folder is listed", &Confinement{}, dir + "/a/b", false, notListed},
		{"below a listed folder", listed, dir + "/restore/a/b", false, ""},
		{"below a listed folder that is missing", listed, "/missing/a", false, ""},
		{"a listed folder itself", listed, dir + "/restore", false, notListed},
		{"beside a listed folder", listed, dir + "/restored/a", false, notListed},
		{"dots that lead out of it", listed, dir + "/restore/../new", false, notListed},
		{"a link within it", listed, dir + "/restore/in/new", false, ""},
		{"a link out of it", listed, dir + "/restore/out/new", false, notListed},
		{"a link to a system folder", listed, dir + "/restore/etc/new", false, notListed},
		{"a link to a missing folder", listed, dir + "/restore/lost", false, notListed},
		{"a loop", listed, dir + "/restore/loop/new", false, notListed},
		{"a system folder as the origin", listed, "/etc", true, ""},
		{"an origin that became a link", listed, dir + "/restore/etc", true, otherLink},
		{"an origin below a new link", listed, dir + "/restore/in/data", true, otherLink},
		{"an origin below a link of the backup", listed.WithLinks(followed), dir + "/restore/in/data", true, ""},
		{"a link into the client's folder", &Confinement{ClientFolders: []string{dir}}, dir + "/restore/in", true, ""},
		{"a link out of it", &Confinement{ClientFolders: []string{dir}}, dir + "/restore/etc", true, otherLink},
		{"a link that the cluster doesn't trust", distrusted.WithLinks(followed), dir + "/restore/in", true, otherLink},
	} {
		got := c.within.Check(c.dir, c.origin)
		if (got == nil) != (c.says == "") || got != nil && !strings.Contains(got.Error(), c.says) {
			t.Errorf("%s: got %v, want %q", c.name, got, c.says)
		}
	}
}

// A link may change between the check of a path and its use.
func TestConfinementChecksTheOpenedFolder(t *testing.T) {
	permitted, outside := t.TempDir(), t.TempDir()
	c, target := &Confinement{Folders: []string{permitted}}, permitted+"/a/b/c"
	if err := c.Check(target, false); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(outside, permitted+"/a"); err != nil {
		t.Fatal(err)
	}

	opened, err := os.OpenRoot(permitted + "/a")
	if err != nil {
		t.Fatal(err)
	}
	defer opened.Close()

	if c.CheckOpened(permitted+"/a", opened, false) == nil || c.Mkdir(permitted+"/a/b", target, false, 0o755) == nil {
		t.Error("got a permit for a folder behind the link, want none")
	}
}
