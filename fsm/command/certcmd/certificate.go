package certcmd

import (
	"maps"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/calendar"
	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/run"
	"bcm/fsm/table"
)

var certificateCommands = []fsm.CommandKind{
	fsm.DefineCommand[IssueCertificate]("certificate.issue", 1, "", "node system"),
	fsm.DefineCommand[InstallKeyPair]("certificate.install", 1, access.CertificatesWrite, "plan"),
	fsm.DefineCommand[PostponeKeyPair]("certificate.postpone", 1, "", "plan"),
	fsm.DefineCommand[RecordACME]("certificate.acme", 1, "", "system"),
	fsm.DefineCommand[RevokeCertificate]("certificate.revoke", 1, access.CertificatesWrite, ""),
}

// IssueCertificate stores the next certificate of a node and drops its expired ones.
type IssueCertificate struct {
	Certificate grid.Certificate `cbor:"certificate"`
}

func (c *IssueCertificate) Apply(tx *fsm.Tx) (string, error) {
	old, err := tx.ReportingNode(c.Certificate.Node)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Certificates, "certificate", c.Certificate.ID); err != nil {
		return "", err
	}

	cert := c.Certificate
	fsm.Put(tx, tx.Certificates, &cert)
	n := *old
	n.Certificate, n.NotAfter = cert.ID, cert.NotAfter
	fsm.Put(tx, tx.Nodes, &n)
	dropExpiredCertificates(tx, &n)

	return cert.ID, nil
}

// revokedRetention is how long a revoked certificate is kept after it has expired. It is
// longer than the time in which an expired certificate can still be renewed.
const revokedRetention = 8 * 24 * time.Hour

// dropExpiredCertificates drops the expired certificates of a node, and a few certificates
// of removed nodes that expired long ago.
func dropExpiredCertificates(tx *fsm.Tx, n *grid.Node) {
	var old []string
	for c := range tx.Certificates.By("node", n.ID) {
		if c.NotAfter < tx.At && c.RevokedAt == 0 && c.ID != n.Certificate && c.Kind == grid.MemberCertificate {
			old = append(old, c.ID)
		}
	}

	mine := len(old)
	for _, c := range tx.Certificates.Walk("not_after", false, nil) {
		if len(old)-mine == 16 || c.NotAfter.Add(revokedRetention) >= tx.At {
			break
		}

		n, ok := tx.Nodes.Get(c.Node)
		if !ok || n.Certificate != c.ID && c.Kind == grid.MemberCertificate {
			old = append(old, c.ID)
		}
	}

	for _, id := range old {
		fsm.Drop(tx, tx.Certificates, id)
	}
}

// RevokeCertificate revokes a certificate with immediate effect, because managers check the
// state at each call.
type RevokeCertificate struct {
	ID string `cbor:"id"`
}

func (c *RevokeCertificate) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Certificates.Get(c.ID)
	if !ok {
		return "", errcode.Missing("certificate", c.ID)
	}
	if old.RevokedAt != 0 {
		return old.ID, nil
	}
	if old.Kind == grid.HTTPSCertificate {
		return "", fsm.Errorf(fsm.Conflict,
			"clients do not check whether an HTTPS certificate is revoked; replace the certificate instead: rotate it")
	}

	n := *old
	n.RevokedAt = tx.At
	fsm.Put(tx, tx.Certificates, &n)

	return n.ID, nil
}

// Bounds on the delay after failures.
const (
	AcmeMinPause = 15 * time.Minute
	AcmeMaxPause = 12 * time.Hour
)

func AcmePause(failures int) time.Duration {
	return calendar.PauseAfter(failures, AcmeMinPause, AcmeMaxPause)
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
	Certificate *grid.Certificate `cbor:"certificate,omitempty"`
	Error       string            `cbor:"error,omitempty"`      // why there is no certificate
	NotBefore   fsm.Time          `cbor:"not_before,omitempty"` // with an error: the authority must not be asked before
}

func (c *RecordACME) Apply(tx *fsm.Tx) (string, error) {
	if c.Directory == "" || len(c.Domains) == 0 {
		return "", errcode.InvalidField("directory", "an authority and domains are needed")
	}

	a := tx.ACME()
	if a.Directory != c.Directory {
		a = grid.ACME{Directory: c.Directory}
	}

	if !slices.Equal(a.Domains, c.Domains) {
		a = grid.ACME{
			Directory: c.Directory,
			Account:   a.Account,
			Domains:   c.Domains,
		}
	}

	if c.Account != nil {
		a.Account = c.Account
	}

	a.Tokens = maps.Clone(c.Tokens)
	switch cert := c.Certificate; {
	case c.Begun:
		a.RetryAt = tx.At.Add(AcmeMinPause) // in case the end of the request is never reported
		tx.Detail = "asked"
	case cert != nil:
		if err := checkPair(cert); err != nil {
			return "", err
		}

		is := *cert
		is.Kind, is.Directory = grid.HTTPSCertificate, c.Directory
		a.Certificate = &is
		a.Failures = 0
		a.Error = ""

		// a certificate that is already old when it is issued must not be replaced at once
		a.RetryAt = tx.At.Add(AcmeMinPause)
		tx.Detail = "signed, until " + cert.NotAfter.String()
	case c.Error != "":
		a.Failures++
		a.RetryAt = max(tx.At.Add(AcmePause(a.Failures)), c.NotBefore)
		a.Error = check.Truncate(c.Error, run.MaxMessage)
		tx.Detail = check.Truncate(c.Error, check.MaxName)
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.ACMESetting}, Value: table.MustEncode(a)})
	return fsm.ACMESetting, nil
}
