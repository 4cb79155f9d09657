package backend

import (
	"context"
	"time"

	"bcm/api/proxy"
	"bcm/fsm"
	"bcm/fsm/sesamcheck"
)

// Servers connects to SEP sesam servers.
type Servers interface {
	proxy.Servers
	// Probe returns the certificate of a server. Only the address is needed, of the form https://host:port.
	// It sends the server nothing secret.
	Probe(ctx context.Context, to fsm.ServerAccess) (ServerCertificate, error)
	// CheckLogin logs in to a server that is not part of the cluster yet. The error names the wrong
	// field of a [bcm/api/clusterapi.ServerInput]: address, fingerprint or password.
	CheckLogin(ctx context.Context, to fsm.ServerAccess) error
	// Check finds out which features work with a server, and whether it is one of the others.
	Check(ctx context.Context, to fsm.ServerAccess, others []fsm.ServerAccess, write bool) sesamcheck.ServerCheck
	// SameServer returns the name of the other server that provably is the same one, or "".
	SameServer(ctx context.Context, to fsm.ServerAccess, others []fsm.ServerAccess) string
	// Tunnels returns the nodes through which this manager reaches servers.
	Tunnels() []Tunnel
}

// Tunnel is the connection through a node to the servers that only this node reaches.
type Tunnel struct {
	Node     string // id
	Open     bool
	Streams  int
	To, From int64 // bytes, since this manager started
}

// ServerCertificate is the certificate that a server presents before it is trusted.
type ServerCertificate struct {
	// SHA-256 fingerprint in hexadecimal
	Fingerprint string `json:"fingerprint"`

	Subject  string    `json:"subject"`
	Issuer   string    `json:"issuer"`
	NotAfter time.Time `json:"not_after"`

	// Release of the server; empty if it reports it only after login
	Release string `json:"release"`
}
