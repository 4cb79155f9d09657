package storage

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/pki"
)

// Config configures a [Server]. Store, Grants, Peer and Log are required.
type Config struct {
	Store  backend.Backend
	Grants *Grants
	// Peer returns the node id from a verified TLS connection.
	Peer func(tls.ConnectionState) (nodeID string, err error)
	Log  hclog.Logger

	RightOfWay *RightOfWay // shared with the role

	MaxGrantAge  time.Duration // maximum age of the grants' confirmation; 0 means 10 minutes
	StallTimeout time.Duration // how long a transfer may make no progress; 0 means 1 minute
	DrainTimeout time.Duration // how long requests may continue during shutdown; 0 means 30 seconds
	MaxBlobSize  int64         // maximum size of a blob; 0 means 1 GiB
}

// Server serves a store over TLS to the nodes that have grants.
type Server struct {
	cfg     Config
	mux     *http.ServeMux
	traffic Traffic
	uploads sync.Map // the namespaces of the uploads in progress, by request
}

// Traffic counts the requests and bytes of a [Server] since its start.
type Traffic struct {
	Requests, Refused, Failed atomic.Int64 // Refused: status 4xx or 507; Failed: any other 5xx
	In, Out                   atomic.Int64 // bytes of blobs
}

// NewServer returns a server that doesn't listen yet.
func NewServer(cfg Config) *Server {
	setDefault := func(d *time.Duration, def time.Duration) {
		if *d == 0 {
			*d = def
		}
	}

	setDefault(&cfg.MaxGrantAge, 10*time.Minute)
	setDefault(&cfg.StallTimeout, time.Minute)
	setDefault(&cfg.DrainTimeout, 30*time.Second)

	if cfg.MaxBlobSize == 0 {
		cfg.MaxBlobSize = 1 << 30
	}

	s := &Server{cfg: cfg, mux: http.NewServeMux()}
	s.mux.HandleFunc("GET /v1/{ns}/{$}", s.authorized(Read, s.list))
	s.mux.HandleFunc("GET /v1/{ns}/{blob}", s.authorized(Read, s.get)) // and HEAD
	s.mux.HandleFunc("PUT /v1/{ns}/{blob}", s.tracked(s.authorized(Write, s.put)))
	s.mux.HandleFunc("DELETE /v1/{ns}/{blob}", s.authorized(Write, s.delete))
	s.mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		s.refuse(w, http.StatusNotFound, blob.CodeInvalid, "no such route")
	})

	return s
}

// Traffic returns the live counters.
func (s *Server) Traffic() *Traffic { return &s.traffic }

// Serve serves requests on the listener until ctx ends, then waits up to Config.DrainTimeout for
// those in progress. conf must verify client certificates. Serve panics if it is nil, because blobs
// are never served without TLS.
func (s *Server) Serve(ctx context.Context, ln net.Listener, conf *tls.Config) error {
	if conf == nil {
		panic("storage: no TLS configuration")
	}

	conf = conf.Clone()
	conf.NextProtos = []string{"http/1.1"} // one transfer per connection: HTTP/2 would add a second flow control
	srv := &http.Server{
		Handler:           s,
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          s.cfg.Log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}

	ended := make(chan error, 1)
	go func() { ended <- srv.Serve(tls.NewListener(ln, conf)) }()

	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}

	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.cfg.DrainTimeout)
	defer cancel()

	err := srv.Shutdown(drain)
	if errors.Is(err, context.DeadlineExceeded) {
		err = srv.Close() // interrupted uploads were not acknowledged, so clients repeat them
	}
	if serve := <-ended; !errors.Is(serve, http.ErrServerClosed) {
		err = errors.Join(err, serve)
	}

	return err
}

// ServeHTTP handles one request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.traffic.Requests.Add(1)
	s.extendDeadline(w)
	w.Header().Set(blob.HeaderQuickSum, "accepted")
	s.mux.ServeHTTP(w, r)
}

// blobRequest is an authorised request.
type blobRequest struct {
	ns, name string
	peer     string
	fence    blob.Fence
}

// authorized returns a handler that identifies the peer, checks the request and its rights, and
// calls next.
func (s *Server) authorized(need Rights, next func(http.ResponseWriter, *http.Request, blobRequest)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		c := blobRequest{ns: r.PathValue("ns"), name: r.PathValue("blob")}
		if r.TLS == nil {
			s.refuse(w, http.StatusForbidden, blob.CodeForbidden, "no TLS")
			return
		}

		peer, err := s.cfg.Peer(*r.TLS)
		if errors.Is(err, pki.ErrFormerCA) {
			panic(http.ErrAbortHandler) // closes the connection, so the peer returns with its new certificate
		}
		if err != nil {
			s.refuse(w, http.StatusForbidden, blob.CodeForbidden, err.Error())
			return
		}

		c.peer = peer
		if text := r.Header.Get(blob.HeaderFence); text != "" {
			if c.fence, err = blob.ParseFence(text); err != nil {
				s.refuse(w, http.StatusBadRequest, blob.CodeInvalid, err.Error())
				return
			}
		}

		if err := blob.CheckNamespace(c.ns); err != nil {
			s.refuse(w, http.StatusBadRequest, blob.CodeInvalid, err.Error())
			return
		}

		announcesDeletion := need == Write && blob.IsDeletionList(c.name)
		if s.authorize(w, c, need) && (!announcesDeletion || s.authorize(w, c, Delete)) {
			next(w, r, c)
		}
	}
}

// authorize reports whether the grants allow the request. If not, it writes the response.
func (s *Server) authorize(w http.ResponseWriter, c blobRequest, need Rights) bool {
	v, why := s.cfg.Grants.decide(c.peer, c.ns, need, c.fence, s.cfg.MaxGrantAge, time.Now())
	if v == undecided {
		s.cfg.Grants.catchUp(c.fence)
		v, why = s.cfg.Grants.decide(c.peer, c.ns, need, c.fence, s.cfg.MaxGrantAge, time.Now())
	}

	switch v {
	case allowed:
		return true
	case undecided:
		w.Header().Set("Retry-After", "1")
		s.refuse(w, http.StatusServiceUnavailable, blob.CodeStale, why)
	default:
		s.cfg.Log.Warn("request refused", "peer", c.peer, "namespace", c.ns, "blob", c.name, "reason", why)
		s.refuse(w, http.StatusForbidden, blob.CodeNoGrant, why)
	}

	return false
}

// refuse writes an error response.
func (s *Server) refuse(w http.ResponseWriter, status int, code, detail string) {
	if status >= 500 && status != http.StatusInsufficientStorage {
		s.traffic.Failed.Add(1)
	} else {
		s.traffic.Refused.Add(1)
	}

	w.Header().Set(blob.HeaderError, code)
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)

	// Errors don't matter here: the peer may have disconnected.
	_, _ = w.Write([]byte(detail))
}
