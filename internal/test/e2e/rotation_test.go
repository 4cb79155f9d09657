package e2e

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// rotate takes a step, lets the test trust the new roots, and at the large size kills the leader.
func (g *testGrid) rotate(step string, flags ...string) {
	g.t.Helper()
	g.rotateUndisturbed(step, flags...)
	if testenv.Size(false, true) {
		leader := g.leader()
		g.kill(leader)
		g.restart(leader)
	}
}

func (g *testGrid) rotateUndisturbed(step string, flags ...string) {
	g.t.Helper()
	g.mustRun(append([]string{"operator", "ca", step, "--yes", "--timeout", "3m"}, flags...)...)

	want := g.mustRun("operator", "ca", "pem")
	g.eventually("the first manager has the roots", func() error {
		got, err := os.ReadFile(g.file.CA)
		if err == nil && strings.TrimSpace(string(got)) != strings.TrimSpace(want) {
			return errors.New("it has others")
		}
		return err
	})

	g.http = g.client()
}

// simulateIdleNodes adds simulated nodes that get no backups.
func (g *testGrid) simulateIdleNodes(n int) {
	g.simulate("idle", n, "backup-manager", 0)

	var nodes struct{ Items []struct{ ID string } }
	g.eventually("the simulated nodes have joined", func() error {
		g.mustCall(http.MethodGet, "/v1/nodes?q=idle&limit=1000", nil, &nodes)
		if len(nodes.Items) < n {
			return fmt.Errorf("only %d have", len(nodes.Items))
		}
		return nil
	})

	for _, node := range nodes.Items {
		g.mustCall(http.MethodPost, "/v1/nodes/"+node.ID+"/drain", object{}, nil)
	}
}

// drill returns the id of a restore drill that has succeeded.
func (g *testGrid) drill(b shownRun) string {
	var job shownRun
	g.mustCall(http.MethodPost, "/v1/backups/"+b.ID+"/drill", object{}, &job)
	g.waitFor("/v1/drills/"+job.ID, "succeeded")

	return job.ID
}

func TestRotationOfTheCA(t *testing.T) {
	t.Parallel() // mostly waits
	g := newTestGrid(t, "--demo=false", "--sesam", "0")

	source := t.TempDir()
	for _, name := range []string{"a", "b", "c", "d"} {
		check(t, os.WriteFile(filepath.Join(source, name), []byte(name), 0o600))
	}

	task := g.newTask(source)
	first := g.waitFor(g.backup(task), "succeeded")
	drill := g.drill(first)

	g.simulateIdleNodes(testenv.Size(2, 200))

	old, err := datadir.Identity(g.member("backup-1").DataDir)
	check(t, err)

	snapshot := filepath.Join(t.TempDir(), "state")
	for round := range testenv.Size(1, 2) {
		absent := g.idleBackupManager(first)
		g.end(syscall.SIGTERM, absent)
		g.mustRun("operator", "snapshot", "save", fmt.Sprint(snapshot, round))

		stopFile := filepath.Join(t.TempDir(), "stop")
		running := g.backup(g.slowTask(stopFile))
		g.awaitData(running)

		g.rotate("rotate")
		g.rotate("switch")
		g.waitFor(g.backup(task), "succeeded")

		out, err := g.run("operator", "ca", "finish", "--yes", "--timeout", "0")
		if err == nil || !strings.Contains(g.mustRun("operator", "ca", "status"), absent+" is left") {
			t.Fatalf("got %v %s, want a refusal that names %s", err, out, absent)
		}

		g.restart(absent) // it knows only the old root
		g.rotate("finish")

		check(t, os.WriteFile(stopFile, nil, 0o600))
		g.waitFor(running, "succeeded")
		g.restoreEqual(g.waitFor(g.backup(task), "succeeded"), source)
	}

	g.allOnline()

	var drilled struct{ Report object }
	if g.mustCall(http.MethodGet, "/v1/drills/"+drill, nil, &drilled); drilled.Report["signature_valid"] != true {
		t.Errorf("got the report %v, want a valid signature", drilled.Report)
	}

	// A manager that was killed after the last step must first catch up.
	g.eventually("a certificate of the old root is refused", func() error {
		if handshake(old.Holder, g.memberAddress()) == nil {
			return errors.New("it gets a connection")
		}
		return nil
	})

	roots := g.mustRun("operator", "ca", "pem")
	g.mustRun("operator", "snapshot", "restore", snapshot+"0", "--yes")
	if got := g.mustRun("operator", "ca", "pem"); got != roots {
		t.Errorf("after the restore of an older state: got the roots\n%s\nwant\n%s", got, roots)
	}

	g.waitFor(g.backup(task), "succeeded")
}

func TestStoredSessionFollowsARotation(t *testing.T) {
	t.Parallel() // mostly waits
	g, home := newTestGrid(t, "--demo=false", "--sesam", "0"), t.TempDir()
	asUser := func(args ...string) {
		t.Helper()

		if out, err := output(g.commandAt(home, args...)); err != nil {
			t.Fatalf("bcm %s: got %v, want success: %s", args[0], err, out)
		}
	}

	asUser("login", datadir.FirstAdmin, "--addr", g.file.Managers[0].URL, "--cacert", g.file.CA,
		"--password-file", g.tempFile(g.file.Admin.Password))

	for _, step := range []string{"rotate", "switch", "finish"} {
		asUser("operator", "ca", step, "--yes", "--timeout", "3m")
	}

	asUser("whoami")
}

func TestAbortedRotationAndMissedOne(t *testing.T) {
	testenv.Long(t, "takes seven steps")
	t.Parallel() // mostly waits
	g := newTestGrid(t, "--demo=false", "--sesam", "0")
	roots := g.mustRun("operator", "ca", "pem")

	g.rotate("rotate")
	g.rotate("switch")
	g.rotate("abort")
	g.eventually("all nodes have the old CA again", func() error {
		_, err := g.run("operator", "ca", "abort", "--yes")
		return err
	})

	if got := g.mustRun("operator", "ca", "pem"); got != roots {
		t.Errorf("got the roots\n%s\nwant\n%s", got, roots)
	}

	dir := filepath.Join(t.TempDir(), "data")
	start := func() (stop func(syscall.Signal)) {
		join := g.token(1, "backup-manager") + "," + strings.TrimPrefix(g.file.Managers[0].URL, "https://")
		stop = g.agent("--name", "sleeper", "--data-dir", dir, "--roles", "backup-manager", "--join", join)
		g.statusOf("sleeper", "online")

		return stop
	}

	g.eventually("the managers show only the old root", func() error { return g.showRoots(1) })
	start()(syscall.SIGTERM)
	g.rotate("rotate")
	g.rotate("switch")
	g.rotate("finish", "--force")
	g.eventually("the managers show only the new root", func() error { return g.showRoots(1) })
	start()
}

func TestNewTokenBringsANodeBackToAStateBeforeARotation(t *testing.T) {
	testenv.Long(t, "takes a rotation and a recovery")
	t.Parallel() // mostly waits
	h, dir := newManualEnv(t, "tasks/recovery.md", "--managers=1"), filepath.Join(t.TempDir(), "data")
	start := func() (stop func(syscall.Signal)) {
		join := h.token(1, "backup-manager") + "," + strings.TrimPrefix(h.addresses(), "https://")
		stop = h.agent("--name", "survivor", "--data-dir", dir, "--roles", "backup-manager", "--join", join)
		h.statusOf("survivor", "online")

		return stop
	}

	stop := start()
	h.runSection("Save a snapshot")
	for _, step := range []string{"rotate", "switch", "finish"} {
		h.rotate(step)
	}

	stop(syscall.SIGKILL)
	pid := strconv.Itoa(h.member("manager-1").PID)
	bcmtest.WriteFile(t, filepath.Join(h.host("manager-1"), "service.pid"), pid)
	h.lose("manager-1")
	h.runSection("Recover from a snapshot")

	h.http = h.client()
	h.statusOf("survivor", "offline")
	start()
}

// showRoots returns an error unless all managers trust a number of roots.
func (g *testGrid) showRoots(want int) error {
	for _, m := range g.file.Managers {
		id, err := datadir.Identity(m.DataDir)
		if err != nil || len(strings.Fields(id.Trust().Roots)) != want {
			return fmt.Errorf("%s has others: %w", m.Name, err)
		}
	}

	return nil
}

// idleBackupManager returns the backup manager that has not made a backup.
func (g *testGrid) idleBackupManager(b shownRun) string {
	return map[bool]string{true: "backup-2", false: "backup-1"}[b.Node == "backup-1"]
}

func (g *testGrid) allOnline() {
	g.eventually("all nodes are online", func() error {
		var nodes struct {
			Items []struct{ Name, Status string }
		}
		err := g.call(http.MethodGet, "/v1/nodes?limit=1000", nil, &nodes)
		for _, n := range nodes.Items {
			if n.Status != "online" && n.Status != "draining" {
				return fmt.Errorf("%s is %s", n.Name, n.Status)
			}
		}

		return err
	})
}

// memberAddress returns the address of a manager that accepts nodes.
func (g *testGrid) memberAddress() string {
	id, err := datadir.Identity(g.member("backup-1").DataDir)
	check(g.t, err)
	check(g.t, handshake(id.Holder, id.Managers()[0].Address)) // or the refusal would prove nothing

	return id.Managers()[0].Address
}

// handshake connects to a manager as a node that accepts any certificate.
func handshake(node *pki.Holder, address string) error {
	cfg := node.ClientTLS("bcm-agent/1", "")
	cfg.VerifyConnection = nil

	conn, err := tls.Dial("tcp", address, cfg)
	if err != nil {
		return err
	}
	defer conn.Close()

	if _, err = conn.Write([]byte("GET / HTTP/1.0\r\n\r\n")); err == nil {
		_, err = conn.Read(make([]byte, 1))
	}

	return err
}

// A code and a ticket each work once, at whichever managers they arrive, and also under a new leader.
func TestFactorWorksOnceOnThreeManagers(t *testing.T) {
	t.Parallel() // mostly waits
	g := newTestGrid(t, "--demo=false", "--sesam", "0")
	login := object{"name": datadir.FirstAdmin, "password": g.file.Admin.Password}

	var session struct{ Token string }
	g.mustCall(http.MethodPost, "/v1/login", login, &session)
	user := *g
	user.file.Admin.Token = session.Token

	var offer struct{ Ticket, Secret string }
	var factors struct {
		Codes []string `json:"recovery_codes"`
	}
	code := func(in time.Duration) string {
		text, err := totp.GenerateCode(offer.Secret, time.Now().Add(in))
		check(t, err)
		return text
	}

	user.mustCall(http.MethodPost, "/v1/me/factor-offers", object{"type": "totp"}, &offer)
	user.mustCall(http.MethodPost, "/v1/me/factors", object{"ticket": offer.Ticket, "code": code(0)}, &factors)

	for _, once := range []string{code(30 * time.Second), factors.Codes[0]} {
		login["code"] = once

		var accepted atomic.Int32
		var all sync.WaitGroup
		for _, m := range g.file.Managers {
			all.Go(func() {
				if user.callOne(t.Context(), m.URL, pki.NewID(), http.MethodPost, "/v1/login", login, nil) == nil {
					accepted.Add(1)
				}
			})
		}

		if all.Wait(); accepted.Load() != 1 {
			t.Errorf("got %d sessions for one code, want 1", accepted.Load())
		}
	}

	g.kill(user.leader())
	if err := user.call(http.MethodPost, "/v1/login", login, nil); !strings.Contains(fmt.Sprint(err), "401") {
		t.Errorf("under the new leader: got %v, want a refusal", err)
	}

	file := g.tempFile(resetTo)
	g.mustRun("manager", "reset-password", datadir.FirstAdmin, "--clear-factors",
		"--data-dir", g.member(user.leader()).DataDir, "--password-file", file)

	login = object{"name": datadir.FirstAdmin, "password": resetTo}
	if err := g.call(http.MethodPost, "/v1/login", login, nil); err != nil {
		t.Errorf("after the factors were cleared: got %v, want a session", err)
	}
}
