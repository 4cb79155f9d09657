package proxy

import (
	"encoding/hex"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"regexp"
	"sync/atomic"

	"bcm/api/forwarded"
	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/traffic"
	"bcm/pki"
)

// ForwardedHeader names the manager that forwarded a request. A request is forwarded only once.
const ForwardedHeader = "Bcm-Forwarded-By"

// DetourHeader names the manager that passed a request on because it doesn't reach the leader. The next manager may
// still forward the request to the leader.
const DetourHeader = "Bcm-Detour-By"

// clientHeader has the address of the client of a forwarded request, for limits and logs. It is
// sealed with the cluster's key, so that only managers can set it.
const clientHeader = "Bcm-Forwarded-For"

// WithClient returns a request that another manager has forwarded with the address of its client.
// It returns other requests unchanged.
func (p *Proxy) WithClient(r *http.Request) *http.Request {
	sealed, err := hex.DecodeString(r.Header.Get(clientHeader))
	if err != nil || len(sealed) == 0 {
		return r
	}

	if address, err := pki.Open(p.Key, clientHeader, sealed); err == nil {
		r = r.WithContext(r.Context())
		r.RemoteAddr = string(address)
	}

	return r
}

// Manager is another manager, usually the leader.
type Manager struct {
	Name      string
	Address   string // host:port of its API
	Transport http.RoundTripper
	IsDetour  bool // see [DetourHeader]
}

// noAnswer returns the error for a request of another manager that this one has not answered.
func (m Manager) noAnswer(asker, method string, wasSent bool) error {
	isRead := method == http.MethodGet || method == http.MethodHead
	if wasSent && !isRead {
		return fsm.Errorf(fsm.OutcomeUnknown, "manager %s has stopped answering: the change may have been made; "+
			"ask again with the same request id", m.Name)
	}

	return fsm.Errorf(fsm.Unavailable, "manager %s gets no answer from manager %s at %s; ask again, or ask there",
		asker, m.Name, m.Address)
}

// serverPath matches the requests for SEP sesam servers.
var serverPath = regexp.MustCompile(`^(` + Root + `|/v1/nodes/[^/]+/proxy/)`)

// Forward sends a request to a manager, and its answer back to the client. That manager's header
// replaces what has been set in the header of w.
func (p *Proxy) Forward(w http.ResponseWriter, r *http.Request, to Manager) {
	var open *transfer
	if serverPath.MatchString(r.URL.Path) {
		ctx, t, err := p.beginTransfer(r.Context(), traffic.Route{Way: KindForwarded})
		if err != nil {
			problem.Write(p.Log, w, err)
			return
		}
		defer t.end()

		r, open = r.WithContext(ctx), t
	}

	mark := ForwardedHeader
	if to.IsDetour {
		mark = DetourHeader
	}

	var wasSent atomic.Bool
	trace := &httptrace.ClientTrace{WroteHeaders: func() { wasSent.Store(true) }}
	r = r.WithContext(httptrace.WithClientTrace(r.Context(), trace))

	out, r, body := startStreaming(w, r, open)
	defer body.release()
	(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "https"
			r.Out.URL.Host = to.Address
			r.Out.URL.RawQuery = r.In.URL.RawQuery
			r.Out.Host = r.In.Host
			r.Out.Header.Set(mark, p.Name)
			r.Out.Header.Del(forwarded.PrefixHeader) // this manager adds the path to the answer

			client := pki.SealRepeatably(p.Key, clientHeader, []byte(r.In.RemoteAddr))
			r.Out.Header.Set(clientHeader, hex.EncodeToString(client))
		},
		Transport: to.Transport,
		ModifyResponse: func(resp *http.Response) error {
			open.watchUpgraded(resp)
			clear(w.Header())
			return nil
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			p.Log.Warn("a manager did not answer a forwarded request", "manager", to.Name, "error", err)
			problem.Write(p.Log, out, to.noAnswer(p.Name, r.Method, wasSent.Load()))
		},
		BufferPool: p.buffers,
		ErrorLog:   p.debugLog,
	}).ServeHTTP(out, r)
}
