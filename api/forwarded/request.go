package forwarded

import (
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"bcm/fsm"
)

// PrefixHeader names the request header with the path below which a proxy serves the console, such
// as /backup. Handlers behind [Trust.Handler] get it only from trusted proxies.
const PrefixHeader = "X-Forwarded-Prefix"

type byProxyKey struct{}

// ByProxy reports whether a request has come from a trusted proxy.
func ByProxy(r *http.Request) bool { return r.Context().Value(byProxyKey{}) != nil }

// clientAddress returns the address from which the first proxy was reached: the last one in
// X-Forwarded-For that does not belong to a trusted proxy. Anyone can send the addresses before it.
func (t *Trust) clientAddress(peer netip.Addr, h http.Header) netip.Addr {
	hops := strings.Split(strings.Join(h.Values("X-Forwarded-For"), ","), ",")
	for _, hop := range slices.Backward(hops) {
		ip, err := parseIP(hop)
		if err != nil {
			return peer
		}

		peer = ip
		if !t.trusts(ip) {
			return ip
		}
	}

	return peer
}

// originalRequest returns the request as the client sent it to the first proxy, without the public
// path, and this path. peer is the proxy.
func (t *Trust) originalRequest(r *http.Request, peer netip.Addr) (*http.Request, string, error) {
	out := r.WithContext(context.WithValue(r.Context(), byProxyKey{}, true))
	out.Header = r.Header.Clone()
	out.RemoteAddr = netip.AddrPortFrom(t.clientAddress(peer, r.Header), 0).String()
	if host := firstValue(r.Header, "X-Forwarded-Host"); host != "" {
		u, err := url.Parse("//" + host)
		if err != nil || u.Host != host {
			return nil, "", fsm.Errorf(fsm.Invalid,
				"the reverse proxy sent X-Forwarded-Host: %q, which is not a host; correct its configuration",
				host)
		}

		out.Host = host
	}

	prefix, err := parsePath(firstValue(r.Header, PrefixHeader))
	if err != nil {
		return nil, "", fsm.Errorf(fsm.Invalid, "the reverse proxy sent %s: %v; correct its configuration",
			PrefixHeader, err)
	}
	if prefix == "" && t.pathPrefix != "" {
		prefix = t.stripPathPrefix(out)
	}

	for _, name := range []string{"X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", PrefixHeader} {
		out.Header.Del(name)
	}

	if prefix != "" {
		out.Header.Set(PrefixHeader, prefix)
	}

	return out, prefix, nil
}

// stripPathPrefix removes the configured path from a request, and returns it. A request for another
// path has not come through the console's address; stripPathPrefix returns "" for it.
func (t *Trust) stripPathPrefix(r *http.Request) string {
	rest, ok := strings.CutPrefix(r.URL.Path, t.pathPrefix)
	endsSegment := rest == "" || rest[0] == '/'
	if !ok || !endsSegment {
		return ""
	}

	u := *r.URL
	u.Path = "/" + strings.TrimPrefix(rest, "/")
	if u.RawPath != "" {
		u.RawPath = "/" + strings.TrimPrefix(strings.TrimPrefix(u.RawPath, t.pathPrefix), "/")
	}

	r.URL = &u
	return t.pathPrefix
}

// firstValue returns the first value of a header. If there are several proxies, the first one has
// set it.
func firstValue(h http.Header, name string) string {
	value, _, _ := strings.Cut(h.Get(name), ",")
	return strings.TrimSpace(value)
}
