package daemon

import (
	"context"
	"net"
	"net/http"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"bcm/agent"
	"bcm/api/rest"
	"bcm/fsm"
)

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
	gauge("bcm_build_info", "The version of the program; the value is always 1.", 1, "version", Version)
	gauge("bcm_agent_unreported", "Starts and results of runs that no manager has acknowledged yet.",
		float64(s.Unreported))
	gauge("bcm_agent_journal_bytes", "Size of the journal.", float64(s.JournalBytes))

	if !s.LastAnswerAt.IsZero() {
		gauge("bcm_agent_last_answer_timestamp_seconds", "When a manager last responded.",
			float64(s.LastAnswerAt.UnixMilli())/1000)
	}

	gauge("bcm_agent_start_timestamp_seconds", "When the agent started.", float64(s.StartedAt.UnixMilli())/1000)
	for kind, n := range s.Running {
		gauge("bcm_agent_runs", "Running backups and jobs, by kind.", float64(n), "kind", string(kind))
	}

	if m.components.store == nil {
		return
	}

	c, err := m.components.store.Capacity()
	if c.Total == 0 {
		m.components.log.Warn("reading the storage's capacity failed", "error", err)
		return
	}

	if c.Total != fsm.UnlimitedBucket {
		gauge("bcm_storage_capacity_bytes", "Size of the disk, or the configured capacity of the bucket.",
			float64(c.Total))
		gauge("bcm_storage_free_bytes", "Space available for blobs.", float64(c.Free))
	}

	gauge("bcm_storage_used_bytes", "Space used by blobs.", float64(c.Used))
	if c.Files > 0 {
		gauge("bcm_storage_inodes", "Inodes of the file system.", float64(c.Files))
		gauge("bcm_storage_free_inodes", "Free inodes of the file system.", float64(c.FreeFiles))
	}

	for _, n := range m.components.store.Namespaces() {
		gauge("bcm_storage_namespace_used_bytes", "Space used by the blobs of a namespace.",
			float64(n.Used), "namespace", n.Namespace)
	}
}
