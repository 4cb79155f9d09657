package config

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"
)

// Settings are some values of a configuration by their keys, such as listen.storage.
type Settings map[string]any

// values returns all settings of a configuration, with join tokens masked.
func (c Config) values() Settings {
	all := Settings{}
	flatten("", reflect.ValueOf(c), func(key string, value any) { all[key] = value })

	return all
}

// SetByFlags returns the settings that the flags of a command have changed in c.
func (c Config) SetByFlags(cmd *cobra.Command) Settings {
	all, set := c.values(), Settings{}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		key := settingForFlag(f.Name)
		if value, ok := all[key]; ok {
			set[key] = value
		}
	})

	return set
}

// Lacks returns those of some settings that have another value in c.
func (c Config) Lacks(wanted Settings) Settings {
	present, lacking := c.values(), maps.Clone(wanted)
	maps.DeleteFunc(lacking, func(key string, value any) bool { return reflect.DeepEqual(present[key], value) })

	return lacking
}

// With returns c with some settings changed.
func (c Config) With(s Settings) (Config, error) {
	text, err := s.YAML()
	if err == nil {
		err = c.decodeKeys("of the flags", text, func(string) {})
	}

	return c, err
}

// YAML returns the settings as they stand in a file.
func (s Settings) YAML() ([]byte, error) {
	file := map[string]any{}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		section := file
		names := strings.Split(key, ".")
		for _, name := range names[:len(names)-1] {
			below, ok := section[name].(map[string]any)
			if !ok {
				below = map[string]any{}
			}

			section[name], section = below, below
		}

		section[names[len(names)-1]] = s[key]
	}

	return yaml.Marshal(file)
}
