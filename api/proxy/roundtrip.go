package proxy

import (
	"errors"
	"io"
	"net/http"
	"strings"
)

// roundTrip does what httputil.ReverseProxy does, for requests that only read and have no
// body. Most requests are like that and small, and the library's overhead would be a tenth of
// their total cost. roundTrip changes the request's header in place instead of cloning it.
func (q *Request) roundTrip(w *streamWriter, to http.RoundTripper) {
	out := q.r.WithContext(q.r.Context())
	out.Body = nil
	out.RequestURI = ""
	out.Close = false
	for _, name := range forwardedHeaders {
		delete(out.Header, name)
	}

	removeHopByHop(out.Header)
	if out.Header["User-Agent"] == nil {
		out.Header["User-Agent"] = []string{""} // keeps the transport from adding its own
	}

	q.rewrite(out)
	resp, err := to.RoundTrip(out)
	if err != nil {
		q.fail(err)
		return
	}
	defer resp.Body.Close()

	removeHopByHop(resp.Header)
	if err := q.modifyResponse(resp); err != nil {
		q.fail(err)
		return
	}

	h := w.Header()
	for name, values := range resp.Header {
		h[name] = append(h[name], values...) // the server's policy must not replace the sandbox
	}

	w.WriteHeader(resp.StatusCode)
	if err := q.copyBody(w, resp); err != nil {
		panic(http.ErrAbortHandler) // the client must notice that the answer is incomplete
	}

	for name, values := range resp.Trailer {
		h[http.TrailerPrefix+name] = values
	}
}

// copyBody copies the body of the server's answer. If its length is unknown, the client may be
// waiting for each part, so copyBody flushes after each one. It also flushes the header of an
// event stream, which can be silent for a long time.
func (q *Request) copyBody(w *streamWriter, resp *http.Response) error {
	if strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		if err := w.control.Flush(); err != nil {
			return err
		}
	}

	buffer := q.buffers.Get()
	defer q.buffers.Put(buffer)
	for {
		n, end := resp.Body.Read(buffer)
		if n > 0 {
			if _, err := w.Write(buffer[:n]); err != nil {
				return err
			}

			if resp.ContentLength < 0 {
				if err := w.control.Flush(); err != nil {
					return err
				}
			}
		}

		if errors.Is(end, io.EOF) {
			return nil
		}
		if end != nil {
			return end
		}
	}
}

// forwardedHeaders are the headers in which proxies name the original client.
var forwardedHeaders = []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"}

// hopByHop are the headers that apply to a single connection (RFC 9110, section 7.6.1).
var hopByHop = []string{
	"Connection", "Proxy-Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Te", "Trailer",
	"Transfer-Encoding", "Upgrade",
}

// removeHopByHop removes the hop-by-hop headers, and those that Connection lists.
func removeHopByHop(h http.Header) {
	for _, line := range h["Connection"] {
		for name := range strings.SplitSeq(line, ",") {
			h.Del(strings.TrimSpace(name))
		}
	}

	for _, name := range hopByHop {
		delete(h, name)
	}
}
