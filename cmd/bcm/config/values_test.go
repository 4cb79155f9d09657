package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
)

// loadText reads and validates a configuration.
func loadText(t *testing.T, text string) (Config, error) {
	t.Helper()

	c := Default()
	if err := c.readFile(bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"), text)); err != nil {
		return c, err
	}

	return c, c.validate()
}

// Durations and sizes have the units of the command line.
func TestUnits(t *testing.T) {
	t.Parallel()

	c, err := loadText(t, "late_renewal: &week 7d\n"+
		"storage: {keep_deleted: *week, min_age: 90m, reserve: 2 GiB, scrub_rate: 10MB/s, copy_rate: 10_000}\n")

	want := Storage{
		MinAge:      90 * time.Minute,
		Reserve:     2 << 30,
		KeepDeleted: 7 * 24 * time.Hour,
		ScrubRate:   10e6,
		CopyRate:    10e3,
	}
	if err != nil || c.Storage != want {
		t.Errorf("got %+v and %v, want %+v", c.Storage, err, want)
	}
}

// An error says in words what to write.
func TestWrongValuesAreExplained(t *testing.T) {
	t.Parallel()

	for text, want := range map[string]string{
		"roles: backup-manager":         "roles: line 1: write a list in brackets, such as [backup-manager]",
		"join: bcm1-secret,m1:7443":     "[TOKEN, manager-1:7443]",
		"labels: [rack=7]":              "{rack: 7, room: cellar}",
		"labels: rack=7":                "{rack: 7, room: cellar}",
		"storage: {keep_deleted: 7}":    "storage.keep_deleted: line 1: write a duration",
		"storage: {keep_deleted: 1 wk}": "12h or 7d",
		"storage: {reserve: 10%}":       "10GiB",
		"storage: /srv/bcm":             "storage: {dir: ...}",
		"backup: {recheck: 5%}":         "without a unit",
		"slots: 2.5":                    "whole number",
		"log_json: maybe":               "true or false",
		"site: [fra1]":                  "a single value",
		"data_dir=/srv/bcm":             "key: value",
		"- slots: 2":                    "key: value",
		"storage:\n\tdir: /srv/bcm":     "line 2 is indented with a tab",
		"data_dir: ~/bcm":               "data_dir: \"~/bcm\": bcm doesn't expand",
		"data_dir: ${HOME}/bcm":         "write the full path",
		"backup: {scratch_dir: drills}": "backup.scratch_dir: ",
		"storage: {dir: /srv/$USER}":    "storage.dir: ",
		"admin_password_file: ~ada/pw":  "write the full path",
	} {
		_, err := loadText(t, text)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
			continue
		}

		got := err.Error()
		if strings.Contains(got, "unmarshal") || strings.Contains(got, "bcm1-secret") {
			t.Errorf("%q: got %q, want neither Go's types nor a token in it", text, got)
		}
	}
}

// A path may contain ~ and $ where a shell leaves them alone, or if it exists as it is written.
func TestLiteralPaths(t *testing.T) {
	t.Parallel()

	existing := filepath.Join(t.TempDir(), "${HOME}")
	bcmtest.Check(t, os.Mkdir(existing, 0o700))

	for _, path := range []string{"/mnt/backup$/bcm", "/srv/bcm~old", existing} {
		c, err := loadText(t, "data_dir: "+path)
		if err != nil || c.DataDir != path {
			t.Errorf("got %q and %v, want %q", c.DataDir, err, path)
		}
	}
}
