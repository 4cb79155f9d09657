package kopia

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"bcm/agent/backup"
)

func TestRestoreWithOwnersByName(t *testing.T) {
	t.Parallel()

	if os.Geteuid() != 0 {
		t.Skip("SKIPPED: only root can change owners")
	}

	w := newRepository(t, Options{})
	dir, to := t.TempDir(), t.TempDir()
	writeFiles(t, dir, map[string]string{"known": "a", "unknown": "b"})
	owners := map[string]int{"known": 1, "unknown": 54321}
	for name, id := range owners {
		if err := os.Chown(filepath.Join(dir, name), id, id); err != nil {
			t.Fatal(err)
		}
	}

	snap := w.backup(dir)
	stats, err := w.engine.Restore(t.Context(), w.repo, snap.ID, "/", backup.Target{Dir: to, OwnersByName: true}, nil)
	if err != nil || stats.Files != 2 {
		t.Fatalf("%+v, %v", stats, err)
	}

	for name, id := range owners {
		info, err := os.Stat(filepath.Join(to, name))
		if err != nil {
			t.Fatal(err)
		}
		st, ok := info.Sys().(*syscall.Stat_t)
		if !ok {
			t.Fatalf("%s: got no owner, want %d", name, id)
		}
		wantEqual(t, "st.Uid", int(st.Uid), id)
		wantEqual(t, "st.Gid", int(st.Gid), id)
	}
}
