package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/pki"
	"bcm/testdata/released"
)

// Every error of recover explains what to do, and changes nothing.
func TestRecoverRefuses(t *testing.T) {
	t.Parallel() // mostly waits

	home := t.TempDir()
	snapshot := bcmtest.SaveCluster(t, filepath.Join(home, "a"))
	other := bcmtest.SaveCluster(t, filepath.Join(home, "b"))
	data, err := os.ReadFile(snapshot)
	check(t, err)
	file := func(name string, data []byte) string {
		return bcmtest.WriteFile(t, filepath.Join(home, name), string(data))
	}
	secret := filepath.Join(home, "a", "manager-1", datadir.SecretsFile)
	flipped := bytes.Clone(data)
	flipped[len(data)/2] ^= 1
	formatField := func(format byte) []byte { return append([]byte("gversion"), format) } // CBOR, below 24
	newer := bytes.Replace(data, formatField(fsm.Version), formatField(fsm.Version+1), 1)
	key := pki.NewSecret()
	odd := datadir.Secrets{ClusterKey: key[:5]}
	check(t, os.MkdirAll(filepath.Join(home, "odd"), 0o700))
	check(t, odd.Save(filepath.Join(home, "odd")))
	onlySecrets := filepath.Join(home, "held")
	file("held/"+datadir.SecretsFile, []byte("{}"))
	joined := os.DirFS(filepath.Join(home, "a", "manager-1", datadir.IdentityDir))
	check(t, os.CopyFS(filepath.Join(home, "agent", datadir.IdentityDir), joined))
	running := filepath.Join(home, "b", "manager-1")
	lock, err := agent.LockDir(running)
	check(t, err)
	defer lock.Unlock()

	empty := filepath.Join(home, "empty")
	check(t, os.Mkdir(empty, 0o700))
	fresh := filepath.Join(home, "fresh")
	rebuild := func(dir, snapshot, secrets string) []string {
		return []string{"--data-dir", dir, "--snapshot", snapshot, "--secrets", secrets}
	}
	before := bcmtest.Contents(t, home)

	for name, c := range map[string]struct {
		args     []string
		code     int
		wantText string
	}{
		"half of the words": {
			[]string{"--data-dir", fresh, "--snapshot", snapshot},
			2,
			"--snapshot and --secrets are needed together",
		},
		"an argument":        {[]string{"manager-1"}, 2, "manager-1"},
		"no such directory":  {[]string{"--data-dir", fresh}, 1, "there is no manager to recover"},
		"an empty directory": {[]string{"--data-dir", empty}, 1, "not the directory of a manager"},
		"an agent":           {[]string{"--data-dir", filepath.Join(home, "agent")}, 1, "directory of an agent"},
		"a running manager":  {[]string{"--data-dir", running}, 1, "is running: stop it first"},
		"a new manager": {
			[]string{"--data-dir", filepath.Join(home, "a", "manager-1")},
			1,
			"never been started",
		},
		"no such snapshot":      {rebuild(fresh, filepath.Join(home, "none"), secret), 1, "no such file"},
		"no such secrets":       {rebuild(fresh, snapshot, filepath.Join(home, "none")), 1, "no such file"},
		"another cluster's key": {rebuild(fresh, other, secret), 1, "the secrets don't open the snapshot"},
		"a cut snapshot":        {rebuild(fresh, file("cut", data[:len(data)-40]), secret), 1, "cut off"},
		"a damaged snapshot":    {rebuild(fresh, file("flipped", flipped), secret), 1, "damaged"},
		"a newer snapshot":      {rebuild(fresh, file("newer", newer), secret), 1, "newer version"},
		"no snapshot":           {rebuild(fresh, secret, secret), 1, "not a bcm snapshot"},
		"no secrets":            {rebuild(fresh, snapshot, snapshot), 1, "can't be used as the secrets.json"},
		"half a key": {
			rebuild(fresh, snapshot, filepath.Join(home, "odd", datadir.SecretsFile)),
			1,
			"5 bytes",
		},
		"secrets in the way":  {rebuild(onlySecrets, snapshot, secret), 1, "is not overwritten"},
		"an agent in the way": {rebuild(filepath.Join(home, "agent"), snapshot, secret), 1, "is not overwritten"},
		"no such manager":     {append(rebuild(fresh, snapshot, secret), "--name", "manager-9"), 2, "manager-1"},
	} {
		code, out := runToExit(t, append([]string{"manager", "recover"}, c.args...)...)
		if code != c.code || !strings.Contains(out, c.wantText) {
			t.Errorf("%s: exit code %d, want %d and %q; output:\n%s", name, code, c.code, c.wantText, out)
		}
	}

	for _, made := range []string{"cut", "flipped", "newer"} {
		check(t, os.Remove(filepath.Join(home, made)))
	}

	if bcmtest.Contents(t, home) != before {
		t.Error("something was changed")
	}
	if _, err := os.Stat(fresh); err == nil {
		t.Error("a directory was left behind")
	}
}

// A manager of a released version can become the only one.
func TestRecoverReleasedManager(t *testing.T) {
	t.Parallel() // mostly waits
	forEachRelease(t, testRecoverReleasedManager)
}

func testRecoverReleasedManager(t *testing.T, version released.Version) {
	t.Run("large", func(t *testing.T) { recoverSecondManager(t, version.Unpack(t)) })
	t.Run("killed", func(t *testing.T) {
		if _, ok := recoverSecondManager(t, version.UnpackKilled(t)).Users.Find("late"); !ok {
			t.Error("the user late, who was added after the raft snapshot, is lost")
		}
	})
}

// recoverSecondManager makes manager-2 the only manager of a released grid, and returns its state.
func recoverSecondManager(t *testing.T, root string) *fsm.View {
	dir := filepath.Join(root, "grid", "manager-2")
	code, out := runToExit(t, "manager", "recover", "--data-dir", dir, "--yes")
	if code != 0 ||
		!strings.Contains(out, "manager-2 is the only manager now") ||
		!strings.Contains(out, "bcm manager --join bcm1-m-") {
		t.Fatalf("exit code %d; output:\n%s", code, out)
	}

	s, err := raftstore.OpenSurvivor(dir, hclog.NewNullLogger())
	check(t, err)
	defer s.Close()

	if s.State.Backups.Len() == 0 || s.State.Nodes.Count("role", fsm.RoleManager) != 1 || len(s.Voters) != 1 {
		t.Errorf("%d backups, voters %v", s.State.Backups.Len(), s.Voters)
	}

	return s.State
}
