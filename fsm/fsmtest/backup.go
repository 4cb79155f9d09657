package machine

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

func init() {
	addGoldenStep("sizes", func(l *testEnv) {
		l.addSizedTask()
		l.finishSized("sized-1", twoShares())
		l.finishSized("sized-2", twoShares(emptyB))
	})
}

func (l *testEnv) addSizedTask() {
	source := fsm.Source{Paths: []string{"/a", "/b"}}
	l.mustApply("user:root", &command.CreateTask{
		ID:     "sized",
		Name:   "sized",
		Client: "c1",
		Source: source,
	})
}

func emptyB(s *fsm.Sizes) { s.Paths[1] = fsm.PathSize{Path: "/b", Bare: true} }

// twoShares returns the sizes of a large and a small share, after some changes.
func twoShares(changes ...func(*fsm.Sizes)) *fsm.Sizes {
	s := &fsm.Sizes{
		Paths:  []fsm.PathSize{{Path: "/a", Files: 360, Mount: "/"}, {Path: "/b", Files: 60, Mount: "/b"}},
		Mounts: []fsm.PathSize{{Path: "/a/usb", Files: 5, Bytes: 5}},
		Filter: 1,
	}
	for _, change := range changes {
		change(s)
	}

	return s
}

func (l *testEnv) finishSized(id string, sizes *fsm.Sizes) *fsm.Backup {
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Sizes: sizes}
	for _, p := range sizes.Paths {
		outcome.Stats.Files += p.Files
	}

	l.run(id, "sized")
	l.mustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	return l.backup(id)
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
		"excludes and loss":  {func(s *sizes) { s.Filter = 2; emptyB(s) }, "/b: no"},
		"removal and a loss": {func(s *sizes) { s.Paths = []fsm.PathSize{{Path: "/b", Files: 1}} }, "/b: only 1"},
	} {
		t.Run(name, func(t *testing.T) {
			l := populatedEnv(t)
			l.upgrade()
			l.addSizedTask()
			l.finishSized("whole", twoShares())

			for _, id := range []string{"first", "second"} {
				got := l.finishSized(id, twoShares(c.change)).Anomaly
				if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
					t.Fatalf("the %s backup: got the anomaly %q, want %q", id, got, c.want)
				}
			}

			if c.want == "" {
				return
			}

			good, later := l.view().GoodBackups("sized"), l.now.Add(1000*time.Hour)
			for _, d := range fsm.ApplyRetention(fsm.Retention{Last: 1}, good, time.UTC, later) {
				if !d.Keep {
					t.Errorf("the retention deletes backup %s", d.Backup.ID)
				}
			}

			l.mustApply("user:root", &command.AcceptBackup{ID: "second"})
			if got := l.finishSized("third", twoShares(c.change)).Anomaly; got != "" {
				t.Errorf("got the anomaly %q after it was accepted", got)
			}
		})
	}
}

func TestSizesDoNotGrowWithTheHistory(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	l.addSizedTask()
	for i := range 5 {
		l.finishSized(fmt.Sprint("sized-", i), twoShares())
	}

	for b := range l.view().Backups.By("task", "sized") {
		if (b.Sizes != nil) != (b.ID == "sized-4") {
			t.Errorf("backup %s has the sizes %+v", b.ID, b.Sizes)
		}
	}
}
