package benchgrid

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"bcm/api/client"
	"bcm/internal/backoff"
	"bcm/internal/bcmbench/process"
)

// Shape is the number of members of a grid by role, and their address.
type Shape struct {
	Managers, BackupManagers, Storages int

	Servers int    // simulated SEP sesam servers
	Host    string // a loopback address; 127.0.0.1 by default
}

// Grid is a running `bcm dev`.
type Grid struct {
	Dir       string
	cmd       *exec.Cmd
	log       bytes.Buffer
	TLSConfig *tls.Config
	token     string
	api       *client.Grid // connects to any manager that answers
	slowAPI   *client.Grid // like api, with a long timeout
	Managers  []*Manager
	Nodes     []*Node
	Servers   []*Server
}

// Node is a member of the grid that isn't a manager.
type Node struct {
	*process.Process
	Name string
	Role string
}

// Manager is one of the grid's managers.
type Manager struct {
	*process.Process
	Name string
	Host string       // host:port of its API
	api  *client.Grid // connects only to this manager
}

const snapshotTimeout = 10 * time.Minute // for the download of a complete state

// Start starts a grid on free ports and waits until it is healthy. bcm is the program.
func Start(ctx context.Context, bcm string, shape Shape) (*Grid, error) {
	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return nil, err
	}

	g := &Grid{Dir: dir}
	g.cmd = exec.CommandContext(ctx, bcm, "dev", "--data-dir", filepath.Join(dir, "grid"), "--api-port", "0",
		"--managers", strconv.Itoa(shape.Managers), "--backup-managers", strconv.Itoa(shape.BackupManagers),
		"--storages", strconv.Itoa(shape.Storages), "--sesam", strconv.Itoa(shape.Servers), "--demo=false",
		"--host", cmp.Or(shape.Host, "127.0.0.1"))
	g.cmd.Stdout, g.cmd.Stderr = &g.log, &g.log
	g.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM} // it then stops its nodes
	g.cmd.Cancel = func() error { return g.cmd.Process.Signal(syscall.SIGTERM) }

	g.cmd.WaitDelay = process.StopTimeout
	if err := g.cmd.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf("starting %s: %w", bcm, err), os.RemoveAll(dir))
	}
	if err := g.awaitHealthy(ctx); err != nil {
		return nil, errors.Join(err, g.Stop(), fmt.Errorf("its output:\n%s", g.log.String()))
	}

	return g, nil
}

// awaitHealthy waits for dev.json, which `bcm dev` writes when the grid is healthy.
func (g *Grid) awaitHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, process.StartTimeout)
	defer cancel()
	for {
		data, err := os.ReadFile(filepath.Join(g.Dir, "grid", "dev.json"))
		if err == nil {
			return g.readInfo(data)
		}
		if err := backoff.Sleep(ctx, 100*time.Millisecond); err != nil {
			return fmt.Errorf("the grid was not healthy in time: %w", err)
		}
	}
}

// devFile has the parts of dev.json that matter here.
type devFile struct {
	Managers []struct {
		Name, URL string
		PID       int
		Dir       string `json:"data_dir"`
	}
	Nodes []struct {
		Name  string
		Roles []string
		PID   int
		Dir   string `json:"data_dir"`
	}
	Sesam []struct {
		Name, URL, Admin, Password string
		PID                        int
	}
	Admin struct{ Token string }
	CA    string
}

// readInfo reads the addresses, credentials and processes from dev.json.
func (g *Grid) readInfo(data []byte) error {
	var info devFile
	if err := json.Unmarshal(data, &info); err != nil {
		return err
	}

	pem, err := os.ReadFile(info.CA)
	if err != nil {
		return err
	}

	g.TLSConfig = &tls.Config{
		RootCAs:    x509.NewCertPool(),
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"http/1.1"},
	}
	if !g.TLSConfig.RootCAs.AppendCertsFromPEM(pem) {
		return fmt.Errorf("%s contains no certificate", info.CA)
	}

	g.token = info.Admin.Token
	var all []string
	for _, m := range info.Managers {
		p, err := process.Find(m.PID, m.Dir)
		if err != nil {
			return err
		}

		api, err := client.New(client.Config{
			Addresses: []string{m.URL},
			Token:     g.token,
			CA:        pem,
			Timeout:   process.CallTimeout,
		})
		if err != nil {
			return err
		}

		g.Managers = append(g.Managers, &Manager{
			Process: p,
			Name:    m.Name,
			Host:    strings.TrimPrefix(m.URL, "https://"),
			api:     api,
		})

		all = append(all, m.URL)
	}

	for _, n := range info.Nodes {
		p, err := process.Find(n.PID, n.Dir)
		if err != nil {
			return err
		}
		g.Nodes = append(g.Nodes, &Node{p, n.Name, n.Roles[0]})
	}

	for _, s := range info.Sesam {
		p, err := process.Find(s.PID, filepath.Join(g.Dir, "grid", s.Name))
		if err != nil {
			return err
		}

		g.Servers = append(g.Servers, &Server{
			Process:  p,
			Name:     s.Name,
			URL:      s.URL,
			Admin:    s.Admin,
			Password: s.Password,
		})
	}

	return g.connect(all, pem)
}

// connect creates the clients that use any manager.
func (g *Grid) connect(addresses []string, pem []byte) (err error) {
	g.api, err = client.New(client.Config{
		Addresses: addresses,
		Token:     g.token,
		CA:        pem,
		Timeout:   process.CallTimeout,
	})

	if err == nil {
		g.slowAPI, err = client.New(client.Config{
			Addresses: addresses,
			Token:     g.token,
			CA:        pem,
			Timeout:   snapshotTimeout,
		})
	}

	return err
}

// Stop stops the grid and deletes its data.
func (g *Grid) Stop() error {
	var errs []error
	if g.api != nil {
		g.api.Close()
	}
	if g.slowAPI != nil {
		g.slowAPI.Close()
	}

	for _, n := range g.Nodes {
		errs = append(errs, n.Stop())
	}

	for _, s := range g.Servers {
		errs = append(errs, s.Stop())
	}

	for _, m := range g.Managers {
		m.api.Close()
		errs = append(errs, m.Stop())
	}

	err := g.cmd.Process.Signal(syscall.SIGTERM)
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		errs = append(errs, err)
	}

	var exit *exec.ExitError
	err = g.cmd.Wait()
	if err != nil && !errors.As(err, &exit) {
		errs = append(errs, err)
	}

	return errors.Join(append(errs, os.RemoveAll(g.Dir))...)
}

// State is the state of the cluster as reported by one manager.
type State struct {
	Leader    string
	Tolerance int `json:"failure_tolerance"`
	Digest    string
}

// State returns what this manager reports about the cluster.
func (m *Manager) State(ctx context.Context) (s State, err error) {
	err = m.Call(ctx, http.MethodGet, "/v1/cluster", nil, &s)
	return s, err
}

// Call sends a request to this manager and decodes the response unless out is nil.
func (m *Manager) Call(ctx context.Context, method, path string, in, out any) error {
	return m.api.Ask(ctx, method, path, in, out)
}

// Call sends a request to any manager that answers.
func (g *Grid) Call(ctx context.Context, method, path string, in, out any) error {
	return g.api.Ask(ctx, method, path, in, out)
}

// Leader waits until a manager reports itself as the leader and, if redundant is set, the grid can
// lose a manager without an interruption.
func (g *Grid) Leader(ctx context.Context, redundant bool) (*Manager, error) {
	ctx, cancel := context.WithTimeout(ctx, process.StartTimeout)
	defer cancel()
	for {
		m, s := g.CurrentLeader(ctx)
		if m != nil && (!redundant || s.Tolerance > 0) {
			return m, nil
		}
		if err := backoff.Sleep(ctx, 50*time.Millisecond); err != nil {
			return nil, fmt.Errorf("the grid was not healthy in time: %w", err)
		}
	}
}

// CurrentLeader returns the manager that reports itself as the leader, with its view of the
// cluster; nil if there is none.
func (g *Grid) CurrentLeader(ctx context.Context) (*Manager, State) {
	for _, m := range g.Managers {
		once, done := context.WithTimeout(ctx, 2*time.Second)
		s, err := m.State(once)
		done()

		if err == nil && s.Leader == m.Name {
			return m, s
		}
	}

	return nil, State{}
}

// OtherManagers returns all managers except one.
func (g *Grid) OtherManagers(one *Manager) []*Manager {
	return slices.DeleteFunc(slices.Clone(g.Managers), func(m *Manager) bool { return m == one })
}

// CPU returns the CPU time of all managers.
func (g *Grid) CPU() (sum time.Duration, err error) {
	for _, m := range g.Managers {
		one, err := m.CPU()
		if err != nil {
			return 0, err
		}
		sum += one
	}

	return sum, nil
}

// RawRequest returns a complete HTTP request as text, so that the load generator needs little CPU
// time per request.
func (g *Grid) RawRequest(method, path, body string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: bench\r\nAuthorization: Bearer %s\r\n", method, path, g.token)
	if body != "" {
		fmt.Fprintf(&b, "Content-Type: application/json\r\nContent-Length: %d\r\n", len(body))
	}

	return b.String() + "\r\n" + body
}

// Address returns the address of the leader or, if follower is set, of another manager.
func (g *Grid) Address(ctx context.Context, follower bool) (string, *tls.Config, error) {
	at, err := g.Leader(ctx, true)
	if err != nil {
		return "", nil, err
	}
	if follower {
		at = g.OtherManagers(at)[0]
	}

	trust := g.TLSConfig.Clone()
	trust.ServerName, _, _ = strings.Cut(at.Host, ":")
	return at.Host, trust, nil
}
