package command_test

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestOverlappingAndOriginalPaths(t *testing.T) {
	for _, c := range []struct {
		paths, as     string
		oneFileSystem bool
		want          string
	}{
		{"/ /home", "", true, ""},
		{"/ /home", "", false, "overlap"},
		{"/home /home/", "", true, "overlap"},
		{"/srv/.bcm /etc", "/srv /etc", false, ""},
		{"/a /b", "/srv /srv/b", false, "overlap"},
		{"/a /b", "/srv", false, "for each path"},
		{"/a", "srv", false, "absolute"},
	} {
		s := fsm.Source{Paths: strings.Fields(c.paths), As: strings.Fields(c.as), OneFileSystem: c.oneFileSystem}
		err := s.Check()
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
		env := fsmtest.Populated(t)
		env.MustApply("user:op", &command.CreateTask{
			ID:     "x",
			Name:   "x",
			Client: "c1",
			Source: fsm.Source{Paths: []string{"/a", "/b"}},
		})

		env.RunBackups("x", fsm.Stats{Files: 90})
		env.MustApply("user:op", &command.UpdateTask{ID: "x", Source: &c.source})

		env.StartTask("next", "x")
		outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s", Stats: fsm.Stats{Files: 30}}
		env.MustApply("node:b1", &command.FinishBackup{ID: "next", Attempt: 1, Outcome: outcome})

		got := env.Backup("next").Anomaly
		if got == "" || strings.Contains(got, "were changed") != c.want {
			t.Errorf("%s: got %q, want the change named: %v", name, got, c.want)
		}
	}
}

func TestOldAgentIgnoresOriginalPath(t *testing.T) {
	for understands, want := range map[int]fsm.Status{5: fsm.Warning, 6: fsm.Succeeded} {
		env := fsmtest.Populated(t)
		env.MustApply("node:b1", &command.ReportNode{ID: "b1", Version: "v", Understands: understands})
		source := fsm.Source{Paths: []string{"/snap"}, As: []string{"/srv"}}

		env.MustApply("user:op", &command.CreateTask{
			ID:     "x",
			Name:   "x",
			Client: "c1",
			Source: source,
		})

		env.StartTask("b", "x")
		for range 2 { // nodes repeat reports
			outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "s", Stats: fsm.Stats{Files: 1}}
			env.MustApply("node:b1", &command.FinishBackup{ID: "b", Attempt: 1, Outcome: outcome})
		}

		if b := env.Backup("b"); b.Status != want {
			t.Errorf("version %d: got %s (%s), want %s", understands, b.Status, b.Error, want)
		}
	}
}

func TestTaskMayHaveNestedPaths(t *testing.T) {
	source := fsm.Source{Paths: []string{"/", "/home"}, OneFileSystem: true}
	fsmtest.Populated(t).MustApply("user:op", &command.CreateTask{
		ID:     "x",
		Name:   "x",
		Client: "c1",
		Source: source,
	})
}
