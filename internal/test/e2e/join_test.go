package e2e

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// Tests of how nodes join and leave a cluster.
func TestJoining(t *testing.T) {
	t.Parallel() // mostly waits
	g := newTestGrid(t, "--demo=false", "--backup-managers", "0", "--storages", "0")
	testGossip(t, g)    // before any node is removed, which changes the key
	testJoinAgain(t, g) // runs early: with many nodes, busy managers also close connections of members

	for _, part := range []struct {
		name string
		do   func(*testing.T, *testGrid)
	}{
		{"refused tokens", testRefusedTokens},
		{"diagnostic data", testDebug},
		{"many nodes at once", testSimulated},
	} {
		t.Run(part.name, func(t *testing.T) {
			t.Parallel()
			own := *g
			own.t = t
			part.do(t, &own)
		})
	}
}

// token creates a join token.
func (g *testGrid) token(uses int, roles ...string) string {
	g.t.Helper()
	var out struct{ Token string }
	g.mustCall(http.MethodPost, "/v1/join-tokens", object{"roles": roles, "ttl": "1h", "uses": uses}, &out)
	return out.Token
}

// agent starts an agent, and returns a function that stops it with a signal.
func (g *testGrid) agent(args ...string) (stop func(syscall.Signal)) {
	g.t.Helper()
	return g.process(append([]string{"agent"}, args...)...)
}

// process starts bcm, and returns a function that stops it with a signal.
func (g *testGrid) process(args ...string) (stop func(syscall.Signal)) {
	g.t.Helper()

	name := args[slices.Index(args, "--data-dir")+1]
	if i := slices.Index(args, "--name"); i >= 0 {
		name = args[i+1]
	}

	return g.monitor.start(g.t, args[0]+" "+name, g.command(args...)).stop
}

// statusOf waits until a node has the status.
func (g *testGrid) statusOf(node, status string) {
	g.t.Helper()
	g.eventually(node+" is "+status, func() error {
		var n struct{ Status, Reason string }
		if err := g.call(http.MethodGet, "/v1/nodes/"+node, nil, &n); err != nil {
			return err
		}
		if n.Status != status {
			return fmt.Errorf("it is %s, with the reason %q", n.Status, n.Reason)
		}

		return nil
	})
}

// A node with a join token, the gossip key and one address finds the managers by itself. It
// can't join without the token. After a key rotation, the new key works.
func testGossip(t *testing.T, g *testGrid) {
	var at service.Endpoints
	data, err := os.ReadFile(filepath.Join(g.file.Managers[1].DataDir, service.EndpointsFile))
	check(t, err)
	check(t, json.Unmarshal(data, &at))

	key := func() string {
		out, err := g.run("operator", "gossip", "keys")
		check(t, err)
		return out
	}

	first := key()
	args := func(name, key string) []string {
		return []string{
			"--name",
			name,
			"--data-dir",
			filepath.Join(t.TempDir(), "data"),
			"--roles",
			fsm.RoleBackupManager,
			"--gossip-key-file",
			bcmtest.WriteFile(t, filepath.Join(t.TempDir(), "gossip.key"), key),
			"--gossip",
			at.Gossip.Advertise,
		}
	}

	code, out := runToExit(t, append([]string{"agent"}, args("nobody", first)...)...)
	if code != 2 || !strings.Contains(out, "join token") {
		t.Errorf("without a token: exit code %d; output:\n%s", code, out)
	}

	joins := func(name, key string) {
		stop := g.agent(append(args(name, key), "--join", g.token(1, fsm.RoleBackupManager))...)
		g.statusOf(name, "online")
		stop(syscall.SIGTERM)
	}

	joins("finder", first)
	if out, err := g.run("operator", "gossip", "rotate"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	g.eventually("all managers use the new key", func() error {
		var is struct{ Changing bool }
		err := g.call(http.MethodGet, "/v1/cluster/gossip", nil, &is)
		if err != nil || is.Changing {
			return fmt.Errorf("changing: %v, %w", is.Changing, err)
		}

		return nil
	})

	second := key()
	if second == first {
		t.Error("the key is the old one")
	}

	joins("late-finder", second)
}

// Diagnostic data covers all managers and has no secrets.
func testDebug(t *testing.T, g *testGrid) {
	file := filepath.Join(t.TempDir(), "debug.tar.gz")
	out, err := g.run("operator", "debug", file, "--for", "200ms")
	if err != nil || strings.Contains(out, "missing") {
		t.Fatalf("%v: %s", err, out)
	}

	f, err := os.Open(file)
	check(t, err)
	defer f.Close()

	zipped, err := gzip.NewReader(f)
	check(t, err)
	files := make(map[string]string)
	for in := tar.NewReader(zipped); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}

		check(t, err)
		data, err := io.ReadAll(in)
		check(t, err)
		files[h.Name] = string(data)

		if strings.Contains(string(data), g.file.Admin.Token) || strings.Contains(string(data), g.file.Admin.Password) {
			t.Errorf("%s contains a secret", h.Name)
		}
	}

	for _, m := range g.file.Managers {
		for name, has := range map[string]string{
			"cluster.json":   `"term"`,
			"metrics.txt":    "bcm_raft",
			"goroutines.txt": "goroutine profile",
			"cpu.pprof":      "\x1f\x8b",
		} {
			if text := files["bcm-debug/"+m.Name+"/"+name]; !strings.Contains(text, has) {
				t.Errorf("%s of %s: %.80q", name, m.Name, text)
			}
		}
	}
}

// Many nodes join with one token. When all are killed at once, they are reported as offline.
func testSimulated(t *testing.T, g *testGrid) {
	const goal = 12 * time.Second // on an idle machine
	nodes := testenv.Size(20, 200)
	dir := filepath.Join(t.TempDir(), "data")
	token := g.token(nodes, fsm.RoleBackupManager, fsm.RoleStorage)
	stop := g.agent("--sim", fmt.Sprint(nodes), "--name", "sim", "--data-dir", dir, "--roles",
		"backup-manager,backup-storage",
		"--join", token+","+strings.TrimPrefix(g.file.Managers[2].URL, "https://"))

	count := func(status string) error {
		var list struct{ Total int }
		if err := g.call(http.MethodGet, "/v1/nodes?q=sim-&limit=1&status="+status, nil, &list); err != nil {
			return err
		}
		if list.Total != nodes {
			return fmt.Errorf("%d of %d", list.Total, nodes)
		}

		return nil
	}

	begin := time.Now()
	g.eventually("all nodes are online", func() error { return count("online") })
	joined := time.Since(begin)
	b := g.waitFor(g.backup(g.newTask("/srv")), "succeeded", "warning", "failed")
	if b.Stats.Bytes == 0 && b.Error == "" {
		t.Errorf("a simulated backup: %+v", b)
	}

	stop(syscall.SIGKILL)
	begin = time.Now()
	g.eventually("all nodes are offline", func() error { return count("offline") })
	marked := time.Since(begin)
	t.Logf("%d nodes: online after %v, reported as offline %v after SIGKILL (goal %v)",
		nodes, joined.Round(time.Millisecond), marked.Round(time.Millisecond), goal)
}

// If a manager rejects the token or belongs to another cluster, the node exits with the
// reason, and can join later with a valid token.
func testRefusedTokens(t *testing.T, g *testGrid) {
	address := strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	good := g.token(1, fsm.RoleBackupManager)
	parsed, err := pki.ParseToken(good)
	check(t, err)
	unknown := pki.NewToken(false, parsed.Pin).String()
	foreign := pki.NewToken(false, strings.Repeat("cd", 32)).String()
	var revoked struct{ ID, Token string }
	g.mustCall("POST", "/v1/join-tokens",
		object{"roles": []string{fsm.RoleBackupManager}, "ttl": "1h", "uses": 1}, &revoked)
	g.mustCall("DELETE", "/v1/join-tokens/"+revoked.ID, nil, nil)

	dir := filepath.Join(t.TempDir(), "data")
	for _, c := range []struct {
		name, token, role string
		wantText          []string
	}{
		{"unknown", unknown, fsm.RoleBackupManager, []string{"not known", "bcm token create"}},
		{"revoked", revoked.Token, fsm.RoleBackupManager, []string{"expired or was revoked", "bcm token create"}},
		{"for another role", good, fsm.RoleStorage, []string{fsm.RoleStorage}},
		{"of another cluster", foreign, fsm.RoleBackupManager, []string{"does not match the pin"}},
	} {
		code, out := runToExit(t, "agent", "--data-dir", dir, "--roles", c.role, "--listen-storage",
			"127.0.0.1:0", "--join", c.token+","+address)
		if code != 1 {
			t.Errorf("%s: exit code %d", c.name, code)
		}

		for _, part := range c.wantText {
			if !strings.Contains(out, part) {
				t.Errorf("%s: it does not say %q:\n%s", c.name, part, out)
			}
		}
	}

	stop := g.agent("--name", "late", "--data-dir", dir, "--roles", fsm.RoleBackupManager, "--join", good+","+address)
	g.statusOf("late", "online")
	stop(syscall.SIGTERM)
	g.statusOf("late", "left")
	stop = g.agent("--data-dir", dir)
	g.statusOf("late", "online")
	stop(syscall.SIGKILL)
	g.statusOf("late", "offline")
}

// A removed node can join again with its old identity and data, but only with a token that
// it has not used before. A member that restarts does not use up its token.
func testJoinAgain(t *testing.T, g *testGrid) {
	address := strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	roles := []string{fsm.RoleBackupManager, fsm.RoleStorage}
	old, fresh := g.token(5, roles...), g.token(1, roles...)
	dir := filepath.Join(t.TempDir(), "data")
	source := t.TempDir()
	makeTree(t, source, 20, 1)

	start := func(token string) func(syscall.Signal) {
		return g.agent("--name", "prodigal", "--data-dir", dir, "--roles", strings.Join(roles, ","),
			"--listen-storage", g.host+":0",
			"--join", token+","+address)
	}

	stop := start(old)
	path := g.backup(g.newTask(source))
	g.waitFor(path, "succeeded")
	stop(syscall.SIGTERM)
	stop = start(fresh)
	g.statusOf("prodigal", "online")
	stop(syscall.SIGTERM)
	g.statusOf("prodigal", "left")

	g.mustCall(http.MethodDelete, "/v1/nodes/prodigal?force=true", nil, nil)
	written := filepath.Join(dir, service.EndpointsFile) // written after joining, or after continuing without it
	check(t, os.Remove(written))
	stop = start(old)

	g.eventually("it has started", func() error {
		_, err := os.Stat(written)
		return err
	})

	if err := g.call(http.MethodGet, "/v1/nodes/prodigal", nil, nil); err == nil {
		t.Error("it joined again with the token that it had used")
	}

	stop(syscall.SIGKILL)
	stop = start(fresh)
	g.statusOf("prodigal", "online")
	var job shownRun
	target := filepath.Join(t.TempDir(), "target")
	g.mustCall(http.MethodPost, path+"/restore", object{"path": "/", "node": "prodigal", "target": target}, &job)
	g.waitFor("/v1/restores/"+job.ID, "succeeded")
	sameTree(t, source, target)
	stop(syscall.SIGTERM)
	g.mustCall(http.MethodDelete, "/v1/nodes/prodigal?force=true", nil, nil)
}
