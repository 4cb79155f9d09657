package config

import (
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
)

// String values stay as they were typed, even if YAML has another type for them.
func TestTextsAsTyped(t *testing.T) {
	t.Parallel()

	for _, typed := range []string{
		"010", "007", "1.10", "1e3", "0x1F", "0b11", "1_000", "-0", "+5", ".5", "yes", "no", "on",
		"off", "true", "False", "Y",
		"2024-01-02", "2024-01-02 03:04:05", ".inf", ".nan", "1.2.3", "fra1", "a b", "Büro",
		"10.0.0.1", "10.0.0.1:7443", "m1:7443", "12:30:45", "::1",
	} {
		inList := !strings.Contains(typed, ":") || strings.HasSuffix(typed, ":7443") // otherwise YAML reads a mapping
		for name, text := range map[string]string{
			"block": "labels:\n  rack: " + typed + "\n  other: x\nsite: " + typed + "\njoin:\n- " +
				typed + "\nslots: 3\n",
			"alone": "labels:\n  rack: " + typed + " # as on the door\nsite: " + typed + "\njoin: [" + typed + "]\n",
			"flow":  "{labels: {rack: " + typed + "}, site: " + typed + ", join: [" + typed + "]}",
			"named": "site: &here " + typed + "\nlabels: {rack: *here}\njoin: [*here]\n",
		} {
			if !inList && (name == "flow" || name == "alone") {
				continue
			}

			c := Default()
			err := c.readFile(bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"), text))
			if err != nil || c.Labels["rack"] != typed || c.Site != typed || len(c.Join) != 1 || c.Join[0] != typed {
				t.Errorf("%s of %q: %q %q %q, %v", name, typed, c.Labels["rack"], c.Site, c.Join, err)
			}
		}
	}

	c := Default()
	err := c.readFile(bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"),
		"labels: {010: a, yes: b, 1.10: }\n"))
	if err != nil ||
		!maps.Equal(c.Labels, map[string]string{"010": "a", "yes": "b", "1.10": ""}) {
		t.Errorf("%q, %v", c.Labels, err)
	}
}

// Keys that are commented out or empty keep their defaults.
func TestConfigOfComments(t *testing.T) {
	t.Parallel()

	for _, text := range []string{
		"",
		"# a\n#data_dir: /x\n",
		"---\n",
		"---\n# a\n...\n",
		"storage:\n  #dir: /x\nraft:\nslots:\nnode_timeout:\n",
		"storage:\n",
	} {
		c := Default()
		err := c.readFile(bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"), text))
		if err != nil || !reflect.DeepEqual(c, Default()) {
			t.Errorf("%q: %+v, %v", text, c, err)
		}
	}

	c := Default()
	err := c.readFile(filepath.Join("..", "..", "..", "deploy", "bcm.yaml"))
	if err != nil || !reflect.DeepEqual(c, Default()) {
		t.Errorf("the example is not the default: %+v, %v", c, err)
	}
}

// Values in quotes are read like others, and errors name the key.
func TestValuesOfOtherTypes(t *testing.T) {
	t.Parallel()

	read := func(text string) (Config, error) {
		c := Default()
		return c, c.readFile(bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"), text))
	}

	c, err := read("slots: \"7\"\nnode_timeout: '12s'\nbackup: {recheck: \"2.5\"}\n---\nslots: 8\n" +
		"raft: {reserve: 1e9}\n")
	if err != nil ||
		c.Slots != 8 ||
		c.NodeTimeout != 12*time.Second ||
		c.Backup.Recheck != 2.5 ||
		c.Raft.Reserve != 1e9 {
		t.Errorf("%+v, %v", c, err)
	}

	for text, wantText := range map[string]string{
		"a\n":                    "line 1: ",
		"slots: many\n":          "slots: line 1: ",
		"a: 1\na: 2\n":           "line 2: ",
		"raft:\n  election: 5\n": "raft.election: line 2: ",
		"listen: 7443\n":         "listen: line 1: ",
		"slots: [1]\n":           "slots: line 1: ",
		"join: {a: b}\n":         "join: line 1: ",
	} {
		_, err := read(text)
		if err == nil || !strings.Contains(err.Error(), "bcm.yaml: "+wantText) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestConfigThatExpandsIsRefused(t *testing.T) {
	t.Parallel()

	text := "join: &a0 [x, x]\n"
	for i := range 60 {
		text += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}

	c := Default()
	err := c.readFile(bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"), text))
	if err == nil || !strings.Contains(err.Error(), "expand to more than") {
		t.Errorf("got %v, want a refusal of the aliases", err)
	}
}
