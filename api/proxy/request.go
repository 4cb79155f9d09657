package proxy

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"net/url"
	"time"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/traffic"
)

// Request is one HTTP request on its way to a server.
type Request struct {
	*Proxy
	w        http.ResponseWriter
	r        *http.Request
	clientIP string // IP address of the client
	view     *fsm.View
	kind     string
	prefix   string // the part of the path that leads to the server, as received
	name     string // the node or the client in prefix
	path     string // the rest of the path, as received
	user     User   // nil for the server's own clients

	*destination
	account *fsm.GroupAccount // under which a user acts on the server
	status  int               // of the answer
	body    *streamBody

	transfer *transfer
	audited  bool // the audit trail still needs the answer
}

// admit begins the transfer of the request. The caller must end it.
func (q *Request) admit() error {
	ctx, t, err := q.beginTransfer(q.r.Context(), traffic.Route{Server: q.node.ID, Way: q.kind, Tunnel: q.access.Via})
	if err != nil {
		return err
	}

	if q.mayDetour {
		gotConn := func(info httptrace.GotConnInfo) { t.connected(info.Conn) }
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: gotConn})
	}

	q.r, q.transfer = q.r.WithContext(ctx), t
	return nil
}

// send sends the request to the server, and the answer back to the client, without storing
// either. client is the user or network whose concurrent requests are limited.
func (q *Request) send(to http.RoundTripper, client string) error {
	counters := q.metrics.counters(q.kind, q.node.Name)
	leave, err := q.requests.acquire(q.node.ID, q.node.ID+" "+client)
	if err != nil {
		counters.refused(err)
		problem.Write(q.Log, q.w, err)
		return nil
	}
	defer leave()

	begin := time.Now()
	w, r, body := startStreaming(q.w, q.r, q.transfer)
	defer body.release()

	q.w, q.body = w, body
	q.audited = q.needsAudit()
	body.keepsBeginning = q.audited
	counters.inFlight.Inc()
	defer func() { counters.finished(q.status, time.Since(begin), body.bytesRead.Load(), w.bytesWritten) }()

	if isRead(r) && r.ContentLength == 0 {
		q.roundTrip(w, to)
		return nil
	}

	(&httputil.ReverseProxy{
		Rewrite:        func(p *httputil.ProxyRequest) { q.rewrite(p.Out) },
		Transport:      to,
		ModifyResponse: q.modifyResponse,
		ErrorHandler:   func(_ http.ResponseWriter, _ *http.Request, err error) { q.fail(err) },
		BufferPool:     q.buffers,
		ErrorLog:       q.debugLog,
	}).ServeHTTP(w, r)

	return nil
}

// rewrite addresses an outgoing request to the server.
func (q *Request) rewrite(out *http.Request) {
	path, err := url.PathUnescape(q.path)
	if err != nil { // impossible: splitPath has decoded the path before
		path = q.path
	}

	out.URL = &url.URL{
		Scheme:     "https",
		Host:       q.host,
		Path:       path,
		RawPath:    q.path,
		RawQuery:   q.r.URL.RawQuery,
		ForceQuery: q.r.URL.ForceQuery,
	}

	out.Host = q.host
	h := out.Header
	q.cleanRequest(h)

	if q.kind != KindUser {
		if h.Get("Origin") == "https://"+q.r.Host {
			h.Set("Origin", q.access.Address)
		}
	}

	h["X-Forwarded-For"] = []string{q.clientIP}
	h["Via"] = append(h["Via"], "1.1 "+q.pseudonym)
}

// modifyResponse prepares the server's answer for the client.
func (q *Request) modifyResponse(resp *http.Response) error {
	q.recordAnswer(resp.StatusCode)
	if err := q.rewriteLocations(resp); err != nil {
		return err
	}

	q.status = resp.StatusCode
	q.rememberSession(resp)
	q.cleanResponse(resp.Header)

	if resp.StatusCode == http.StatusSwitchingProtocols {
		q.transfer.watchUpgraded(resp)
		q.closeWhenRevoked(resp)
	}

	return nil
}

// fail answers the client when there is no answer of the server.
func (q *Request) fail(err error) {
	q.Log.Debug("request to server failed", "server", q.node.Name, "kind", q.kind, "error", err)
	q.recordAnswer(0)
	refusal := q.clientError(err)
	q.status = problem.Status(fsm.CodeOf(refusal))
	problem.Write(q.Log, q.w, refusal)
}

// clientError converts err to the error that the client gets.
func (q *Request) clientError(err error) error {
	if cause, aborted := errors.AsType[*fsm.Error](context.Cause(q.r.Context())); aborted {
		return fsm.Errorf(problem.BadGateway, "the request was aborted, and may have arrived: %s", cause.Message)
	}
	if _, ours := errors.AsType[*fsm.Error](err); ours {
		return err
	}
	if q.body != nil && q.body.failed.Load() {
		return fsm.Errorf(problem.Unreadable, "the body did not arrive whole")
	}

	reason := ""
	if q.kind == KindUser { // the text may contain the server's address, which only users may know
		reason = ": " + err.Error()
	}

	dial, ok := errors.AsType[*net.OpError](err)
	connected := !ok || dial.Op != "dial"
	timeout, ok := errors.AsType[net.Error](err)
	if ok && timeout.Timeout() && connected {
		return fsm.Errorf(problem.GatewayTimeout, "server %s did not answer in time%s%s",
			q.node.Ref(), q.viaPhrase, reason)
	}

	return fsm.Errorf(problem.BadGateway, "server %s cannot be reached%s%s", q.node.Ref(), q.viaPhrase, reason)
}
