package daemon

import (
	"context"
	"errors"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
)

// ErrTokenUnused means that a directory is that of a member already, so that the join token was not needed.
var ErrTokenUnused = errors.New("the join token was not used")

// JoinAgent lets an agent join the grid, without running it.
func JoinAgent(ctx context.Context, c config.Config, log hclog.Logger) error {
	return withNode(ctx, c, log, func(n *node, _ *service.Ports) error {
		if n.hasNewToken() {
			return ErrTokenUnused
		}
		return nil
	})
}

// JoinManager lets a manager join the grid, without running it.
func JoinManager(ctx context.Context, c config.Config, log hclog.Logger) error {
	return withNewManager(ctx, c, log, func(m *manager) error { return m.join(ctx) })
}

// CreateCluster writes the files of the only manager of a new cluster, without running it. password is that of the
// first administrator.
func CreateCluster(ctx context.Context, c config.Config, password string, log hclog.Logger) error {
	c.BootstrapExpect = 1

	return withNewManager(ctx, c, log, func(m *manager) error {
		if err := m.checkNoGridCalls(ctx); err != nil {
			return err
		}
		return m.createClusterWith(password)
	})
}

// withNewManager calls use with a manager that has its ports and its identity, but no cluster yet.
func withNewManager(ctx context.Context, c config.Config, log hclog.Logger, use func(*manager) error) error {
	if err := c.CheckStart(true); err != nil {
		return err
	}

	lock, err := agent.LockDir(c.DataDir)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	m := &manager{cfg: c, log: log}
	if m.ports, err = openManagerPorts(ctx, c); err != nil {
		return err
	}
	defer m.ports.Close()

	m.ports.WarnLoopback(log)
	m.endpoints = m.ports.Endpoints
	if m.identity, err = datadir.OpenIdentity(c.DataDir, c.Name); err != nil {
		return err
	}

	return use(m)
}
