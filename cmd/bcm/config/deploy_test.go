package config

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// exampleConfigs are the configuration files that are installed, for managers and for agents.
var exampleConfigs = []string{"../../../deploy/bcm.yaml", "../../../deploy/agent.yaml"}

// allKeys returns an example configuration with all commented keys enabled.
func allKeys(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	return regexp.MustCompile(`(?m)^( *)#([a-z_]+:)`).ReplaceAll(data, []byte("$1$2"))
}

// The example configurations are valid, as they are and with all commented keys enabled, and
// each key is in one of them.
func TestExampleConfiguration(t *testing.T) {
	missing := make(map[string]int)
	for _, example := range exampleConfigs {
		full := allKeys(t, example)
		complete := filepath.Join(t.TempDir(), "bcm.yaml")
		if err := os.WriteFile(complete, full, 0o600); err != nil {
			t.Fatal(err)
		}

		for _, path := range []string{example, complete} {
			c := Default()
			if err := errors.Join(c.readFile(path), c.validate()); err != nil {
				t.Errorf("%s: %v", example, err)
			}
		}

		var tree map[string]any
		if err := yaml.Unmarshal(full, &tree); err != nil {
			t.Fatal(err)
		}

		for _, key := range missingKeys("", tree, Config{}) {
			missing[key]++
		}
	}

	for key, files := range missing {
		section, _, _ := strings.Cut(key, ".")
		if files == len(exampleConfigs) || files+missing[section] == len(exampleConfigs) && section != key {
			t.Errorf("the examples lack %s", key)
		}
	}
}

// missingKeys returns the keys of a structure that a tree lacks.
func missingKeys(path string, tree map[string]any, structure any) []string {
	var missing []string
	s := reflect.TypeOf(structure)
	for i := range s.NumField() {
		key := s.Field(i).Tag.Get("yaml")
		value, ok := tree[key]
		if !ok {
			missing = append(missing, path+key)
			continue
		}

		below, ok := value.(map[string]any)
		if ok && s.Field(i).Type.Kind() == reflect.Struct {
			missing = append(missing, missingKeys(path+key+".", below, reflect.Zero(s.Field(i).Type).Interface())...)
		}
	}

	return missing
}

// The defaults in the examples are the real ones.
func TestExampleDefaults(t *testing.T) {
	said := make(map[string]any)
	var c Config
	for _, example := range exampleConfigs {
		full := allKeys(t, example)
		complete := filepath.Join(t.TempDir(), "bcm.yaml")

		err := errors.Join(yaml.Unmarshal(full, &said), os.WriteFile(complete, full, 0o600), c.readFile(complete))
		if err != nil {
			t.Fatal(err)
		}
	}

	d := Default()
	d.DataDir, d.Listen.Metrics = c.DataDir, c.Listen.Metrics // depends on the environment; an example value
	d.Storage.Dir, d.Storage.Bucket = c.Storage.Dir, c.Storage.Bucket
	d.Listen.Sesam = c.Listen.Sesam // examples

	// The example of an agent is read last.
	d.Listen.Gossip, _ = d.AgentGossip()

	for name, pair := range map[string][2]any{
		"raft":          {c.Raft, d.Raft},
		"storage":       {c.Storage, d.Storage},
		"listen":        {c.Listen, d.Listen},
		"slots":         {c.Slots, d.Slots},
		"log_level":     {c.LogLevel, d.LogLevel},
		"node_timeout":  {c.NodeTimeout, d.NodeTimeout},
		"notifications": {c.Notifications, d.Notifications},
	} {
		if pair[0] != pair[1] {
			t.Errorf("%s: the example says %+v, the default is %+v", name, pair[0], pair[1])
		}
	}

	if keys := slices.Sorted(maps.Keys(said)); !slices.Contains(keys, "raft") {
		t.Errorf("read only %s", strings.Join(keys, ", "))
	}
}
