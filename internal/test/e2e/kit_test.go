package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/internal/test/testenv"
)

// The commands of the manual recover the cluster from a recovery kit and from a storage.
func TestRecoveryKitAsInTheManual(t *testing.T) {
	testenv.Long(t, "each use of the passphrase takes seconds, on purpose")
	t.Parallel() // mostly waits

	h := newManualEnv(t, "tasks/recovery.md", fewManagers)
	source := t.TempDir()
	bcmtest.WriteFile(t, filepath.Join(source, "notes"), "what must not be lost\n")
	backup := strings.TrimPrefix(h.backup(h.newTask(source)), "/v1/backups/")
	h.waitFor("/v1/backups/"+backup, "succeeded")

	h.mustRun("operator", "state-copies", "off", "--yes")
	h.eventually("the missing passphrase is noticed", func() error {
		out, _ := h.run("alert", "list") // fails if there are other alerts, such as a nearly full disk
		if !strings.Contains(out, "no_state_copies") {
			return fmt.Errorf("there is no alert: %s", out)
		}
		return nil
	})

	bcmtest.WriteFile(t, filepath.Join(h.dir, "passphrase"), "four words make sense\n")
	h.runSection("Set the passphrase")
	h.runSection("Rehearse a recovery")
	h.runSection("Save a recovery kit")
	testCopiesAreReported(t, h.testGrid)
	testInvalidKits(t, h)

	for _, m := range h.file.Managers {
		h.lose(m.Name)
	}

	h.runSection("Recover from a storage")
	h.healthy(1)
	h.restored(backup, source)

	h.lose("manager-1")
	h.runSection("Recover from a recovery kit")
	h.healthy(1)
	h.restored(backup, source)
}

// testCopiesAreReported checks that the API, the alerts and the audit trail report copies and
// kits.
func testCopiesAreReported(t *testing.T, g *testGrid) {
	t.Helper()
	var s struct {
		Status    string
		Newest    struct{ Storages []string }
		Rehearsal struct{ OK bool }
	}

	g.mustCall(http.MethodGet, "/v1/cluster/state-copies", nil, &s)
	if s.Status != "good" || !s.Rehearsal.OK || len(s.Newest.Storages) != 1 {
		t.Errorf("%+v", s)
	}

	var events struct{ Items []json.RawMessage }
	g.mustCall(http.MethodGet, "/v1/events?action=recovery.kit", nil, &events)
	if len(events.Items) != 1 {
		t.Errorf("the audit trail has %d events about recovery kits", len(events.Items))
	}
	if out, _ := g.run("alert", "list"); strings.Contains(out, "state_cop") {
		t.Errorf("there are alerts about copies:\n%s", out)
	}
}

// testInvalidKits checks that invalid input is reported and changes nothing.
func testInvalidKits(t *testing.T, h *manualEnv) {
	t.Helper()
	kit := filepath.Join(h.dir, "bcm.kit")
	phrase := filepath.Join(h.dir, "passphrase")
	good, err := os.ReadFile(kit)
	check(t, err)

	info, err := os.Stat(kit)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}

	file := func(name string, data []byte) string {
		return bcmtest.WriteFile(t, filepath.Join(h.dir, "bad", name), string(data))
	}

	fresh := filepath.Join(h.dir, "fresh")
	used := h.file.Managers[0].DataDir

	for _, c := range []struct {
		args     string
		code     int
		wantText string
	}{
		{
			"--kit " + kit + " --passphrase-file " + file("wrong", []byte("five words make no sense\n")),
			1,
			"the passphrase is wrong",
		},
		{"--kit " + file("cut", good[:len(good)-9]) + " --passphrase-file " + phrase, 1, "incomplete or damaged"},
		{
			"--kit " + file("newer", bytes.Replace(good, []byte("kit 1"), []byte("kit 2"), 1)) +
				" --passphrase-file " + phrase,
			1,
			"a newer version of bcm",
		},
		{"--kit " + phrase + " --passphrase-file " + phrase, 1, "this is not a recovery kit"},
		{"--kit " + h.dir + " --passphrase-file " + phrase, 1, "is a directory"},
		{"--kit " + kit + "x --passphrase-file " + phrase, 1, "no such file"},
		{"--kit " + kit, 2, "--passphrase-file"},
		{"--storage-dir " + h.dir + " --passphrase-file " + phrase, 1, "has no copy of the cluster's state"},
		{"--storage-dir " + h.member("storage-1").DataDir + " --as-of 7d", 1, "state from before"},
		{"--kit " + kit + " --as-of 7d", 2, "has only one state"},
		{"--storage-dir " + h.dir + " --kit " + kit, 2, "give one of"},
		{"--snapshot " + kit + " --kit " + kit, 2, "give one of"},
		{"--passphrase-file " + phrase, 2, "--passphrase-file needs"},
	} {
		code, out := runToExit(t, append(
			[]string{"manager", "recover", "--data-dir", fresh},
			strings.Fields(c.args)...,
		)...)
		if code != c.code || !strings.Contains(out, c.wantText) {
			t.Errorf("%s: exit code %d; output:\n%s", c.args, code, out)
		}
		if _, err := os.Stat(filepath.Join(fresh, datadir.SecretsFile)); !errors.Is(err, os.ErrNotExist) {
			t.Fatalf("%s left something behind: %v", c.args, err)
		}
	}

	code, out := runToExit(t, "manager", "recover", "--data-dir", used, "--kit", kit, "--passphrase-file", phrase)
	if code != 1 || !strings.Contains(out, "already exists") {
		t.Errorf("a directory in use: exit code %d; output:\n%s", code, out)
	}

	for _, c := range [][]string{{file("short", []byte("too short\n")), kit + "2"}, {phrase, kit}} {
		if out, err := h.run("operator", "recovery-kit", "--passphrase-file", c[0], c[1]); err == nil {
			t.Errorf("%v: %s", c, out)
		}
	}

	now, err := os.ReadFile(kit)
	if err != nil || !bytes.Equal(now, good) {
		t.Errorf("the existing kit was changed: %v", err)
	}
}
