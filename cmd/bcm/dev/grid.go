package dev

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"bcm/agent"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/internal/advice"
	"bcm/pki"
)

// localGrid is the grid of a running "bcm dev".
type localGrid struct {
	options options
	isNew   bool // created by this process
	state   State
	api     *apiClient

	mu    sync.Mutex
	exits chan string // nodes whose process has exited
}

// openGrid loads the grid in the directory, or plans a new one.
func openGrid(o options) (*localGrid, error) {
	g := &localGrid{options: o, exits: make(chan string, 512)}
	state, err := LoadState(o.dir)
	switch {
	case err == nil:
		g.state = state
		return g, nil
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}

	if _, err := os.Stat(filepath.Join(o.dir, "manager-1")); err == nil {
		return nil, fmt.Errorf(
			"%s has an incomplete grid, because its first start was interrupted; remove the directory and start again",
			o.dir)
	}

	g.isNew = true
	g.state.Password = pki.NewBearer("")[:20] // short enough to type
	return g, g.planNodes()
}

func (g *localGrid) passwordFile() string { return filepath.Join(g.options.dir, "admin-password") }

// start starts all nodes and waits until the grid is healthy.
func (g *localGrid) start(ctx context.Context) error {
	if err := g.configureSesamAgents(); err != nil {
		return err
	}
	if !g.isNew {
		return g.resume(ctx)
	}
	if err := agent.WriteFile(g.passwordFile(), []byte(g.state.Password+"\n"), 0o600); err != nil {
		return err
	}

	first := g.state.Nodes[0]
	if err := g.launch(first); err != nil {
		return err
	}
	if err := g.awaitFirstManager(ctx, first); err != nil {
		return err
	}
	if err := g.startOtherNodes(ctx); err != nil {
		return err
	}
	if err := g.awaitHealth(ctx); err != nil {
		return err
	}
	if err := g.registerSesam(ctx); err != nil {
		return err
	}

	// A server accepts certificates only after its agent has reported on it.
	return poll(ctx, startTimeout, func(ctx context.Context) error {
		return g.api.checkHealth(ctx, g.countNodes("manager"), len(g.state.Nodes))
	})
}

// resume starts the nodes of an existing grid. Nodes that still run, because an
// earlier "bcm dev" was killed, are stopped first.
func (g *localGrid) resume(ctx context.Context) error {
	if err := stopNodes(g.state.Nodes); err != nil {
		return err
	}

	for _, m := range g.state.Nodes {
		if err := g.launch(m); err != nil {
			return err
		}
		if err := g.state.Save(g.options.dir); err != nil { // so that a later cleanup finds the process
			return err
		}
	}

	return g.awaitHealth(ctx)
}

// awaitFirstManager waits for the first manager and logs in.
func (g *localGrid) awaitFirstManager(ctx context.Context, first *Node) error {
	var at service.Endpoints
	err := poll(ctx, startTimeout, func(context.Context) (err error) {
		if !first.IsRunning() {
			return permanentError{
				fmt.Errorf("%s exited; the last lines of its log:\n%s", first.Name, LogTail(first.Dir(g.options.dir))),
			}
		}

		at, err = first.Endpoints(g.options.dir)
		return err
	})
	if err != nil {
		return err
	}

	err = poll(ctx, startTimeout, func(ctx context.Context) error { return g.linkCA(first) })
	if err != nil {
		return err
	}
	if g.api, err = newClient(g.caFile(), "", "https://"+at.API.Advertise); err != nil {
		return err
	}

	return poll(ctx, startTimeout, func(ctx context.Context) error {
		token, err := g.api.login(ctx, datadir.FirstAdmin, g.state.Password)
		g.state.Token = token
		return err
	})
}

func (g *localGrid) caFile() string { return filepath.Join(g.options.dir, "ca.pem") }

// linkCA gives the first manager's roots a short path. A link follows their rotations.
func (g *localGrid) linkCA(first *Node) error {
	target, err := filepath.Rel(g.options.dir, filepath.Join(first.Dir(g.options.dir), datadir.IdentityDir, "ca.pem"))
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(g.options.dir, target)); err != nil {
		return err
	}

	_ = os.Remove(g.caFile()) // if it exists and stays, the link fails

	return os.Symlink(target, g.caFile())
}

// startOtherNodes starts all nodes except the first, each with a join token for its role.
func (g *localGrid) startOtherNodes(ctx context.Context) error {
	uses := make(map[string]int)
	for _, m := range g.state.Nodes[1:] {
		if m.Kind != "sesam" {
			uses[m.Roles[0]]++
		}
	}

	tokens := make(map[string]string)
	for role, n := range uses {
		token, err := g.api.joinToken(ctx, role, n)
		if err != nil {
			return err
		}
		tokens[role] = token
	}

	for _, m := range g.state.Nodes[1:] {
		var join []string
		if m.Kind != "sesam" {
			join = []string{tokens[m.Roles[0]], strings.TrimPrefix(g.api.managerURLs[0], "https://")}
		}
		if err := g.launch(m, join...); err != nil {
			return err
		}
	}

	return nil
}

// launch starts a node and reports when it exits.
func (g *localGrid) launch(m *Node, join ...string) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	if m.IsRunning() {
		return fmt.Errorf("%s is already running, pid %d; stop it first", m.Name, m.PID)
	}

	cmd, err := m.launch(g.options.dir, join...)
	if err != nil {
		return err
	}

	go g.reportExit(m.Name, cmd)
	return nil
}

func (g *localGrid) reportExit(name string, cmd *exec.Cmd) {
	why := "exited"
	if err := cmd.Wait(); err != nil {
		why = err.Error()
	}
	g.exits <- fmt.Sprintf("%s (pid %d): %s", name, cmd.Process.Pid, why)
}

// awaitHealth waits until all managers vote and all nodes are online.
func (g *localGrid) awaitHealth(ctx context.Context) error {
	return poll(ctx, startTimeout, func(ctx context.Context) error {
		for _, m := range g.state.Nodes {
			if !m.IsRunning() {
				return permanentError{
					fmt.Errorf("%s exited; the last lines of its log:\n%s", m.Name, LogTail(m.Dir(g.options.dir))),
				}
			}
		}

		if err := g.findManagers(); err != nil {
			return err
		}

		return g.api.checkHealth(ctx, g.countNodes("manager"), g.countNodes("manager")+g.countNodes("agent"))
	})
}

func (g *localGrid) countNodes(kind string) int {
	n := 0
	for _, m := range g.state.Nodes {
		if m.Kind == kind {
			n++
		}
	}

	return n
}

// findManagers configures the client with all managers that have opened their ports.
func (g *localGrid) findManagers() error {
	var base []string
	for _, m := range g.state.Nodes {
		if m.Kind != "manager" {
			continue
		}

		e, err := m.Endpoints(g.options.dir)
		if err != nil {
			return err
		}

		base = append(base, "https://"+e.API.Advertise)
	}

	if g.api != nil {
		return g.api.configureClient(g.state.Token, base)
	}

	api, err := newClient(g.caFile(), g.state.Token, base...)
	if err != nil {
		return err
	}

	g.api = api
	return nil
}

// LogTail returns the last lines of the log of the node in dir.
func LogTail(dir string) string {
	data, err := os.ReadFile(filepath.Join(dir, "log"))
	if err != nil {
		return err.Error()
	}

	lines := strings.Split(strings.TrimSpace(string(data)), "\n")
	return strings.Join(lines[max(0, len(lines)-15):], "\n")
}

// watch prints a message when a node exits, until ctx ends.
func (g *localGrid) watch(ctx context.Context) error {
	for {
		select {
		case what := <-g.exits:
			name, _, _ := strings.Cut(what, " ")
			fmt.Printf("%s; to start it again: bcm dev restart %s --data-dir %s\n", what, advice.Quote(name),
				advice.Quote(g.options.dir))
		case <-ctx.Done():
			return nil
		}
	}
}

// stopAll stops all nodes, including those that "bcm dev restart" started.
func (g *localGrid) stopAll() error {
	nodes := slices.Clone(g.state.Nodes)
	if state, err := LoadState(g.options.dir); err == nil {
		for _, m := range state.Nodes {
			if !slices.ContainsFunc(nodes, func(here *Node) bool { return here.PID == m.PID }) {
				nodes = append(nodes, m)
			}
		}
	}

	return stopNodes(nodes)
}

// stopNodes stops processes and waits until they exit: nodes first, then managers.
func stopNodes(nodes []*Node) error {
	var errs []error
	for _, managers := range []bool{false, true} {
		var wg sync.WaitGroup
		results := make([]error, len(nodes))
		for i, m := range slices.Backward(nodes) {
			if (m.Kind == "manager") == managers {
				wg.Go(func() { results[i] = m.Stop(stopTimeout) })
			}
		}

		wg.Wait()
		errs = append(errs, results...)
	}

	return errors.Join(errs...)
}
