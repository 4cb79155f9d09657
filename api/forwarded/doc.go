// Package forwarded makes the HTTPS port work behind reverse proxies, also if they serve it
// below a path of their host, such as https://example.org/backup/.
//
// A trusted proxy names the client and the public address in X-Forwarded headers. The package puts
// them into the request, and adds the path to redirects and cookies in the response. So the other
// handlers need not know about proxies. The headers of all other clients are ignored.
package forwarded
