package benchgrid

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/fsm"
	"bcm/internal/test/bcmbench/process"
)

// Shape is the number of members of a grid by role.
type Shape struct {
	Managers, BackupManagers, Storages int

	Servers int // simulated SEP sesam servers

	IsLarge bool // the managers get the timeouts that the manual asks for above 2,000 nodes
}

// Grid is a running `bcm dev`.
type Grid struct {
	Managers  []*Manager
	Nodes     []*Node
	Servers   []*Server
	TLSConfig *tls.Config // trusts the managers

	bcm   string // the program
	dir   string
	dev   *process.Process
	token string
	ca    string       // file
	api   *client.Grid // connects to any manager that answers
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
	Host string // host:port of its API

	api, slowAPI *client.Grid // connect only to this manager
}

const downloadTimeout = 10 * time.Minute // enough for a complete state

// Start starts a grid on free ports and waits until it is healthy. bcm is the program.
func Start(ctx context.Context, bcm string, shape Shape) (*Grid, error) {
	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return nil, err
	}

	g := &Grid{bcm: bcm, dir: dir}
	args := []string{
		bcm, "dev", "--data-dir", filepath.Join(dir, "grid"), "--api-port", "0",
		"--managers", strconv.Itoa(shape.Managers), "--backup-managers", strconv.Itoa(shape.BackupManagers),
		"--storages", strconv.Itoa(shape.Storages), "--sesam", strconv.Itoa(shape.Servers), "--demo=false",
	}
	if shape.IsLarge {
		timeouts := []string{"BCM_RAFT_HEARTBEAT=5s", "BCM_RAFT_ELECTION=5s", "BCM_RAFT_LEADER_LEASE=5s"}
		args = slices.Concat([]string{"env"}, timeouts, args)
	}

	g.dev, err = process.Launch(dir, args...)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	if err := g.connect(ctx); err != nil {
		return nil, errors.Join(err, g.Stop())
	}

	return g, nil
}

// connect waits for dev.json, which `bcm dev` writes when the grid is healthy.
func (g *Grid) connect(ctx context.Context) error {
	var info devFile
	err := g.dev.AwaitReady(ctx, func() error {
		data, err := os.ReadFile(filepath.Join(g.dir, "grid", "dev.json"))
		if err != nil {
			return err
		}
		return json.Unmarshal(data, &info)
	})
	if err != nil {
		return err
	}

	if err := errors.Join(g.findManagers(info), g.findOthers(info)); err != nil {
		return err
	}

	return g.Call(ctx, http.MethodPost, "/v1/clients", map[string]any{"name": probeClient}, nil)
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

// findManagers finds the processes of the managers and creates the clients of their API.
func (g *Grid) findManagers(info devFile) error {
	pem, err := os.ReadFile(info.CA)
	if err != nil {
		return err
	}

	g.token, g.ca = info.Admin.Token, info.CA
	g.TLSConfig = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	if !g.TLSConfig.RootCAs.AppendCertsFromPEM(pem) {
		return fmt.Errorf("%s contains no certificate", info.CA)
	}

	newClient := func(timeout time.Duration, addresses ...string) (*client.Grid, error) {
		return client.New(client.Config{
			Addresses: addresses,
			Token:     g.token,
			CA:        pem,
			Timeout:   timeout,
		})
	}

	var all []string
	for _, m := range info.Managers {
		p, findErr := process.Find(m.PID, m.Dir)
		api, apiErr := newClient(process.CallTimeout, m.URL)
		slowAPI, err := newClient(downloadTimeout, m.URL)
		if err := errors.Join(findErr, apiErr, err); err != nil {
			return err
		}

		all = append(all, m.URL)
		g.Managers = append(g.Managers, &Manager{
			Process: p,
			Name:    m.Name,
			Host:    strings.TrimPrefix(m.URL, "https://"),
			api:     api,
			slowAPI: slowAPI,
		})
	}

	g.api, err = newClient(process.CallTimeout, all...)
	return err
}

// findOthers finds the processes of the other nodes and of the SEP sesam servers.
func (g *Grid) findOthers(info devFile) error {
	for _, n := range info.Nodes {
		p, err := process.Find(n.PID, n.Dir)
		if err != nil {
			return err
		}
		g.Nodes = append(g.Nodes, &Node{p, n.Name, n.Roles[0]})
	}

	for _, s := range info.Sesam {
		p, err := process.Find(s.PID, filepath.Join(g.dir, "grid", s.Name))
		if err != nil {
			return err
		}

		g.Servers = append(g.Servers, &Server{
			Process:  p,
			Name:     s.Name,
			url:      s.URL,
			admin:    s.Admin,
			password: s.Password,
		})
	}

	return nil
}

// Stop stops the grid and deletes its data. It may be called again.
func (g *Grid) Stop() error {
	if g.api != nil {
		g.api.Close()
	}

	// `bcm dev` doesn't know the processes that were added or restarted.
	var errs []error
	for _, n := range g.Nodes {
		errs = append(errs, n.Stop())
	}

	for _, s := range g.Servers {
		errs = append(errs, s.Stop())
	}

	for _, m := range g.Managers {
		m.api.Close()
		m.slowAPI.Close()
		errs = append(errs, m.Stop())
	}

	return errors.Join(append(errs, g.dev.Stop(), os.RemoveAll(g.dir))...)
}

// Download returns the body of a response of this manager, which may take minutes.
func (m *Manager) Download(ctx context.Context, path string, query url.Values) ([]byte, error) {
	var body bytes.Buffer
	err := m.Stream(ctx, path, query, &body)
	return body.Bytes(), err
}

// Stream is like Download, but writes the body to w.
func (m *Manager) Stream(ctx context.Context, path string, query url.Values, w io.Writer) error {
	res, err := m.slowAPI.Call(ctx, http.MethodGet, path, query, nil)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	_, err = io.Copy(w, res.Body)
	return err
}

// Call sends a request to this manager and decodes the response unless out is nil.
func (m *Manager) Call(ctx context.Context, method, path string, in, out any) error {
	return m.api.Ask(ctx, method, path, in, out)
}

// Call sends a request to any manager that answers.
func (g *Grid) Call(ctx context.Context, method, path string, in, out any) error {
	return g.api.Ask(ctx, method, path, in, out)
}

// Command returns a command line of bcm that talks to the first manager.
func (g *Grid) Command(args ...string) []string {
	return append([]string{g.bcm, "--addr", g.Managers[0].Host, "--cacert", g.ca, "--token", g.token}, args...)
}

// Leader waits until a manager reports itself as the leader. In a grid with several managers, it
// also waits until the grid can lose one without an interruption.
func (g *Grid) Leader(ctx context.Context) (leader *Manager, err error) {
	err = process.Await(ctx, func() error {
		for _, leader = range g.Managers {
			var cluster struct {
				Leader    string
				Tolerance int `json:"failure_tolerance"`
			}

			once, done := context.WithTimeout(ctx, 2*time.Second)
			err := leader.Call(once, http.MethodGet, "/v1/cluster", nil, &cluster)
			done()

			healthy := cluster.Tolerance > 0 || len(g.Managers) == 1
			if err == nil && cluster.Leader == leader.Name && healthy {
				return nil
			}
		}

		return errors.New("the grid has no leader, or can't lose a manager")
	})

	return leader, err
}

// BackupManagers returns the nodes that have this role.
func (g *Grid) BackupManagers() []*Node {
	return slices.DeleteFunc(slices.Clone(g.Nodes), func(n *Node) bool { return n.Role != fsm.RoleBackupManager })
}

// OtherManagers returns all managers except one.
func (g *Grid) OtherManagers(one *Manager) []*Manager {
	return slices.DeleteFunc(slices.Clone(g.Managers), func(m *Manager) bool { return m == one })
}

// CPU returns the CPU time of all managers.
func (g *Grid) CPU() (time.Duration, error) { return process.CPU(g.Managers...) }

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
	at, err := g.Leader(ctx)
	if err != nil {
		return "", nil, err
	}
	if follower {
		at = g.OtherManagers(at)[0]
	}

	return at.Host, g.TLSConfig, nil
}
