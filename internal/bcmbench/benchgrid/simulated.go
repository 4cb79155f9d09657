package benchgrid

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/process"
)

// SimulatedGrid is a grid with simulated nodes, which run in separate processes, and a client for
// their backups.
type SimulatedGrid struct {
	Leader         *Manager
	Managers       []*Manager
	grid           *Grid
	bcmPath        string
	simulation     Simulation
	simulatedNodes int // without the storages
	dir            string
	procs          []*exec.Cmd
	logs           []*bytes.Buffer
}

// Simulation configures the simulated nodes.
type Simulation struct {
	Nodes int
	Slots int
	Speed int64 // bytes per second
	Size  int64 // of each backup
}

// simProgressInterval is the interval of progress reports. It is long, because all simulated nodes
// share one machine.
const (
	simProgressInterval = 30 * time.Second
	joinTimeout         = 15 * time.Minute
	simStorages         = 2
	maxNodesPerProcess  = 2500 // each node needs several open files
)

// StartSimulated starts a grid with simulated nodes and waits until all are online.
func StartSimulated(ctx context.Context, bcm string, s Simulation) (*SimulatedGrid, error) {
	g, err := Start(ctx, bcm, Shape{Managers: 3})
	if err != nil {
		return nil, err
	}

	c := &SimulatedGrid{
		grid:       g,
		Managers:   g.Managers,
		bcmPath:    bcm,
		simulation: s,
	}
	if c.dir, err = os.MkdirTemp(MemoryDir(), "bcmbench-"); err != nil {
		return nil, errors.Join(err, c.Stop())
	}
	if c.Leader, err = g.Leader(ctx, true); err != nil {
		return nil, errors.Join(err, c.Stop())
	}

	token, err := c.joinToken(ctx, "backup-storage", simStorages)
	if err == nil {
		err = c.start(ctx, "store", simStorages, "backup-storage", token)
	}
	if err == nil {
		err = c.Grow(ctx, s.Nodes)
	}
	if err == nil {
		err = c.Leader.Call(ctx, http.MethodPost, "/v1/clients", map[string]any{"name": "crowd"}, nil)
	}
	if err != nil {
		return nil, errors.Join(err, c.Stop())
	}

	return c, nil
}

// Grow adds simulated nodes until there are as many as requested, and waits until all are online.
func (c *SimulatedGrid) Grow(ctx context.Context, nodes int) error {
	return c.grow(ctx, nodes, "backup-manager", func(more int) ([]string, error) {
		token, err := c.joinToken(ctx, "backup-manager", more)
		return []string{token}, err
	})
}

// grow starts processes with simulated nodes of a role. tokens returns the join tokens for a number
// of them.
func (c *SimulatedGrid) grow(
	ctx context.Context,
	nodes int,
	role string,
	tokens func(more int) ([]string, error),
) error {
	for c.simulatedNodes < nodes {
		more := min(nodes-c.simulatedNodes, maxNodesPerProcess)
		all, err := tokens(more)
		if err == nil {
			err = c.start(ctx, fmt.Sprintf("run%d", len(c.procs)), more, role, all...)
		}
		if err != nil {
			return err
		}

		c.simulatedNodes += more
	}

	return c.awaitOnline(ctx, c.simulatedNodes+simStorages)
}

// MemoryDir returns a directory in memory, "" if there is none. Real nodes have a disk each for
// their journals, but a thousand simulated ones would share a single disk.
func MemoryDir() string {
	const dir = "/dev/shm"
	info, err := os.Stat(dir)
	if err == nil && info.IsDir() {
		return dir
	}

	return ""
}

// joinToken returns a join token for a number of nodes.
func (c *SimulatedGrid) joinToken(ctx context.Context, role string, nodes int) (string, error) {
	var created struct{ Token string }
	err := c.Leader.Call(ctx, http.MethodPost, "/v1/join-tokens",
		map[string]any{"roles": []string{role}, "uses": nodes, "ttl": "1h"}, &created)
	return created.Token, err
}

// start starts a process that simulates a number of nodes. They share one join token, or have one
// each.
func (c *SimulatedGrid) start(ctx context.Context, name string, nodes int, role string, tokens ...string) error {
	args := []string{"agent", "--join", c.Leader.Host}
	for _, t := range tokens {
		args = append(args, "--join", t)
	}

	args = append(args,
		"--sim", strconv.Itoa(nodes),
		"--name", name,
		"--roles", role,
		"--data-dir", filepath.Join(c.dir, name),
		"--slots", strconv.Itoa(c.simulation.Slots),
		"--log-level", "error",
		"--sim-speed", strconv.FormatInt(c.simulation.Speed, 10),
		"--sim-size", strconv.FormatInt(c.simulation.Size, 10),
		"--sim-spread", "0",
		"--sim-failures", "0",
		"--sim-step", simProgressInterval.String(),
	)

	cmd := exec.CommandContext(ctx, c.bcmPath, args...)

	log := &bytes.Buffer{}
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = process.StopTimeout
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("starting %s: %w", c.bcmPath, err)
	}

	c.procs, c.logs = append(c.procs, cmd), append(c.logs, log)
	return nil
}

// awaitOnline waits until that many nodes, in addition to the managers, are online.
func (c *SimulatedGrid) awaitOnline(ctx context.Context, nodes int) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	for {
		var list struct{ Total int }
		err := c.Leader.Call(ctx, http.MethodGet, "/v1/nodes?status=online&limit=1", nil, &list)
		if err == nil && list.Total >= nodes+len(c.Managers) {
			return nil
		}

		if backoff.Sleep(ctx, 200*time.Millisecond) != nil {
			log := c.logs[len(c.logs)-1].Bytes()
			return fmt.Errorf("%d of %d nodes were online in time (%w); the last ones logged:\n%s",
				list.Total, nodes+len(c.Managers), cmp.Or(err, ctx.Err()), log[max(0, len(log)-4096):])
		}
	}
}

// Stop kills the simulated nodes and stops the grid.
func (c *SimulatedGrid) Stop() error {
	var errs []error
	for _, p := range c.procs {
		err := p.Process.Kill()
		if err != nil && !errors.Is(err, os.ErrProcessDone) {
			errs = append(errs, err)
		}
		_ = p.Wait() // killed, so the error is expected
	}

	if c.dir != "" {
		errs = append(errs, os.RemoveAll(c.dir))
	}

	return errors.Join(append(errs, c.grid.Stop())...)
}

// BackupTimes has the times of a backup.
type BackupTimes struct {
	Status     string
	Slot       *time.Time
	CreatedAt  time.Time  `json:"created_at"`
	StartedAt  *time.Time `json:"started_at"`
	FinishedAt *time.Time `json:"finished_at"`
}

// Finished reports whether the backup has ended.
func (b BackupTimes) Finished() bool { return b.FinishedAt != nil }

// backups returns all backups.
func (c *SimulatedGrid) backups(ctx context.Context) (all []BackupTimes, err error) {
	next := ""
	for {
		var page struct {
			Items []BackupTimes
			Next  string
		}

		path := "/v1/backups?limit=1000"
		if next != "" {
			path += "&next=" + url.QueryEscape(next)
		}
		if err := c.Leader.Call(ctx, http.MethodGet, path, nil, &page); err != nil {
			return nil, err
		}

		all = append(all, page.Items...)
		if next = page.Next; next == "" {
			return all, nil
		}
	}
}

// AwaitBackups waits until there are n backups and done accepts all of them, and returns them.
func (c *SimulatedGrid) AwaitBackups(
	ctx context.Context,
	n int,
	limit time.Duration,
	done func(BackupTimes) bool,
) ([]BackupTimes, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		all, err := c.backups(ctx)
		unfinished := slices.ContainsFunc(all, func(r BackupTimes) bool { return !done(r) })
		if err == nil && len(all) >= n && !unfinished {
			return all, nil
		}
		if backoff.Sleep(ctx, time.Second) != nil {
			return all, fmt.Errorf("%d backups were not finished within %v: %w", n, limit, cmp.Or(err, ctx.Err()))
		}
	}
}
