package config

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"bcm/internal/duration"
	"bcm/internal/textfile"

	"bcm/cmd/bcm/cli/usage"
)

// decodeValue decodes the value of a key into the field that to points to. Its error says what to
// write. It doesn't repeat the value, which may be a join token.
func decodeValue(key string, value yaml.Node, to any) error {
	line := value.Line
	if value.Kind == yaml.AliasNode {
		value = *value.Alias
	}

	_, isText := to.(*string)
	if !isText && value.Kind == yaml.ScalarNode {
		value.Tag, value.Style = "", 0 // templates put numbers in quotes
	}

	if !decodeField(&value, to) {
		return fmt.Errorf("%s: line %d: write %s", key, line, expectedValues(key, to))
	}

	// Later, 0 would look like a missing key and lock the data for the default period.
	period, isDuration := to.(*time.Duration)
	if isDuration && *period == 0 && key == "storage.bucket.lock_for" {
		return fmt.Errorf("%s: line %d: must not be 0; for no lock, remove lock and lock_for", key, line)
	}

	return nil
}

// decodeField reports whether it could decode a value. Durations and sizes have the same units as
// on the command line.
func decodeField(value *yaml.Node, to any) bool {
	var err error

	switch field := to.(type) {
	case *time.Duration:
		*field, err = duration.Parse(value.Value)
	case *int64: // every setting of this type is a size in bytes
		if value.Decode(field) != nil {
			*field, err = usage.Size("", strings.TrimSuffix(value.Value, "/s"))
		}
	case *int:
		var exact float64
		return value.Decode(field) == nil && value.Decode(&exact) == nil && exact == float64(*field)
	default:
		err = value.Decode(to)
	}

	return err == nil
}

// listExamples has an example for each key whose value is a list.
var listExamples = map[string]string{
	"gossip.seeds":       "[manager-1:7445, manager-2:7445]",
	"https.acme.domains": "[backup.example.org]",
	"join":               "[TOKEN, manager-1:7443]",
	"roles":              "[backup-manager] or [backup-manager, backup-storage]",
	"seeds":              "[manager-1:7444, manager-2:7444]",
	"sesam.reload":       "[sm_main, reload, rmi]",
	"trusted_proxies":    "[10.0.0.5, 10.1.0.0/24]",
}

// expectedValues describes the values that a key accepts.
func expectedValues(key string, field any) string {
	switch field.(type) {
	case *time.Duration:
		return "a duration with its unit, such as 30s, 5m, 12h or 7d"
	case *int64:
		return "a number of bytes, or a size such as 500MB or 10GiB"
	case *int:
		return "a whole number, such as 3"
	case *float64:
		return "a number without a unit, such as 1 or 0.5"
	case *bool:
		return "true or false"
	case *[]string:
		return "a list in brackets, such as " + cmp.Or(listExamples[key], "[one, two]")
	case *map[string]string:
		return "each name once, with a colon, a space and its value, such as {rack: 7, room: cellar}"
	}

	return "a single value; put it in quotes if it contains brackets, braces or a colon"
}

// syntaxHint returns advice for a file that is not YAML, or "" if there is none.
func syntaxHint(text []byte) string {
	if mistake := textfile.HiddenYAMLMistake(text); mistake != nil {
		return "; " + mistake.Error()
	}

	return "; write each setting as key: value, indent the keys of a section equally, " +
		"and put values with special characters in quotes"
}

// shellSyntax matches a home directory or a variable.
var shellSyntax = regexp.MustCompile(`^~|\$[A-Za-z_{(]`)

// validatePaths refuses paths that only a shell would understand. A path that exists as it is
// written is accepted, because a node may keep its data there.
func (c *Config) validatePaths() error {
	var errs []error

	settings := []struct{ key, path string }{
		{"data_dir", c.DataDir},
		{"admin_password_file", c.AdminPasswordFile},
		{"backup.scratch_dir", c.Backup.ScratchDir},
		{"gossip.key_file", c.Gossip.KeyFile},
		{"https.acme.ca_file", c.HTTPS.ACME.CAFile},
		{"sesam.ini_dir", c.Sesam.IniDir},
		{"sesam.data_port.cert_file", c.Sesam.DataPort.Cert},
		{"sesam.data_port.key_file", c.Sesam.DataPort.Key},
		{"sesam.data_port.ca_file", c.Sesam.DataPort.CA},
		{"storage.dir", c.Storage.Dir},
		{"storage.bucket.ca_file", c.Storage.Bucket.CAFile},
		{"storage.bucket.secret_key_file", c.Storage.Bucket.SecretKeyFile},
		{"storage.bucket.credentials_file", c.Storage.Bucket.CredentialsFile},
	}

	for _, setting := range settings {
		if !shellSyntax.MatchString(setting.path) {
			continue
		}

		if _, err := os.Stat(setting.path); err != nil {
			errs = append(errs, fmt.Errorf("%s: %q: bcm doesn't expand ~ or variables; write the full path",
				setting.key, setting.path))
		}
	}

	return errors.Join(errs...)
}
