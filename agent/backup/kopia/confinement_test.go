package kopia

import (
	"os"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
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

	to := backup.Target{Dir: permitted, Confinement: &backup.Confinement{Folders: []string{permitted}}}
	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	noError(t, err)

	to.Dir += "/link/new"
	_, err = w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	if err == nil || !strings.Contains(err.Error(), "data:write") {
		t.Errorf("got %v, want an error that names the right data:write", err)
	}

	assertSameListing(t, before, listTree(t, outside))
}

// The role checks the rule first, but a folder can appear or fill before the restore opens it.
func TestRestoreThatNeedsAnEmptyTargetChecksTheOpenedFolder(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	dir, used := t.TempDir(), t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "mine"})
	writeFiles(t, used, map[string]string{"f": "another client's"})
	id, before := w.backup(dir).ID, listTree(t, used)

	to := backup.Target{
		Dir:         used,
		Overwrite:   fsm.Always,
		Confinement: &backup.Confinement{AnyFolder: true, Rule: fsm.UnusedTarget},
	}
	_, err := w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	if err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Errorf("got %v, want a refusal of the used folder", err)
	}
	assertSameListing(t, before, listTree(t, used))

	to.Dir = t.TempDir() + "/new"
	_, err = w.engine.Restore(t.Context(), w.repo, id, "/", to, nil)
	noError(t, err)
	assertSameTree(t, dir, to.Dir)
}
