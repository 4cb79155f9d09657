package proxy

import (
	"cmp"
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/internal/dial"
)

// splitPath splits the path of a request in two: the part that leads to the server, and the part
// that the server gets. route is the pattern of the path, of the form
// /before/{name}/between/{path}. It refuses a path that the server could understand differently
// from the manager.
func (q *Request) splitPath(route string) error {
	if q.r.URL.Host != "" || q.r.URL.Opaque != "" {
		return problem.Invalid("path", "must be a path; which server it is for says the name in it, and no host")
	}

	before, after, _ := strings.Cut(route, "{")
	_, after, _ = strings.Cut(after, "}")
	between := strings.TrimSuffix(after, "{path}")
	received := q.r.URL.EscapedPath()
	rest, plain := strings.CutPrefix(received, before)
	escaped, _, _ := strings.Cut(rest, "/")

	name, err := url.PathUnescape(escaped)
	if err != nil || !plain || !strings.HasPrefix(rest[len(escaped):], between) {
		return problem.Invalid("path", "must be of the form %s, written plainly", route)
	}

	begin := len(before) + len(escaped) + len(between) - 1
	q.name = name
	q.prefix = received[:begin]
	q.path = received[begin:]

	return checkPath(q.path)
}

// maxDecodings is how often checkPath decodes a path. More layers are only an attempt to hide
// something.
const maxDecodings = 4

// checkPath refuses a path, as received, that could lead out of its directory or to another
// host. Servers differ in how often they decode a path and in what they take for a separator,
// so the path must be harmless in all readings.
func checkPath(path string) error {
	plain := path
	for range maxDecodings {
		if strings.ContainsFunc(plain, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			return problem.Invalid("path", "must not contain control characters")
		}
		if strings.HasPrefix(plain, "//") || strings.HasPrefix(plain, "/\\") {
			return problem.Invalid("path", "must not begin with two slashes, encoded or not")
		}
		if strings.Contains(plain, "://") {
			return problem.Invalid("path", "must not contain an address")
		}

		for segment := range strings.FieldsFuncSeq(plain, func(r rune) bool { return r == '/' || r == '\\' }) {
			segment, _, _ = strings.Cut(segment, ";") // some servers cut off path parameters
			segment = strings.TrimSpace(segment)
			if segment == "." || segment == ".." {
				return problem.Invalid("path", "must not contain . or .. as a part, encoded or not")
			}
		}

		next := decodeLeniently(plain)
		if next == plain {
			return nil
		}

		plain = next
	}

	return problem.Invalid("path", "is encoded too many times")
}

// decodeLeniently decodes a path once. Like many servers, it leaves invalid escapes as they are and
// decodes the others.
func decodeLeniently(path string) string {
	parts := strings.Split(path, "%")
	for i := 1; i < len(parts); i++ {
		part := "%" + parts[i]
		if plain, err := url.PathUnescape(part); err == nil {
			part = plain
		}
		parts[i] = part
	}

	return strings.Join(parts, "")
}

// rewriteLocations rewrites redirects, so that the client stays with this server. A location on the
// server becomes a path through the proxy. Other locations are removed: a client that follows
// one would send its session there, and trust the page because it trusts the cluster. Without
// its location a redirect is useless, so it returns an error.
func (q *Request) rewriteLocations(resp *http.Response) error {
	q.rewriteLocation(resp, "Content-Location")
	if q.rewriteLocation(resp, "Location") {
		return nil
	}
	if resp.StatusCode < 300 || resp.StatusCode > 399 {
		return nil
	}

	return fsm.Errorf(problem.BadGateway, "server %s redirects to an address outside of itself, which is not passed on",
		q.node.Ref())
}

// rewriteLocation rewrites one header. If it leads away from the server, rewriteLocation removes
// it and returns false.
func (q *Request) rewriteLocation(resp *http.Response, name string) bool {
	location := resp.Header.Get(name)
	if location == "" {
		return true
	}

	to, err := resp.Request.URL.Parse(location)
	if err != nil || !q.isServerURL(to, resp) {
		resp.Header.Del(name)
		return false
	}

	tail := url.URL{
		RawQuery:    to.RawQuery,
		ForceQuery:  to.ForceQuery,
		Fragment:    to.Fragment,
		RawFragment: to.RawFragment,
	}

	path := to.EscapedPath()
	if !strings.HasPrefix(path, "/") {
		path = "/" + path
	}

	resp.Header.Set(name, q.prefix+path+tail.String())
	return true
}

// isServerURL reports whether a URL is on the server. Old servers answer http and https on one
// port, so the scheme doesn't matter.
func (q *Request) isServerURL(to *url.URL, resp *http.Response) bool {
	isHTTP := to.Scheme == "https" || to.Scheme == "http"
	if !isHTTP || to.User != nil || to.Opaque != "" {
		return false
	}

	own := &url.URL{Scheme: "https", Host: q.host}
	if portOf(to) != portOf(own) || to.Hostname() == "" {
		return false
	}

	return strings.EqualFold(to.Hostname(), own.Hostname()) || q.isOtherName(to.Hostname(), own.Hostname(), resp)
}

// lookupTimeout limits the search for the addresses of a host in a redirect.
const lookupTimeout = 2 * time.Second

// isOtherName reports whether host is another name or address of the server's registered host. A certificate
// proves that only if it is for no other server, so wildcards don't count.
func (q *Request) isOtherName(host, registered string, resp *http.Response) bool {
	names, shared := []string{q.node.Name}, false
	for s := range q.view.Servers.All() {
		if s.ID == q.node.ID {
			names = append(names, s.SNI)
		} else if s.Fingerprint == q.access.Fingerprint {
			shared = true
		}
	}

	if resp.TLS != nil && !shared {
		leaf := resp.TLS.PeerCertificates[0]
		names = append(append(names, leaf.Subject.CommonName), leaf.DNSNames...)
	}
	if slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, host) }) {
		return true
	}

	ctx, cancel := context.WithTimeout(q.r.Context(), lookupTimeout)
	defer cancel()

	own, ownErr := dial.Lookup(ctx, registered)
	other, err := dial.Lookup(ctx, host)
	isOwn := func(a netip.Addr) bool {
		return slices.ContainsFunc(own, func(b netip.Addr) bool { return a.Unmap() == b.Unmap() })
	}

	return err == nil && ownErr == nil && slices.ContainsFunc(other, isOwn)
}

// portOf returns the port of a URL, or else that of its scheme.
func portOf(u *url.URL) string {
	return cmp.Or(u.Port(), map[string]string{"https": "443", "http": "80"}[u.Scheme])
}
