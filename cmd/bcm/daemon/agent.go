package daemon

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"bcm/agent"
	"bcm/agent/sim"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/removable"
	"bcm/api/agentclient"
	"bcm/cluster/gossip"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// ServiceJoiner lets an installed service run the agent that a command describes. It reports false if this host has
// no such service.
type ServiceJoiner func(cmd *cobra.Command, c config.Config, log hclog.Logger) (bool, error)

// NewAgentCommand returns "bcm agent". joinAsService carries out its flag --service.
func NewAgentCommand(joinAsService ServiceJoiner) *cobra.Command {
	behaviour, asService := sim.DefaultConfig(), false
	cmd := service.Command("agent", "Run a node agent: a backup manager, a storage, or the agent of a client",
		`An agent polls the managers for work. It needs a join token for its first start:

    bcm agent --roles backup-manager --join TOKEN,MANAGER:7443

"bcm token create" prints this command. Later starts only need the data directory.

An agent with the role backup-client backs up its own host. "bcm client enroll" prints the
command for it.`,
		false, func(cmd *cobra.Command, c config.Config, log hclog.Logger) error {
			n, err := cmd.Flags().GetInt("sim")
			if err != nil {
				return err
			}

			if n > 0 {
				if err := behaviour.Validate(); err != nil {
					return usage.Errorf("%v", err)
				}
				return runSimulated(cmd.Context(), c, n, behaviour, log)
			}

			if asService {
				if hasService, err := joinAsService(cmd, c, log); hasService {
					return err
				}
				log.Info("the service bcm-agent is not installed on this host; running in the foreground")
			}

			d := newRemovableDisk(c, log)

			return keepRunning(cmd.Context(), log, func(ctx context.Context) error { return runAgent(ctx, c, d, log) })
		})

	f := cmd.Flags()
	f.BoolVar(&asService, "service", false,
		"join, and let an installed service run the node; without such a service, run in the foreground")
	f.Int("sim", 0, "simulate this many nodes, which store nothing")
	f.Int64Var(&behaviour.Speed, "sim-speed", behaviour.Speed, "speed of a simulated backup in bytes per second")
	f.Int64Var(&behaviour.Size, "sim-size", behaviour.Size, "average size of a simulated backup in bytes")
	f.Float64Var(&behaviour.SizeSpread, "sim-spread", behaviour.SizeSpread, "variation of that size, from 0 to 1")
	f.Float64Var(&behaviour.FailureRate, "sim-failures", behaviour.FailureRate,
		"share of simulated backups that fail, from 0 to 1")
	usage.DurationFlag(f, &behaviour.ProgressInterval, "sim-step", behaviour.ProgressInterval,
		"interval of progress reports of simulated nodes")

	return cmd
}

// node is a node other than a manager: its identity, its connection to the managers and
// its roles.
type node struct {
	cfg        config.Config
	log        hclog.Logger
	endpoints  service.Endpoints
	identity   *agent.Identity
	managers   *agentclient.Client
	components *roleComponents
	gossip     *gossip.Agent   // nil if the node takes no part in gossip
	disk       *removable.Disk // nil unless it is a removable storage
}

// runAgent runs a node until ctx ends.
func runAgent(ctx context.Context, c config.Config, d *removable.Disk, log hclog.Logger) error {
	return withNode(ctx, c, log, func(n *node, p *service.Ports) error {
		if n.disk = d; d != nil {
			return n.markWriteError(n.surviveDisk(ctx, n.run(ctx, p)))
		}

		return n.markWriteError(n.explainMissingDisk(ctx, n.run(ctx, p)))
	})
}

// withNode opens the node in the data directory, lets it join the cluster if necessary, and calls
// use with it. It holds the directory's lock and the ports until use returns.
func withNode(ctx context.Context, c config.Config, log hclog.Logger, use func(*node, *service.Ports) error) error {
	if err := config.CheckRoles(c.Roles); err != nil {
		return err
	}
	if err := c.CheckStart(false); err != nil {
		return err
	}

	lock, err := agent.LockDir(c.DataDir)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	ports, err := openAgentPorts(ctx, c)
	if err != nil {
		return err
	}
	defer ports.Close()

	ports.WarnLoopback(log)

	n := &node{
		cfg:       c,
		log:       log,
		endpoints: ports.Endpoints,
	}
	if err := n.ensureJoined(ctx); err != nil {
		return err
	}

	return use(n, ports)
}

// ensureJoined lets the node join the grid, or renews its expired certificate.
func (n *node) ensureJoined(ctx context.Context) (err error) {
	if n.identity, err = datadir.OpenIdentity(n.cfg.DataDir, n.cfg.Name); err != nil {
		return err
	}

	err = n.identity.CheckUsable(time.Now())
	switch {
	case errors.Is(err, pki.ErrNoIdentity):
		return n.join(ctx)
	case errors.Is(err, agent.ErrExpired):
		return n.renewExpired(ctx)
	case err == nil:
		n.rejoin(ctx)
	}

	return err
}

// roles returns the configured roles, or otherwise those of the certificate.
func (n *node) roles() []string {
	if len(n.cfg.Roles) > 0 {
		return n.cfg.Roles
	}
	return n.identity.Holder.Identity().Roles
}

// pollTimeout returns how long a node waits for new orders in one request. This is also the longest
// pause after a failed request. Zero selects the defaults.
func pollTimeout(roles []string) time.Duration {
	if slices.Contains(roles, fsm.RoleClient) {
		return fsm.ClientPollTimeout
	}
	return 0
}

// run carries out the managers' orders until ctx ends.
func (n *node) run(ctx context.Context, ports *service.Ports) (err error) {
	n.managers = agentclient.New(n.identity.Holder, n.identity.Managers(), func(managers []fsm.Peer) {
		if err := n.identity.SetManagers(managers); err != nil {
			n.log.Warn("saving the managers' addresses failed", "error", err)
		}
	})

	for _, address := range otherAddresses(n.cfg, n.identity) { // behind NAT, only these work
		n.managers.Add(fsm.Peer{Address: address})
	}

	n.managers.SetClock(addClock)
	n.managers.SetWait(pollTimeout(n.roles()))
	if n.components, err = n.openComponents(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.components.close()) }()

	cfg := agent.Config{
		Node:       n.identity.ID(),
		Dir:        filepath.Join(n.cfg.DataDir, "agent"),
		Cluster:    n.managers,
		Roles:      n.components.roles,
		Log:        n.log.Named("agent"),
		Facts:      n.nodeReport,
		Machine:    agent.ReadMachine(n.cfg.DataDir),
		Identity:   n.identity,
		ListFolder: n.components.listFolder,
		Prober:     newProber(n.identity.Holder, n.managers.ReportProbe),
		Leave:      true,
		RetryMax:   pollTimeout(n.roles()),
	}
	if n.components.store != nil {
		cfg.StorageDir = storeDir(n.cfg)
	}
	if store, ok := n.components.store.(*disk.Store); ok {
		cfg.FactsAccepted = store.MarkAccepted
	}
	if n.disk != nil {
		cfg.FactsChanged = n.disk.Changed()
	}
	if n.gossip = n.openGossip(ctx, ports); n.gossip != nil {
		cfg.Gossip = n.gossip.Update
	}

	a, err := agent.New(cfg)
	if err != nil {
		return err
	}

	go service.LimitAgentGarbage(ctx)

	// Claim the next instance only after every step that may reject the directory.
	claim, err := agent.NextInstance(n.cfg.DataDir, n.endpoints.Storage.Advertise)
	if err != nil {
		return err
	}

	n.managers.SetInstance(claim)
	if err := n.endpoints.Save(n.cfg.DataDir); err != nil {
		return err
	}

	n.log.Info("serving", "roles", n.roles(),
		"storage", n.endpoints.Storage.Advertise, "metrics", n.endpoints.Metrics.Advertise)
	service.Ready(n.log)

	return n.serve(ctx, a, ports)
}

// serve runs the agent, its servers and its background work until ctx ends or one of them fails.
func (n *node) serve(ctx context.Context, a *agent.Agent, ports *service.Ports) error {
	// Storages keep serving while runs finish, because other nodes' backups use them.
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()

	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer stop()
		return a.Run(ctx)
	})

	group.Go(func() error { return n.searchManagers(ctx) })
	group.Go(func() error { return n.watchClock(ctx) })
	group.Go(func() error {
		newDiskWatcher(n.managers, n.log, n.dirs()...).Run(ctx)
		return nil
	})
	group.Go(func() error {
		n.cfg.WarnUnused(ctx, n.managers, n.identity, n.log)
		return nil
	})

	group.Go(func() error {
		return n.identity.RunRenewal(ctx, n.managers, n.managers.Refresh, n.log.Named("identity"))
	})

	if n.disk != nil {
		group.Go(func() error { return n.watchRemovableDisk(ctx) })
	}
	if n.gossip != nil {
		group.Go(func() error {
			n.gossip.Run(ctx)
			return nil
		})
	}

	if ports.Storage != nil && n.components.storageServer != nil {
		group.Go(func() error {
			return n.components.storageServer.Serve(serving, ports.Storage, n.identity.Holder.ServerTLS())
		})
	}

	if n.components.store != nil {
		group.Go(func() error { return n.components.store.Maintain(serving) })
		group.Go(func() error { return n.components.housekeeper.Run(ctx) })
	}

	if ports.Metrics != nil {
		group.Go(func() error { return serveMetrics(serving, ports.Metrics, a, n.components, n.log) })
	}

	return group.Wait()
}

// dirs returns the directories to which the node writes, which may be on different disks.
func (n *node) dirs() []string {
	if n.components.store == nil || n.disk != nil {
		return []string{n.cfg.DataDir}
	}
	return []string{storeDir(n.cfg), n.cfg.DataDir}
}

// report sends the cluster a command with which a role reports what it has observed.
func (n *node) report(ctx context.Context, cmd fsm.Command) error {
	return n.managers.Report(ctx, n.identity.ID(), cmd)
}

func (n *node) nodeReport() command.ReportNode {
	endpoints := n.endpoints
	endpoints.Storage = endpoints.Storage.Current()
	endpoints.Metrics = endpoints.Metrics.Current()
	endpoints.Gossip = endpoints.Gossip.Current()

	var removableDisk fsm.DiskReport
	if n.disk != nil {
		removableDisk = n.disk.Report()
	}

	return command.ReportNode{
		ID:          n.identity.ID(),
		Addresses:   endpoints.Addresses(),
		Version:     Version,
		Understands: fsm.Version,
		Slots:       n.cfg.Slots,
		Capacity:    n.components.capacity(),
		Trust:       n.identity.Trust(),
		Disk:        removableDisk,
	}
}
