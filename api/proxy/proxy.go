package proxy

import (
	"context"
	"log"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"bcm/fsm"
	"bcm/fsm/traffic"
	"bcm/pki"
)

// Config is what a [Proxy] needs from the manager.
type Config struct {
	Cluster  Cluster
	Servers  Servers // nil if this manager can't connect to servers
	Redirect Redirect
	Name     string                // of this manager
	Key      pki.Key               // decrypts the passwords of accounts on servers
	Cookie   string                // name of the cluster's session cookie, which servers must not see
	Metrics  prometheus.Registerer // gets the metrics of the proxy
	Closed   <-chan struct{}       // closed when the manager shuts down
	Now      func() time.Time
	Log      hclog.Logger
}

// Cluster is the cluster's state.
type Cluster interface {
	// Apply makes one change and returns when View shows it.
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
	// View returns the state, as fresh as f demands.
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)
}

// Servers connects to SEP sesam servers. Plain and Dial serve people who have not logged in to the
// cluster, so they refuse to connect to an API that demands no login.
type Servers interface {
	// AskWithoutLogin checks whether a server demands a login. If the server carries out the request,
	// the connections of Plain and Dial to its API are closed.
	AskWithoutLogin(ctx context.Context, to fsm.ServerAccess) (fsm.LoginCheck, error)
	// Plain returns a transport that sends requests to a server unchanged.
	Plain(to fsm.ServerAccess) http.RoundTripper
	// Account returns a transport that sends requests to a server in a session of the account.
	Account(to fsm.ServerAccess) http.RoundTripper
	// Dial connects to a port of a server's host. The host in address, host:port, must be
	// the registered one.
	Dial(ctx context.Context, to fsm.ServerAccess, address string) (net.Conn, error)
	// Forget drops the sessions and idle connections of a server, without a request to it.
	Forget(server string)
}

// Redirect sends a client, or its request, to the leader. It returns false and does nothing when
// this manager is the leader.
type Redirect func(w http.ResponseWriter, r *http.Request) (bool, error)

// Proxy forwards traffic to SEP sesam servers. It is safe for concurrent use.
type Proxy struct {
	Config
	metrics      *metrics
	requests     *concurrencyLimit
	connections  *concurrencyLimit // limits forwarded TCP connections
	pending      *pendingConns
	sessions     *sessions
	transfers    transfers
	auditBudget  *auditBudget
	destinations destinations
	loginChecks  sync.Map // this manager's last fsm.LoginCheck, by the id of the server
	buffers      *bufferPool
	debugLog     *log.Logger // for errors that clients and servers cause
}

// New returns a proxy. Call [Proxy.Entrances] to open ports.
func New(cfg Config) (*Proxy, error) {
	sessions, err := newSessions(cfg.Now)
	if err != nil {
		return nil, err
	}

	return &Proxy{
		Config:      cfg,
		metrics:     newMetrics(cfg.Metrics),
		requests:    newConcurrencyLimit(),
		connections: newConcurrencyLimit(),
		pending:     newPending(maxPending),
		sessions:    sessions,
		transfers:   transfers{open: make(map[*transfer]traffic.Route)},
		auditBudget: newAuditBudget(),
		buffers:     new(bufferPool),
		debugLog:    cfg.Log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}, nil
}
