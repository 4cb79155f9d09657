package fsm

import (
	"strings"
	"testing"
)

func init() {
	addGoldenStep("source", func(l *lab) {
		machine := Source{Paths: []string{"/", "/home"}, OneFileSystem: true, ExcludeSnapshots: true}
		l.do("user:op",
			&CreateTask{ID: "snap", Name: "snap", Client: "c1", Source: machine},
			&UpdateTask{ID: "snap", Source: &Source{Paths: []string{"/srv/.bcm"}, As: []string{"/srv"}}})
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
		s := Source{Paths: strings.Fields(c.paths), As: strings.Fields(c.as), OneFileSystem: c.oneFileSystem}
		err := s.CheckFor(c.version)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAnomalyNamesChangedSource(t *testing.T) {
	for name, c := range map[string]struct {
		source Source
		want   bool
	}{
		"fewer paths": {Source{Paths: []string{"/a"}}, true},
		"an exclude":  {Source{Paths: []string{"/a", "/b"}, Exclude: []string{"*.jpg"}}, true},
		"more paths":  {Source{Paths: []string{"/c", "/b", "/a"}}, false},
	} {
		l := furnished(t)
		l.upgrade()
		l.do("user:op", &CreateTask{ID: "x", Name: "x", Client: "c1", Source: Source{Paths: []string{"/a", "/b"}}})
		l.runBackups("x", Stats{Files: 90})
		l.do("user:op", &UpdateTask{ID: "x", Source: &c.source})

		l.run("next", "x")
		outcome := Outcome{Status: Succeeded, Snapshot: "s", Stats: Stats{Files: 30}}
		l.do("node:b1", &FinishBackup{ID: "next", Attempt: 1, Outcome: outcome})

		if got := l.backup("next").Anomaly; got == "" || strings.Contains(got, "were changed") != c.want {
			t.Errorf("%s: got %q, want the change named: %v", name, got, c.want)
		}
	}
}

func TestOldAgentIgnoresOriginalPath(t *testing.T) {
	for understands, want := range map[int]Status{5: Warning, 6: Succeeded} {
		l := furnished(t)
		l.upgrade()
		l.do("node:b1", &ReportNode{ID: "b1", Version: "v", Understands: understands})
		source := Source{Paths: []string{"/snap"}, As: []string{"/srv"}}
		l.do("user:op", &CreateTask{ID: "x", Name: "x", Client: "c1", Source: source})

		l.run("b", "x")
		for range 2 { // nodes repeat reports
			outcome := Outcome{Status: Succeeded, Snapshot: "s", Stats: Stats{Files: 1}}
			l.do("node:b1", &FinishBackup{ID: "b", Attempt: 1, Outcome: outcome})
		}

		if b := l.backup("b"); b.Status != want {
			t.Errorf("version %d: got %s (%s), want %s", understands, b.Status, b.Error, want)
		}
	}
}
