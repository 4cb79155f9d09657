package daemon

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"path/filepath"
	"runtime"
	"slices"

	"bcm/agent"
	"bcm/agent/sesam/forward"
	"bcm/agent/tunnel"
	"bcm/api"
	"bcm/api/program"
	"bcm/api/rest"
	"bcm/cluster"
	"bcm/cluster/plan"
	"bcm/cluster/raftstore"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/founding"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/traffic"
	"bcm/pki"
	"bcm/ui"
)

// open opens the state, the raft node and the API.
func (m *manager) open() error {
	member, err := raftstore.Load(m.cfg.DataDir)
	if err != nil {
		return err
	}

	cfg := m.clusterConfig(member)
	signing := map[string]cluster.Plan{"certify": m.withSigning(plan.Certify)}
	if err := m.enableACME(&cfg, signing); err != nil {
		return err
	}

	m.enableStateCopies(&cfg)
	m.enableAdoption(&cfg)
	m.enableNotifications(&cfg)
	cfg.Tasks["founders"] = func(term context.Context) error {
		member := founding.Member{View: m.node.View}
		return member.CallFormerFounders(term, m.cfg.FounderAddresses(), transport.Network{})
	}
	cfg.Tasks["providers"] = func(term context.Context) error { return m.api.Confirmer.Run(term) }
	cfg.Traffic = func(v *fsm.View) traffic.Report { return m.api.Proxy().Traffic(v) }

	plans := func() map[string]cluster.Plan { return m.leaderPlans(signing) }
	m.state = machine.New(m.log.Named("state"))
	if m.node, err = cluster.Open(cfg, m.state, plans, m.log.Named("cluster")); err != nil {
		return err
	}

	m.tunnels = tunnel.NewHub(tunnel.HubConfig{
		Peer:     cfg.Identity.PeerID,
		OnChange: m.node.SetTunnels,
		Log:      m.log.Named("tunnel"),
	})

	m.forwarder = forward.NewForwarder(member.ID, m.tunnels)

	if err := m.openAPI(member.Name); err != nil {
		return errors.Join(err, m.node.Close())
	}

	return nil
}

// clusterConfig returns the configuration of this manager's raft node.
func (m *manager) clusterConfig(member raftstore.Metadata) cluster.Config {
	cfg := cluster.DefaultConfig()
	cfg.DataDir = m.cfg.DataDir
	cfg.Expected = m.cfg.BootstrapExpect

	// Identity and keys.
	cfg.ID = member.ID
	cfg.ProcessID = processID
	cfg.Name = member.Name
	cfg.Cluster = member.Cluster
	cfg.Identity = m.identity.Holder
	cfg.Key = m.clusterKey
	cfg.Secret = m.cfg.Secret()
	cfg.GossipKeys = m.secrets.GossipKeys

	// The ports of this manager.
	cfg.Network = m.ports.Network()
	cfg.API = m.endpoints.API.Advertise
	cfg.Bind = m.endpoints.Member.Listen
	cfg.Advertise = m.endpoints.Member.Advertise
	cfg.GossipBind = m.endpoints.Gossip.Listen
	cfg.GossipAdvertise = m.endpoints.Gossip.Advertise

	// The ways to find the other managers.
	cfg.Seeds = append(m.secrets.Seeds, m.cfg.Gossip.Seeds...)
	cfg.Managers = m.identity.Managers()
	named := m.cfg
	named.Join = slices.Concat(named.Join, named.FounderAddresses())
	cfg.FindManagers = func(context.Context) []string { return otherAddresses(named, m.identity) }

	cfg.Background = append(cfg.Background,
		func(ctx context.Context) { m.api.RecordLateDownloads(ctx) },
		func(ctx context.Context) { m.api.RecordTokenUse(ctx) },
		func(ctx context.Context) { m.api.LogAuditTrail(ctx) })

	// Storage and timing.
	cfg.LogStore = m.cfg.Raft.LogStore
	cfg.DiskReserve = m.cfg.Raft.Reserve
	cfg.HeartbeatTimeout = m.cfg.Raft.Heartbeat
	cfg.ElectionTimeout = m.cfg.Raft.Election
	cfg.LeaderLease = m.cfg.Raft.LeaderLease
	cfg.StableFor = m.cfg.Raft.StableFor
	cfg.NodeTimeout = m.cfg.NodeTimeout

	return cfg
}

// leaderPlans returns the plans that the leader runs. The plans in signing create certificates,
// and replace the standard plans of the same name.
func (m *manager) leaderPlans(signing map[string]cluster.Plan) map[string]cluster.Plan {
	plans := maps.Clone(signing)
	plans["sync"] = plan.SyncFrom(m.identity.ID())
	plans["drain"] = plan.Drain(m.node.Traffic)
	plans["failover"] = plan.Failover(m.cfg.FailoverAfter, func() fsm.NewRepository {
		id := pki.NewID()
		return fsm.NewRepository{ID: id, Password: pki.Seal(m.clusterKey, "repository/"+id, []byte(pki.NewBearer("")))}
	})

	for name, standard := range plan.AllWithMaxPause(m.cfg.MaxRetryPause) {
		if plans[name] == nil {
			plans[name] = standard
		}
	}

	return plans
}

// openAPI creates the API. The raft node must be open; name is the manager's name.
func (m *manager) openAPI(name string) error {
	proxies, err := m.cfg.Proxies()
	if err != nil {
		return err
	}

	managers := agent.NewPeers(m.identity.Holder)
	cache := filepath.Join(m.cfg.DataDir, "cache")

	m.api, err = api.New(rest.Config{
		Cluster:             apiCluster{m.node},
		Key:                 m.clusterKey,
		Files:               newStoredFiles(name, m.identity.Holder, cache, m.log.Named("files")),
		Servers:             sesamServers{m.forwarder, m.tunnels},
		Managers:            func(id string) http.RoundTripper { return managers.Client(id).Transport },
		Traffic:             m.node.Traffic,
		RecoveryKitContents: m.kitContents,
		LateRenewalLimit:    m.cfg.LateRenewal,
		LateDownloadsFile:   filepath.Join(m.cfg.DataDir, "downloads.json"),
		ACME:                m.cfg.HTTPS.ACME.Enabled(),
		Console:             ui.Handler(),
		Proxies:             proxies,
		Name:                name,
		Version:             Version,
		Program:             program.New(program.Running, Version, runtime.GOARCH),
		Log:                 m.log,
	})

	return err
}
