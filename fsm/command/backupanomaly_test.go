package machine

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// runBackups runs backups of a task with those results, one after the other.
func (l *testEnv) runBackups(name string, all ...fsm.Stats) {
	l.t.Helper()
	for i, stats := range all {
		id := name + string(rune('a'+i))
		l.run(id, name)
		l.mustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: stats},
		})
	}
}

// acceptAnomaly makes a backup with a suspicious result, accepts it, and deletes the one
// before.
func (l *testEnv) acceptAnomaly() {
	l.t.Helper()
	l.mustApply("user:op", &command.CreateTask{
		ID:     "odd",
		Name:   "odd",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/odd"}, OneFileSystem: true},
		Level:  fsm.Full,
	})

	l.runBackups("odd", fsm.Stats{Files: 500, Bytes: 5e6}, fsm.Stats{Files: 1, Bytes: 10})
	l.mustApply("user:op", &command.AcceptBackup{ID: "oddb"})
	l.mustApply("user:adm", &command.DeleteBackup{ID: "odda", Job: "forget-odda"})
}

func TestAnomalies(t *testing.T) {
	files := fsm.Source{Paths: []string{"/srv"}}
	dump := fsm.Source{Command: []string{"dump"}, Name: "dump.sql"}
	for name, c := range map[string]struct {
		source fsm.Source
		before []fsm.Stats
		now    fsm.Stats
		want   string
	}{
		"as the last time": {
			source: files,
			before: []fsm.Stats{{Files: 500, Bytes: 5e6}},
			now:    fsm.Stats{Files: 490, Bytes: 4e6},
			want:   "",
		},
		"the first one":        {files, nil, fsm.Stats{Files: 1, Bytes: 1}, ""},
		"the first one, empty": {files, nil, fsm.Stats{}, "there was no file to back up"},
		"always empty":         {files, []fsm.Stats{{}}, fsm.Stats{}, "there was no file to back up"},
		"a share that is away": {
			source: files,
			before: []fsm.Stats{{Files: 500, Bytes: 5e6}},
			now:    fsm.Stats{},
			want:   "there was no file to back up",
		},
		"most files are gone": {
			source: files,
			before: []fsm.Stats{{Files: 500, Bytes: 5e6}},
			now:    fsm.Stats{Files: 200, Bytes: 4e6},
			want:   "only 200 files were there, and 500 the last time",
		},
		"most data is gone": {
			source: files,
			before: []fsm.Stats{{Files: 500, Bytes: 5e6}},
			now:    fsm.Stats{Files: 499, Bytes: 1e6},
			want:   "only 1000000 bytes were there, and 5000000 the last time",
		},
		"two of five files": {files, []fsm.Stats{{Files: 5, Bytes: 500}}, fsm.Stats{Files: 2, Bytes: 20}, ""},
		"compared with a good one": {
			source: files,
			before: []fsm.Stats{{Files: 500, Bytes: 5e6}, {Files: 20, Bytes: 5e6}},
			now:    fsm.Stats{Files: 20, Bytes: 5e6},
			want:   "only 20 files were there, and 500 the last time",
		},
		"a dump":                     {dump, []fsm.Stats{{Files: 1, Bytes: 5e6}}, fsm.Stats{Files: 1, Bytes: 1e6}, ""},
		"a dump of nothing":          {dump, nil, fsm.Stats{Files: 1}, "the command wrote nothing"},
		"what gzip makes of nothing": {dump, nil, fsm.Stats{Files: 1, Bytes: 20}, "the command wrote only 20 bytes"},
		"a dump that broke off": {
			source: dump,
			before: []fsm.Stats{{Files: 1, Bytes: 5e6}},
			now:    fsm.Stats{Files: 1, Bytes: 5e4},
			want:   "the command wrote 50000 bytes, and 5000000 the last time",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := populatedEnv(t)
			l.upgrade()
			l.mustApply("user:op", &command.CreateTask{
				ID:     "x",
				Name:   "x",
				Client: "c1",
				Source: c.source,
			})

			l.runBackups("x", append(slices.Clone(c.before), c.now)...)
			b := l.backup("x" + string(rune('a'+len(c.before))))
			status := fsm.Succeeded
			if c.want != "" {
				status = fsm.Warning
			}
			if b.Anomaly != c.want || b.Error != c.want || b.Status != status {
				t.Errorf("%q, %q, %s", b.Anomaly, b.Error, b.Status)
			}
		})
	}
}

// Later results are compared with the one that was accepted.
func TestAcceptBackup(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.acceptAnomaly()
	b := l.backup("oddb")
	if b.Anomaly != "" || b.Status != fsm.Succeeded {
		t.Errorf("%+v", b)
	}

	b = l.backup("odda")
	if b.Status != fsm.Deleted || b.StatusBeforeDeletion != fsm.Succeeded {
		t.Errorf("%+v", b)
	}
	if _, err := l.try("user:op", &command.AcceptBackup{ID: "oddb"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("accepted twice: %v", err)
	}

	l.run("again", "odd")
	finish := &command.FinishBackup{
		ID:      "again",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s", Stats: fsm.Stats{Files: 1, Bytes: 10}},
	}

	l.mustApply("node:b1", finish)
	if b := l.backup("again"); b.Anomaly != "" {
		t.Errorf("compared with what was before: %+v", b)
	}
}

// A repeated report of a suspicious result changes nothing.
func TestRepeatedAnomalyReport(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.mustApply("user:op", &command.CreateTask{
		ID:     "x",
		Name:   "x",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/srv"}},
	})

	l.run("b", "x")
	finish := &command.FinishBackup{ID: "b", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"}}
	l.mustApply("node:b1", finish)
	before := *l.backup("b")

	l.mustApply("node:b1", &command.FinishBackup{
		ID:      "b",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"},
	})

	after := l.backup("b")
	if after.Status != before.Status || after.Anomaly != before.Anomaly || after.FinishedAt != before.FinishedAt {
		t.Errorf("%+v, then %+v", before, after)
	}
}
