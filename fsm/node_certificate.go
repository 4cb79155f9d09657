package fsm

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/check"
	"bcm/fsm/table"
)

// CertificateKind is the purpose of a certificate.
type CertificateKind string

// The kinds of certificates.
const (
	MemberCertificate CertificateKind = ""      // of a node; the key never leaves the node
	HTTPSCertificate  CertificateKind = "https" // of a SEP sesam server or a manager, for people and programs; see [InstallKeyPair]
)

// Certificate is a certificate that the cluster's CA issued to a node, or one with which
// a SEP sesam server or a manager serves HTTPS.
type Certificate struct {
	Meta               // ID of a node's certificate is its serial number in hexadecimal
	Node      string   `cbor:"node"`
	Roles     []string `cbor:"roles"`
	NotBefore Time     `cbor:"not_before"`
	NotAfter  Time     `cbor:"not_after"`
	Key       []byte   `cbor:"key"`             // SHA-256 of the public key
	Token     string   `cbor:"token,omitempty"` // join token with which a node got its first certificate
	PEM       []byte   `cbor:"pem"`
	RevokedAt Time     `cbor:"revoked_at"`

	// Only of HTTPS certificates:
	Kind        CertificateKind `cbor:"kind,omitempty"`
	Sealed      []byte          `cbor:"sealed,omitempty"`    // the private key, sealed under "pair/ID", until it is installed
	Imported    bool            `cbor:"imported,omitempty"`  // provided by a user, not issued by the cluster's CA
	Directory   string          `cbor:"directory,omitempty"` // of the external authority that signed it; see [ACME]
	Fingerprint string          `cbor:"fingerprint,omitempty"`
	InstalledAt Time            `cbor:"installed_at,omitempty"`
	Error       string          `cbor:"error,omitempty"` // why it could not be installed
}

var certificates = table.Define(table.Schema[Certificate]{
	Name: "certificates",
	Meta: func(c *Certificate) *Meta { return &c.Meta },
	Indexes: []table.Index[Certificate]{
		table.ByText("node", func(c *Certificate) *string { return &c.Node }, nil),
		table.ByEach("key", func(c *Certificate, emit func(string)) { emit(string(c.Key)) }),
		table.ByNumber("not_after", func(c *Certificate) *Time { return &c.NotAfter }, nil),
	},
	Texts: func(c *Certificate, emit func(string)) { emit(c.Node) },
})

func (*Certificate) define() (schema table.AnySchema, commands []kind) {
	return certificates, []kind{
		command[IssueCertificate]("certificate.issue", 1, "", "node system"),
		command[InstallKeyPair]("certificate.install", 1, CertificatesWrite, "plan"),
		command[PostponeKeyPair]("certificate.postpone", 1, "", "plan"),
		command[RecordACME]("certificate.acme", 1, "", "system"),
		command[RevokeCertificate]("certificate.revoke", 1, CertificatesWrite, ""),
	}
}

// IssueCertificate stores the next certificate of a node and drops its expired ones.
type IssueCertificate struct {
	Certificate Certificate `cbor:"certificate"`
}

func (c *IssueCertificate) apply(tx *Tx) (string, error) {
	old, err := tx.reportingNode(c.Certificate.Node)
	if err != nil {
		return "", err
	}
	if err := checkNewID(tx.Certificates, "certificate", c.Certificate.ID); err != nil {
		return "", err
	}
	cert := c.Certificate
	put(tx, tx.Certificates, &cert)
	n := *old
	n.Certificate, n.NotAfter = cert.ID, cert.NotAfter
	put(tx, tx.Nodes, &n)
	tx.dropExpiredCertificates(&n)
	return cert.ID, nil
}

// revokedRetention is how long a revoked certificate is kept after it has expired. It is
// longer than the time in which an expired certificate can still be renewed.
const revokedRetention = 8 * 24 * time.Hour

// dropExpiredCertificates drops the expired certificates of a node, and a few certificates
// of removed nodes that expired long ago.
func (tx *Tx) dropExpiredCertificates(n *Node) {
	var old []string
	for c := range tx.Certificates.By("node", n.ID) {
		if c.NotAfter < tx.At && c.RevokedAt == 0 && c.ID != n.Certificate && c.Kind == MemberCertificate {
			old = append(old, c.ID)
		}
	}
	mine := len(old)
	for _, c := range tx.Certificates.Walk("not_after", false, nil) {
		if len(old)-mine == 16 || c.NotAfter.Add(revokedRetention) >= tx.At {
			break
		}
		if n, ok := tx.Nodes.Get(c.Node); !ok || n.Certificate != c.ID && c.Kind == MemberCertificate {
			old = append(old, c.ID)
		}
	}
	for _, id := range old {
		drop(tx, tx.Certificates, id)
	}
}

// RevokeCertificate revokes a certificate with immediate effect, because managers check the
// state at each call.
type RevokeCertificate struct {
	ID string `cbor:"id"`
}

func (c *RevokeCertificate) apply(tx *Tx) (string, error) {
	old, ok := tx.Certificates.Get(c.ID)
	if !ok {
		return "", notFound("certificate", c.ID)
	}
	if old.RevokedAt != 0 {
		return old.ID, nil
	}
	if old.Kind == HTTPSCertificate {
		return "", Errorf(Conflict, "clients do not check whether an HTTPS certificate is revoked; replace the certificate instead: rotate it")
	}
	n := *old
	n.RevokedAt = tx.At
	put(tx, tx.Certificates, &n)
	return n.ID, nil
}

// rejoinHint says how a rejected node can join again.
const rejoinHint = "start it with --join and a new token: bcm token create"

// Admits returns why the holder of a certificate may not act as a node, nil when it may.
func (v *View) Admits(node, serial string) error {
	if _, ok := v.Nodes.Get(node); !ok {
		return Errorf(Denied, "node %s does not belong to the grid, or was removed from it; %s", node, rejoinHint)
	}
	if c, ok := v.Certificates.Get(serial); ok && c.RevokedAt != 0 {
		return Errorf(Denied, "certificate %s of node %s was revoked; %s", serial, node, rejoinHint)
	}
	return nil
}

// MayRenewLate returns why a node may not renew an expired certificate, nil when it may.
// The node must still belong to the grid, and neither that certificate nor its newest one may be
// revoked. key is the digest of the node's public key, which must be the one of its newest
// certificate.
func (v *View) MayRenewLate(node, serial string, key []byte) error {
	if err := v.Admits(node, serial); err != nil {
		return err
	}
	n, _ := v.Nodes.Get(node)
	last, ok := v.Certificates.Get(n.Certificate)
	switch {
	case !ok || !bytes.Equal(last.Key, key):
		return Errorf(Denied, "node %s has another key by now; %s", n.Name, rejoinHint)
	case last.RevokedAt != 0:
		return Errorf(Denied, "certificate %s of node %s was revoked; %s", last.ID, n.Name, rejoinHint)
	}
	return nil
}

// ACME is the state of the managers' HTTPS certificate from an external authority (RFC
// 8555). All managers share the account and the certificate, so that any of them can answer
// the challenges of the authority. Secrets are sealed.
type ACME struct {
	Directory   string            `cbor:"directory"`
	Domains     []string          `cbor:"domains"`
	Account     []byte            `cbor:"account,omitempty"`     // private key, sealed under "acme/account"
	Tokens      map[string]string `cbor:"tokens,omitempty"`      // of the current challenges, by domain
	Certificate *Certificate      `cbor:"certificate,omitempty"` // the newest; its key is sealed under "acme/ID"
	Failures    int               `cbor:"failures,omitempty"`    // in a row, to get the next certificate
	RetryAt     Time              `cbor:"retry_at,omitempty"`
	Error       string            `cbor:"error,omitempty"` // of the last attempt
}

// ACME returns the state of the certificate from an external authority, the zero value when
// there is none.
func (t *tables) ACME() ACME {
	var a ACME
	t.readSetting(ACMESetting, &a)
	return a
}

// Wants reports whether the state is for that authority and those domains.
func (a *ACME) Wants(directory string, domains []string) bool {
	return a.Directory == directory && slices.Equal(a.Domains, domains)
}

// DueAt returns when to request a certificate: at once without one, otherwise after two
// thirds of its lifetime. After a failure it waits, because authorities count failures and
// block clients that retry at once.
func (a *ACME) DueAt() Time {
	if a.Certificate == nil {
		return a.RetryAt
	}
	return max(a.Certificate.RenewAt(), a.RetryAt)
}

// Bounds on the delay after failures.
const (
	acmeMinPause = 15 * time.Minute
	acmeMaxPause = 12 * time.Hour
)

func acmePause(failures int) time.Duration {
	return calendar.PauseAfter(failures, acmeMinPause, acmeMaxPause)
}

// RecordACME records the progress and the result of a certificate request. Tokens are
// always replaced; other fields stay when they are not set. Another authority resets
// everything, other domains everything but the account.
type RecordACME struct {
	Directory   string            `cbor:"directory"`
	Domains     []string          `cbor:"domains"`
	Begun       bool              `cbor:"begun,omitempty"` // a request begins
	Account     []byte            `cbor:"account,omitempty"`
	Tokens      map[string]string `cbor:"tokens,omitempty"`
	Certificate *Certificate      `cbor:"certificate,omitempty"`
	Error       string            `cbor:"error,omitempty"`      // why there is no certificate
	NotBefore   Time              `cbor:"not_before,omitempty"` // with an error: the authority must not be asked before
}

func (c *RecordACME) apply(tx *Tx) (string, error) {
	if c.Directory == "" || len(c.Domains) == 0 {
		return "", invalidField("directory", "an authority and domains are needed")
	}
	a := tx.ACME()
	if a.Directory != c.Directory {
		a = ACME{Directory: c.Directory}
	}
	if !slices.Equal(a.Domains, c.Domains) {
		a = ACME{Directory: c.Directory, Account: a.Account, Domains: c.Domains}
	}
	if c.Account != nil {
		a.Account = c.Account
	}
	a.Tokens = maps.Clone(c.Tokens)
	switch cert := c.Certificate; {
	case c.Begun:
		a.RetryAt = tx.At.Add(acmeMinPause) // in case the end of the request is never reported
		tx.detail = "asked"
	case cert != nil:
		if err := cert.checkPair(); err != nil {
			return "", err
		}
		is := *cert
		is.Kind, is.Directory = HTTPSCertificate, c.Directory
		a.Certificate, a.Failures, a.Error = &is, 0, ""
		a.RetryAt = tx.At.Add(acmeMinPause) // a certificate that is already old when it is issued must not be replaced at once
		tx.detail = "signed, until " + cert.NotAfter.String()
	case c.Error != "":
		a.Failures++
		a.RetryAt = max(tx.At.Add(acmePause(a.Failures)), c.NotBefore)
		a.Error = check.Truncate(c.Error, maxMessage)
		tx.detail = check.Truncate(c.Error, check.MaxName)
	}
	put(tx, tx.Settings, &Setting{Meta{ID: ACMESetting}, encode(a)})
	return ACMESetting, nil
}
