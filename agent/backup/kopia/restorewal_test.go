package kopia

import (
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/fsm"
)

func TestRestoreWarnsOfOmittedWAL(t *testing.T) {
	w, dir := newRepository(t, Options{}), t.TempDir()
	writeFiles(t, dir, map[string]string{"d/a": "data", "d/a-wal": "log", "d/b": "data", "d/b-wal": ""})
	id := w.backup(dir).ID

	for paths, warnings := range map[string]int64{
		"/d/a": 1, dir + "/d/a": 1, "/d/a /d/b": 1, "/d/a /d/a-wal": 0, "/d/b": 0, "/d": 0, "/d /d/a": 0,
	} {
		at, only := fsm.CommonFolder(strings.Fields(paths))
		stats, err := w.engine.Restore(t.Context(), w.repo, id, at, backup.Target{Dir: t.TempDir(), Only: only}, nil)
		noError(t, err)
		wantEqual(t, "warnings for "+paths, stats.ProblemCount, warnings)
	}
}
