package benchgrid

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"bcm/fsm"
	"bcm/internal/bcmbench/process"
)

// AddStorage starts a storage with the given configuration file, and waits until it is online.
func (g *Grid) AddStorage(ctx context.Context, name, configuration string) error {
	var created struct{ Token string }
	request := map[string]any{"roles": []string{fsm.RoleStorage}, "ttl": "1h"}
	if err := g.Call(ctx, http.MethodPost, "/v1/join-tokens", request, &created); err != nil {
		return err
	}

	dir := filepath.Join(g.Dir, name)
	file := filepath.Join(dir, "agent.yaml")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(file, []byte(configuration), 0o600)); err != nil {
		return err
	}

	p, err := process.Launch(dir, g.cmd.Path, "agent", "--config", file, "--name", name,
		"--data-dir", filepath.Join(dir, "data"), "--roles", fsm.RoleStorage,
		"--listen-storage", "127.0.0.1:0", "--join", created.Token+","+g.Managers[0].Host)
	if err != nil {
		return err
	}

	g.Nodes = append(g.Nodes, &Node{p, name, fsm.RoleStorage})

	err = process.RetryUntilSuccess(ctx, process.StartTimeout, func() error { return g.checkOnline(ctx, name) })
	if err != nil {
		log, readErr := os.ReadFile(filepath.Join(dir, "log"))
		return errors.Join(fmt.Errorf("%w; the log of %s:\n%s", err, name, log), readErr)
	}

	return nil
}

// checkOnline returns an error unless a node is online.
func (g *Grid) checkOnline(ctx context.Context, name string) error {
	var node struct{ Status string }
	if err := g.Call(ctx, http.MethodGet, "/v1/nodes/"+name, nil, &node); err != nil {
		return err
	}
	if node.Status != "online" {
		return fmt.Errorf("%s is %s", name, node.Status)
	}

	return nil
}
