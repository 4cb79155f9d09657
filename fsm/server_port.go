package fsm

import (
	"cmp"
	"strings"

	"bcm/fsm/table"
)

// TLSPort is a port of a SEP sesam server that has its own certificate.
type TLSPort string

// The ports.
const (
	RESTPort TLSPort = ""     // also the HTTPS port of a manager
	DataPort TLSPort = "data" // clients send their backups to it
)

// TLSPorts returns the ports of a server.
func TLSPorts() []TLSPort { return []TLSPort{RESTPort, DataPort} }

// Name returns the name of the port in the API.
func (p TLSPort) Name() string { return cmp.Or(string(p), "rest") }

// TrustedCA accepts every certificate that a CA has issued for a name.
type TrustedCA struct {
	PEM  string `cbor:"pem,omitempty"  since:"15"`
	Name string `cbor:"name,omitempty" since:"15"` // "" means the host of the server's address
}

// ObservedPort is the state of a port, as the monitoring node has last seen it.
type ObservedPort struct {
	Fingerprint string     `cbor:"fingerprint,omitempty" since:"15"` // of the last certificate that it presented
	NotAfter    table.Time `cbor:"not_after,omitempty"   since:"15"` // the earliest end in the chain
	EndsFirst   string     `cbor:"ends_first,omitempty"  since:"15"` // the issuer that ends before the certificate
	Verified    bool       `cbor:"verified,omitempty"    since:"15"` // by the [TrustedCA]
	Error       string     `cbor:"error,omitempty"       since:"15"` // why it presents no certificate now

	Lacks   string `cbor:"lacks,omitempty"    since:"15"` // why the node can't install certificates
	NoFiles bool   `cbor:"no_files,omitempty" since:"15"` // the file of the certificate doesn't exist
	CAFile  string `cbor:"ca_file,omitempty"  since:"15"` // digest of the CA's file; "" if the node names none
}

// Answers reports whether the port presented a certificate at the last attempt.
func (o *ObservedPort) Answers() bool { return o.Fingerprint != "" && o.Error == "" }

// ObservedPorts has the state of a server's ports.
type ObservedPorts struct {
	REST ObservedPort `cbor:"rest,omitzero" since:"15"`
	Data ObservedPort `cbor:"data,omitzero" since:"15"`
}

// Of returns the state of one port.
func (o *ObservedPorts) Of(port TLSPort) *ObservedPort {
	if port == DataPort {
		return &o.Data
	}
	return &o.REST
}

// KeyPairOf returns the state of the certificate that the cluster has given a port.
func (s *SesamServer) KeyPairOf(port TLSPort) *KeyPairState {
	if port == DataPort {
		return &s.DataKeyPair
	}
	return &s.KeyPair
}

// DataPortNumber returns the number of the TLS data port, 0 if it is unknown. The standard one is assumed
// only beside the standard REST port: behind forwarded ports, it may belong to another server.
func (s *SesamServer) DataPortNumber() int {
	if s.DataPort == 0 && strings.HasSuffix(s.Address, ":11401") {
		return 11443
	}
	return s.DataPort
}

// CertificateName returns the name for which the server's certificates must be valid.
func (s *SesamServer) CertificateName() string { return cmp.Or(s.TrustedCA.Name, HostOf(s.Address)) }

// HostOf returns the host of an address as certificates spell it: without brackets and a final dot.
func HostOf(address string) string {
	address = strings.TrimPrefix(address, "https://")
	if strings.Contains(address, "]:") || strings.Count(address, ":") == 1 {
		address = address[:strings.LastIndex(address, ":")]
	}

	return strings.TrimSuffix(strings.Trim(address, "[]"), ".")
}

// Covers reports whether the certificate is valid for a name or an address.
func (c *Certificate) Covers(host string) bool {
	chain := ParseCertificates(c.PEM)
	return len(chain) > 0 && chain[0].VerifyHostname(host) == nil
}

// IsShared reports whether the row is the original of a certificate for several servers. Each of them gets
// a copy.
func (c *Certificate) IsShared() bool { return c.Kind == HTTPSCertificate && c.Node == "" }

// Ports returns the target once for each of its ports.
func (t CertificateTarget) Ports() []CertificateTarget {
	if t.Server == nil {
		return []CertificateTarget{t}
	}
	return []CertificateTarget{{t.Node, t.Server, RESTPort}, {t.Node, t.Server, DataPort}}
}

// Observed returns the state of the target's port. It is empty for managers.
func (t CertificateTarget) Observed() *ObservedPort {
	if t.Server == nil {
		return &ObservedPort{}
	}
	return t.Server.Ports.Of(t.Port)
}

// TargetOf returns the port of a server or a manager that an HTTPS certificate is for.
func (t *Tables) TargetOf(c *Certificate) (CertificateTarget, error) {
	target, err := t.CertificateTarget(c.Node)
	target.Port = c.Port
	return target, err
}
