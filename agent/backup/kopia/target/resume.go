package target

import (
	"os"
	"path"
	"strings"
	"syscall"
	"time"
)

// listBatch is the number of names read from a directory at once.
const listBatch = 1024

// resumption describes what lost readers may have left in a target.
type resumption struct {
	since           time.Time // start of the parts, by the clock of the file system
	temporaryPrefix string
}

// Resume prepares the target for repeating any of the parts. Their claims must have ended.
func (w *Workspace) Resume() { w.resume(workspaceName(w.id) + "-") }

func (w *Workspace) resume(temporaryPrefix string) {
	w.target.resumed.Store(&resumption{since: w.since, temporaryPrefix: temporaryPrefix})
}

// isLeftover reports whether a lost reader has written an existing file: it has the time from the
// backup, but was changed during this restore. It is written again, because its data may not have
// reached the server, and no overwrite rule protects it.
func (t *Target) isLeftover(f *File, existing os.FileInfo) bool {
	r := t.resumed.Load()
	if r == nil || existing.Mode().Type() != f.Mode.Type() {
		return false
	}

	st, ok := existing.Sys().(*syscall.Stat_t)
	if !ok || st.Nlink > 1 && !existing.IsDir() {
		return false // readers make no hard links
	}

	sameTime := existing.ModTime().Sub(f.Modified).Abs() < time.Second // some servers store whole seconds
	return sameTime && !changeTime(existing).Before(r.since)
}

// findsLeftover reports whether a lost reader has written the file at the path of f.
func (t *Target) findsLeftover(f *File) bool {
	if t.resumed.Load() == nil {
		return false
	}

	existing, err := t.root.Lstat(f.Path)
	return err == nil && t.isLeftover(f, existing)
}

// resumeDir prepares an existing directory in which a lost reader may have worked.
func (t *Target) resumeDir(f *File, existing os.FileInfo, rel string) Dir {
	d := Dir{Path: rel, New: f.InNewDir, Finish: finishAll}
	readOnly := !t.canChown && existing.Mode()&0o700 != 0o700

	if d.New || readOnly && t.isLeftover(f, existing) {
		t.markUnfinished(rel)
	} else {
		d.Finish = t.prepareExistingDir(f, existing, true)
	}

	t.RemoveLeftovers(rel)
	return d
}

// RemoveLeftovers removes the temporary files of lost readers from a directory. It does nothing
// unless the target continues their work.
func (t *Target) RemoveLeftovers(rel string) {
	r := t.resumed.Load()
	if r == nil {
		return
	}

	dir, err := t.root.Open(rel)
	if err != nil {
		return // restoring its files reports the error
	}
	defer func() { _ = dir.Close() }() // it was only read from

	for err == nil {
		var names []string
		names, err = dir.Readdirnames(listBatch)

		for _, name := range names {
			own := t.claim != nil && strings.HasPrefix(name, t.claim.temporaryPrefix())
			if !own && strings.HasPrefix(name, r.temporaryPrefix) && t.claim.Check() == nil {
				_ = t.root.Remove(path.Join(rel, name)) // its reader may have removed it
			}
		}
	}
}
