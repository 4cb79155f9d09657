package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"bcm/agent"
	"bcm/agent/httpscert"
	"bcm/agent/sesam"
	"bcm/agent/sesam/forward"
	"bcm/agent/tunnel"
	"bcm/api"
	"bcm/api/rest"
	"bcm/cluster"
	"bcm/cluster/plan"
	"bcm/cluster/raftstore"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/browse"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/endpoint"
	"bcm/cmd/bcm/recovery"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/machine"
	"bcm/pki"
	"bcm/ui"
)

func newManager() *cobra.Command {
	cmd := service.Command("manager", "Run a manager",
		`Run a manager, one of the three or five that keep the cluster's state. The first one
creates the cluster:

    bcm manager --bootstrap-expect 3

It prints the administrator's password and the commands to let the others join. Later
starts only need the data directory.`,
		true, func(cmd *cobra.Command, c config.Config, log hclog.Logger) error {
			for {
				if err := runManager(cmd.Context(), c, log); !errors.Is(err, errAddressChanged) {
					return err
				}
			}
		})

	cmd.AddCommand(recovery.NewCommand(), recovery.NewRehearseCommand(), recovery.NewResetPasswordCommand())
	return cmd
}

// manager is a running manager with its components.
type manager struct {
	cfg       config.Config
	log       hclog.Logger
	ports     *endpoint.Ports
	endpoints endpoint.Set
	identity  *agent.Identity
	secrets   datadir.Secrets
	key       pki.Key
	node      *cluster.Node
	api       *rest.API
	carrier   *forward.Carrier
	tunnels   *tunnel.Hub
	https     httpsPort
	password  string // of the first administrator, if it was generated
}

// runManager opens all components, serves until ctx ends, and closes them in reverse order.
func runManager(ctx context.Context, c config.Config, log hclog.Logger) error {
	if err := c.CheckStart(true); err != nil {
		return err
	}

	go service.LimitManagerGarbage(ctx)
	m := &manager{cfg: c, log: log}
	lock, err := agent.LockDir(c.DataDir)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	// Open the ports first: if one is in use, nothing has changed yet.
	if m.ports, err = openManagerPorts(ctx, c); err != nil {
		return err
	}
	defer m.ports.Close()

	m.ports.WarnLoopback(log)
	m.endpoints = m.ports.At

	if err := m.openHTTPSPort(ctx, m.ports.API.Addr().String()); err != nil {
		return err
	}
	defer m.https.close()

	if err := m.ensureMember(ctx); err != nil {
		return err
	}
	if err := m.open(); err != nil {
		return err
	}

	return m.run(ctx)
}

// ensureMember ensures that the directory is that of a manager: it creates or joins a cluster if
// necessary.
func (m *manager) ensureMember(ctx context.Context) (err error) {
	if m.identity, err = datadir.OpenIdentity(m.cfg.DataDir, m.cfg.Name); err != nil {
		return err
	}

	_, err = raftstore.Load(m.cfg.DataDir)
	switch {
	case err == nil:
	case !errors.Is(err, raftstore.ErrNoMember):
		return err
	case len(m.cfg.Join) > 0:
		err = m.join(ctx)
	default:
		err = m.createCluster()
	}

	if err != nil {
		return err
	}
	if m.secrets, err = datadir.LoadSecrets(m.cfg.DataDir); err != nil {
		return err
	}
	if m.key, err = m.secrets.Key(); err != nil {
		return err
	}

	return m.refreshCertificate(ctx)
}

// open opens the state, the raft node and the API.
func (m *manager) open() error {
	member, err := raftstore.Load(m.cfg.DataDir)
	if err != nil {
		return err
	}

	cfg := cluster.DefaultConfig()
	cfg.DataDir = m.cfg.DataDir
	cfg.ID = member.ID
	cfg.Name = member.Name
	cfg.Cluster = member.Cluster
	cfg.Network = m.ports.Network()
	cfg.API = m.endpoints.API.Advertise
	cfg.Bind = m.endpoints.Member.Listen
	cfg.Advertise = m.endpoints.Member.Advertise
	cfg.GossipBind = m.endpoints.Gossip.Listen
	cfg.GossipAdvertise = m.endpoints.Gossip.Advertise
	cfg.GossipKeys = m.secrets.GossipKeys
	cfg.Key = m.key
	cfg.Identity = m.identity.Holder
	cfg.Seeds = append(m.secrets.Seeds, m.cfg.Gossip.Seeds...)
	cfg.Managers = m.identity.Managers()
	cfg.Find = func(context.Context) []string { return otherAddresses(m.cfg, m.identity) }
	r := m.cfg.Raft
	cfg.LogStore = r.LogStore
	cfg.Heartbeat = r.Heartbeat
	cfg.Election = r.Election
	cfg.LeaderLease = r.LeaderLease
	cfg.StableFor, cfg.Reserve, cfg.NodeTimeout = r.StableFor, r.Reserve, m.cfg.NodeTimeout

	signing := map[string]cluster.Plan{"certify": m.withSigning(plan.Certify)}
	if err := m.enableACME(&cfg, signing); err != nil {
		return err
	}

	m.enableStateCopies(&cfg)
	m.enableNotifications(&cfg)
	plans := func() map[string]cluster.Plan {
		all := maps.Clone(signing)
		for name, p := range plan.AllRetryingWithin(m.cfg.RetryWithin) {
			if all[name] == nil {
				all[name] = p
			}
		}

		return all
	}

	state := machine.New(m.log.Named("state"))
	if m.node, err = cluster.Open(cfg, state, plans, m.log.Named("cluster")); err != nil {
		return err
	}

	m.tunnels = tunnel.NewHub(tunnel.HubConfig{
		Peer: peerID,
		Tell: m.node.SetTunnels,
		Log:  m.log.Named("tunnel"),
	})

	m.carrier = forward.NewCarrier(member.ID, m.tunnels)
	managers := agent.NewPeers(m.identity.Holder)
	proxies, err := m.cfg.Proxies()
	if err != nil {
		return errors.Join(err, m.node.Close())
	}

	m.api, err = api.New(rest.Config{
		Cluster: apiCluster{m.node},
		Key:     m.key,
		Files: browse.New(member.Name, m.identity.Holder, filepath.Join(m.cfg.DataDir, "cache"),
			m.log.Named("files")),
		Servers:  sesamServers{m.carrier, m.tunnels},
		Managers: func(id string) http.RoundTripper { return managers.Client(id).Transport },
		Contents: m.kitContents,
		Late:     m.cfg.LateRenewal,
		ACME:     m.cfg.HTTPS.ACME.On(),
		Console:  ui.Handler(),
		Proxies:  proxies,
		Name:     member.Name,
		Version:  version,
		Log:      m.log,
	})
	if err != nil {
		return errors.Join(err, m.node.Close())
	}

	return nil
}

// run serves until ctx ends. The raft node stops only after the API is closed, so that no
// request reaches a manager that is shutting down.
func (m *manager) run(ctx context.Context) error {
	group, serving := errgroup.WithContext(ctx)
	raftCtx, stopRaft := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRaft()

	raftDone := make(chan error, 1)
	go func() { raftDone <- m.node.Run(raftCtx) }()

	web := rest.Server(m.api.Handler())
	web.RegisterOnShutdown(m.api.Close) // streams don't end on their own
	web.TLSConfig = m.tlsConfig()
	web.ErrorLog = m.log.Named("https").StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug})
	nodes := rest.Server(m.api.Agents().Handler())
	nodes.ErrorLog = web.ErrorLog
	group.Go(func() error { return ignoreServerClosed(web.ServeTLS(m.ports.API, "", "")) })
	group.Go(func() error {
		return ignoreServerClosed(nodes.Serve(transport.OverTLS(nodes, m.node.Listener(transport.ALPNAgent))))
	})
	renewals := rest.Server(m.api.Agents().LateRenewals())
	renewals.ErrorLog = web.ErrorLog
	group.Go(func() error {
		return ignoreServerClosed(renewals.Serve(transport.OverTLS(renewals, m.node.Listener(transport.ALPNRenew))))
	})
	group.Go(func() error { return m.reconcileDataDir(serving) })
	group.Go(func() error { return m.watchAddress(serving) })
	group.Go(func() error { return m.tunnels.Serve(m.node.Listener(transport.ALPNTunnel)) })
	group.Go(func() error { return m.serveChallenges(serving) })
	group.Go(func() error { return m.finishStartup(serving) })
	group.Go(func() error { return m.runOwnAgent(serving) })
	group.Go(func() error { return m.api.Proxy().Entrances(serving, m.entranceConfig()) })
	group.Go(func() error {
		return m.identity.KeepFresh(serving, renewer{m}, nil, m.log.Named("identity"))
	})

	var err error
	select {
	case <-serving.Done():
	case err = <-raftDone:
		raftDone <- nil
		if err == nil {
			err = errors.New("the raft node stopped")
		}
	}

	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()

	shutdownErr := errors.Join(shutdown(closing, web), shutdown(closing, nodes), shutdown(closing, renewals))
	m.carrier.Close(closing)
	m.tunnels.Close()
	stopRaft()

	err = errors.Join(err, <-raftDone, group.Wait(), shutdownErr)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}

	return err
}

const shutdownTimeout = 5 * time.Second

// shutdown waits for requests to finish, and then closes the remaining connections, such as
// streams and long polls.
func shutdown(ctx context.Context, s *http.Server) error {
	err := s.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return s.Close()
	}
	return err
}

// ignoreServerClosed returns nil for the error of a server that was closed on purpose.
func ignoreServerClosed(err error) error {
	if errors.Is(err, http.ErrServerClosed) || errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// finishStartup commits the first log entry of a new cluster, writes the endpoints file, and prints
// the next steps.
func (m *manager) finishStartup(ctx context.Context) error {
	first, err := datadir.PendingCreation(m.cfg.DataDir)
	if err != nil {
		return err
	}

	if first != nil {
		if err := m.node.Bootstrap(ctx, *first); err != nil {
			return fmt.Errorf("creating the cluster: %w", err)
		}
		if err := datadir.FinishCreation(m.cfg.DataDir); err != nil {
			return err
		}

		m.printFirstSteps(first.Cluster)
	}

	if err := m.endpoints.Save(m.cfg.DataDir); err != nil {
		return err
	}

	m.log.Info("serving", "api", m.endpoints.API.Advertise, "member", m.endpoints.Member.Advertise, "gossip", m.endpoints.Gossip.Advertise)
	service.Ready(m.log)
	if err := m.saveCA(ctx); err != nil { // in this order, because both write the secrets file
		return err
	}

	m.syncGossipKeys(ctx)
	return nil
}

// printFirstSteps prints the credentials and the next steps, once.
func (m *manager) printFirstSteps(clusterID string) {
	fmt.Printf("created cluster %s\n  console   https://%s\n  log in as %s\n",
		clusterID, m.endpoints.API.Advertise, datadir.Admin)
	if m.password != "" {
		fmt.Printf("  password  %s   (shown only once; change it)\n", m.password)
	}

	fmt.Printf(
		"next: bcm login %s --addr https://%s --cacert %s\nthen: bcm token create --roles cluster-manager --uses %d\n",
		datadir.Admin, m.endpoints.API.Advertise,
		filepath.Join(m.cfg.DataDir, datadir.IdentityDir, "ca.pem"), max(1, m.cfg.BootstrapExpect-1))
}

// runOwnAgent runs the manager's own agent. It carries out orders that need no other host, and its
// requests show that the manager is alive.
func (m *manager) runOwnAgent(ctx context.Context) error {
	local := localCluster{m.node}
	connector := sesam.New(sesam.Config{
		Log:  m.log.Named("sesam"),
		Host: m.cfg.Sesam.Host(),
		Report: func(ctx context.Context, cmd fsm.Command) error {
			return local.Report(ctx, m.identity.ID(), cmd)
		},
		Node: m.identity.ID(),
		Call: tunnelDialer(m.identity.Holder),
	})
	defer connector.Close()

	a, err := agent.New(agent.Config{
		Node:    m.identity.ID(),
		Dir:     filepath.Join(m.cfg.DataDir, "agent"),
		Cluster: local,
		Roles:   []agent.Role{connector, httpscert.NewRole(m.https.certificates)},
		Log:     m.log.Named("agent"),
		Facts:   m.nodeReport,
	})
	if err != nil {
		return err
	}

	go m.cfg.WarnUnused(ctx, local, m.identity, m.log)
	go m.cfg.WarnUnusedPassword(ctx, local, m.log)
	return a.Run(ctx)
}

func (m *manager) nodeReport() gridcmd.ReportNode {
	return gridcmd.ReportNode{
		ID:          m.identity.ID(),
		Addresses:   m.endpoints.Addresses(),
		Version:     version,
		Understands: fsm.Version,
		Slots:       m.cfg.Slots,
	}
}

// errAddressChanged stops a manager whose host has a new address, so that it restarts with that one.
var errAddressChanged = errors.New("this host has another address")

// addressCheckInterval is how often a member checks whether its host still has the advertised address. A
// change must be seen twice to count.
const addressCheckInterval = 5 * time.Second

// watchAddress returns errAddressChanged when the host of this manager has another address,
// and nil when ctx ends.
func (m *manager) watchAddress(ctx context.Context) error {
	tick := time.NewTicker(addressCheckInterval)
	defer tick.Stop()
	last := m.endpoints.Member.Advertise
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}

		now := m.endpoints.Member.Follow().Advertise
		if now != m.endpoints.Member.Advertise && now == last {
			m.log.Warn("this host has a new address; reopening the ports", "old", m.endpoints.Member.Advertise, "new", now)
			return errAddressChanged
		}

		last = now
	}
}
