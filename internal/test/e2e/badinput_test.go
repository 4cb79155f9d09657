package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bcm/agent"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// runToExit runs the program until it exits, and returns its exit code and output.
func runToExit(t *testing.T, args ...string) (int, string) {
	t.Helper()
	program := binary(t) // building it may take longer than a command should
	ctx, cancel := context.WithTimeout(t.Context(), timeLimit)
	defer cancel()

	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir())
	out, err := output(cmd)
	if ctx.Err() != nil {
		t.Fatalf("bcm %v does not exit; output:\n%s", args, excerpt(out))
	}
	if crashLine.MatchString(out) {
		t.Fatalf("bcm %v has a panic or a data race:\n%s", args, excerpt(out))
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), out
	}

	check(t, err)
	return 0, out
}

// anyPorts returns manager flags that select free ports.
func anyPorts(more ...string) []string {
	return append(
		[]string{"--listen-api", "127.0.0.1:0", "--listen-member", "127.0.0.1:0", "--listen-gossip", "127.0.0.1:0"},
		more...,
	)
}

// Invalid input leads to the right exit code and a message with the valid alternatives, and
// changes nothing.
func TestInvalidInput(t *testing.T) {
	t.Parallel() // mostly waits

	files := t.TempDir()
	dir := filepath.Join(files, "data")
	token := pki.NewToken(false, strings.Repeat("ab", 32)).String()
	managers := pki.NewToken(true, strings.Repeat("ab", 32)).String()
	for name, c := range map[string]struct {
		args     []string
		code     int
		wantText []string
	}{
		"command": {
			args:     []string{"manger"},
			code:     2,
			wantText: []string{`"manger"`, "did you mean manager?"},
		},
		"help of none": {
			args:     []string{"help", "node", "lst"},
			code:     2,
			wantText: []string{`"node lst"`, "bcm node --help"},
		},
		"completion": {
			args:     []string{"completion", "bahs"},
			code:     2,
			wantText: []string{`"bahs"`, "did you mean bash?"},
		},
		"flag": {
			args:     []string{"manager", "--data-dri", dir},
			code:     2,
			wantText: []string{"--data-dri", "--data-dir"},
		},
		"flag of the other": {
			args:     []string{"agent", "--bootstrap-expect", "3"},
			code:     2,
			wantText: []string{"--bootstrap-expect"},
		},
		"value": {
			args:     []string{"agent", "--slots", "many"},
			code:     2,
			wantText: []string{"many", "--slots"},
		},
		"argument":     {args: []string{"manager", "start"}, code: 2, wantText: []string{"start"}},
		"dev argument": {args: []string{"dev", "begin"}, code: 2, wantText: []string{"begin"}},
		"key": {
			args: []string{
				"manager",
				"--config",
				bcmtest.WriteFile(t, filepath.Join(files, "a.yml"), "data_dri: /x\n"),
			},
			code:     2,
			wantText: []string{`"data_dri"`, `"data_dir"`, "a.yml"},
		},
		"key below": {
			args: []string{
				"agent",
				"--config",
				bcmtest.WriteFile(t, filepath.Join(files, "b.yml"), "listen:\n  storge: x\n"),
			},
			code:     2,
			wantText: []string{`"listen.storge"`, `"listen.storage"`},
		},
		"type": {
			args: []string{
				"agent",
				"--config",
				bcmtest.WriteFile(t, filepath.Join(files, "c.yml"), "slots: [1]\n"),
			},
			code:     2,
			wantText: []string{"slots", "c.yml"},
		},
		"yaml": {
			args:     []string{"agent", "--config", bcmtest.WriteFile(t, filepath.Join(files, "d.yml"), "a: [\n")},
			code:     2,
			wantText: []string{"YAML", "d.yml"},
		},
		"after a byte-order mark": {
			args: []string{
				"agent",
				"--config",
				bcmtest.WriteFile(t, filepath.Join(files, "e.yml"), "\xef\xbb\xbflog_level: loud\r\n"),
			},
			code:     2,
			wantText: []string{`"loud" is not one of`},
		},
		"no such configuration": {
			args:     []string{"agent", "--config", filepath.Join(files, "none.yml")},
			code:     2,
			wantText: []string{"none.yml"},
		},
		"log level": {args: []string{"agent", "--log-level", "loud"}, code: 2, wantText: []string{"loud", "debug"}},
		"even managers": {
			args:     []string{"manager", "--data-dir", dir, "--bootstrap-expect", "2"},
			code:     2,
			wantText: []string{"2 managers", "3"},
		},
		"no beginning": {
			args:     []string{"manager", "--data-dir", dir},
			code:     2,
			wantText: []string{"--bootstrap-expect", "--join"},
		},
		"role": {
			args:     []string{"agent", "--data-dir", dir, "--roles", "storage"},
			code:     2,
			wantText: []string{`"storage"`, "backup-storage"},
		},
		"no role": {
			args:     []string{"agent", "--data-dir", dir, "--join", token + ",h:1"},
			code:     2,
			wantText: []string{"--roles", "backup-manager"},
		},
		"no token": {
			args:     []string{"agent", "--data-dir", dir, "--roles", "backup-manager", "--join", "h:1"},
			code:     2,
			wantText: []string{"bcm token create"},
		},
		"half a token": {
			args:     []string{"agent", "--data-dir", dir, "--roles", "backup-manager", "--join", token[:40]},
			code:     2,
			wantText: []string{"not a join token", "copied whole"},
		},
		"no address": {
			args:     []string{"agent", "--data-dir", dir, "--roles", "backup-manager", "--join", token},
			code:     2,
			wantText: []string{"host:7443"},
		},
		"token of a manager": {
			args:     []string{"agent", "--data-dir", dir, "--roles", "backup-manager", "--join", managers + ",h:1"},
			code:     2,
			wantText: []string{"bcm manager"},
		},
		"address": {
			args:     []string{"manager", "--data-dir", dir, "--bootstrap-expect", "1", "--listen-api", "nonsense"},
			code:     2,
			wantText: []string{"nonsense"},
		},
		"dev managers": {
			args:     []string{"dev", "--managers", "2", "--data-dir", dir},
			code:     2,
			wantText: []string{"--managers 2", "3"},
		},
		"dev host": {
			args:     []string{"dev", "--host", "0.0.0.0", "--data-dir", dir},
			code:     2,
			wantText: []string{"--host 0.0.0.0", "loopback"},
		},
		"dev member": {args: []string{"dev", "restart", "--data-dir", dir}, code: 2, wantText: []string{"NAME"}},
		"no grid": {
			args:     []string{"dev", "restart", "manager-1", "--data-dir", dir},
			code:     1,
			wantText: []string{"no grid", dir},
		},
	} {
		t.Run(name, func(t *testing.T) {
			code, out := runToExit(t, c.args...)
			if code != c.code {
				t.Errorf("exit code %d, want %d", code, c.code)
			}

			for _, part := range c.wantText {
				if !strings.Contains(out, part) {
					t.Errorf("it does not say %q:\n%s", part, out)
				}
			}

			if strings.Contains(out, token) || strings.Contains(out, managers) {
				t.Errorf("it repeats a secret:\n%s", out)
			}
			left, err := filepath.Glob(filepath.Join(dir, "*", "*"))
			if err != nil || len(left) > 0 {
				t.Errorf("it left %v %v", left, err)
			}
		})
	}
}

// newMemberDir creates the data directory of a node that has joined a cluster.
func newMemberDir(t *testing.T, kind pki.Kind) (dir string, ca *pki.CA) {
	t.Helper()
	dir = t.TempDir()
	id, err := agent.OpenIdentity(filepath.Join(dir, datadir.IdentityDir), "n")
	check(t, err)
	ca, err = pki.NewCA("c1", time.Now())
	check(t, err)
	csr, err := id.SigningRequest()
	check(t, err)

	cert, err := ca.Sign(csr, pki.Identity{
		Cluster: "c1",
		Kind:    kind,
		ID:      id.ID(),
		Roles:   []string{fsm.RoleBackupManager},
	}, nil, time.Now(), time.Hour)

	check(t, err)
	check(t, id.Accept("c1", cert, ca.CertPEM(), []fsm.Peer{{ID: "m1", Address: testenv.ReserveAddress(t)}}))
	return dir, ca
}

// A data directory of another kind, cluster or version is rejected with advice, and is not
// changed.
func TestForeignDirectories(t *testing.T) {
	t.Parallel() // mostly waits

	node, _ := newMemberDir(t, pki.Agent)
	other, err := pki.NewCA("c2", time.Now())
	check(t, err)
	foreign := pki.NewToken(false, other.Pin()).String()
	newer, _ := newMemberDir(t, pki.Agent)
	editJSON(t, filepath.Join(newer, datadir.IdentityDir, "node.json"), func(f map[string]any) { f["format"] = 99 })
	newerMetadata := t.TempDir()
	check(t, raftstore.Create(newerMetadata, raftstore.Metadata{Cluster: "c1", ID: "n1", Name: "m"}))
	editJSON(t, filepath.Join(newerMetadata, "cluster.json"), func(f map[string]any) { f["format"] = 99 })
	metadata := t.TempDir()
	check(t, raftstore.Create(metadata, raftstore.Metadata{Cluster: "c1", ID: "n1", Name: "m"}))
	journal, _ := newMemberDir(t, pki.Agent)
	bcmtest.WriteFile(t, filepath.Join(journal, "agent", "journal"), "bcm-journal 2\n")

	for name, c := range map[string]struct {
		dir      string
		args     []string
		wantText []string
	}{
		"of another cluster": {
			dir:      node,
			args:     []string{"agent", "--join", foreign + "," + testenv.ReserveAddress(t)},
			wantText: []string{"cluster c1", "another cluster", "rename the directory"},
		},
		"of an agent": {
			dir:      node,
			args:     append([]string{"manager", "--bootstrap-expect", "1"}, anyPorts()...),
			wantText: []string{"bcm agent", "another directory"},
		},
		"of a manager": {
			dir:      metadata,
			args:     []string{"agent", "--roles", "backup-manager"},
			wantText: []string{"bcm manager", "another directory"},
		},
		"newer identity": {dir: newer, args: []string{"agent"}, wantText: []string{"newer version", "format 99"}},
		"newer member": {
			dir:      newerMetadata,
			args:     append([]string{"manager"}, anyPorts()...),
			wantText: []string{"newer version", "format 99"},
		},
		"newer journal": {
			dir:      journal,
			args:     []string{"agent", "--listen-storage", "127.0.0.1:0"},
			wantText: []string{"newer version", "journal"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			before := bcmtest.Contents(t, c.dir)
			code, out := runToExit(t, append(c.args, "--data-dir", c.dir)...)
			if code != 1 {
				t.Errorf("exit code %d, want 1", code)
			}

			for _, part := range append(c.wantText, c.dir) {
				if !strings.Contains(out, part) {
					t.Errorf("it does not say %q:\n%s", part, out)
				}
			}

			if after := bcmtest.Contents(t, c.dir); after != before {
				t.Errorf("the directory was changed:\n%s", after)
			}
		})
	}
}

func editJSON(t *testing.T, path string, do func(map[string]any)) {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	var f map[string]any
	check(t, json.Unmarshal(data, &f))
	do(f)
	data, err = json.Marshal(f)
	check(t, err)
	check(t, os.WriteFile(path, data, 0o600))
}

// A port in use is reported with the flag to change it, before a cluster is created.
func TestPortInUse(t *testing.T) {
	t.Parallel() // mostly waits

	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()

	taken := l.Addr().String()
	for _, flag := range []string{"--listen-api", "--listen-member", "--listen-gossip"} {
		t.Run(flag, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			code, out := runToExit(t, append(
				[]string{"manager", "--data-dir", dir, "--bootstrap-expect", "1"},
				anyPorts(flag, taken)...,
			)...)
			if code != 1 ||
				!strings.Contains(out, taken) ||
				!strings.Contains(out, "in use") ||
				!strings.Contains(out, flag) {
				t.Errorf("exit code %d; output:\n%s", code, out)
			}

			if _, err := os.Stat(filepath.Join(dir, "cluster.json")); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("a cluster was made: %v", err)
			}
		})
	}

	dir, _ := newMemberDir(t, pki.Agent)
	code, out := runToExit(t, "agent", "--data-dir", dir, "--roles", "backup-storage", "--listen-storage", taken)
	if code != 1 || !strings.Contains(out, taken) || !strings.Contains(out, "--listen-storage") {
		t.Errorf("agent: exit code %d; output:\n%s", code, out)
	}
}

// Two processes can't use the same directory.
func TestDirectoryInUse(t *testing.T) {
	t.Parallel() // mostly waits

	dir, _ := newMemberDir(t, pki.Agent)
	lock, err := agent.LockDir(dir)
	check(t, err)
	defer lock.Unlock()

	code, out := runToExit(t, "agent", "--data-dir", dir, "--listen-storage", "127.0.0.1:0")
	if code != 1 || !strings.Contains(out, "in use") || !strings.Contains(out, dir) {
		t.Errorf("exit code %d; output:\n%s", code, out)
	}
}

// A full disk is rejected before anything is written to it.
func TestFullDisk(t *testing.T) {
	t.Parallel() // mostly waits

	dir := smallDisk(t, "8m")
	code, out := runToExit(t, append(
		[]string{"manager", "--data-dir", filepath.Join(dir, "m"), "--bootstrap-expect", "1"},
		anyPorts()...,
	)...)
	if code != 1 || !strings.Contains(out, "full") || !strings.Contains(out, "raft.reserve") {
		t.Errorf("exit code %d; output:\n%s", code, out)
	}

	left, err := os.ReadDir(dir)
	if err != nil || len(left) > 0 {
		t.Errorf("it left %v", left)
	}
}
