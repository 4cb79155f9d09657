package forwarded

import (
	"net/http"
	"strings"
)

// Handler returns a handler that passes requests to next as if there were no proxy. fail answers
// requests with invalid headers of a trusted proxy.
//
// cookie is the name of the session cookie, which begins with __Host-. Below a public path,
// browsers know it under another name and send it only to this path. So other programs on the host
// don't get it, and two grids can share a host.
func (t *Trust) Handler(cookie string, next http.Handler, fail func(http.ResponseWriter, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		peer, err := parseIP(r.RemoteAddr)
		if t == nil || err != nil || !t.trusts(peer) {
			r.Header.Del(PrefixHeader)
			next.ServeHTTP(w, r)
			return
		}

		plain := strings.EqualFold(firstValue(r.Header, "X-Forwarded-Proto"), "http")
		r, prefix, err := t.originalRequest(r, peer)
		if err != nil {
			fail(w, err)
			return
		}

		if prefix != "" {
			renameCookie(r.Header, cookie)
		}

		if prefix == "" && !plain {
			next.ServeHTTP(w, r)
			return
		}

		out := &writer{
			ResponseWriter: w,
			prefix:         prefix,
			plainHTTP:      plain,
		}

		next.ServeHTTP(out, r)
		out.rewriteHeader()
	})
}

// renameCookie gives the session cookie of a public path the name that handlers know. A cookie that
// already has this name belongs to another grid at the root of the host.
func renameCookie(h http.Header, name string) {
	if len(h["Cookie"]) == 0 {
		return
	}

	public := secureCookiePrefix + strings.TrimPrefix(name, hostCookiePrefix)
	var kept []string
	for part := range strings.SplitSeq(strings.Join(h["Cookie"], ";"), ";") {
		part = strings.TrimSpace(part)
		key, value, _ := strings.Cut(part, "=")
		switch key {
		case "", name:
		case public:
			kept = append(kept, name+"="+value)
		default:
			kept = append(kept, part)
		}
	}

	h.Del("Cookie")
	if len(kept) > 0 {
		h.Set("Cookie", strings.Join(kept, "; "))
	}
}
