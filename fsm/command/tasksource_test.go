package machine

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

func init() {
	addGoldenStep("source", func(l *testEnv) {
		machine := fsm.Source{Paths: []string{"/", "/home"}, OneFileSystem: true, ExcludeSnapshots: true}
		l.mustApply("user:op",
			&command.CreateTask{
				ID:     "snap",
				Name:   "snap",
				Client: "c1",
				Source: machine,
			},
			&command.UpdateTask{ID: "snap", Source: &fsm.Source{Paths: []string{"/srv/.bcm"}, As: []string{"/srv"}}})
	})
}

func TestOverlappingAndOriginalPaths(t *testing.T) {
	for _, c := range []struct {
		paths, as     string
		oneFileSystem bool
		version       int
		want          string
	}{
		{"/ /home", "", true, 6, ""},
		{"/ /home", "", true, 5, "overlap"},
		{"/ /home", "", false, 6, "overlap"},
		{"/home /home/", "", true, 6, "overlap"},
		{"/srv/.bcm /etc", "/srv /etc", false, 6, ""},
		{"/a /b", "/srv /srv/b", false, 6, "overlap"},
		{"/a /b", "/srv", false, 6, "for each path"},
		{"/a", "srv", false, 6, "absolute"},
	} {
		s := fsm.Source{Paths: strings.Fields(c.paths), As: strings.Fields(c.as), OneFileSystem: c.oneFileSystem}
		err := s.CheckFor(c.version)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAnomalyNamesChangedSource(t *testing.T) {
	for name, c := range map[string]struct {
		source fsm.Source
		want   bool
	}{
		"fewer paths": {fsm.Source{Paths: []string{"/a"}}, true},
		"an exclude":  {fsm.Source{Paths: []string{"/a", "/b"}, Exclude: []string{"*.jpg"}}, true},
		"more paths":  {fsm.Source{Paths: []string{"/c", "/b", "/a"}}, false},
	} {
		l := populatedEnv(t)
		l.upgrade()
		l.mustApply("user:op", &command.CreateTask{
			ID:     "x",
			Name:   "x",
			Client: "c1",
			Source: fsm.Source{Paths: []string{"/a", "/b"}},
		})

		l.runBackups("x", fsm.Stats{Files: 90})
		l.mustApply("user:op", &command.UpdateTask{ID: "x", Source: &c.source})

		l.run("next", "x")
		outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s", Stats: fsm.Stats{Files: 30}}
		l.mustApply("node:b1", &command.FinishBackup{ID: "next", Attempt: 1, Outcome: outcome})

		got := l.backup("next").Anomaly
		if got == "" || strings.Contains(got, "were changed") != c.want {
			t.Errorf("%s: got %q, want the change named: %v", name, got, c.want)
		}
	}
}

func TestOldAgentIgnoresOriginalPath(t *testing.T) {
	for understands, want := range map[int]fsm.Status{5: fsm.Warning, 6: fsm.Succeeded} {
		l := populatedEnv(t)
		l.upgrade()
		l.mustApply("node:b1", &command.ReportNode{ID: "b1", Version: "v", Understands: understands})
		source := fsm.Source{Paths: []string{"/snap"}, As: []string{"/srv"}}

		l.mustApply("user:op", &command.CreateTask{
			ID:     "x",
			Name:   "x",
			Client: "c1",
			Source: source,
		})

		l.run("b", "x")
		for range 2 { // nodes repeat reports
			outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s", Stats: fsm.Stats{Files: 1}}
			l.mustApply("node:b1", &command.FinishBackup{ID: "b", Attempt: 1, Outcome: outcome})
		}

		if b := l.backup("b"); b.Status != want {
			t.Errorf("version %d: got %s (%s), want %s", understands, b.Status, b.Error, want)
		}
	}
}
