package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/dev"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/pki"
)

// Members start again after a long time, and after the cluster's directory or addresses
// have changed.
func TestRestartAfterLongTime(t *testing.T) {
	t.Parallel()

	g := newTestGrid(t, "--demo=false", "--backup-managers", "2", "--storages", "1")
	source := t.TempDir()
	makeTree(t, source, 20, 1)
	task := g.newTask(source)
	path := g.backup(task)
	g.waitFor(path, "succeeded")

	g.stop()
	old := g.dir
	g.dir = filepath.Join(t.TempDir(), "moved")
	check(t, os.Rename(old, g.dir))

	names := []string{"manager-1", "manager-2", "manager-3", "backup-1", "backup-2", "storage-1"}
	for _, name := range names {
		endCertificate(t, filepath.Join(g.dir, "manager-1"), filepath.Join(g.dir, name))
	}

	testInterruptedStart(t, g)
	begin := time.Now()
	g.start()
	t.Logf("healthy %v after the start", time.Since(begin).Round(time.Millisecond))

	if _, err := os.Stat(old); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the old directory is used again: %v", err)
	}

	g.waitFor(g.backup(task), "succeeded")
	out, err := g.run("audit", "list", "--action", "certificate.issue")
	if err != nil || !strings.Contains(out, "late-renewal") {
		t.Errorf("%v: the audit trail does not show late renewals:\n%s", err, out)
	}

	g.eventually("no certificate is about to expire", func() error {
		if out, err := g.run("alert", "list"); strings.Contains(out, "certificate") {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})

	testRemovedWhileAway(t, g)

	g.stop()
	changeAddresses(t, g)
	begin = time.Now()
	g.start()
	t.Logf("healthy %v after the start with other addresses", time.Since(begin).Round(time.Millisecond))
	g.waitFor(g.backup(task), "succeeded")
	testReplacedManager(t, g)
}

// testReplacedManager checks that a new manager can take the name of a lost one once that
// was removed, but not that of a running one.
func testReplacedManager(t *testing.T, g *testGrid) {
	address := strings.TrimPrefix(g.file.Managers[0].URL, "https://")
	anyPort := g.host + ":0"
	args := func(name string) []string {
		return []string{
			"manager",
			"--name",
			name,
			"--data-dir",
			filepath.Join(t.TempDir(), "data"),
			"--stable-for",
			"1s",
			"--listen-api",
			anyPort,
			"--listen-member",
			anyPort,
			"--listen-gossip",
			anyPort,
			"--join",
			g.token(1, fsm.RoleManager) + "," + address,
		}
	}

	refused := func(name, part string) {
		t.Helper()
		begin := time.Now()
		code, out := runToExit(t, args(name)...)
		if code != 1 || !strings.Contains(out, part) {
			t.Errorf("exit code %d after %v; output:\n%s", code, time.Since(begin), out)
		}
	}

	refused("manager-2", "is online")
	g.kill("manager-3")
	g.statusOf("manager-3", "offline")
	refused("manager-3", "bcm operator raft remove-peer manager-3")

	if out, err := g.run("operator", "raft", "remove-peer", "manager-3", "--yes"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	stop := g.process(args("manager-3")...)
	g.statusOf("manager-3", "online")
	g.eventually("it votes", func() error {
		out, err := g.run("operator", "raft", "list-peers")
		if err != nil || !strings.Contains(out, "1 manager may be lost") {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})

	stop(syscall.SIGTERM)
}

// changeAddresses changes the address of all members of a stopped cluster, and gives them
// the new address of one manager.
func changeAddresses(t *testing.T, g *testGrid) {
	t.Helper()
	old := g.host
	for g.host == old {
		g.host = ownHost()
	}

	state, err := dev.LoadState(g.dir)
	check(t, err)
	seed := ""
	for _, m := range state.Nodes {
		path := filepath.Join(m.Dir(g.dir), service.EndpointsFile)
		data, err := os.ReadFile(path)
		check(t, err)
		bcmtest.WriteFile(t, path, strings.ReplaceAll(string(data), old+":", g.host+":"))

		for i, arg := range m.Args {
			m.Args[i] = strings.ReplaceAll(arg, old+":", g.host+":")
		}

		if seed == "" {
			var at service.Endpoints
			check(t, json.Unmarshal([]byte(strings.ReplaceAll(string(data), old+":", g.host+":")), &at))
			seed = at.Member.Advertise
		}

		m.Args = append(m.Args, "--seed", seed)
	}

	check(t, state.Save(g.dir))
}

// Interrupting the start leaves no process running.
func testInterruptedStart(t *testing.T, g *testGrid) {
	starting := g.monitor.start(t, "bcm dev", g.command("dev", "--data-dir", g.dir))
	state := dev.State{}
	g.eventually("the managers are started", func() (err error) {
		state, err = dev.LoadState(g.dir)
		if err == nil && !state.Nodes[2].IsRunning() {
			err = errors.New("manager-3 is not")
		}
		return err
	})

	err := starting.end(syscall.SIGINT)
	if err == nil && !strings.Contains(starting.log(), "the grid is healthy") {
		t.Error("an interrupted start reported success")
	}

	state, err = dev.LoadState(g.dir)
	check(t, err)

	for _, m := range state.Nodes {
		if m.IsRunning() {
			t.Errorf("%s, pid %d, was left running", m.Name, m.PID)
		}
	}
}

// A node that was removed while offline explains what to do, and can join again with a new
// token.
func testRemovedWhileAway(t *testing.T, g *testGrid) {
	m := g.member("backup-2")
	g.kill("backup-2")
	g.statusOf("backup-2", "offline")
	g.mustCall("DELETE", "/v1/nodes/backup-2", nil, nil)
	endCertificate(t, filepath.Join(g.dir, "manager-1"), m.DataDir)

	code, out := runToExit(t, "agent", "--data-dir", m.DataDir, "--listen-storage", g.host+":0")
	if code != 1 || !strings.Contains(out, "was removed from it") || !strings.Contains(out, "bcm token create") {
		t.Errorf("exit code %d; output:\n%s", code, out)
	}

	stop := g.agent("--data-dir", m.DataDir, "--roles", fsm.RoleBackupManager,
		"--join", g.token(1, fsm.RoleBackupManager)+","+strings.TrimPrefix(g.file.Managers[0].URL, "https://"))
	g.statusOf("backup-2", "online")
	stop(syscall.SIGTERM)
}

// endCertificate replaces the member's certificate with one that expires within a second,
// and waits for that.
func endCertificate(t *testing.T, manager, dir string) {
	t.Helper()
	s, err := datadir.LoadSecrets(manager)
	check(t, err)
	key, err := s.Key()
	check(t, err)
	caKey, err := pki.Open(key, "setting/"+fsm.CAKey, s.CAKey)
	check(t, err)
	ca, err := pki.ParseCA(s.CACertificate, caKey)
	check(t, err)
	id, err := datadir.Identity(dir)
	check(t, err)
	csr, err := id.SigningRequest()
	check(t, err)
	cert, err := ca.Sign(csr, id.Holder.Identity(), nil, time.Now(), time.Second)
	check(t, err)
	check(t, id.Accept(id.Cluster(), cert, ca.CertPEM(), nil))

	check(t, poll(t.Context(), timeLimit, func(context.Context) error {
		if id.Holder.Valid(time.Now()) {
			return errors.New("the certificate is still valid")
		}
		return nil
	}))
}
