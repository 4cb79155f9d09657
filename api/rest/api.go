package rest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/gin-gonic/gin"
	"github.com/hashicorp/go-hclog"

	"bcm/api/agentapi"
	"bcm/api/backend"
	"bcm/api/forwarded"
	"bcm/api/identity"
	"bcm/api/metrics"
	"bcm/api/notify"
	"bcm/api/openapi"
	"bcm/api/problem"
	"bcm/api/program"
	"bcm/api/proxy"
	"bcm/api/ratelimit"
	"bcm/api/storedfiles"
	"bcm/fsm"
	"bcm/fsm/traffic"
	"bcm/pki"
	"bcm/pki/kit"
)

// Config is what the API needs from the manager.
type Config struct {
	Cluster             backend.Cluster
	Key                 pki.Key         // the cluster key; it opens and seals the secrets in the state
	Files               backend.Files   // reads stored backups; if nil, such requests get an error
	Servers             backend.Servers // connects to SEP sesam servers; if nil, such requests get an error
	Managers            Managers        // connects to other managers; if nil, clients are redirected to them
	Traffic             traffic.Reports // of the managers; nil if transfers are not counted
	Notify              Notify          // sends a message to a receiver; nil means [notify.Send]
	RecoveryKitContents Contents        // of recovery kits; if nil, this manager can't write any
	ACME                bool            // an external authority signs the managers' HTTPS certificates
	Console             http.Handler    // serves all paths outside the API; if nil, they return 404
	// reverse proxies that may name the client and the public address; nil for none
	Proxies           *forwarded.Trust
	LateRenewalLimit  time.Duration    // how long after its expiry a node may renew its certificate; 0 means no limit
	LateDownloadsFile string           // keeps the downloads that wait for the audit trail; "" keeps them in memory
	Name              string           // of this manager, for the header Bcm-Served-By
	Version           string           // of this program
	Program           *program.Program // for new machines; nil means an empty file
	Now               func() time.Time // nil means [time.Now]
	Log               hclog.Logger     // nil means no log
}

// checkClock keeps a manager with a wrong clock from signing certificates that the other nodes would
// refuse. If it leads nevertheless, there is no better one.
func (c Config) checkClock(v *fsm.View) error {
	for id, offset := range c.Cluster.WrongClocks() {
		if v.NodeName(id) == c.Name && !c.Cluster.Leadership().IsLeader {
			return fsm.Errorf(fsm.Unavailable, "manager %s signs no certificates, because %s; use another manager",
				c.Name, fsm.ClockFault(offset))
		}
	}

	return nil
}

// Managers returns a transport that connects only to the API of the manager with the given id.
type Managers func(id string) http.RoundTripper

// Notify sends a message to a receiver of notifications.
type Notify func(ctx context.Context, to notify.Target, m notify.Message) error

// Contents returns the contents of a recovery kit, except the state and [kit.Contents.Proof].
type Contents func(v *fsm.View) (kit.Contents, error)

// API serves the HTTP interface of one manager. It is safe for concurrent use.
type API struct {
	Config
	Logger      hclog.Logger
	router      *gin.Engine
	Huma        huma.API
	Document    *openapi.Document
	crossOrigin *http.CrossOriginProtection
	Limits      *ratelimit.Limits
	activity    *sessionActivity
	late        lateDownloads
	Metrics     *metrics.Metrics
	OpenStreams chan struct{} // one entry for each open stream
	SesamProxy  *proxy.Proxy
	Issuer      agentapi.Issuer
	HTTPSIssuer CertificateIssuer
	Confirmer   *identity.Confirmer // of the users of providers
	agents      *agentapi.API
	Closed      chan struct{} // closed when the manager shuts down
	closeOnce   func()
	Routes      []Route // of all nouns
	topics      []Topic // of the event stream

	recorded recordedRequests

	steps map[string]stepHandler // by the ids of their routes
}

// MaxStreams bounds the number of open streams.
const MaxStreams = 1024

// New returns an API with the routes and topics that define returns. It returns an error if a
// route declares no right.
func New(cfg Config, define func(*API) []Definition) (*API, error) {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Notify == nil {
		cfg.Notify = notify.Send
	}
	if cfg.Files != nil {
		cfg.Files = storedfiles.New(cfg.Files, cfg.Cluster, cfg.Now, func(storage string) bool {
			return cfg.Cluster.Leadership().Leader == "" && !cfg.Cluster.HasReached(storage)
		})
	}
	if cfg.Program == nil {
		cfg.Program = program.New(os.DevNull, cfg.Version, "amd64")
	}
	if cfg.Log == nil {
		cfg.Log = hclog.NewNullLogger()
	}

	a := &API{
		Config:      cfg,
		Logger:      cfg.Log.Named("api"),
		crossOrigin: http.NewCrossOriginProtection(),
		Limits:      ratelimit.New(cfg.Now),
		activity:    newSessionActivity(),
		OpenStreams: make(chan struct{}, MaxStreams),
		Closed:      make(chan struct{}),
		steps:       map[string]stepHandler{},
	}

	a.loadLateDownloads()
	a.closeOnce = sync.OnceFunc(func() { close(a.Closed) })
	a.Metrics = metrics.New(metrics.Config{
		Cluster: cfg.Cluster,
		Servers: cfg.Servers,
		Alerts:  a.AllAlerts,
		Version: cfg.Version,
		Log:     a.Logger,
		Now:     cfg.Now,
	})

	a.Issuer = agentapi.Issuer{Key: cfg.Key, Now: cfg.Now, CheckClock: cfg.checkClock}
	a.Confirmer = &identity.Confirmer{
		Cluster: cfg.Cluster,
		Key:     cfg.Key,
		Now:     cfg.Now,
		Log:     a.Logger,
	}
	a.HTTPSIssuer = CertificateIssuer{Issuer: a.Issuer}
	a.agents = agentapi.New(agentapi.Config{
		Cluster:          cfg.Cluster,
		Issuer:           a.Issuer,
		LateRenewalLimit: cfg.LateRenewalLimit,
		Program:          cfg.Program,
		Log:              a.Logger,
		Applied:          a.Metrics.Applied,
	})
	if err := a.initSesamProxy(); err != nil {
		return nil, err
	}

	a.initRouter()
	a.Document = openapi.New(cfg.Version, CookieName)
	a.Huma = huma.NewAPI(a.Document.Config(a.convertError), humaAdapter{a})
	for _, n := range define(a) {
		a.Routes = append(a.Routes, n.Operations()...)
		a.topics = append(a.topics, n.Topics()...)
	}

	if err := CheckRouteRights(a.Routes); err != nil {
		return nil, err
	}

	for _, r := range a.Routes {
		r.bind(a, r)
	}

	a.Document.Finish()
	return a, nil
}

// CheckRouteRights returns an error if a route declares no right.
func CheckRouteRights(table []Route) error {
	for _, r := range table {
		if r.Right != openapi.Anyone && r.Right != fsm.SelfRight && !slices.Contains(fsm.Rights(), r.Right) {
			return fmt.Errorf("api: route %s %s has no right declared", r.Method, r.Path)
		}
	}

	return nil
}

// Handler serves the HTTPS port: the API, health, metrics and the console.
func (a *API) Handler() http.Handler {
	h := withDrain(func(w http.ResponseWriter, r *http.Request) {
		r = a.SesamProxy.WithClient(r)
		if a.relay(w, r) {
			return
		}

		if strings.HasPrefix(r.URL.Path, proxy.Root) {
			a.SesamProxy.ServeHTTP(w, r)
			return
		}
		a.router.ServeHTTP(w, r)
	})

	return a.Proxies.Handler(CookieName, h, func(w http.ResponseWriter, err error) { problem.Write(a.Logger, w, err) })
}

// Agents returns the API for the agents of nodes.
func (a *API) Agents() *agentapi.API { return a.agents }

// Close ends the open streams, which would otherwise keep the server from shutting down.
// Register it with [http.Server.RegisterOnShutdown].
func (a *API) Close() { a.closeOnce() }

// idleTimeout is how long an unused connection stays open. Reverse proxies must close theirs first
// (nginx does after one minute, Caddy after two), or a request may meet a closing connection and
// fail.
const idleTimeout = 3 * time.Minute

// Server returns an HTTP server for h with timeouts against slow clients. The caller provides the
// TLS listener.
func Server(h http.Handler) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       30 * time.Second, // readBody lifts this timeout once the body has arrived
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    32 << 10,
	}
}
