package target

import (
	"os"
	"syscall"
	"time"
)

// listBatch is the number of names read from a directory at once.
const listBatch = 1024

// Resume prepares the target for repeating the parts of lost readers. Their claims must have ended.
func (w *Workspace) Resume() { w.target.resumed.Store(&w.since) }

// isLeftover reports whether a lost reader has written an existing file: it has the time from the
// backup, but was changed during this restore. It is written again, because its data may not have
// reached the server, and no overwrite rule protects it.
func (t *Target) isLeftover(f *File, existing os.FileInfo) bool {
	since := t.resumed.Load()
	if since == nil || existing.Mode().Type() != f.Mode.Type() {
		return false
	}

	st, ok := existing.Sys().(*syscall.Stat_t)
	if !ok || st.Nlink > 1 && !existing.IsDir() {
		return false // readers make no hard links
	}

	sameTime := existing.ModTime().Sub(f.Modified).Abs() < time.Second // some servers store whole seconds
	return sameTime && !changeTime(existing).Before(*since)
}

// findsLeftover reports whether a lost reader has written the file at the path of f.
func (t *Target) findsLeftover(f *File) bool {
	if t.resumed.Load() == nil {
		return false
	}

	existing, err := t.lstat(f.Path)
	return err == nil && t.isLeftover(f, existing)
}

// resumeDir prepares an existing directory in which a lost reader may have worked.
func (t *Target) resumeDir(f *File, existing os.FileInfo, rel string) Dir {
	d := Dir{Path: rel, New: f.InNewDir, Finish: finishAll}
	readOnly := !t.canChown && existing.Mode()&0o700 != 0o700

	if d.New || readOnly && t.isLeftover(f, existing) {
		t.markUnfinished(rel)
	} else {
		d.Finish, _ = t.prepareExistingDir(f, existing, true)
	}

	t.Enter(rel)
	return d
}
