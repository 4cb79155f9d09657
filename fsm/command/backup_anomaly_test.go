package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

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
		"the first one":        {source: files, now: fsm.Stats{Files: 1, Bytes: 1}, want: ""},
		"the first one, empty": {source: files, now: fsm.Stats{}, want: "there was no file to back up"},
		"always empty": {
			source: files,
			before: []fsm.Stats{{}},
			now:    fsm.Stats{},
			want:   "there was no file to back up",
		},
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
		"two of five files": {
			source: files,
			before: []fsm.Stats{{Files: 5, Bytes: 500}},
			now:    fsm.Stats{Files: 2, Bytes: 20},
			want:   "",
		},
		"compared with a good one": {
			source: files,
			before: []fsm.Stats{{Files: 500, Bytes: 5e6}, {Files: 20, Bytes: 5e6}},
			now:    fsm.Stats{Files: 20, Bytes: 5e6},
			want:   "only 20 files were there, and 500 the last time",
		},
		"a dump": {
			source: dump,
			before: []fsm.Stats{{Files: 1, Bytes: 5e6}},
			now:    fsm.Stats{Files: 1, Bytes: 1e6},
			want:   "",
		},
		"a dump of nothing": {source: dump, now: fsm.Stats{Files: 1}, want: "the command wrote nothing"},
		"what gzip makes of nothing": {
			source: dump,
			now:    fsm.Stats{Files: 1, Bytes: 20},
			want:   "the command wrote only 20 bytes",
		},
		"a dump that broke off": {
			source: dump,
			before: []fsm.Stats{{Files: 1, Bytes: 5e6}},
			now:    fsm.Stats{Files: 1, Bytes: 5e4},
			want:   "the command wrote 50000 bytes, and 5000000 the last time",
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.Populated(t)
			env.MustApply("user:op", &command.CreateTask{
				ID:     "x",
				Name:   "x",
				Client: "c1",
				Source: c.source,
			})

			env.RunBackups("x", append(slices.Clone(c.before), c.now)...)
			b := env.Backup("x" + string(rune('a'+len(c.before))))
			status := fsm.Succeeded
			if c.want != "" {
				status = fsm.Warning
			}

			switch {
			case b.Anomaly != c.want:
				t.Errorf("b.Anomaly = %q, want %q", b.Anomaly, c.want)
			case b.Error != c.want:
				t.Errorf("b.Error = %q, want %q", b.Error, c.want)
			case b.Status != status:
				t.Errorf("b.Status = %q, want %q", b.Status, status)
			}
		})
	}
}

// Later results are compared with the one that was accepted.
func TestAcceptBackup(t *testing.T) {
	env := fsmtest.Populated(t)
	env.AcceptAnomaly()
	b := env.Backup("oddb")
	if b.Anomaly != "" || b.Status != fsm.Succeeded {
		t.Errorf("got %+v, want no Anomaly and Status %q", b, fsm.Succeeded)
	}

	b = env.Backup("odda")
	if b.Status != fsm.Deleted || b.StatusBeforeDeletion != fsm.Succeeded {
		t.Errorf("got %+v, want Status %q and StatusBeforeDeletion %q", b, fsm.Deleted, fsm.Succeeded)
	}
	if _, err := env.Try("user:op", &command.AcceptBackup{ID: "oddb"}); err != nil {
		t.Errorf("accepted twice: %v", err)
	}

	env.StartTask("again", "odd")
	finish := &command.FinishBackup{
		ID:      "again",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s", Stats: fsm.Stats{Files: 1, Bytes: 10}},
	}

	env.MustApply("node:b1", finish)
	if b := env.Backup("again"); b.Anomaly != "" {
		t.Errorf("compared with what was before: got %+v, want no Anomaly", b)
	}
}

// A repeated report of a suspicious result changes nothing.
func TestRepeatedAnomalyReport(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:op", &command.CreateTask{
		ID:     "x",
		Name:   "x",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/srv"}},
	})

	env.StartTask("b", "x")
	finish := &command.FinishBackup{ID: "b", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"}}
	env.MustApply("node:b1", finish)
	before := *env.Backup("b")

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "b",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s"},
	})

	after := env.Backup("b")
	switch {
	case after.Status != before.Status:
		t.Errorf("after.Status = %q, want %q", after.Status, before.Status)
	case after.Anomaly != before.Anomaly:
		t.Errorf("after.Anomaly = %q, want %q", after.Anomaly, before.Anomaly)
	case after.FinishedAt != before.FinishedAt:
		t.Errorf("after.FinishedAt = %v, want %v", after.FinishedAt, before.FinishedAt)
	}
}

func TestEachPathIsCompared(t *testing.T) {
	type sizes = fsm.Sizes
	for name, c := range map[string]struct {
		change func(*sizes)
		want   string
	}{
		"a little less":      {func(s *sizes) { s.Paths[1].Files = 40 }, ""},
		"shrunk":             {func(s *sizes) { s.Paths[1].Files = 20 }, "/b: only 20 files"},
		"empty":              {func(s *sizes) { s.Paths[1].Files = 0 }, "/b: no file was there"},
		"unmounted":          {func(s *sizes) { s.Paths[1].Mount = "/" }, "/b: it is no longer on the file system"},
		"newly mounted":      {func(s *sizes) { s.Paths[0].Mount = "/a" }, ""},
		"unmounted below":    {func(s *sizes) { s.Mounts = nil }, "/a/usb: no file system is mounted"},
		"emptied below":      {func(s *sizes) { s.Mounts[0].Files = 0 }, "/a/usb: no file was there"},
		"a path is removed":  {func(s *sizes) { s.Paths, s.Mounts = s.Paths[1:], nil }, ""},
		"most is excluded":   {func(s *sizes) { s.Filter, s.Paths[0].Files = 2, 0 }, ""},
		"excludes and loss":  {func(s *sizes) { s.Filter = 2; fsmtest.EmptyB(s) }, "/b: no"},
		"removal and a loss": {func(s *sizes) { s.Paths = []fsm.PathSize{{Path: "/b", Files: 1}} }, "/b: only 1"},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.Populated(t)
			env.AddSizedTask()
			env.FinishSized("whole", fsmtest.TwoShares())

			for _, id := range []string{"first", "second"} {
				got := env.FinishSized(id, fsmtest.TwoShares(c.change)).Anomaly
				if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
					t.Fatalf("the %s backup: got the anomaly %q, want %q", id, got, c.want)
				}
			}

			if c.want == "" {
				return
			}

			good, later := env.View().GoodBackups("sized"), env.Now.Add(1000*time.Hour)
			for _, d := range fsm.ApplyRetention(fsm.Retention{Last: 1}, good, time.UTC, later) {
				if !d.Keep {
					t.Errorf("the retention deletes backup %s", d.Backup.ID)
				}
			}

			env.MustApply("user:root", &command.AcceptBackup{ID: "second"})
			if got := env.FinishSized("third", fsmtest.TwoShares(c.change)).Anomaly; got != "" {
				t.Errorf("got the anomaly %q after it was accepted", got)
			}
		})
	}
}

func TestSizesDoNotGrowWithTheHistory(t *testing.T) {
	env := fsmtest.Populated(t)
	env.AddSizedTask()
	for i := range 5 {
		env.FinishSized(fmt.Sprint("sized-", i), fsmtest.TwoShares())
	}

	for b := range env.View().Backups.By("task", "sized") {
		if (b.Sizes != nil) != (b.ID == "sized-4") {
			t.Errorf("backup %s has the sizes %+v", b.ID, b.Sizes)
		}
	}
}
