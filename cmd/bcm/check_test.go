package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/pki"
)

// runInProcess runs a command in this process.
func runInProcess(args ...string) (string, error) {
	root := newRoot()
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(args)
	err := root.Execute()

	return out.String(), err
}

// The configuration is printed with the origin of each value, and nothing is written.
func TestCheck(t *testing.T) {
	t.Setenv("BCM_DATA_DIR", filepath.Join(t.TempDir(), "new", "data"))
	token := pki.NewToken(true, strings.Repeat("ab", 32)).String()
	file := bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "bcm.yaml"),
		"site: 007\nlisten:\n  api: :8443\nlabels: {rack: 010}\njoin: ["+token+", m1]\n")
	for _, kind := range []string{"manager", "agent"} {
		args := []string{kind, "--check", "--json", "--config", file, "--name", "n1"}
		if kind == "agent" {
			args = append(args, "--roles", "backup-storage", "--join",
				pki.NewToken(false, strings.Repeat("ab", 32)).String()+",m1")
		}

		text, err := runInProcess(args...)
		bcmtest.Check(t, err)
		var got struct {
			Settings []struct {
				Key, From string
				Value     any
			}
		}

		bcmtest.Check(t, json.Unmarshal([]byte(text), &got))
		want := map[string]string{
			"site":          `"007" file`,
			"listen.api":    `":8443" file`,
			"listen.member": `":7444" default`,
			"labels":        `{"rack":"010"} file`,
			"name":          `"n1" flag`,
			"node_timeout":  `"9s" default`,
		}

		for _, s := range got.Settings {
			value, err := json.Marshal(s.Value)
			bcmtest.Check(t, err)
			w, ok := want[s.Key]
			if ok && w != string(value)+" "+s.From || s.Key == "data_dir" && s.From != "environment" {
				t.Errorf("%s: %s is %s from %s, not %s", kind, s.Key, value, s.From, w)
			}

			delete(want, s.Key)
		}

		if len(want) > 0 || strings.Contains(text, pki.TokenPrefix) {
			t.Errorf("%s: %v are missing in\n%s", kind, want, text)
		}
	}

	text, err := runInProcess("manager", "--check")
	if err != nil || !strings.Contains(text, "has no cluster yet") || !strings.Contains(text, "no mistakes") {
		t.Errorf("%v\n%s", err, text)
	}
	text, err = runInProcess("agent", "--check")
	if err != nil || !strings.Contains(text, "needs --roles and --join") {
		t.Errorf("%v\n%s", err, text)
	}
	if _, err := os.Stat(filepath.Dir(os.Getenv("BCM_DATA_DIR"))); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("something was written: %v", err)
	}
}

func TestCheckFindsMistakes(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	plain := bcmtest.WriteFile(t, filepath.Join(dir, "plain"), "nothing\n")
	for wantText, args := range map[string][]string{
		"listen.api":         {"manager", "--listen-api", "7443"},
		"advertise.member":   {"manager", "--advertise-member", "m1:port"},
		"is not a directory": {"manager", "--data-dir", filepath.Join(plain, "data")},
		"storage.dir":        {"agent", "--storage-dir", plain},
		"gossip key":         {"agent", "--gossip-key-file", plain},
		"password":           {"manager", "--bootstrap-expect", "1", "--admin-password-file", plain},
		"is not one of":      {"agent", "--roles", "storage"},
		"is empty":           {"agent", "--config", bcmtest.WriteFile(t, filepath.Join(dir, "blank"), "\n")},
		"slots":              {"agent", "--slots", "0"},
		"other kind of node": {"manager", "--join", pki.NewToken(false, strings.Repeat("ab", 32)).String() + ",m1"},
		"--json needs":       {"manager", "--json"},
		"no certificate in PEM": {
			"manager",
			"--config",
			bcmtest.WriteFile(t, filepath.Join(dir, "acme.yaml"),
				"https: {acme: {directory: \"https://a.example/d\", domains: [b.example], ca_file: "+plain+"}}\n"),
		},
	} {
		if wantText != "--json needs" {
			args = append(args, "--check")
		}
		if wantText != "is not a directory" {
			args = append(args, "--data-dir", filepath.Join(dir, "data"))
		}

		text, err := runInProcess(args...)
		if err == nil || exitCode(err) != 2 || !strings.Contains(err.Error(), wantText) {
			t.Errorf("%v: %v\n%s", args, err, text)
		}
	}
}
