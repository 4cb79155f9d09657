package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"bcm/agent"
	"bcm/agent/httpscert"
	"bcm/agent/sesam"
	"bcm/agent/sesam/forward"
	"bcm/agent/tunnel"
	"bcm/api/rest"
	"bcm/cluster"
	"bcm/cluster/raftstore"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/founding"
	"bcm/cmd/bcm/recovery"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/pki"
)

// NewManagerCommand returns "bcm manager".
func NewManagerCommand() *cobra.Command {
	cmd := service.Command("manager", "Run a manager",
		`Run a manager, one of the three or five that keep the cluster's state. All of them can start
with the same command, in any order; "bcm secrets create" makes the secret:

    bcm manager --founders manager-1,manager-2,manager-3 --join-file manager.secret

Or the first one creates the cluster alone:

    bcm manager --bootstrap-expect 3

It prints the administrator's password and the commands to let the others join. Later
starts only need the data directory.`,
		true, func(cmd *cobra.Command, c config.Config, log hclog.Logger) error {
			return keepRunning(cmd.Context(), log, func(ctx context.Context) error {
				return runSoleManager(ctx, c, log)
			})
		})

	cmd.AddCommand(recovery.NewCommand(), recovery.NewRehearseCommand(), recovery.NewResetPasswordCommand())
	return cmd
}

// manager is a running manager with its components.
type manager struct {
	cfg               config.Config
	log               hclog.Logger
	ports             *service.Ports
	endpoints         service.Endpoints
	identity          *agent.Identity
	secrets           datadir.Secrets
	savedCA           atomic.Pointer[datadir.Authority] // that of secrets, for other goroutines
	clusterKey        pki.Key
	state             *machine.FSM
	node              *cluster.Node
	api               *rest.API
	forwarder         *forward.Forwarder
	tunnels           *tunnel.Hub
	https             httpsPort
	generatedPassword string // of the first administrator, if it was generated
}

// runManager opens all components, serves until ctx ends, and closes them in reverse order.
// The data directory must be locked.
func runManager(ctx context.Context, c config.Config, log hclog.Logger) (err error) {
	m := &manager{cfg: c, log: log}

	// Open the ports first: if one is in use, nothing has changed yet.
	if m.ports, err = openManagerPorts(ctx, c); err != nil {
		return err
	}
	defer m.ports.Close()

	m.ports.WarnLoopback(log)
	m.endpoints = m.ports.Endpoints

	if err := m.openHTTPSPort(ctx, m.ports.API.Addr().String()); err != nil {
		return err
	}
	defer m.https.close()

	if err := m.ensureMember(ctx); err != nil {
		return err
	}
	if err := m.load(ctx); err != nil {
		return err
	}

	return m.markWriteError(m.run(ctx))
}

// ensureMember ensures that the directory is that of a manager: it creates or joins a cluster if
// necessary.
func (m *manager) ensureMember(ctx context.Context) (err error) {
	if m.identity, err = datadir.OpenIdentity(m.cfg.DataDir, m.cfg.Name); err != nil {
		return err
	}

	if err := founding.Resume(m.cfg.DataDir, m.identity); err != nil {
		return err
	}

	_, err = raftstore.Load(m.cfg.DataDir)
	switch {
	case err == nil:
	case !errors.Is(err, raftstore.ErrNoMember):
		return err
	case len(m.cfg.Join) > 0:
		err = m.join(ctx)
	case len(m.cfg.Founders) > 0:
		err = service.Permanent(errors.New("founders: the managers' secret is missing; check join and join_file"))
	default:
		if err = m.checkNoGridCalls(ctx); err == nil {
			err = m.createCluster()
		}
	}

	if err != nil {
		return err
	}
	if m.secrets, err = datadir.LoadSecrets(m.cfg.DataDir); err != nil {
		return err
	}
	if m.clusterKey, err = m.secrets.Key(); err != nil {
		return err
	}

	m.savedCA.Store(new(m.secrets.Authority))

	return m.refreshCertificate(ctx)
}

// run serves until ctx ends. The raft node stops only after the API is closed, so that no
// request reaches a manager that is shutting down.
func (m *manager) run(ctx context.Context) error {
	serving, stopServing := context.WithCancel(ctx)
	defer stopServing()

	group, serving := errgroup.WithContext(serving)
	raftCtx, stopRaft := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRaft()

	raftDone := make(chan error, 1)
	go func() { raftDone <- m.node.Run(raftCtx) }()

	servers := m.startServers(group)
	go service.LimitManagerGarbage(serving)

	group.Go(func() error { return m.reconcileDataDir(serving) })
	group.Go(func() error { return m.watchAddress(serving) })
	group.Go(func() error {
		m.watchDisk(serving)
		return nil
	})
	group.Go(func() error { return m.tunnels.Serve(m.node.Listener(transport.ALPNTunnel)) })
	group.Go(func() error { return m.serveChallenges(serving) })
	group.Go(func() error { return m.finishStartup(serving) })
	group.Go(func() error { return m.runOwnAgent(serving) })
	group.Go(func() error {
		if !m.node.AwaitFormat(serving) {
			return nil
		}
		return m.api.Proxy().Entrances(serving, m.entranceConfig())
	})
	group.Go(func() error {
		return m.identity.RunRenewal(serving, renewer{m}, nil, m.log.Named("identity"))
	})

	var err error
	select {
	case <-serving.Done():
	case err = <-raftDone:
		raftDone <- nil // the code below receives from raftDone again
		if err == nil {
			err = errors.New("the raft node stopped")
		}
	}

	stopServing()
	closing, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()

	var shutdownErr error
	for _, server := range servers {
		shutdownErr = errors.Join(shutdownErr, shutdown(closing, server))
	}

	m.forwarder.Close(closing)
	m.tunnels.Close()
	stopRaft()

	laterErr := errors.Join(<-raftDone, group.Wait(), shutdownErr)
	if ctx.Err() != nil && errors.Is(laterErr, context.Canceled) {
		return err
	}

	return cmp.Or(err, laterErr) // what fails after raft is only a consequence
}

// startServers starts the HTTP servers for the API, for agents, and for the renewal of expired
// certificates. It returns them in the order in which to shut them down.
func (m *manager) startServers(group *errgroup.Group) []*http.Server {
	errorLog := m.log.Named("https").StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug})

	web := rest.Server(m.refuseWhileOutdated(m.api.Handler()))
	web.RegisterOnShutdown(m.api.Close) // streams don't end on their own
	web.TLSConfig = m.tlsConfig()
	web.ErrorLog = errorLog
	web.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		runtime.Gosched() // a crowd waits in the kernel, and not ahead of raft
		return ctx
	}

	founding.Member{Dir: m.cfg.DataDir, Key: m.clusterKey, View: m.node.View}.Attach(web)
	group.Go(func() error { return ignoreServerClosed(web.ServeTLS(m.ports.API, "", "")) })

	serveOnMemberPort := func(protocol string, handler http.Handler) *http.Server {
		server := rest.Server(handler)
		server.ErrorLog = errorLog
		group.Go(func() error {
			listener := transport.OverTLS(server, m.node.Listener(protocol))
			return ignoreServerClosed(server.Serve(listener))
		})

		return server
	}

	agents := serveOnMemberPort(transport.ALPNAgent, m.node.ReadClocks(m.api.Agents().Handler()))
	renewals := serveOnMemberPort(transport.ALPNRenew, m.api.Agents().LateRenewals())

	return []*http.Server{web, agents, renewals}
}

// shutdownTimeout is how long a stopping manager waits for running requests.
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

	m.log.Info("serving", "api", m.endpoints.API.Advertise, "member", m.endpoints.Member.Advertise,
		"gossip", m.endpoints.Gossip.Advertise)
	service.Ready(m.log)

	if err := m.saveCA(ctx); err != nil { // before syncGossipKeys, which also writes the secrets file
		return err
	}

	m.syncGossipKeys(ctx)
	return nil
}

// printFirstSteps prints the credentials and the next steps, once.
func (m *manager) printFirstSteps(clusterID string) {
	fmt.Printf("created cluster %s\n  console   https://%s\n  log in as %s\n",
		clusterID, m.endpoints.API.Advertise, datadir.FirstAdmin)
	if m.generatedPassword != "" {
		fmt.Printf("  password  %s   (shown only once; change it)\n", m.generatedPassword)
	}

	fmt.Printf(
		"next: bcm login %s --addr https://%s --cacert %s\nthen: bcm token create --roles cluster-manager --uses %d\n",
		datadir.FirstAdmin, m.endpoints.API.Advertise,
		filepath.Join(m.cfg.DataDir, datadir.IdentityDir, "ca.pem"), max(1, m.cfg.BootstrapExpect-1))
}

// runOwnAgent runs the manager's own agent. It carries out orders that need no other host, and its
// requests show that the manager is alive.
func (m *manager) runOwnAgent(ctx context.Context) error {
	if !m.node.AwaitFormat(ctx) {
		return nil
	}

	local := localCluster{m.node}
	connector := sesam.New(sesam.Config{
		Log:  m.log.Named("sesam"),
		Host: m.cfg.Sesam.Host(),
		Report: func(ctx context.Context, cmd fsm.Command) error {
			return local.Report(ctx, m.identity.ID(), cmd)
		},
		Node:        m.identity.ID(),
		DialManager: tunnelDialer(m.identity),
	})
	defer connector.Close()

	a, err := agent.New(agent.Config{
		Node:    m.identity.ID(),
		Dir:     filepath.Join(m.cfg.DataDir, "agent"),
		Cluster: local,
		Roles:   []agent.Role{connector, httpscert.NewRole(m.https.certificates)},
		Log:     m.log.Named("agent"),
		Facts:   m.nodeReport,
		Prober:  local.prober(m.identity.Holder),
	})
	if err != nil {
		return err
	}

	go m.cfg.WarnUnused(ctx, local, m.identity, m.log)
	go m.cfg.WarnUnusedPassword(ctx, local, m.log)
	return a.Run(ctx)
}

func (m *manager) nodeReport() command.ReportNode {
	return command.ReportNode{
		ID:          m.identity.ID(),
		Addresses:   m.endpoints.Addresses(),
		Version:     Version,
		Understands: fsm.Version,
		Slots:       m.cfg.Slots,
		Trust:       m.identity.Trust(),
		Machine:     agent.ReadMachine(m.cfg.DataDir),
	}
}
