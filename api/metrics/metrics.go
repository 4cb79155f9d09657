package metrics

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"bcm/api/backend"
	"bcm/api/health"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/machine"
)

// Config is what metrics need from the manager.
type Config struct {
	Cluster backend.Cluster
	Servers backend.Servers // may be nil
	Version string          // of this program
	Log     hclog.Logger
	Now     func() time.Time
	Alerts  func(*fsm.View) (health.Alerts, error)
}

// Metrics are the metrics of one manager. They are safe for concurrent use.
type Metrics struct {
	Registry *prometheus.Registry
	Results  *health.RecentResults // of tasks; the metrics of backups count them

	requests *prometheus.CounterVec
	duration *prometheus.HistogramVec
	inFlight prometheus.Gauge
	applies  *prometheus.CounterVec
	commit   prometheus.Histogram
	logins   *prometheus.CounterVec
}

// New returns the metrics with a registry of their own.
func New(cfg Config) *Metrics {
	ended := newBackupMetrics()
	m := &Metrics{
		Registry: prometheus.NewRegistry(),
		Results:  health.NewRecentResults(cfg.Cluster, ended.count),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_http_requests_total",
			Help: "Finished HTTP requests.",
		}, []string{"method", "route", "code"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "bcm_http_request_duration_seconds",
			Help:    "Duration of HTTP requests, without streams.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2.5, 11),
		},
			[]string{"route"}),
		inFlight: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "bcm_http_requests_in_flight",
			Help: "HTTP requests in progress, including streams.",
		}),
		applies: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_applies_total",
			Help: "Changes requested at this manager, by kind and result.",
		}, []string{"kind", "code"}),
		commit: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "bcm_raft_commit_duration_seconds",
			Help:    "Time from the request for a change until it is visible at this manager.",
			Buckets: prometheus.ExponentialBuckets(0.0005, 2, 14),
		}),
		logins: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_logins_total",
			Help: "Login attempts by outcome: ok, refused or limited.",
		}, []string{"outcome"}),
	}

	startAtZero(m.logins, "ok", "refused", "limited")
	m.Registry.MustRegister(
		m.requests,
		m.duration,
		m.inFlight,
		m.applies,
		m.commit,
		m.logins,
		&stateCollector{cfg, m.Results, ended},
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)

	return m
}

// Serve responds with all metrics. rename replaces the values of labels, unless it is nil.
func (m *Metrics) Serve(w http.ResponseWriter, r *http.Request, rename func(Label) string) {
	var from prometheus.Gatherer = m.Registry
	if rename != nil {
		from = renamingGatherer{m.Registry, rename}
	}

	promhttp.HandlerFor(from, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

// CountLogin counts a login with its outcome: ok, refused or limited.
func (m *Metrics) CountLogin(outcome string) { m.logins.WithLabelValues(outcome).Inc() }

// Applied counts a change that this manager has passed to the cluster.
func (m *Metrics) Applied(cmd fsm.Command, err error, took time.Duration) {
	code := string(fsm.CodeOf(err))
	if err == nil {
		code = "ok"
		m.commit.Observe(took.Seconds())
	}

	m.applies.WithLabelValues(machine.KindOf(cmd), code).Inc()
}

// StartRequest starts measuring a request. The caller calls done after the answer, with the path of
// the route, or "" if there was none.
func (m *Metrics) StartRequest(method string) (done func(route string, status int)) {
	begin := time.Now()
	m.inFlight.Inc()
	return func(route string, status int) {
		m.inFlight.Dec()
		if route == "" {
			route = "other"
		}

		m.requests.WithLabelValues(methodLabel(method), route, strconv.Itoa(status)).Inc()
		if route != "/v1/stream" && !strings.HasSuffix(route, "/*path") {
			m.duration.WithLabelValues(route).Observe(time.Since(begin).Seconds())
		}
	}
}

// methodLabel returns the method for a label. Clients could otherwise create any number of labels.
func methodLabel(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch,
		http.MethodDelete, http.MethodOptions:
		return method
	}

	return "other"
}

// backupMetrics counts the backups that have ended since this manager started.
type backupMetrics struct {
	duration *prometheus.HistogramVec
	read     *prometheus.CounterVec
	written  *prometheus.CounterVec
	finished *prometheus.CounterVec
}

func newBackupMetrics() *backupMetrics {
	e := &backupMetrics{
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "bcm_backup_duration_seconds",
			Help:    "Duration of backups.",
			Buckets: prometheus.ExponentialBuckets(1, 4, 9),
		}, []string{"status"}),
		read: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_backup_read_bytes_total",
			Help: "Amount of data that finished backups have read.",
		}, []string{"client"}),
		written: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_backup_written_bytes_total",
			Help: "Amount of data that finished backups have added to storages.",
		}, []string{"client"}),
		finished: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_backups_finished_total",
			Help: "Finished backups.",
		}, []string{"status"}),
	}

	startAtZero(e.finished, string(fsm.Succeeded), string(fsm.Warning), string(fsm.Failed), string(fsm.Cancelled))
	return e
}

// startAtZero shows counters before their first event. Prometheus would otherwise miss it, because
// it sees no increase in a counter that begins at 1.
func startAtZero(counters *prometheus.CounterVec, labels ...string) {
	for _, label := range labels {
		counters.WithLabelValues(label)
	}
}

func (e *backupMetrics) count(v *fsm.View, b *fsm.Backup) {
	if b.IsUndo {
		return
	}

	result := string(b.Result())
	e.finished.WithLabelValues(result).Inc()
	if b.StartedAt != 0 {
		e.duration.WithLabelValues(result).Observe(b.FinishedAt.Sub(b.StartedAt).Seconds())
	}

	client := model.ClientName(v, b.Client)
	e.read.WithLabelValues(client).Add(float64(b.Stats.Bytes))
	e.written.WithLabelValues(client).Add(float64(b.Stats.NewBytes))
}

func (e *backupMetrics) collect(ch chan<- prometheus.Metric) {
	e.duration.Collect(ch)
	e.read.Collect(ch)
	e.written.Collect(ch)
	e.finished.Collect(ch)
}
