package kopia

import (
	"fmt"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

func TestAttemptKeepsTheSnapshotFromBeforeARecovery(t *testing.T) {
	w := newRepository(t, Options{})
	source := fsm.Source{Paths: []string{gridOfFiles(t, 1, 1)}}

	for _, c := range []struct {
		fence fsm.Fence
		want  int
	}{
		{fsm.Fence{Epoch: 1, Index: 5}, 1},
		{fsm.Fence{Epoch: 1, Index: 6}, 1},
		{fsm.Fence{Epoch: 2, Index: 3}, 2},
	} {
		o := backup.BackupOptions{Task: "t1", Run: "r1", Fence: c.fence}
		_, err := w.engine.Backup(t.Context(), w.repo, source, o, nil)
		noError(t, err)
		wantEqual(t, fmt.Sprint("snapshots after ", c.fence), len(w.list(backup.Filter{Task: "t1"})), c.want)
	}
}
