package cluster_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// stateWith returns the state snapshot of a new cluster.
func stateWith(t *testing.T) []byte {
	t.Helper()
	f := machine.New(hclog.NewNullLogger())
	entry, err := machine.NewEntry(context.Background(), "system:test", &command.InitCluster{
		Cluster:     "c1",
		Admin:       command.CreateUser{ID: "u1", Name: "admin", Groups: []string{fsm.Superusers}},
		Manager:     fsm.NewNode{ID: "m1", Name: "manager-1", Roles: []string{fsm.RoleManager}},
		Certificate: fsm.Certificate{ID: "0a"},
	})
	if err != nil {
		t.Fatal(err)
	}

	entry.At = table.At(clitest.Clock)
	outcomes, err := f.Replay(1, entry)
	if err == nil {
		_, err = outcomes.At(0)
	}
	if err != nil {
		t.Fatal(err)
	}

	v, err := f.View(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := v.WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}

	return b.Bytes()
}

func TestSnapshotSaveAndInspect(t *testing.T) {
	data := stateWith(t)
	w := clitest.New(t).On("GET /v1/cluster/snapshot", 200, string(data))
	path := filepath.Join(t.TempDir(), "state")
	got := w.Run("operator", "snapshot", "save", path)
	if got.Code != 0 || !strings.Contains(got.Out, "state at index 1") {
		t.Fatalf("got %+v, want exit code 0 and %q in the output", got, "state at index 1")
	}

	saved, err := os.ReadFile(path)
	if err != nil || !bytes.Equal(saved, data) {
		t.Errorf("saved %d bytes of %d: %v", len(saved), len(data), err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v %v", info, err)
	}

	got = w.Run("operator", "snapshot", "inspect", path)
	if got.Code != 0 || !strings.Contains(got.Out, "groups        6\n") {
		t.Errorf("got %+v, want exit code 0 and %q in the output", got, "groups        6\n")
	}
	if !strings.Contains(got.Out, "Cluster       c1\n") {
		t.Errorf("got %+v, want %q in the output", got, "Cluster       c1\n")
	}

	if got := w.Run("operator", "snapshot", "inspect", path, "--json"); !strings.Contains(got.Out, `"groups": 6`) {
		t.Errorf("got %+v, want %q in the output", got, `"groups": 6`)
	}
	if got := w.Run("operator", "snapshot", "save", path); got.Code != 2 {
		t.Errorf("wrote over it: got %+v, want exit code 2", got)
	}
}

func TestDamagedSnapshots(t *testing.T) {
	good := stateWith(t)
	for name, data := range map[string][]byte{
		"cut off":      good[:len(good)-5],
		"changed":      append(bytes.Clone(good[:len(good)-1]), good[len(good)-1]^1),
		"another file": []byte("hello"),
		"empty":        nil,
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			w := clitest.New(t).On("GET /v1/cluster/snapshot", 200, string(data))
			if got := w.Run("operator", "snapshot", "save", filepath.Join(dir, "state")); got.Code != 1 {
				t.Errorf("got %+v, want exit code 1", got)
			}

			left, err := os.ReadDir(dir)
			if err != nil || len(left) > 0 {
				t.Errorf("left %v %v", left, err)
			}
			path := filepath.Join(dir, "bad")
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}

			w.Requests = nil
			for _, verb := range []string{"inspect", "restore"} {
				got := w.Run("operator", "snapshot", verb, path)
				if got.Code != 1 || !strings.Contains(got.Err, "snapshot") {
					t.Errorf("%s: got %+v, want exit code 1 and %q in the message", verb, got, "snapshot")
				}
			}

			if len(w.Requests) > 0 {
				t.Errorf("asked %d requests", len(w.Requests))
			}
		})
	}
}

func TestSnapshotRestore(t *testing.T) {
	data := stateWith(t)
	path := filepath.Join(t.TempDir(), "state")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}

	w := clitest.New(t).On("POST /v1/cluster/snapshot", 204, "")
	got := w.Run("operator", "snapshot", "restore", path)
	if got.Code != 2 || len(w.Requests) > 0 {
		t.Errorf("without --yes: got %+v after %q, want exit code 2 and no request", got, w.Requests)
	}
	if got := w.Run("operator", "snapshot", "restore", path, "--yes"); got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "POST /v1/cluster/snapshot " + string(data); w.LastRequest() != want {
		t.Errorf("sent %d bytes, wanted %d", len(w.LastRequest()), len(want))
	}
}

func TestSnapshotDryRun(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state")
	if err := os.WriteFile(path, stateWith(t), 0o600); err != nil {
		t.Fatal(err)
	}

	w := clitest.New(t).On("POST /v1/cluster/snapshot/preview", 200, `{"passwords":["ada"],"items":[
		{"effect":"goes","kind":"client","name":"pc"},
		{"effect":"stays","kind":"user","name":"bob","field":"groups","instead_of":"Operators"}]}`)
	got := w.Run("operator", "snapshot", "restore", path, "--dry-run", "--yes")

	for _, want := range []string{"Goes:\n  client pc\n", "bob: groups: none (snapshot: Operators)", "password: ada"} {
		if !strings.Contains(got.Out, want) || len(w.Requests) != 1 {
			t.Errorf("got %+v after %d requests, want %q after one", got, len(w.Requests), want)
		}
	}
}
