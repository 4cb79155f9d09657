package config

import (
	"bytes"
	"cmp"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

// settingOrigin is a setting with its origin: default, file, environment or flag.
type settingOrigin struct {
	Key   string `json:"key"`
	Value any    `json:"value"`
	From  string `json:"from"`
}

// settingOrigins lists all settings with their values and origins.
func settingOrigins(cmd *cobra.Command, c Config) ([]settingOrigin, error) {
	from := make(map[string]string)
	if os.Getenv("BCM_DATA_DIR") != "" {
		from["data_dir"] = "environment"
	}
	if err := new(Config).readEnvironment(func(key string) { from[key] = "environment" }); err != nil {
		return nil, usage.Errorf("%v", err)
	}

	path, err := cmd.Flags().GetString("config")
	if err != nil {
		return nil, err
	}

	if path != "" {
		if err := new(Config).readKeys(path, func(key string) { from[key] = "file" }); err != nil {
			return nil, usage.Errorf("%v", err)
		}

		// A start accepts a blank file, but it is mostly left by a copy that has failed.
		data, err := textfile.Read(path, maxConfigBytes)
		if err == nil && len(bytes.TrimSpace(data)) == 0 {
			return nil, usage.Errorf("configuration %s is empty; write the settings into it, or omit --config", path)
		}
	}

	cmd.Flags().Visit(func(f *pflag.Flag) { from[settingForFlag(f.Name)] = "flag" })
	from["join"] = cmp.Or(from["join"], from["join_file"])

	var all []settingOrigin
	flatten("", reflect.ValueOf(c), func(key string, value any) {
		if c.Storage.Bucket.Enabled() || !strings.HasPrefix(key, "storage.bucket.") {
			all = append(all, settingOrigin{key, value, cmp.Or(from[key], "default")})
		}
	})

	return all, nil
}

// settingForFlag returns the setting that a flag changes. For a flag without a setting, the result
// matches no key.
func settingForFlag(flag string) string {
	switch flag {
	case "label":
		return "labels"
	case "seed":
		return "seeds"
	case "gossip":
		return "gossip.seeds"
	case "stable-for":
		return "raft.stable_for"
	case "removable":
		return "storage.removable"
	}

	section, rest, _ := strings.Cut(flag, "-")
	if slices.Contains([]string{"listen", "advertise", "storage", "gossip"}, section) && flag != "advertise-host" {
		return section + "." + strings.ReplaceAll(rest, "-", "_")
	}

	return strings.ReplaceAll(flag, "-", "_")
}

// flatten lists all settings in a structure, with join tokens masked.
func flatten(path string, v reflect.Value, emit func(key string, value any)) {
	for i := range v.NumField() {
		key := path + v.Type().Field(i).Tag.Get("yaml")
		field := v.Field(i)
		switch value := field.Interface().(type) {
		case time.Duration:
			emit(key, value.String())
		case []string:
			shown := []string{}
			for _, word := range value {
				if isToken(word) {
					word = "(join token, hidden)"
				}
				shown = append(shown, word)
			}

			emit(key, shown)
		default:
			if field.Kind() == reflect.Struct {
				flatten(key+".", field, emit)
				continue
			}
			emit(key, value)
		}
	}
}
