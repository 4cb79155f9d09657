package kopia

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// rewriteRoot stores a copy of a snapshot with a changed root directory, as an older version or
// another host would have made it.
func (w *testEnv) rewriteRoot(id backup.SnapshotID, change func(*tree.Directory)) backup.SnapshotID {
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		m, err := manifests.LoadComplete(ctx, rw, id)
		noError(w.t, err)
		in, err := rw.OpenObject(ctx, m.RootEntry.ObjectID)
		noError(w.t, err)
		defer in.Close()

		dir := new(tree.Directory)
		noError(w.t, json.NewDecoder(in).Decode(dir))
		change(dir)

		out := rw.NewObjectWriter(ctx, object.WriterOptions{Prefix: "k"})
		defer out.Close()

		noError(w.t, json.NewEncoder(out).Encode(dir))
		m.RootEntry.ObjectID, err = out.Result()
		noError(w.t, err)

		saved, err := snapshot.SaveSnapshot(ctx, rw, m)
		id = backup.SnapshotID(saved)
		return err
	})

	return id
}

func xattrOf(t *testing.T, path, name string) []byte {
	t.Helper()
	value := make([]byte, 1024)
	n, err := unix.Getxattr(path, name, value)
	noError(t, err)
	return value[:n]
}

// The raw lists of XFS in older backups don't replace the lists with the IDs of this host.
func TestRawListsOfXFS(t *testing.T) {
	t.Parallel()

	const raw = "trusted.SGI_ACL_DEFAULT"
	disk := newLoopDisk(t, t.TempDir(), "xfs").dir
	shared := disk + "/from/shared"
	noError(t, os.MkdirAll(shared, 0o770), unix.Setxattr(shared, attributes.DefaultACL, accessList(0, 6), 0))

	a, err := attributes.OfPath(shared, &unix.Stat_t{})
	if err != nil || a.Xattrs[raw] != nil {
		t.Errorf("a backup reads %v, %v; want no raw list", a.Xattrs, err)
	}

	w := newRepository(t, Options{})
	id := w.rewriteRoot(w.backup(disk+"/from").ID, func(dir *tree.Directory) {
		dir.Entries[0].Attributes.Xattrs[raw] = xattrOf(t, shared, raw)
		dir.Root.Users[1000] = "root"
	})

	w.restoreTo(id, "/", backup.Target{Dir: disk + "/to", OwnersByName: true})

	want := bytes.Replace(accessList(0, 6), []byte{0xe8, 3}, []byte{0, 0}, 1)
	if got := xattrOf(t, disk+"/to/shared", attributes.DefaultACL); !bytes.Equal(got, want) {
		t.Errorf("got the default list %x, want %x", got, want)
	}
}

// In older backups, different files may share a key, and names of one file may have different keys.
func TestOldLinkKeys(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	for name, content := range map[string]string{"/a": "one", "/b": "two", "/clone": "one", "/moved": "six"} {
		noError(t, writeLinked(dir+name, content))
	}

	devices := map[string]string{"clone": "7", "clone2": "7", "moved2": "8"}
	id := w.rewriteRoot(w.backup(dir).ID, func(root *tree.Directory) {
		for _, e := range root.Entries {
			e.Attributes = attributes.Attributes{Inode: 12, ChangeTime: 1, LinkKey: devices[e.Name] + "01.c"}
		}
	})

	identical(t, dir, w.restore(id))
}

func TestRightsOfCreatedFolders(t *testing.T) {
	t.Parallel()

	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can change owners")
	}

	w, home := newRepository(t, Options{}), t.TempDir()+"/eva"
	work := home + "/work"
	writeFiles(t, work, map[string]string{"notes": "salary", "docs/a": "a", "docs/b": "b"})
	noError(t, os.Chown(home, 1000, 1001), os.Chown(work, 1000, 1001), os.Chmod(home, 0o710), os.Chmod(work, 0o710))
	id, before := w.backup(work).ID, listTree(t, work)

	noError(t, os.RemoveAll(home))
	elsewhere := t.TempDir() + "/new"
	w.restoreTo(id, "/docs/a", backup.Target{ToOrigin: true})
	w.restoreTo(id, "/notes", backup.Target{Dir: elsewhere})

	for _, dir := range []string{home, work, elsewhere} {
		var st unix.Stat_t
		noError(t, unix.Stat(dir, &st))
		if st.Mode&0o7777 != 0o710 || st.Uid != 1000 || st.Gid != 1001 {
			t.Errorf("%s: got %o of %d:%d, want 710 of 1000:1001", dir, st.Mode&0o7777, st.Uid, st.Gid)
		}
	}

	noError(t, os.Chmod(work+"/docs", os.ModeSticky|0o700)) // as a killed restore leaves it
	w.restoreTo(id, "/", backup.Target{ToOrigin: true})
	assertSameListing(t, before, listTree(t, work))

	noError(t, os.Chown(work, 0, 0), os.Chmod(work, 0o755))
	w.restoreTo(id, "/", backup.Target{ToOrigin: true, Overwrite: fsm.Always})
	assertSameListing(t, before, listTree(t, work))
}

// Archives have no access control lists, so the group must not get the rights of the mask.
func TestModeInArchives(t *testing.T) {
	t.Parallel()

	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"f": ""})
	if err := unix.Setxattr(dir+"/f", attributes.AccessACL, accessList(0, 6), 0); err != nil {
		t.Skip("SKIPPED: no access control lists here: ", err)
	}

	var got os.FileMode
	visit := func(_ string, e backup.Entry, _ func() (io.ReadCloser, error)) error {
		got = e.Mode
		return nil
	}

	err := w.engine.Walk(t.Context(), w.repo, w.backup(dir).ID, "/f", visit)
	if err != nil || got != 0o600 {
		t.Errorf("got %o, %v; want 600", got, err)
	}
}

var nodeFiles = map[string]string{"identity/key": "secret", "identity/node.json": "", "endpoints.json": "", "lock": ""}

func TestNoRestoreIntoNodeData(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	host := t.TempDir()
	writeFiles(t, dir, map[string]string{"node/identity/key": "other"})
	writeFiles(t, host+"/node", nodeFiles)
	noError(t, os.Symlink("node/identity", host+"/link"))

	id, before := w.backup(dir).ID, listTree(t, host+"/node")

	for _, to := range []string{"", "/node", "/node/identity", "/node/a/b", "/link", "/link/a", "/none/../node"} {
		_, err := w.engine.Restore(t.Context(), w.repo, id, "/",
			backup.Target{Dir: host + to, Overwrite: fsm.Always}, nil)
		if err == nil || !strings.Contains(err.Error(), target.ErrOwnData.Error()) {
			t.Errorf("%q: got %v, want %v", to, err, target.ErrOwnData)
		}

		assertSameListing(t, before, listTree(t, host+"/node"))
	}
}
