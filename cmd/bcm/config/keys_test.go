package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMistakesThatAreHardToSee(t *testing.T) {
	for text, want := range map[string]string{
		"storage:\ndir: /srv\n":                               `did you mean "storage.dir"?`,
		"```yaml\nname: a\n```\n":                             "line 1: remove this mark of a code block",
		"name: a\nstorage:\n\u00a0\u00a0dir:\u00a0/srv\nx: 1": "line 3 has a no-break space",

		"name: a\nsite: !main hall\n":   "line 2: YAML takes a text that begins with !",
		"name: a\n---\nsite: ! hall\n":  "line 3: YAML takes a text that begins with !",
		"site: &hall\n":                 "line 1: YAML takes a text that begins with &",
		"sesam:\n  reload:\n  - #now\n": "line 3: an item of the list is empty",
	} {
		path := filepath.Join(t.TempDir(), "agent.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		err := new(Config).readFile(path)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestDoubtfulValues(t *testing.T) {
	c := Config{AdvertiseHost: "0.0.0.0"}
	c.Storage.Dir = "backups"

	if got := c.doubtfulValues(); len(got) != 2 {
		t.Errorf("got %q, want notes about the address and the directory", got)
	}
}
