package benchgrid

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"bcm/internal/test/bcmbench/process"
)

// AddNode starts an agent with the given configuration file and flags, and waits until it is online.
func (g *Grid) AddNode(ctx context.Context, name, role, configuration string, flags ...string) error {
	token, err := g.joinToken(ctx, role, 1)
	if err != nil {
		return err
	}

	dir := filepath.Join(g.dir, name)
	file := filepath.Join(dir, "agent.yaml")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(file, []byte(configuration), 0o600)); err != nil {
		return err
	}

	p, err := process.Launch(dir, append([]string{g.bcm, "agent", "--config", file, "--name", name,
		"--data-dir", filepath.Join(dir, "data"), "--roles", role,
		"--listen-storage", "127.0.0.1:0", "--join", token + "," + g.Managers[0].Host}, flags...)...)
	if err != nil {
		return err
	}

	g.Nodes = append(g.Nodes, &Node{p, name, role})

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
