package forwarded

import (
	"bufio"
	"net"
	"net/http"
	"strings"
)

// Cookies with the prefix __Host- are valid for the whole host, and those with __Secure- may be
// limited to a path.
const (
	hostCookiePrefix   = "__Host-"
	secureCookiePrefix = "__Secure-"
)

// writer makes the paths in the header of a response public.
type writer struct {
	http.ResponseWriter
	prefix          string // the public path, such as /backup
	plainHTTP       bool   // the client uses HTTP without TLS
	headerRewritten bool   // the header is complete
}

// rewriteHeader adds the public path to redirects and cookies, once.
func (w *writer) rewriteHeader() {
	if w.headerRewritten {
		return
	}

	w.headerRewritten = true
	h := w.Header()
	if w.prefix != "" || w.plainHTTP {
		h.Del("Strict-Transport-Security") // the header would apply to everything else on the host
	}
	if w.prefix == "" {
		return
	}

	for _, name := range []string{"Location", "Content-Location"} {
		to := h.Get(name)
		if strings.HasPrefix(to, "/") && !strings.HasPrefix(to, "//") {
			h.Set(name, w.prefix+to)
		}
	}

	cookies := h["Set-Cookie"]
	for i, line := range cookies {
		c, err := http.ParseSetCookie(line)
		if err == nil && strings.HasPrefix(c.Path, "/") {
			if name, ok := strings.CutPrefix(c.Name, hostCookiePrefix); ok {
				c.Name = secureCookiePrefix + name
			}
			c.Path = w.prefix + c.Path
			cookies[i] = c.String()
		}
	}
}

// WriteHeader implements [http.ResponseWriter].
func (w *writer) WriteHeader(status int) {
	if status >= http.StatusOK || status == http.StatusSwitchingProtocols {
		w.rewriteHeader()
	}
	w.ResponseWriter.WriteHeader(status)
}

// Write implements [http.ResponseWriter].
func (w *writer) Write(p []byte) (int, error) {
	w.rewriteHeader()
	return w.ResponseWriter.Write(p)
}

// Flush implements [http.Flusher].
func (w *writer) Flush() { _ = w.FlushError() }

// FlushError lets [http.ResponseController] flush.
func (w *writer) FlushError() error {
	w.rewriteHeader()
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Hijack implements [http.Hijacker].
func (w *writer) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return http.NewResponseController(w.ResponseWriter).Hijack()
}

// Unwrap lets [http.ResponseController] set deadlines.
func (w *writer) Unwrap() http.ResponseWriter { return w.ResponseWriter }
