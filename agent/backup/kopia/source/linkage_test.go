package source

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestAgeOfLinks(t *testing.T) {
	const before = `mkdir -p a/site a/spare b/data b/other
		ln -s ../../b/data a/site/www; ln -s ../../b/other a/spare/www; ln -s site/www a/door`

	// The kernel's times of files advance in steps of some milliseconds.
	const mark = `touch b/data/old; until touch b/data/mark; test b/data/mark -nt b/data/old; do :; done`

	for name, test := range map[string]struct {
		path, change, target string
		isNew                bool
	}{
		"nothing":                  {"a/door", "true", "b/data", false},
		"work in the target":       {"a/site/www", "touch b/data/x b/x", "b/data", false},
		"work beside the link":     {"a/site/www", "touch a/site/x", "b/data", false},
		"a new link":               {"a/site/www", "ln -sfn ../../b/other a/site/www", "b/other", true},
		"an old link that moves":   {"a/site/www", "mv -T a/spare/www a/site/www", "b/other", true},
		"an old folder that moves": {"a/site/www", "mv a/site a/gone; mv a/spare a/site", "b/other", true},
		"a link behind the link":   {"a/door", "ln -sfn ../../b/other a/site/www", "b/other", true},
		"a link that has returned": {"a/site/www", "true", "b/other", true},
		"a deployment":             {"a/current", "ln -s spare a/current", "a/spare", false},
		"a deployment that leaves": {"a/current", "ln -s ../b/data a/current", "b/data", true},
		"a link as its release":    {"b/current", "ln -s data b/7; ln -s 7 b/current", "b/data", true},
		"a loop":                   {"a/site/www", "ln -sfn www a/site/www", "b/data", true},
	} {
		t.Run(name, func(t *testing.T) {
			dir, err := filepath.EvalSymlinks(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}

			script := exec.CommandContext(t.Context(), "bash", "-ec", before+"\n"+mark+"\n"+test.change)
			script.Dir = dir
			if out, err := script.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}

			var s Source
			s.addLink(filepath.Join(dir, test.path), filepath.Join(dir, test.target), 0)

			since := s.Evidence.ChosenAt.Time()
			if isNew := !since.Before(changedAt(filepath.Join(dir, "b/data/mark"))); isNew != test.isNew {
				t.Errorf("got new = %v, want %v", isNew, test.isNew)
			}
		})
	}
}
