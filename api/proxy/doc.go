// Package proxy forwards clients' traffic to SEP sesam servers. It has three ways:
//
//   - [Proxy.Prepare] serves users of the cluster. They act on the server under
//     the cluster's account there, or under the account of their group.
//   - [Proxy.ServeHTTP] serves the server's own clients. They authenticate at the
//     server, and their requests reach it almost unchanged (passthrough).
//   - [Proxy.Entrances] relays TCP connections byte for byte, for clients that
//     know only a host and a port. The proxy looks at no more of them than the
//     server name in the TLS handshake.
//
// A request names its server, or a client for which a server is responsible.
// Only the server's registration in the grid determines where the traffic
// goes; nothing in a request can change that.
//
// Most requests are small and only read, and each manager handles many of them.
// The path of such a request avoids allocations and repeated lookups: see
// destinations, [metrics.counters] and [Request.roundTrip].
package proxy
