package e2e

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/dev"
	"bcm/internal/test/testenv"
)

// binary returns the path of bcm.
func binary(t *testing.T) string {
	t.Helper()

	return testenv.Program(t, "bcm")
}

func TestMain(m *testing.M) {
	flag.Parse()

	// Clusters wait more than they compute, but too many at once slow each other down.
	if err := flag.Set("test.parallel", testenv.Size("10", "6")); err != nil {
		panic(err)
	}

	if err := os.Setenv("BCM_RETRY_WITHIN", "10s"); err != nil {
		panic(err)
	}

	// With longer timeouts, idle managers need less CPU, and busy machines cause fewer elections.
	// "make sweep" empties the variables to test the defaults.
	for _, name := range testenv.RaftVariables {
		if _, isSet := os.LookupEnv(name); isSet {
			continue
		}
		if err := os.Setenv(name, "800ms"); err != nil {
			panic(err)
		}
	}

	m.Run()
}

// fewManagers is the argument for grids whose test does not depend on the number of managers.
var fewManagers = testenv.Size("--managers=1", "--managers=3")

// timeLimit ends a step that hangs. On a busy machine, a command with a passphrase can take over two minutes.
const timeLimit = 5 * time.Minute

// testGrid is a cluster of "bcm dev", with a process for each member.
type testGrid struct {
	t         *testing.T
	bin       string
	dir       string
	host      string   // from ownHost
	variables []string // added to the environment of all processes
	monitor   *monitor
	dev       *process
	http      *http.Client
	file      dev.File
}

// ownHost returns a random loopback address, so that no other cluster takes the ports of a
// stopped member.
func ownHost() string {
	return fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), 1+rand.IntN(254), 1+rand.IntN(254))
}

// plannedGrid returns a cluster that is not started yet.
func plannedGrid(t *testing.T) *testGrid {
	t.Helper()

	return &testGrid{t: t, bin: binary(t), dir: filepath.Join(t.TempDir(), "grid")}
}

// newTestGrid starts a cluster and waits until it is healthy.
func newTestGrid(t *testing.T, args ...string) *testGrid {
	t.Helper()
	g := plannedGrid(t)
	g.startForTest(args...)
	return g
}

// within returns the running cluster for a subtest, which must not start or stop it.
func (g *testGrid) within(t *testing.T) *testGrid {
	inner := *g
	inner.t = t

	return &inner
}

// startForTest starts the cluster. It is stopped when the test ends, even if it never becomes
// healthy.
func (g *testGrid) startForTest(args ...string) {
	g.t.Helper()
	if g.monitor == nil {
		g.monitor = newMonitor(g.t)
	}
	g.start(args...)
}

// start starts the cluster and waits until it is healthy.
func (g *testGrid) start(args ...string) {
	g.t.Helper()
	err := os.Remove(filepath.Join(g.dir, dev.FileName))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		g.t.Fatal(err)
	}

	g.host = cmp.Or(g.host, ownHost())
	args = append([]string{"dev", "--data-dir", g.dir, "--host", g.host, "--api-port", "0", "--sesam", "0"}, args...)

	g.dev = g.monitor.start(g.t, "bcm dev", g.command(args...))
	g.t.Cleanup(g.stop)
	g.dev.await("(the grid is healthy)")

	check(g.t, g.read())
	g.http = g.client()
	for name := range g.pids() {
		g.watch(name)
	}
}

// pids returns the process IDs of all members and simulated servers by name.
func (g *testGrid) pids() map[string]int {
	pids := make(map[string]int)
	for _, m := range slices.Concat(g.file.Managers, g.file.Nodes) {
		pids[m.Name] = m.PID
	}

	for _, s := range g.file.Sesam {
		pids[s.Name] = s.PID
	}

	return pids
}

// pid returns the process ID of a member or a simulated server.
func (g *testGrid) pid(name string) int {
	g.t.Helper()

	check(g.t, g.read())
	pid := g.pids()[name]
	if pid == 0 {
		g.t.Fatalf("there is no process %q in %v", name, g.pids())
	}

	return pid
}

// watch fails the test if the current process of a member ends unexpectedly.
func (g *testGrid) watch(name string) {
	g.t.Helper()

	g.monitor.watch(name, g.pid(name), logFile(filepath.Join(g.dir, name, "log")))
}

// read loads the present dev.json.
func (g *testGrid) read() error {
	data, err := os.ReadFile(filepath.Join(g.dir, dev.FileName))
	if err != nil {
		return err
	}

	g.file = dev.File{}
	return json.Unmarshal(data, &g.file)
}

func (g *testGrid) client() *http.Client {
	g.t.Helper()
	pem, err := os.ReadFile(g.file.CA)
	if err != nil {
		g.t.Fatal(err)
	}

	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		g.t.Fatalf("%s has no certificate", g.file.CA)
	}

	return &http.Client{
		Timeout:   timeLimit / 2,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS13}},
	}
}

// stop stops the cluster like Ctrl-C.
func (g *testGrid) stop() {
	g.t.Helper()
	if g.dev == nil {
		return
	}

	_ = g.read() // a subtest may have restarted members; a grid that never started has no file
	for _, pid := range g.pids() {
		g.monitor.expectEnd(pid)
	}

	g.dev.stop(syscall.SIGINT)
	g.dev = nil

	for name, pid := range g.pids() {
		if bcmtest.Alive(pid) {
			g.t.Errorf("%s, pid %d, was left running", name, pid)
		}
	}

	g.monitor.checkLogs()
}

// member returns a member by name or ID.
func (g *testGrid) member(name string) dev.FileNode {
	g.t.Helper()
	if err := g.read(); err != nil {
		g.t.Fatal(err)
	}

	all := slices.Concat(g.file.Managers, g.file.Nodes)
	i := slices.IndexFunc(all, func(m dev.FileNode) bool { return m.Name == name || m.ID == name })
	if i < 0 {
		g.t.Fatalf("no member %q in %+v", name, all)
	}

	return all[i]
}

// kill ends members with SIGKILL, all at once.
func (g *testGrid) kill(names ...string) {
	g.t.Helper()

	g.end(syscall.SIGKILL, names...)
}

// end sends a signal to members and waits until they have ended.
func (g *testGrid) end(signal syscall.Signal, names ...string) {
	g.t.Helper()

	for _, name := range names {
		pid := g.pid(name)
		g.monitor.expectEnd(pid)
		if err := syscall.Kill(pid, signal); err != nil {
			g.t.Fatalf("ending %s: %v", name, err)
		}
	}

	for _, name := range names {
		check(g.t, g.monitor.awaitEnd(name, g.pid(name)))
	}

	g.monitor.checkLogs()
}

// restart restarts a member.
func (g *testGrid) restart(name string) {
	g.t.Helper()

	g.monitor.expectEnd(g.pid(name))
	if out, err := g.run("dev", "restart", name, "--data-dir", g.dir); err != nil {
		g.t.Fatalf("bcm dev restart %s: %v\n%s%s", name, err, out, dev.LogTail(filepath.Join(g.dir, name)))
	}

	g.watch(name)
}

// command returns a command of bcm without credentials.
func (g *testGrid) command(args ...string) *exec.Cmd {
	cmd := exec.Command(g.bin, args...)
	cmd.Env = append(os.Environ(), g.variables...)

	return cmd
}

// run runs bcm with the administrator's credentials in the environment.
func (g *testGrid) run(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(g.monitor.ctx, timeLimit)
	defer cancel()

	cmd := exec.CommandContext(ctx, g.bin, args...)
	cmd.Env = append(g.env(), g.variables...)

	return output(cmd)
}

// eventually retries ask until it succeeds. After the time limit or the loss of a process, the
// last error fails the test.
func (g *testGrid) eventually(what string, ask func() error) {
	g.t.Helper()

	if err := g.monitor.poll(ask); err != nil {
		g.t.Fatalf("%s: %v", what, err)
	}
}

// leader returns the name of the leading manager.
func (g *testGrid) leader() string {
	g.t.Helper()
	var c struct{ Leader string }
	g.eventually("there is a leader", func() error {
		if err := g.call(http.MethodGet, "/v1/cluster", nil, &c); err != nil {
			return err
		}
		if c.Leader == "" {
			return errors.New("there is no leader")
		}

		return nil
	})

	return c.Leader
}

// otherManagers returns all managers except one.
func (g *testGrid) otherManagers(name string) []dev.FileNode {
	return slices.DeleteFunc(slices.Clone(g.file.Managers), func(m dev.FileNode) bool { return m.Name == name })
}
