package kopia

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/fsm"
)

// A backup of "/" contains /proc as an empty directory.
func TestPseudoFileSystemsAreEmpty(t *testing.T) {
	w := newRepository(t, Options{})
	source := fsm.Source{Paths: []string{"/"}, Exclude: []string{"/*", "!/proc", "/proc/*", "!/proc/version"}}
	snap, err := w.engine.Backup(t.Context(), w.repo, source, backup.BackupOptions{}, nil)
	if err != nil || snap.WarningCount != 0 {
		t.Fatalf("%+v, %v", snap, err)
	}

	for path, want := range map[string]string{"/": "proc", "/proc": ""} {
		entries, err := w.engine.Browse(t.Context(), w.repo, snap.ID, path)
		got := names(entries)
		if err != nil || got != want {
			t.Errorf("%s has %q, want %q, %v", path, got, want, err)
		}
	}

	// As a source path, it is backed up.
	named := w.backup("/proc/sys/kernel/random")
	if named.Files == 0 {
		t.Errorf("%+v", named)
	}
}

// A file system that doesn't respond doesn't block the end of a cancelled backup.
func TestCancelBackupWithBlockedSource(t *testing.T) {
	w := newRepository(t, Options{CancelGrace: 100 * time.Millisecond})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"file": "f", "mute/file": "f"})
	hear := silence(t, filepath.Join(dir, "mute"))
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()

	held := time.AfterFunc(10*time.Second, hear)
	_, err := w.engine.Backup(ctx, w.repo, fsm.Source{Paths: []string{dir}}, backup.BackupOptions{}, nil)
	want(t, "cancelled", err, backup.ErrCanceled)

	if !held.Stop() {
		t.Error("it waited for its source")
	}

	hear()
	for again := time.Tick(time.Millisecond); w.busy(); <-again { // the abandoned backup ends now
	}

	if all := w.list(backup.Filter{Incomplete: true}); len(all) != 0 {
		t.Errorf("the abandoned backup has stored %+v", all)
	}

	assertSameTree(t, dir, w.restore(w.backup(dir).ID))
}

// The same applies to the target of a restore.
func TestCancelRestoreWithBlockedTarget(t *testing.T) {
	w := newRepository(t, Options{CancelGrace: 100 * time.Millisecond})
	from := t.TempDir()
	writeFiles(t, from, map[string]string{"file": "f"})
	snap := w.backup(from)
	dir := t.TempDir()
	hear := silence(t, dir)
	held := time.AfterFunc(10*time.Second, hear)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()

	_, err := w.engine.Restore(ctx, w.repo, snap.ID, "/", backup.Target{Dir: dir}, nil)
	want(t, "cancelled", err, backup.ErrCanceled)
	if !held.Stop() {
		t.Error("it waited for its target")
	}

	hear()
	for again := time.Tick(time.Millisecond); w.busy(); <-again { // the abandoned restore ends now
	}
}

// A named pipe isn't a directory, and opening it doesn't block.
func TestDryRunIntoNamedPipe(t *testing.T) {
	w := newRepository(t, Options{CancelGrace: 100 * time.Millisecond})
	from := t.TempDir()
	pipe := filepath.Join(t.TempDir(), "pipe")
	writeFiles(t, from, map[string]string{"file": "f"})

	if err := unix.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()

	_, err := w.engine.Restore(ctx, w.repo, w.backup(from).ID, "/", backup.Target{Dir: pipe, DryRun: true}, nil)
	want(t, "a pipe", err, backup.ErrTarget)
}

// silence mounts a file system that doesn't respond, like a network mount whose server is gone.
// The returned function ends that.
func silence(t *testing.T, dir string) func() {
	t.Helper()
	server, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err == nil {
		err = unix.Mount("mute", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", server.Fd()))
	}
	if err != nil {
		t.Skipf("SKIPPED: can't mount a file system that doesn't respond: %v", err)
	}

	hear := func() {
		_ = server.Close() // blocked calls get an error
		_ = unix.Unmount(dir, unix.MNT_DETACH)
	}
	t.Cleanup(hear)

	return hear
}

// busy reports whether a repository is in use.
func (w *testEnv) busy() bool {
	w.engine.mu.Lock()
	defer w.engine.mu.Unlock()
	for _, h := range w.engine.open {
		if h.users > 0 {
			return true
		}
	}

	return false
}
