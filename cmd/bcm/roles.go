package main

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/agent/backup/kopia"
	"bcm/agent/folders"
	"bcm/agent/sesam"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/api/rest"
	"bcm/cmd/bcm/config"
	"bcm/fsm"
	"bcm/fsm/grid"
	"bcm/pki"
)

// roleComponents holds the components of a node's roles. Those of roles that it lacks are nil.
type roleComponents struct {
	roles  []agent.Role
	engine backup.Engine
	store  *disk.Store
	server *storage.Server
	log    hclog.Logger

	connector   *sesam.Role
	housekeeper *storage.Housekeeper

	listFolder func(context.Context, string) fsm.FolderListing
}

// newRoleComponents creates the components for the roles. They use report for observations that no
// order asked for.
func newRoleComponents(
	roles []string,
	c config.Config,
	id *agent.Identity,
	report func(context.Context, fsm.Command) error,
	log hclog.Logger,
) (*roleComponents, error) {
	p := &roleComponents{log: log}
	for _, r := range roles {
		switch r {
		case grid.RoleBackupManager, grid.RoleClient:
			p.listFolder = folders.New().List
			cache := filepath.Join(c.DataDir, "cache")
			p.engine = kopia.New(kopia.Options{Log: log.Named("engine"), Caches: cache})
			p.roles = append(p.roles, backup.New(backup.Config{
				Role:           r,
				Node:           id.Name(),
				Engine:         p.engine,
				Identity:       id.Holder,
				CacheDir:       cache,
				Scratch:        filepath.Join(c.DataDir, "scratch"),
				Recheck:        c.Backup.Recheck,
				Log:            log.Named("backup"),
				RestoreFolders: c.Backup.RestoreFolders,
			}))
		case grid.RoleSesam:
			p.connector = sesam.New(sesam.Config{
				Report: report,
				Host:   c.Sesam.Host(),
				Log:    log.Named("sesam"),
				Node:   id.ID(),
				Call:   tunnelDialer(id.Holder),
			})

			p.roles = append(p.roles, p.connector)
		case grid.RoleStorage:
			dir := c.Storage.Dir
			if dir == "" {
				dir = filepath.Join(c.DataDir, "storage")
			}

			store, err := disk.Open(dir, disk.Options{
				MinAge:      c.Storage.MinAge,
				KeepFree:    c.Storage.Reserve,
				KeepDeleted: c.Storage.KeepDeleted,
			}, log.Named("storage"))
			if err != nil {
				return nil, errors.Join(err, p.close())
			}

			grants := new(storage.Grants)
			p.store = store
			p.housekeeper = storage.NewHousekeeper(store, report, log.Named("storage"))
			p.server = storage.NewServer(storage.Config{
				Store:  store,
				Grants: grants,
				Peer:   peerID,
				Log:    log.Named("storage"),
			})

			p.roles = append(p.roles, storage.New(storage.RoleConfig{
				Store:       store,
				Grants:      grants,
				Housekeeper: p.housekeeper,
				Peers:       agent.NewPeers(id.Holder),
				Rates:       storage.Rates{Scrub: c.Storage.ScrubRate, Copy: c.Storage.CopyRate},
				Log:         log.Named("storage"),
			}))
		}
	}

	return p, nil
}

func (p *roleComponents) close() error {
	var errs []error
	if p.engine != nil {
		errs = append(errs, p.engine.Close())
	}
	if p.store != nil {
		errs = append(errs, p.store.Close())
	}
	if p.connector != nil {
		p.connector.Close()
	}

	return errors.Join(errs...)
}

// peerID returns the ID of the node at the other end of a connection.
func peerID(c tls.ConnectionState) (string, error) {
	id, err := pki.PeerOf(c)
	return id.ID, err
}

// capacity returns the disk usage and the state of a storage.
func (p *roleComponents) capacity() fsm.Capacity {
	if p.store == nil {
		return fsm.Capacity{}
	}

	u, err := p.store.Usage()
	if err != nil {
		p.log.Warn("reading the disk usage failed", "error", err)
		return fsm.Capacity{}
	}

	inodes, err := p.store.Inodes()
	if err != nil {
		p.log.Warn("reading the free inodes failed", "error", err)
	}

	mark, err := p.store.Mark()
	if err != nil {
		p.log.Warn("writing the storage's mark failed", "error", err)
	}

	return fsm.Capacity{
		Total:     u.Capacity,
		Used:      u.Used,
		Free:      u.Free,
		Lost:      int64(u.Lost),
		Grows:     u.Grows,
		Files:     inodes.Total,
		FreeFiles: inodes.Free,
		Found:     fsm.At(mark.Found),
		Began:     fsm.At(mark.Began),
		Mark:      fsm.At(mark.Last),
	}
}

// serveMetrics serves Prometheus metrics until ctx ends.
func serveMetrics(ctx context.Context, l net.Listener, a *agent.Agent, p *roleComponents, log hclog.Logger) error {
	registry := prometheus.NewRegistry()
	registry.MustRegister(agentMetrics{a, p})
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{ErrorLog: log.StandardLogger(nil)}))
	s := rest.Server(mux)
	context.AfterFunc(ctx, func() { s.Close() })

	return ignoreServerClosed(s.Serve(l))
}

// agentMetrics collects an agent's metrics on each scrape.
type agentMetrics struct {
	agent      *agent.Agent
	components *roleComponents
}

func (m agentMetrics) Describe(out chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, out) }

// Collect implements [prometheus.Collector].
func (m agentMetrics) Collect(out chan<- prometheus.Metric) {
	gauge := func(name, help string, value float64, pairs ...string) {
		var names, values []string
		for i := 0; i+1 < len(pairs); i += 2 {
			names = append(names, pairs[i])
			values = append(values, pairs[i+1])
		}

		out <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, names, nil),
			prometheus.GaugeValue, value, values...)
	}

	s := m.agent.Stats()
	gauge("bcm_build_info", "The version of the program; the value is always 1.", 1, "version", version)
	gauge("bcm_agent_unreported", "Starts and results of runs that no manager has acknowledged yet.",
		float64(s.Unreported))
	gauge("bcm_agent_journal_bytes", "Size of the journal.", float64(s.Journal))

	if !s.Heard.IsZero() {
		gauge("bcm_agent_last_answer_timestamp_seconds", "When a manager last responded.",
			float64(s.Heard.UnixMilli())/1000)
	}

	gauge("bcm_agent_start_timestamp_seconds", "When the agent started.", float64(s.Begun.UnixMilli())/1000)
	for kind, n := range s.Working {
		gauge("bcm_agent_runs", "Running backups and jobs, by kind.", float64(n), "kind", string(kind))
	}

	if m.components.store == nil {
		return
	}

	u, err := m.components.store.Usage()
	if err != nil {
		m.components.log.Warn("reading the storage usage failed", "error", err)
		return
	}

	gauge("bcm_storage_capacity_bytes", "Size of the disk.", float64(u.Capacity))
	gauge("bcm_storage_free_bytes", "Space available for blobs.", float64(u.Free))
	gauge("bcm_storage_used_bytes", "Space used by blobs.", float64(u.Used))
	inodes, err := m.components.store.Inodes()
	if err == nil && inodes.Total > 0 {
		gauge("bcm_storage_inodes", "Inodes of the file system.", float64(inodes.Total))
		gauge("bcm_storage_free_inodes", "Free inodes of the file system.", float64(inodes.Free))
	}

	for _, n := range u.Namespaces {
		gauge("bcm_storage_namespace_used_bytes", "Space used by the blobs of a namespace.",
			float64(n.Used), "namespace", n.Namespace)
	}
}
