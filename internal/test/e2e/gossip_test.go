package e2e

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/fsm"
)

func TestGossipDetectsNodes(t *testing.T) {
	t.Parallel() // mostly waits
	g := newTestGrid(t, "--demo=false", "--sesam", "0")
	for _, name := range []string{"manager-2", "backup-1", "backup-2", "storage-1", "storage-2"} {
		g.awaitGossip(name, "alive")
	}

	begin := time.Now()
	g.kill("storage-1")
	g.awaitGossip("storage-1", "failed")
	t.Logf("a killed storage has failed after %v", time.Since(begin))
	g.awaitAlertText("node_offline", "No other node reaches it either")

	begin = time.Now()
	g.end(syscall.SIGTERM, "storage-2")
	g.awaitGossip("storage-2", "left")
	t.Logf("a stopped storage has left after %v", time.Since(begin))

	key := g.mustRun("operator", "gossip", "keys")
	g.mustRun("node", "remove", "storage-1", "--yes")
	g.eventually("the removal changes the key", func() error {
		if g.mustRun("operator", "gossip", "keys") == key {
			return errors.New("it is the old one")
		}
		return nil
	})

	g.restart("storage-2") // it has missed the change
	for _, name := range []string{"storage-2", "backup-1"} {
		g.awaitGossip(name, "alive")
	}

	testGossipPorts(t, g)
}

// A node takes a free port if its own is taken, and works without one.
func testGossipPorts(t *testing.T, g *testGrid) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer taken.Close()

	for name, listen := range map[string]string{"crowded": taken.Addr().String(), "silent": ""} {
		join := g.token(1, fsm.RoleBackupManager) + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
		g.agent("--name", name, "--data-dir", filepath.Join(t.TempDir(), "data"), "--roles", fsm.RoleBackupManager,
			"--listen-gossip", listen, "--join", join)
		g.statusOf(name, "online")
	}

	g.awaitGossip("crowded", "alive")
	g.awaitGossip("silent", "")
}

// awaitGossip waits until the ring gives a node a status; "" stands for null.
func (g *testGrid) awaitGossip(node, want string) {
	g.t.Helper()
	g.eventually(fmt.Sprintf("gossip shows %s as %q", node, want), func() error {
		var n struct{ Gossip string }
		if err := g.call(http.MethodGet, "/v1/nodes/"+node, nil, &n); err != nil {
			return err
		}
		if n.Gossip != want {
			return fmt.Errorf("it is %q", n.Gossip)
		}

		return nil
	})
}
