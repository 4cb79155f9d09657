package proxy

import (
	"net/http"
	"net/http/httputil"

	"bcm/api/problem"
	"bcm/fsm"
)

// ForwardedHeader names the manager that forwarded a request. A request is forwarded only once.
const ForwardedHeader = "Bcm-Forwarded-By"

// Leader is the manager that leads the cluster.
type Leader struct {
	Name      string
	Address   string // host:port of its API
	Transport http.RoundTripper
}

// Forward sends a request to the leader, and its answer back to the client. The leader's header
// replaces what has been set in the header of w.
func (p *Proxy) Forward(w http.ResponseWriter, r *http.Request, to Leader) {
	out, r, body := startStreaming(w, r)
	defer body.release()
	(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "https"
			r.Out.URL.Host = to.Address
			r.Out.URL.RawQuery = r.In.URL.RawQuery
			r.Out.Host = r.In.Host
			r.Out.Header.Set(ForwardedHeader, p.Name)
		},
		Transport: to.Transport,
		ModifyResponse: func(*http.Response) error {
			clear(w.Header())
			return nil
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			p.Log.Warn("leader did not answer a forwarded request", "leader", to.Name, "error", err)
			problem.Write(p.Log, out, fsm.Errorf(fsm.Unavailable, "the leader %s does not answer; ask again", to.Name))
		},
		BufferPool: p.buffers,
		ErrorLog:   p.debugLog,
	}).ServeHTTP(out, r)
}
