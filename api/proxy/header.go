package proxy

import (
	"net/http"
	"net/textproto"
	"strings"

	"bcm/pki"
)

// sandboxPolicy is a Content-Security-Policy for the server's pages. Browsers load them from the
// origin of the console; without a sandbox, their scripts could use the console's session.
const sandboxPolicy = "sandbox allow-downloads allow-forms allow-modals allow-popups allow-scripts"

// identifyingHeaders are the request headers that identify a user or the page that a request comes
// from.
var identifyingHeaders = map[string]bool{
	"Authorization": true,
	"Cookie":        true,
	"Origin":        true,
	"Referer":       true,

	textproto.CanonicalMIMEHeaderKey(sessionHeader): true,
}

// originWideHeaders are the response headers that apply to the whole origin, which the server
// shares with the console.
var originWideHeaders = []string{
	"Strict-Transport-Security",
	"Clear-Site-Data",
	"Service-Worker-Allowed",
	"Alt-Svc",
	"Public-Key-Pins",
	"Nel",
	"Report-To",
	"Reporting-Endpoints",
	"Refresh",
}

// cleanRequest removes the headers that the server must not see: credentials of the cluster
// and, if the request uses an account of the cluster, everything that identifies the user.
func (q *Request) cleanRequest(h http.Header) {
	for name := range h {
		identifiesUser := q.kind == KindUser && identifyingHeaders[name]
		if strings.HasPrefix(name, "Bcm-") || identifiesUser {
			delete(h, name)
		}
	}

	delete(h, "X-Real-Ip")
	delete(h, "X-Forwarded-Prefix")
	if q.kind == KindUser {
		return
	}

	_, token, _ := strings.Cut(h.Get("Authorization"), " ")
	if strings.HasPrefix(token, pki.BearerAPI) || strings.HasPrefix(token, pki.BearerSession) {
		h.Del("Authorization")
	}
	if h["Cookie"] == nil {
		return
	}

	var kept []string
	for part := range strings.SplitSeq(strings.Join(h["Cookie"], ";"), ";") {
		name, _, _ := strings.Cut(part, "=")
		if strings.TrimSpace(name) != q.Cookie && strings.TrimSpace(part) != "" {
			kept = append(kept, strings.TrimSpace(part))
		}
	}

	h.Del("Cookie")
	if len(kept) > 0 {
		h.Set("Cookie", strings.Join(kept, "; "))
	}
}

// cleanResponse removes the headers that the client must not see, and keeps the server's
// pages apart from the console.
func (q *Request) cleanResponse(h http.Header) {
	for _, name := range originWideHeaders {
		delete(h, name)
	}

	for name := range h {
		hiddenFromUser := q.kind == KindUser && isAuthHeader(name)
		if strings.HasPrefix(name, "Bcm-") || hiddenFromUser {
			delete(h, name)
		}
	}

	q.scopeCookies(h)
	ours := q.w.Header()
	for name := range h {
		delete(ours, name) // the server's header replaces ours
	}

	ours["Content-Security-Policy"] = []string{sandboxPolicy} // browsers enforce the server's policy, too
	if q.kind == KindUser {
		ours.Set("Cache-Control", "no-store")
		h.Del("Cache-Control")
	}
}

// isAuthHeader reports whether a response header concerns sessions, credentials or cross-origin
// access.
func isAuthHeader(name string) bool {
	if name == "Set-Cookie" || name == "Www-Authenticate" {
		return true
	}

	return strings.HasPrefix(name, "Access-Control-") || identifyingHeaders[name]
}

// scopeCookies limits the server's cookies to the paths that lead to this server. Other
// servers don't get them, and they can't replace the console's cookie.
func (q *Request) scopeCookies(h http.Header) {
	if h["Set-Cookie"] == nil {
		return
	}

	cookies := (&http.Response{Header: h}).Cookies()
	h.Del("Set-Cookie")

	for _, c := range cookies {
		falselySecure := strings.HasPrefix(c.Name, "__Secure-") && !c.Secure
		if strings.HasPrefix(c.Name, "__Host-") || falselySecure {
			continue
		}

		c.Domain = ""
		if !strings.HasPrefix(c.Path, "/") {
			c.Path = "/"
		}

		c.Path = q.prefix + c.Path
		if text := c.String(); text != "" {
			h.Add("Set-Cookie", text)
		}
	}
}
