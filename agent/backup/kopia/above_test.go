package kopia

import (
	"fmt"
	"os"
	"path"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
)

// publicDir returns a temporary directory that all users can reach.
func publicDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	noError(t, os.Chmod(dir, 0o755), os.Chmod(path.Dir(dir), 0o755))

	for at := dir; at != "/"; at = path.Dir(at) {
		info, err := os.Stat(at)
		noError(t, err)
		if info.Mode()&0o011 != 0o011 {
			t.Skip("SKIPPED: the folder for temporary files is private")
		}
	}

	return dir
}

func modeOf(t *testing.T, path string) string {
	t.Helper()
	info, err := os.Stat(path)
	noError(t, err)

	return fmt.Sprintf("%o", info.Mode()&(os.ModePerm|os.ModeSticky))
}

func TestNewTargetKeepsOutWhomTheFoldersAboveKeptOut(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), publicDir(t)
	shellIn(t, dir, `umask 022
		for user in alice team open; do mkdir -p home/$user/docs; echo secret >home/$user/docs/diary; done
		mkdir -m 1777 home/alice/drop; chmod 700 home/alice; chmod 750 home/team; ln -s home/alice/docs link`)

	of := func(paths ...string) backup.SnapshotID {
		for i := range paths {
			paths[i] = dir + paths[i]
		}
		return w.backup(paths...).ID
	}
	homes, several := of("/home"), of("/home/alice/docs", "/home/open")
	old := w.rewriteRoot(of("/home/open"), func(root *tree.Directory) { root.Root.Parents = nil })

	for name, c := range map[string]struct {
		id       backup.SnapshotID
		at, want string
	}{
		"a folder":                 {homes, "/alice/docs", "700"},
		"a path on the client":     {homes, dir + "/home/alice/docs", "700"},
		"a file":                   {homes, "/alice/docs/diary", "700"},
		"a sticky folder":          {homes, "/alice/drop", "700"},
		"the same group":           {homes, "/team/docs", "750"},
		"open folders":             {homes, "/open/docs", "755"},
		"a file in open folders":   {homes, "/open/docs/diary", "755"},
		"a source path":            {of("/home/alice/docs"), "/", "700"},
		"a file as source path":    {of("/home/alice/docs/diary"), "/", "700"},
		"a symlink as source path": {of("/link"), "/", "700"},
		"several source paths":     {several, "/", "700"},
		"the private one of them":  {several, "/docs", "700"},
		"the open one of them":     {several, "/open", "755"},
		"unknown folders":          {old, "/", "700"},
	} {
		to := backup.Target{Dir: dir + "/restored/" + name}
		w.restoreTo(c.id, c.at, to)
		wantEqual(t, name, modeOf(t, to.Dir), c.want)
	}

	shellIn(t, dir, "mkdir -m 700 private empty")
	for to, want := range map[string]string{"/private/docs": "755", "/empty": "700"} {
		w.restoreTo(homes, "/alice/docs", backup.Target{Dir: dir + to})
		wantEqual(t, to, modeOf(t, dir+to), want)
	}
}
