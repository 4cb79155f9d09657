package proxy

import (
	"errors"
	"net"
	"net/http"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"bcm/api/problem"
	"bcm/api/ratelimit"
	"bcm/fsm"
)

// Paths for the servers' own clients.
const (
	Root        = "/sesam/"
	NodeRoute   = Root + "{node}/{path}"
	ClientRoute = Root + "-/{client}/{path}"
)

// Methods returns the HTTP methods that the proxy supports.
func Methods() []string {
	return []string{
		http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch,
		http.MethodDelete, http.MethodOptions,
	}
}

// ServeHTTP forwards the requests below [Root]. They come from the servers' own clients, which
// the servers authenticate, so the manager doesn't.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Content-Type-Options", "nosniff") // cleanResponse adds the other headers that protect the console
	defer p.recoverPanic(r)
	if err := p.passThrough(w, r); err != nil {
		p.metrics.requests.WithLabelValues(KindPassThrough, "", strconv.Itoa(problem.Status(fsm.CodeOf(err)))).Inc()
		problem.Write(p.Log, w, err)
	}
}

// recoverPanic logs a panic and closes the connection. The manager goes on.
func (p *Proxy) recoverPanic(r *http.Request) {
	cause := recover()
	if cause == nil {
		return
	}

	err, ok := cause.(error)
	if !ok || !errors.Is(err, http.ErrAbortHandler) {
		p.Log.Error("request failed", "path", r.URL.Path, "error", cause, "stack", string(debug.Stack()))
	}

	panic(http.ErrAbortHandler)
}

func (p *Proxy) passThrough(w http.ResponseWriter, r *http.Request) error {
	if !slices.Contains(Methods(), r.Method) {
		w.Header().Set("Allow", strings.Join(Methods(), ", "))
		return problem.NoMethod(w, r)
	}

	name, _, below := strings.Cut(r.URL.Path[len(Root):], "/")
	if name == "" || !below {
		return problem.NoPath(r)
	}

	view, err := p.Cluster.View(r.Context(), fsm.Local())
	if err != nil {
		return err
	}

	from, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return err
	}

	q := &Request{
		Proxy:    p,
		w:        w,
		r:        r,
		clientIP: from,
		view:     view,
		kind:     KindPassThrough,
	}

	route := NodeRoute
	if strings.HasPrefix(r.URL.Path, Root+"-/") {
		q.kind, route = KindClient, ClientRoute
	}
	if err := q.splitPath(route); err != nil {
		return err
	}

	if !q.servedByFollower() {
		redirected, err := p.Redirect(w, r)
		if redirected || err != nil {
			return err
		}
	}

	if err := q.findDestinationFresh(); err != nil {
		return err
	}
	if err := q.admit(); err != nil {
		return err
	}
	defer q.transfer.end()

	return q.send(q.transport, ratelimit.Network(from))
}
