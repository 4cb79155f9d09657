package kopia

import (
	"encoding/binary"
	"fmt"
	"os"
	"path"
	"testing"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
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

// backUpHome backs up a path of a new tree, in which only the mode of home/alice protects the files of that user.
func backUpHome(t *testing.T, source string) (restore func(string, backup.Target) backup.RestoreStats, dir string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can set owners")
	}

	w, dir := newRepository(t, Options{}), publicDir(t)
	shellIn(t, dir, `umask 022; mkdir -p home/alice/docs/a; cd home/alice
		echo secret | tee notes docs/f docs/a/g docs/a/h; ln docs/a/h docs/link; chown -R 2001:2001 .; chmod 700 .`)
	id := w.backup(dir + source).ID

	return func(at string, to backup.Target) backup.RestoreStats { return w.restoreTo(id, at, to) }, dir
}

func TestExistingTargetExposesNoPrivateFiles(t *testing.T) {
	t.Parallel()

	narrow := map[string]string{"f": "600", "link": "600", "a": "700", "a/g": "644"}
	for name, c := range map[string]struct {
		prepare, at string
		only        []string
		want        map[string]string
	}{
		"an open folder":        {"chmod 755 .", "/alice/docs", nil, narrow},
		"a shared folder":       {"chmod 1777 .", "/alice/docs", nil, narrow},
		"another user's folder": {"chmod 700 .; chown 2002 .", "/alice/docs", nil, narrow},
		"a private folder":      {"chmod 700 .", "/alice/docs", nil, map[string]string{"f": "644", "a": "755"}},
		"an open subfolder": {
			"mkdir a; touch a/x",
			"/alice/docs",
			[]string{"a/g"},
			map[string]string{"a/g": "600"},
		},
		"the private folder": {"", "/alice", nil, map[string]string{".": "755", "notes": "600", "docs": "700"}},
		"a file":             {"", "/alice/notes", nil, map[string]string{"notes": "600"}},
		"several paths":      {"", "/alice", []string{"docs", "notes"}, map[string]string{"docs": "700"}},
	} {
		t.Run(name, func(t *testing.T) {
			restore, dir := backUpHome(t, "/home")
			shellIn(t, dir, "umask 022; mkdir to; cd to; touch other; "+c.prepare)

			to := backup.Target{Dir: dir + "/to", Only: c.only}
			files := restore(c.at, to).Files
			for _, to.Overwrite = range []fsm.Overwrite{fsm.Never, fsm.Always} {
				for file, want := range c.want {
					wantEqual(t, file, modeOf(t, to.Dir+"/"+file), want)
				}

				wantEqual(t, "identical files", restore(c.at, to).Unchanged, files)
			}
		})
	}
}

func TestRecreatedOriginExposesNoPrivateFiles(t *testing.T) {
	t.Parallel()

	const (
		empty   = "rm -r alice; mkdir alice"
		used    = empty + "; touch alice/.bashrc"
		private = "700 2001:2001"
		open    = "755 2001:2001"
	)

	for name, c := range map[string]struct{ source, at, change, home, docs string }{
		"unchanged":               {"/home", "/", "rm -r alice/docs", private, open},
		"unchanged above":         {"/home/alice/docs", "/", "rm -r alice/docs", private, open},
		"empty":                   {"/home", "/alice", empty, private, open},
		"empty in the whole task": {"/home", "/", empty, private, open},
		"empty above the source":  {"/home/alice/docs", "/", empty, private, open},
		"used":                    {"/home", "/alice", used, "755 0:0", private},
		"used as the source":      {"/home/alice", "/", used, "755 0:0", private},
		"used above the source":   {"/home/alice/docs", "/", used, "755 0:0", private},
		"used further above":      {"/home/alice/docs/a", "/", used, "755 0:0", open},
	} {
		t.Run(name, func(t *testing.T) {
			restore, dir := backUpHome(t, c.source)
			shellIn(t, dir+"/home", "umask 022; "+c.change)

			stats := restore(c.at, backup.Target{ToOrigin: true})
			wantRights(t, dir+"/home/alice", c.home)
			wantRights(t, dir+"/home/alice/docs", c.docs)
			if c.home != private && c.docs != private {
				wantRights(t, dir+"/home/alice/docs/a", private)
			}

			again := restore(c.at, backup.Target{ToOrigin: true})
			wantEqual(t, "identical files", again.Unchanged, stats.Files+stats.Unchanged)
		})
	}
}

func TestChangedACLOfAFolderExposesNoFiles(t *testing.T) {
	t.Parallel()

	// folderList returns the list of a folder of mode 750 with an entry for a user.
	folderList := func(user uint32, permissions, others uint16) []byte {
		list := binary.LittleEndian.AppendUint32(nil, 2)
		for _, e := range [][2]uint16{{0x01, 7}, {0x02, permissions}, {0x04, 5}, {0x10, 5}, {0x20, others}} {
			list = binary.LittleEndian.AppendUint16(list, e[0])
			list = binary.LittleEndian.AppendUint16(list, e[1])
			list = binary.LittleEndian.AppendUint32(list, user)
		}
		return list
	}

	for name, c := range map[string]struct {
		before, after []byte
		source, want  string
	}{
		"unchanged":        {folderList(2001, 5, 0), folderList(2001, 5, 0), "/h", "644"},
		"a new list":       {nil, folderList(2001, 5, 0), "/h", "640"},
		"another user":     {folderList(2001, 5, 0), folderList(2002, 5, 0), "/h", "640"},
		"a removed denial": {folderList(2001, 0, 5), folderList(2001, 5, 5), "/h", "600"},
		"above the source": {nil, folderList(2001, 5, 0), "/h/f", "640"},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newRepository(t, Options{}), publicDir(t)
			shellIn(t, dir, "umask 022; mkdir -m 750 h; echo x >h/f; touch h/k")
			noError(t, unix.Setxattr(dir+"/h", attributes.AccessACL, c.before, 0))
			id := w.backup(dir + c.source).ID

			noError(t, os.Remove(dir+"/h/f"), unix.Setxattr(dir+"/h", attributes.AccessACL, c.after, 0))
			w.restoreTo(id, "/", backup.Target{ToOrigin: true})
			wantEqual(t, "the mode", modeOf(t, dir+"/h/f"), c.want)
		})
	}
}

func TestOriginBehindASymlinkExposesNoPrivateFiles(t *testing.T) {
	t.Parallel()

	const newHome = "rm -r home/alice; mkdir -p home/alice/docs"

	for name, c := range map[string]struct {
		source, change, at, want string
		warnings                 int
	}{
		"the symlink":           {"/ldocs", "rm ldocs", "/ldocs", "700", 1},
		"a folder behind it":    {"/ldocs/sub", "rm ldocs", "/ldocs/sub", "700", 1},
		"a file behind it":      {"/ldocs/f", "rm ldocs", "/ldocs/f", "600", 0},
		"a folder in its place": {"/ldocs", "rm ldocs; mkdir ldocs; touch ldocs/new", "/ldocs/f", "600", 0},
		"the symlink is there":  {"/ldocs", "rm -r ldocs/sub", "/ldocs/sub", "755", 0},
		"an open folder":        {"/lopen", "rm lopen", "/lopen", "755", 1},
		"a new home":            {"/ldocs", newHome, "/home/alice/docs", "700", 0},
		"a new home in use":     {"/ldocs", newHome + "; touch ldocs/new", "/ldocs/f", "600", 0},
		"a file in a new home":  {"/lfile", newHome + "; touch home/alice/x ldocs/x", "/ldocs/f", "600", 0},
		"a chain of symlinks":   {"/chain", "rm ldocs; mkdir ldocs", "/ldocs", "700", 1},
		"it leads elsewhere":    {"/ldocs", "ln -sfn open ldocs", "/open/sub", "700", 1},
		"open folders behind":   {"/lwww", "rm lwww/f", "/lwww/f", "644", 0},
	} {
		for _, age := range []string{"new", "old"} { // an old backup lacks the folders behind its symlinks
			t.Run(name+", "+age, func(t *testing.T) {
				w, dir := newRepository(t, Options{}), publicDir(t)
				shellIn(t, dir, `umask 022; mkdir -p home/alice/docs/sub open data/www; chmod 700 home/alice
					ln -s home/alice/docs ldocs; ln -s open lopen; ln -s data/www lwww; ln -s ldocs chain
					ln -s home/alice/docs/f lfile; echo secret | tee ldocs/f ldocs/sub/g open/f lwww/f`)

				id := w.backup(dir + c.source).ID
				if age == "old" {
					id = w.rewriteRoot(id, func(root *tree.Directory) {
						for _, behind := range []string{"/home", "/home/alice", "/home/alice/docs", "/data"} {
							delete(root.Root.Parents, dir+behind)
						}
					})
				}
				shellIn(t, dir, "umask 022; "+c.change)

				stats, err := w.engine.Restore(t.Context(), w.repo, id, "/", backup.Target{ToOrigin: true}, nil)
				noError(t, err)
				wantEqual(t, "mode", modeOf(t, dir+c.at), c.want)
				wantEqual(t, "warnings", len(stats.Problems), c.warnings)

				again, err := w.engine.Restore(t.Context(), w.repo, id, "/", backup.Target{ToOrigin: true}, nil)
				noError(t, err)
				wantEqual(t, "identical files", again.Unchanged, stats.Files+stats.Unchanged)
			})
		}
	}
}
