package kopia

import (
	"os"
	"strings"
	"testing"

	"bcm/agent/backup"
)

// A restored link doesn't lead a later restore out of the permitted folders.
func TestConfinedRestore(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir, permitted := t.TempDir(), t.TempDir()
	outside := t.TempDir()

	writeFiles(t, dir, map[string]string{"f": "content"})
	noError(t, os.Symlink(outside, dir+"/link"))
	id, before := w.backup(dir).ID, listTree(t, outside)

	to := backup.Target{Dir: permitted + "/a", Confinement: &backup.Confinement{Folders: []string{permitted}}}
	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	noError(t, err)

	to.Dir += "/link/new"
	_, err = w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	if err == nil || !strings.Contains(err.Error(), "data:write") {
		t.Errorf("got %v, want an error that names the right data:write", err)
	}

	assertSameListing(t, before, listTree(t, outside))
}

// A user who owns a source path must not lead a help desk's restore into other folders.
func TestConfinedRestoreFollowsOnlyTheLinksOfItsBackup(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir := t.TempDir()
	outside := t.TempDir()
	shellIn(t, dir, "mkdir -p real/docs; echo stored >real/docs/f; ln -s real home")
	id := w.backup(dir + "/home/docs").ID
	to := backup.Target{ToOrigin: true, Confinement: &backup.Confinement{}}

	noError(t, os.Remove(dir+"/real/docs/f"))
	wantEqual(t, "files restored through the same link", w.restoreTo(id, "/", to).Files, 1)

	before := listTree(t, outside)
	noError(t, os.Remove(dir+"/home"), os.Symlink(outside, dir+"/home"))
	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	want(t, "the restore through another link", err, backup.ErrTarget)
	assertSameListing(t, before, listTree(t, outside))
}
