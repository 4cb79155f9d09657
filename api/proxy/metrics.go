package proxy

import (
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"bcm/api/problem"
	"bcm/fsm"
)

// Results of TCP connections, as the metrics show them.
const (
	resultCarried     = "carried"
	resultRefused     = "refused"     // there were too many, or a node drains
	resultUnreachable = "unreachable" // the server could not be reached
	resultUnknown     = "unknown"     // no server has the requested name
)

// metrics are the metrics of the proxy.
type metrics struct {
	requests    *prometheus.CounterVec
	duration    *prometheus.HistogramVec
	bytes       *prometheus.CounterVec
	inFlight    *prometheus.GaugeVec
	connections *prometheus.CounterVec
	open        *prometheus.GaugeVec

	mu    sync.Mutex
	known map[[2]string]*counters // by kind and node
}

func newMetrics(registry prometheus.Registerer) *metrics {
	m := &metrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_proxy_requests_total",
			Help: "Requests forwarded to SEP sesam servers, by status of the response. " +
				"way is proxy, passthrough or client; node is empty if the request named no known server.",
		}, []string{"way", "node", "code"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "bcm_proxy_request_duration_seconds",
			Help:    "Duration of requests to SEP sesam servers.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2.5, 14),
		}, []string{"way"}),
		bytes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_proxy_bytes_total",
			Help: "Forwarded bytes; direction is to or from the server.",
		}, []string{"way", "node", "direction"}),
		inFlight: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "bcm_proxy_requests_in_flight",
			Help: "Requests to SEP sesam servers in progress, including open connections.",
		}, []string{"way", "node"}),
		connections: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "bcm_proxy_connections_total",
			Help: "Connections at entrances by result: carried, refused (too many, or draining), " +
				"unreachable or unknown; way is port, sni or data.",
		}, []string{"way", "node", "result"}),
		open: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "bcm_proxy_connections_open",
			Help: "Open connections at entrances.",
		}, []string{"way", "node"}),
		known: make(map[[2]string]*counters),
	}

	registry.MustRegister(m.requests, m.duration, m.bytes, m.inFlight, m.connections, m.open)
	return m
}

// counters are the metrics of the requests of one kind to one server.
type counters struct {
	total                          *prometheus.CounterVec // by status code
	ok                             prometheus.Counter     // total for status 200
	duration                       prometheus.Observer
	bytesToServer, bytesFromServer prometheus.Counter
	inFlight                       prometheus.Gauge
}

// counters returns the counters for a kind of route and a node. They are kept, because finding
// them by their labels takes longer than counting.
func (m *metrics) counters(kind, node string) *counters {
	m.mu.Lock()
	defer m.mu.Unlock()

	key := [2]string{kind, node}
	c := m.known[key]
	if c == nil {
		c = &counters{
			total:           m.requests.MustCurryWith(prometheus.Labels{"way": kind, "node": node}),
			ok:              m.requests.WithLabelValues(kind, node, "200"),
			duration:        m.duration.WithLabelValues(kind),
			bytesToServer:   m.bytes.WithLabelValues(kind, node, "to"),
			bytesFromServer: m.bytes.WithLabelValues(kind, node, "from"),
			inFlight:        m.inFlight.WithLabelValues(kind, node),
		}

		m.known[key] = c
	}

	return c
}

// finished counts a request that has been answered.
func (c *counters) finished(status int, took time.Duration, toServer, fromServer int64) {
	c.inFlight.Dec()
	if status == http.StatusOK {
		c.ok.Inc()
	} else {
		c.total.WithLabelValues(strconv.Itoa(status)).Inc()
	}

	c.duration.Observe(took.Seconds())
	c.bytesToServer.Add(float64(toServer))
	c.bytesFromServer.Add(float64(fromServer))
}

// refused counts a request that the limits did not allow.
func (c *counters) refused(err error) {
	c.total.WithLabelValues(strconv.Itoa(problem.Status(fsm.CodeOf(err)))).Inc()
}

// countConnection counts a TCP connection by its result.
func (m *metrics) countConnection(kind, node, result string) {
	m.connections.WithLabelValues(kind, node, result).Inc()
}

// trackOpenConnection counts an open TCP connection until closed is called. It returns the counters
// for the bytes in both directions.
func (m *metrics) trackOpenConnection(kind, node string) (toServer, fromServer prometheus.Counter, closed func()) {
	open := m.open.WithLabelValues(kind, node)
	open.Inc()
	return m.bytes.WithLabelValues(kind, node, "to"), m.bytes.WithLabelValues(kind, node, "from"), open.Dec
}
