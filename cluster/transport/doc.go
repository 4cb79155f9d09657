// Package transport connects the members of a cluster: one TCP port with TLS 1.3 and certificates
// on both sides.
//
// ALPN selects the protocol of a connection: raft's messages, the calls of managers to each other,
// and those of agents. A [Port] passes each accepted connection to the listener of its protocol. It
// also dials other managers by their id, and closes connections when the peer may no longer have
// them. [Raft] is raft's transport over such a port.
//
// The caller decides who may connect, and provides the addresses of managers.
package transport
