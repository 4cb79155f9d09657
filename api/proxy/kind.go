package proxy

import "bcm/fsm"

// Kinds of routes to a server. Metrics and the API show them.
const (
	KindUser        = "proxy"       // requests of the cluster's users
	KindPassThrough = "passthrough" // requests of the server's own clients
	KindClient      = "client"      // as passthrough, to the server that is responsible for a client
	KindPort        = "port"        // TCP connections, to the server that the port belongs to
	KindSNI         = "sni"         // TCP connections, to the server that the TLS handshake names
	KindData        = "data"        // TCP connections to one of the server's ports for backup data
	KindForwarded   = "forwarded"   // requests that this manager passes on to another one
)

// KindOf returns the kind of route that an entrance opens.
func KindOf(e fsm.Entrance) string {
	if e.To == 0 {
		return KindPort
	}
	return KindData
}
