package e2e

import (
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"

	"bcm/internal/splice"
)

// restartLines returns the manual's commands for the restart of a manager.
func restartLines(t *testing.T, manager string) []string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/tasks/operations.md")
	check(t, err)

	_, text, _ := strings.Cut(string(page), "## Restart managers")
	_, text, _ = strings.Cut(text, "```sh\n")
	text, _, _ = strings.Cut(text, "\n```")

	return strings.Split(strings.ReplaceAll(text, "manager-1", manager), "\n")
}

func TestRollingRestartCutsNoTransfer(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTransferGrid(t, 3)
	leader := g.leader()
	others := g.otherManagers(leader)
	order := []string{others[0].Name, leader, others[1].Name}

	for i, manager := range order {
		next := g.basesAt(order[(i+1)%len(order)])
		bystander := g.mustOpen(next[3])
		bases, pid := g.basesAt(manager), g.pid(manager)

		var open []*httpTransfer
		for n := range 20 {
			open = append(open, g.mustOpen(bases[n%len(bases)]))
		}

		g.awaitOutput("node impact "+manager, "20 transfers")
		for _, line := range restartLines(t, manager) {
			switch args := strings.Fields(line)[1:]; {
			case strings.HasPrefix(line, "sudo systemctl restart"):
				g.end(syscall.SIGTERM, manager)
				g.restart(manager)
			case strings.HasPrefix(line, "bcm node drain"):
				g.drainDuring(open, args, bases, next)
				open = nil
			default:
				g.mustRun(args...)
			}
		}

		check(t, bystander.finish())
		if open != nil || g.pid(manager) == pid {
			t.Fatalf("the manual has not drained and restarted %s", manager)
		}
	}

	g.kill(leader)
	g.awaitOutput("node impact "+leader, "an unknown number of transfers")
	g.awaitOutput("node drain branch --wait --timeout 1s", "manager "+leader+" doesn't answer); see")
}

// drainDuring runs a drain, and finishes the transfers only while it waits for them.
func (g *transferGrid) drainDuring(open []*httpTransfer, args, closed, alternatives []string) {
	g.t.Helper()
	ended := make(chan error, 1)
	go func() {
		_, err := g.run(args...)
		ended <- err
	}()

	g.awaitOutput("operator raft wait --timeout 2s", "is draining and still has 20 transfers")
	for i, base := range closed {
		if _, err := g.openTransfer(base); err == nil {
			g.t.Fatalf("%s accepts a transfer during the drain", base)
		}
		check(g.t, g.mustOpen(alternatives[i]).finish())
	}

	for _, s := range open[1:] {
		check(g.t, s.finish())
	}

	g.awaitOutput("node show "+args[2], "the drain waits for 1 transfer")
	if len(ended) > 0 || g.leader() == args[2] {
		g.t.Fatalf("the drain of %s has ended early, or it still leads", args[2])
	}

	check(g.t, open[0].finish())
	check(g.t, <-ended)
}

// A spare can't become the leader, but it takes over the proxy.
func TestSpareProxiesForDrainedLeader(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTransferGrid(t, 3)
	g.kill("manager-3")
	g.mustRun("node", "remove", "manager-3", "--force", "--yes")
	g.eventually("manager-1 takes the only vote", func() error {
		err := g.call(http.MethodPost, "/v1/cluster/transfer-leadership", object{"to": "manager-1"}, nil)
		if out := g.mustRun("node", "impact", "manager-2"); !strings.Contains(out, "a spare manager") {
			return errors.Join(err, errors.New(out)) // raft may still count the removed manager
		}

		return nil
	})
	g.mustRun("node", "drain", "manager-1", "--wait")

	for path, want := range map[string]int{"/readyz": 200, "/readyz?proxy": 503} {
		resp, err := g.http.Get(g.member("manager-1").URL + path)
		check(t, err)
		if resp.Body.Close(); resp.StatusCode != want {
			t.Errorf("%s: got %s, want %d", path, resp.Status, want)
		}
	}

	for _, base := range g.basesAt("manager-2") {
		check(t, g.mustOpen(base).finish())
	}
}

func TestTransfersOfOneManager(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTransferGrid(t, 1)
	connect := g.openDataPorts()
	for _, server := range transferServers {
		client, atServer := connect(server)
		splice.ResetOnClose(client)
		client.Close()
		g.wantReset("an abort of the client", atServer)

		client, atServer = connect(server)
		splice.ResetOnClose(atServer)
		atServer.Close()
		g.wantReset("an abort of the server", client)
	}

	for node, warning := range map[string]string{"manager-1": "No other manager", "branch": "are refused"} {
		client, atServer := connect("far")
		g.awaitOutput("node drain "+node, warning)
		g.awaitOutput("node drain "+node+" --wait --timeout 1s", "after 1s: waiting for 1 transfer")
		if _, err := g.openTransfer(g.basesAt("manager-1")[3]); err == nil {
			t.Fatalf("%s accepts a transfer during its drain", node)
		}

		if strings.Contains(g.mustRun("node", "events", node, "--json"), "node.drain") {
			t.Errorf("the audit trail calls %s drained", node)
		}

		check(t, splice.CloseWrite(client))
		_, err := io.ReadAll(atServer)
		check(t, err)
		g.passPart(atServer, client)
		atServer.Close()
		g.mustRun("node", "drain", node, "--wait")
		g.awaitOutput("node events "+node+" --json", "node.drain")
		g.mustRun("node", "mode", node, "active")
	}

	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		check(t, g.mustOpen(g.basesAt("manager-1")[3]).finish()) // the tunnel works
		nearClient, near := connect("near")
		farClient, far := connect("far")
		g.end(signal, "manager-1")
		g.wantReset("the manager was "+signal.String(), nearClient, near, farClient, far)
		g.restart("manager-1")
	}
}

func TestRotationWaitsForTunnels(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTransferGrid(t, 1)
	client, atServer := g.openDataPorts()("far")
	g.rotateUndisturbed("rotate")
	g.rotateUndisturbed("switch")
	g.awaitOutput("operator ca status", "branch has 1 transfer")
	g.awaitOutput("operator ca finish --yes --timeout 0", "bcm node drain branch --wait")
	g.passPart(client, atServer)

	g.stopAgent(syscall.SIGKILL)
	g.wantReset("the agent was killed", client, atServer)
}

func TestProxyAuditsAndLeavesDisabledServersAlone(t *testing.T) {
	t.Parallel() // mostly waits

	g := newTransferGrid(t, 1)
	if g.call(http.MethodPost, "/v1/nodes/far/proxy/sep/api/v2/clients/delete", 4711, nil) == nil {
		t.Error("an unknown client was deleted")
	}

	g.awaitOutput("node events far --json", "404 Not Found for POST /sep/api/v2/clients/delete, key")
	g.awaitOutput("task list --origin sesam-1 --json", `"sesam-1"`)
	g.wantOutput(false, "node drain sesam-1 --wait", "clients are left")

	bases := g.basesAt("manager-1")
	client, atServer := g.openDataPorts()("far")

	var open []*httpTransfer
	for _, base := range bases {
		open = append(open, g.mustOpen(base))
	}
	for _, server := range transferServers {
		g.mustCall(http.MethodPatch, "/v1/nodes/"+server, object{"enabled": false}, nil)
	}

	g.wantReset("the server was disabled", client, atServer)
	g.awaitOutput("node impact manager-1", "0 transfers")
	g.mustRun("operator", "raft", "wait") // the monitors log out meanwhile
	before := g.requests.Load()

	for i, base := range bases {
		_, err := g.openTransfer(base)
		if err == nil || open[i].finish() == nil {
			t.Errorf("%s leads to a disabled server", base)
		}
	}

	g.end(syscall.SIGTERM, "manager-1") // a manager logs out when it stops, and checks logins when it starts
	g.restart("manager-1")
	g.mustRun("operator", "raft", "wait")
	if n := g.requests.Load() - before; n > 0 {
		t.Errorf("disabled servers got %d requests", n)
	}

	g.mustRun("server", "enable", "far")
	check(t, g.mustOpen(bases[4]).finish())
}
