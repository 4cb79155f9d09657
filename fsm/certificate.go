package fsm

import (
	"slices"
	"time"

	"bcm/internal/advice"

	"bcm/fsm/table"
	"bcm/internal/backoff"
)

// CertificateKind is the purpose of a certificate.
type CertificateKind string

// The kinds of certificates.
const (
	MemberCertificate CertificateKind = "" // of a node; the key never leaves the node
	// of a SEP sesam server or a manager, for people and programs; see [command.InstallKeyPair]
	HTTPSCertificate CertificateKind = "https"
)

// Certificate is a certificate that the cluster's CA issued to a node, or one with which
// a SEP sesam server or a manager serves HTTPS.
type Certificate struct {
	table.Meta            // ID of a node's certificate is its serial number in hexadecimal
	Node       string     `cbor:"node"`
	Roles      []string   `cbor:"roles"`
	NotBefore  table.Time `cbor:"not_before"`
	NotAfter   table.Time `cbor:"not_after"`
	Key        []byte     `cbor:"key"`             // SHA-256 of the public key
	Token      string     `cbor:"token,omitempty"` // join token with which a node got its first certificate
	PEM        []byte     `cbor:"pem"`
	RevokedAt  table.Time `cbor:"revoked_at"`

	// Only of HTTPS certificates:
	Kind CertificateKind `cbor:"kind,omitempty"`
	// the private key, sealed under "pair/ID"; that of a manager is dropped after the installation
	Sealed      []byte     `cbor:"sealed,omitempty"`
	Imported    bool       `cbor:"imported,omitempty"`  // provided by a user, not issued by the cluster's CA
	Directory   string     `cbor:"directory,omitempty"` // of the external authority that signed it; see [ACME]
	Fingerprint string     `cbor:"fingerprint,omitempty"`
	InstalledAt table.Time `cbor:"installed_at,omitempty"`
	Error       string     `cbor:"error,omitempty"` // why it could not be installed

	// Only for SEP sesam servers:
	Port     TLSPort `cbor:"port,omitempty" since:"15"`
	CA       []byte  `cbor:"ca,omitempty" since:"15"`       // PEM, for the CA's file of the data port
	Observed bool    `cbor:"observed,omitempty" since:"15"` // the server has it from elsewhere
	CopyOf   string  `cbor:"copy_of,omitempty" since:"15"`  // id of a shared certificate
	ForAll   bool    `cbor:"for_all,omitempty" since:"15"`  // shared also with servers that are added later
	Restores int     `cbor:"restores,omitempty" since:"15"` // repeated installations in quick succession
}

// CertificateSchema describes the table and its indexes.
var CertificateSchema = table.Define(table.Schema[Certificate]{
	Name: "certificates",
	Meta: func(c *Certificate) *table.Meta { return &c.Meta },
	Indexes: []table.Index[Certificate]{
		table.ByText("node", func(c *Certificate) *string { return &c.Node }, nil),
		table.ByEach("key", func(c *Certificate, emit func(string)) { emit(string(c.Key)) }),
		table.ByEach("shared", func(c *Certificate, emit func(string)) {
			if c.IsShared() {
				emit(c.Port.Name())
			}
		}),
		table.ByNumber("not_after", func(c *Certificate) *table.Time { return &c.NotAfter }, nil),
	},
	Texts: func(c *Certificate, emit func(string)) { emit(c.Node) },
})

// NewTable returns an empty table for these rows.
func (*Certificate) NewTable() table.Any { return table.New(CertificateSchema) }

// ACME is the state of the managers' HTTPS certificate from an external authority (RFC
// 8555). All managers share the account and the certificate, so that any of them can answer
// the challenges of the authority. Secrets are sealed.
type ACME struct {
	Directory   string            `cbor:"directory"`
	Domains     []string          `cbor:"domains"`
	Account     []byte            `cbor:"account,omitempty"`     // private key, sealed under "acme/account"
	Tokens      map[string]string `cbor:"tokens,omitempty"`      // of the current challenges, by domain
	Certificate *Certificate      `cbor:"certificate,omitempty"` // the newest; its key is sealed under "acme/ID"
	Failures    int               `cbor:"failures,omitempty"`    // consecutive failures to get the next certificate
	RetryAt     table.Time        `cbor:"retry_at,omitempty"`
	Error       string            `cbor:"error,omitempty"` // of the last attempt
}

// Matches reports whether the state is for that authority and those domains.
func (a *ACME) Matches(directory string, domains []string) bool {
	return a.Directory == directory && slices.Equal(a.Domains, domains)
}

// DueAt returns when to request a certificate: at once without one, otherwise after two
// thirds of its lifetime. After a failure it waits, because authorities count failures and
// block clients that retry at once.
func (a *ACME) DueAt() table.Time {
	if a.Certificate == nil {
		return a.RetryAt
	}
	return max(a.Certificate.RenewAt(), a.RetryAt)
}

// KeyPairState is the state of the HTTPS certificate that the cluster has given a server or a
// manager.
type KeyPairState struct {
	Certificate string     `cbor:"certificate,omitempty"` // id of the certificate in use
	Failures    int        `cbor:"failures,omitempty"`    // consecutive failures to install the next certificate
	RetryAt     table.Time `cbor:"retry_at,omitempty"`    // earliest time of the next automatic renewal
	Error       string     `cbor:"error,omitempty"`       // of the last attempt

	Shared string `cbor:"shared,omitempty" since:"15"` // id of the shared certificate that a server should have
}

// RenewAt returns when an HTTPS certificate should be replaced: after two thirds of its
// lifetime. It returns 0 for certificates that are not renewed automatically.
func (c *Certificate) RenewAt() table.Time {
	if c.Kind != HTTPSCertificate || c.Imported || c.Observed {
		return 0
	}
	return c.NotBefore + (c.NotAfter-c.NotBefore)/3*2
}

// Fail records that the next certificate could not be installed, and when it may be tried
// again automatically.
func (p *KeyPairState) Fail(at table.Time, why string) {
	p.Failures++
	p.RetryAt = at.Add(InstallRetryDelay(p.Failures))
	p.Error = why
}

// InstallRetryDelay returns the pause before the next installation, after consecutive failures.
func InstallRetryDelay(failures int) time.Duration {
	return backoff.Delay(time.Hour, Day, failures)
}

// CertificateTarget is a SEP sesam server or a manager whose HTTPS certificate comes from the
// cluster.
type CertificateTarget struct {
	Node   *Node
	Server *SesamServer // nil for a manager
	Port   TLSPort
}

// InstallerRole returns the role for which [Tables.CertificateTargets] yields the target. Nodes
// with that role carry out its orders.
func (t CertificateTarget) InstallerRole() string {
	if t.Server == nil {
		return RoleManager
	}
	return RoleSesam
}

// KeyPair returns the state of the target's certificate.
func (t CertificateTarget) KeyPair() KeyPairState {
	if t.Server == nil {
		return t.Node.KeyPair
	}
	return *t.Server.KeyPairOf(t.Port)
}

// Via returns the node that installs the target's certificates, "" when there is none.
func (t CertificateTarget) Via() string {
	if t.Server == nil {
		return t.Node.ID
	}
	return t.Server.Via
}

// Description returns the kind and the name of the target, for messages.
func (t CertificateTarget) Description() string {
	if t.Server == nil {
		return "manager " + t.Node.Name
	}
	if t.Port == DataPort {
		return "the data port of server " + t.Node.Name
	}

	return "server " + t.Node.Name
}

// WhyUncertifiable returns why the target cannot get another certificate, "" when it can.
func (t CertificateTarget) WhyUncertifiable() string {
	switch {
	case t.Server == nil:
		return ""
	case t.Port == RESTPort || t.Server.Via == "":
		return t.Server.WhyUncertifiable()
	case t.Server.DataPortNumber() == 0:
		return "the number of the port is unknown; set it with: bcm server update " + advice.Quote(t.Node.Name) +
			" --data-port 11443"
	}

	return t.Observed().Lacks
}

// WhyUncertifiable returns why the server cannot get another HTTPS certificate, "" when it
// can.
func (s *SesamServer) WhyUncertifiable() string {
	if s.Via == "" {
		return "no agent on its host is known; run one there with the role " + RoleSesam +
			", and set it as the node that connects to the server (via)"
	}
	return s.MissingCapabilities[CanCertificates]
}
