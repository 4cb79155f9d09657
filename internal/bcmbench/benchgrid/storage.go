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
	token, err := g.joinToken(ctx, fsm.RoleStorage, 1)
	if err != nil {
		return err
	}

	dir := filepath.Join(g.dir, name)
	file := filepath.Join(dir, "agent.yaml")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(file, []byte(configuration), 0o600)); err != nil {
		return err
	}

	p, err := process.Launch(dir, g.bcm, "agent", "--config", file, "--name", name,
		"--data-dir", filepath.Join(dir, "data"), "--roles", fsm.RoleStorage,
		"--listen-storage", "127.0.0.1:0", "--join", token+","+g.Managers[0].Host)
	if err != nil {
		return err
	}

	g.Nodes = append(g.Nodes, &Node{p, name, fsm.RoleStorage})

	return p.AwaitReady(ctx, func() error { return g.checkOnline(ctx, name) })
}

// joinToken returns a join token for a number of nodes.
func (g *Grid) joinToken(ctx context.Context, role string, nodes int) (string, error) {
	var created struct{ Token string }
	err := g.Call(ctx, http.MethodPost, "/v1/join-tokens",
		map[string]any{"roles": []string{role}, "uses": nodes, "ttl": "1h"}, &created)

	return created.Token, err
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
