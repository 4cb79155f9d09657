// Package pki provides the identities and secrets of a cluster: its certificate authority, the
// certificates of its nodes, join tokens and bearer tokens, encrypted values and password
// hashes.
//
// It imports only the standard library and golang.org/x/crypto, and knows nothing about the
// state or the network. It reads the clock only in TLS handshakes; everywhere else, the time is
// a parameter.
//
// # Identity
//
// A node's identity is in its certificate, in the form of URIs:
//
//	bcm://<cluster>/<agent|manager>/<node>   exactly one
//	bcm://<cluster>/role/<role>              one for each role the node may have
//
// The common name has no meaning, and host names are not compared. A node that moves to another
// address keeps its identity, and a node that takes over an address does not get that of its
// predecessor. A certificate does not say whether the node is still a member; [Holder.Verify]
// checks that.
//
// # Trust before the first certificate
//
// A join token contains the digest of the authority's bundle. A joining node connects with
// [PinnedTLS], which only accepts managers of the cluster that issued the token. The node sends
// the token after that.
//
// # Errors
//
// Each error wraps one of the Err variables, for use with errors.Is. No error text contains a
// secret.
package pki
