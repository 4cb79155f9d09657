package benchgrid

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/internal/test/bcmbench/process"
)

// SimulatedClient is the client for the backups of a [SimulatedGrid].
const SimulatedClient = "crowd"

const (
	simulatedSpeed     = 1 << 20 // bytes a second
	simulatedStorages  = 2
	maxNodesPerProcess = 2500 // each node needs several open files
	joinTimeout        = 15 * time.Minute

	// progressInterval is long, because all simulated nodes share one machine.
	progressInterval = 30 * time.Second
)

// SimulatedGrid is a grid with three real managers and many simulated nodes.
type SimulatedGrid struct {
	*Grid
	LaunchedAt time.Time // of the newest nodes, which all start at once

	simulation Simulation
	leader     *Manager
	nodesDir   string
	hosts      []*process.Process // each simulates many nodes
	nodes      int                // simulated ones, of all roles
	enrolled   int                // clients with an agent
}

// Simulation configures the simulated backup managers.
type Simulation struct {
	Nodes      int
	Slots      int
	Clients    int // with agents, which are enrolled later
	BackupTime time.Duration
}

// StartSimulated starts a grid with simulated nodes and waits until all are online.
func StartSimulated(ctx context.Context, bcm string, s Simulation) (*SimulatedGrid, error) {
	g, err := Start(ctx, bcm, Shape{Managers: 3, IsLarge: s.Clients > 2000})
	if err != nil {
		return nil, err
	}

	c := &SimulatedGrid{Grid: g, simulation: s}
	if err := c.populate(ctx); err != nil {
		return nil, errors.Join(err, c.Stop())
	}

	return c, nil
}

// populate adds the storages, the backup managers and the client.
func (c *SimulatedGrid) populate(ctx context.Context) (err error) {
	// Real nodes have a disk each for their journals, but simulated ones would share a single disk.
	if c.nodesDir, err = os.MkdirTemp(MemoryDir(), "bcmbench-"); err != nil {
		return err
	}
	if c.leader, err = c.Leader(ctx); err != nil {
		return err
	}

	join := func(role string, nodes int) error {
		return c.addNodes(ctx, role, nodes, func(more int) ([]string, error) {
			token, err := c.joinToken(ctx, role, more)
			return []string{token}, err
		})
	}
	if err := join(fsm.RoleStorage, simulatedStorages); err != nil {
		return err
	}
	if err := join(fsm.RoleBackupManager, c.simulation.Nodes); err != nil {
		return err
	}

	return c.Call(ctx, http.MethodPost, "/v1/clients", map[string]any{"name": SimulatedClient}, nil)
}

// MemoryDir returns a directory in memory, "" if there is none.
func MemoryDir() string {
	const dir = "/dev/shm"
	info, err := os.Stat(dir)
	if err == nil && info.IsDir() {
		return dir
	}

	return ""
}

// Enrol adds clients with a simulated agent and a task on the schedule, until there are as many as
// requested. It waits until all are online.
func (c *SimulatedGrid) Enrol(ctx context.Context, clients int, schedule string) error {
	return c.addNodes(ctx, "backup-client", clients-c.enrolled, func(more int) ([]string, error) {
		first := c.enrolled
		c.enrolled += more
		tokens := make([]string, more)

		return tokens, process.ForEachParallel(more, func(i int) error {
			var created struct{ Token string }
			err := c.leader.Call(ctx, http.MethodPost, fmt.Sprintf("/v1/clients/client-%d/enroll", first+i),
				map[string]any{"task": map[string]any{"schedule": schedule}}, &created)
			tokens[i] = created.Token

			return err
		})
	})
}

// addNodes starts simulated nodes of a role and waits until they are online. tokens returns one join
// token for a number of nodes, or one for each.
func (c *SimulatedGrid) addNodes(ctx context.Context, role string, n int, tokens func(int) ([]string, error)) error {
	var launches []func() error
	for ; n > 0; n -= maxNodesPerProcess {
		more := min(n, maxNodesPerProcess)
		all, err := tokens(more)
		if err != nil {
			return err
		}

		launches = append(launches, func() error { return c.launch(role, more, all) })
	}

	c.LaunchedAt = time.Now()
	for _, launch := range launches {
		if err := launch(); err != nil {
			return err
		}
	}

	return process.Retry(ctx, joinTimeout, c.pollPause()/4, func() error {
		var online struct{ Total int }
		err := c.leader.Call(ctx, http.MethodGet, "/v1/nodes?status=online&limit=1", nil, &online)

		want := c.nodes + len(c.Managers)
		if err == nil && online.Total < want {
			return fmt.Errorf("%d of %d nodes are online", online.Total, want)
		}

		return err
	})
}

// pollPause grows with the grid, as the cost of its lists and metrics does.
func (c *SimulatedGrid) pollPause() time.Duration {
	return time.Duration(c.nodes+200) * time.Millisecond / 2
}

// AwaitContact waits until all nodes have called lately. Their status in the state outlasts a restart.
func (c *SimulatedGrid) AwaitContact(ctx context.Context) error {
	return process.Retry(ctx, joinTimeout, c.pollPause(), func() error {
		metrics, err := c.leader.Download(ctx, "/metrics", nil)
		want := fmt.Appendf(nil, "\nbcm_nodes_in_contact %d\n", c.nodes+len(c.Managers))
		if err == nil && !bytes.Contains(metrics, want) {
			return errors.New("not all nodes have called")
		}

		return err
	})
}

// NodesCPU returns the CPU time of all simulated nodes.
func (c *SimulatedGrid) NodesCPU() (time.Duration, error) { return process.CPU(c.hosts...) }

// launch starts a process that simulates a number of nodes.
func (c *SimulatedGrid) launch(role string, nodes int, tokens []string) error {
	name := fmt.Sprint("run", len(c.hosts))
	dir := filepath.Join(c.nodesDir, name)
	size := max(int(c.simulation.BackupTime.Seconds()*simulatedSpeed), 1)

	args := []string{
		"nice", "-n", "5", c.bcm, "agent", // real nodes don't take cores from the managers
		"--join", c.leader.Host,
		"--name", name,
		"--roles", role,
		"--data-dir", filepath.Join(dir, "data"),
		"--slots", strconv.Itoa(c.simulation.Slots),
		"--log-level", "error",
		"--sim", strconv.Itoa(nodes),
		"--sim-speed", strconv.Itoa(simulatedSpeed),
		"--sim-size", strconv.Itoa(size),
		"--sim-spread", "0",
		"--sim-failures", "0",
		"--sim-step", progressInterval.String(),
	}
	for _, t := range tokens {
		args = append(args, "--join", t)
	}

	p, err := process.Launch(dir, args...)
	if err != nil {
		return err
	}

	c.hosts = append(c.hosts, p)
	c.nodes += nodes
	return nil
}

// Stop kills the simulated nodes and stops the grid. If simulated nodes had ended by themselves, the
// error contains their log.
func (c *SimulatedGrid) Stop() (err error) {
	for _, p := range c.hosts {
		err = errors.Join(err, p.Kill(context.Background()))
	}

	c.hosts = nil
	return errors.Join(err, os.RemoveAll(c.nodesDir), c.Grid.Stop())
}

// Run is a backup or a job.
type Run struct {
	ID, Node, Status, Error string
	Attempt                 int

	Slot       time.Time
	CreatedAt  time.Time `json:"created_at"`
	StartedAt  time.Time `json:"started_at"`
	FinishedAt time.Time `json:"finished_at"`
	Stats      struct {
		Files, Bytes, Warnings int64
		NewBytes               int64 `json:"new_bytes"`
	}
}

// AwaitBackups waits until n backups have succeeded, and returns them.
func (c *SimulatedGrid) AwaitBackups(ctx context.Context, n int) (all []Run, err error) {
	limit := joinTimeout + 30*c.simulation.BackupTime
	err = process.Retry(ctx, limit, c.pollPause(), func() (err error) {
		var page struct{ Total int }
		err = c.leader.Call(ctx, http.MethodGet, "/v1/backups?status=succeeded&status=warning&limit=1", nil, &page)
		if err == nil && page.Total < n {
			return fmt.Errorf("%d of %d backups have succeeded", page.Total, n)
		}

		return err
	})
	if err != nil {
		return nil, err
	}

	query := url.Values{"status": {"succeeded", "warning"}, "limit": {"1000"}} // a few get simulated warnings
	for {
		var page struct {
			Items []Run
			Next  string
		}
		if err := c.leader.Call(ctx, http.MethodGet, "/v1/backups?"+query.Encode(), nil, &page); err != nil {
			return nil, err
		}

		all = append(all, page.Items...)
		if page.Next == "" {
			return all, nil
		}

		query.Set("next", page.Next)
	}
}
