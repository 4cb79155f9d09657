package config

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"bcm/agent/storage/bucket/s3"
	"bcm/internal/textfile"
)

const maxSecretKeyBytes = 16 << 10

// readSecretKey reads a bucket's secret key. Its errors never show the content of the file.
func readSecretKey(path, accessKey string) (s3.Secret, error) {
	data, err := textfile.Read(path, maxSecretKeyBytes)

	switch {
	case errors.Is(err, fs.ErrNotExist) && !looksLikePath(path):
		err = errors.New("there is no such file; write the full path of a file that contains the key, not the key")
	case errors.Is(err, fs.ErrPermission):
		err = fmt.Errorf("%w; run this as root, or, for the service, give the file to the group bcm", err)
	case err == nil:
		err = checkSecretKey(strings.TrimSpace(string(data)), path, accessKey)
	}

	if err != nil {
		return "", fmt.Errorf("storage.bucket.secret_key_file: %w", err)
	}

	return s3.Secret(strings.TrimSpace(string(data))), nil
}

// readCredentials reads keys from a file in the format of Amazon's ~/.aws/credentials. It takes the profile
// default, or the only one. Its errors never show the content of the file.
func readCredentials(path string) (s3.Keys, error) {
	data, err := textfile.Read(path, maxSecretKeyBytes)
	if err != nil {
		return s3.Keys{}, fmt.Errorf("storage.bucket.credentials_file: %w", err)
	}

	profile, profiles := "default", map[string]s3.Keys{}
	for line := range strings.Lines(string(data)) {
		name, value, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "export "), "=")
		keys, value := profiles[profile], strings.Trim(value, " \t\"'")

		switch strings.ToLower(strings.TrimSpace(name)) {
		case "aws_access_key_id":
			keys.Access = value
		case "aws_secret_access_key":
			keys.Secret = s3.Secret(value)
		case "aws_session_token":
			keys.Token = s3.Secret(value)
		default:
			if strings.HasPrefix(name, "[") {
				profile = strings.Trim(name, "[ ]")
			}
			continue
		}

		profiles[profile] = keys
	}

	keys := profiles["default"]
	if len(profiles) == 1 {
		keys = slices.Collect(maps.Values(profiles))[0]
	}
	if keys.Access == "" || keys.Secret == "" {
		return s3.Keys{}, fmt.Errorf("storage.bucket.credentials_file: %s needs the lines aws_access_key_id = ... and "+
			"aws_secret_access_key = ...; of several profiles, [default] is used", path)
	}

	return keys, nil
}

// looksLikePath reports whether a value may be shown. People write the secret key in place of its
// file, and such a key may begin with a slash.
func looksLikePath(value string) bool {
	if !filepath.IsAbs(value) {
		return false
	}

	top, _, _ := strings.Cut(value[1:], "/")
	_, err := os.Stat("/" + top)

	return err == nil
}

func checkSecretKey(key, path, accessKey string) error {
	const advice = "it must contain only the secret key"

	isQuoted := len(key) > 1 && strings.ContainsAny(key[:1], `"'`) && key[0] == key[len(key)-1]

	switch {
	case key == "":
		return fmt.Errorf("%s is empty; %s", path, advice)
	case key == accessKey && strings.HasPrefix(key, "AKIA"): // small servers may use one word for both
		return fmt.Errorf("%s contains the access key; %s", path, advice)
	case strings.ContainsAny(key, "\r\n"):
		return fmt.Errorf("%s has several lines; %s, without the access key, names or comments", path, advice)
	case secretKeyLabel.MatchString(key):
		return fmt.Errorf("%s has a name before the key; %s", path, advice)
	case isQuoted:
		return fmt.Errorf("%s has quotation marks around the key; %s", path, advice)
	}

	return nil
}

// secretKeyLabel matches the beginning of a line from a file of credentials or of variables.
var secretKeyLabel = regexp.MustCompile(`(?i)^(export +)?[a-z_ ]*secret[a-z_ ]*key *[=:]`)
