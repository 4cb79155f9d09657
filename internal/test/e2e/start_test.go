package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
)

// A new cluster does not overwrite the secrets of another one, which may be the only copy
// after an interrupted recovery.
func TestNewClusterKeepsForeignSecrets(t *testing.T) {
	t.Parallel()

	home := t.TempDir()
	snapshot := bcmtest.SaveCluster(t, home)
	saved := filepath.Join(home, "manager-1")
	s, err := datadir.LoadSecrets(saved)
	check(t, err)
	halfway := filepath.Join(home, "halfway")

	code, out := runToExit(t, "manager", "recover", "--data-dir", halfway, "--snapshot", snapshot,
		"--secrets", filepath.Join(saved, datadir.SecretsFile))
	if code != 0 {
		t.Fatalf("exit code %d; output:\n%s", code, out)
	}

	check(t, os.Remove(filepath.Join(halfway, "cluster.json")))
	alone := filepath.Join(home, "alone")
	check(t, os.Mkdir(alone, 0o700))
	check(t, s.Save(alone))

	for _, dir := range []string{halfway, alone} {
		before := bcmtest.Contents(t, dir)
		code, out := runToExit(t, append(
			[]string{"manager", "--data-dir", dir, "--bootstrap-expect", "1"},
			anyPorts()...,
		)...)
		if code != 1 || !strings.Contains(out, "manager recover") {
			t.Errorf("%s: exit code %d; output:\n%s", dir, code, out)
		}
		if bcmtest.Contents(t, dir) != before {
			t.Errorf("%s: something was changed", dir)
		}
	}
}
