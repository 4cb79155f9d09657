package certcmd

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/remote"
	"bcm/fsm/run"
	"bcm/fsm/sesamstate"
)

// InstallKeyPair gives a server or a manager an HTTPS certificate with its key, and creates an
// order for the node that can install them: the agent on the server's host, or the manager
// itself. The state keeps the sealed key until the order has ended.
type InstallKeyPair struct {
	Job         string           `cbor:"job"`
	Certificate grid.Certificate `cbor:"certificate"` // Node is the server or the manager
	// id of the certificate that it renews automatically, as part of a wave
	RenewedID string `cbor:"renews,omitempty"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *InstallKeyPair) AuditObject() (noun, ref string) {
	return grid.NodeSchema.Name, c.Certificate.Node
}

// Apply refuses while the target gets another certificate, and renewals beyond the limit of a wave.
func (c *InstallKeyPair) Apply(tx *fsm.Tx) (string, error) {
	cert := c.Certificate
	target, err := tx.CertificateTarget(cert.Node)
	if err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Certificates, "certificate", cert.ID); err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Jobs, "job", c.Job); err != nil {
		return "", err
	}

	installed, wave := target.KeyPair().Certificate, target.InstallerRole()
	switch why := target.WhyUncertifiable(); {
	case why != "":
		return "", fsm.Errorf(fsm.Conflict, "%s cannot get a certificate: %s", target.Description(), why)
	case tx.Jobs.Count("certify", cert.Node) > 0:
		return "", fsm.Errorf(fsm.Conflict, "%s is getting another certificate at the moment", target.Description())
	case c.RenewedID != "" && c.RenewedID != installed:
		return "", fsm.Errorf(fsm.Conflict, "%s has certificate %q, not %q",
			target.Description(), installed, c.RenewedID)
	case c.RenewedID != "" && tx.CountInstallations(wave) >= tx.RenewalLimit(wave):
		return "", fsm.Errorf(fsm.Conflict, "%d other certificates are being renewed at the moment, which is the limit",
			tx.CountInstallations(wave))
	}

	if err := checkKeyPair(&cert); err != nil {
		return "", err
	}
	if cert.NotAfter <= tx.At {
		return "", errcode.InvalidField("certificate", "it expired at %s", cert.NotAfter)
	}

	DropKeyPairs(tx, cert.Node, installed) // drops the certificates that could not be installed
	cert.Kind = grid.HTTPSCertificate
	cert.InstalledAt = 0
	cert.Error = ""
	fsm.Put(tx, tx.Certificates, &cert)

	fsm.Put(tx, tx.Jobs, &catalog.Job{
		Meta:           fsm.Meta{ID: c.Job},
		Run:            fsm.Run{Status: fsm.Queued},
		Kind:           catalog.CertifyJob,
		By:             tx.By,
		Server:         cert.Node,
		CertifyPayload: catalog.CertifyPayload{Certificate: cert.ID},
	})

	tx.Object = audit.Object{
		Noun: grid.NodeSchema.Name,
		ID:   target.Node.ID,
		Name: target.Node.Name,
	}

	tx.Detail = fmt.Sprintf("certificate %s, until %s", cert.ID, cert.NotAfter)
	return cert.ID, nil
}

// PostponeKeyPair records that no certificate could be created for a server or a manager that
// was due for renewal. It then waits like one whose installation failed, because one
// failing server must not block the renewal of all others.
type PostponeKeyPair struct {
	Node      string `cbor:"node"`
	RenewedID string `cbor:"renews,omitempty"` // id of the certificate that it has
	Error     string `cbor:"error"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *PostponeKeyPair) AuditObject() (noun, ref string) { return grid.NodeSchema.Name, c.Node }

// Apply implements [fsm.Command].
func (c *PostponeKeyPair) Apply(tx *fsm.Tx) (string, error) {
	target, err := tx.CertificateTarget(c.Node)
	if err != nil {
		return "", err
	}

	pair := target.KeyPair()
	if pair.Certificate != c.RenewedID {
		return "", fsm.Errorf(fsm.Conflict, "%s has certificate %q, not %q",
			target.Description(), pair.Certificate, c.RenewedID)
	}

	pair.Fail(tx.At, check.Truncate(c.Error, run.MaxMessage))
	SetKeyPairState(tx, target, pair)
	tx.Object = audit.Object{
		Noun: grid.NodeSchema.Name,
		ID:   target.Node.ID,
		Name: target.Node.Name,
	}

	tx.Detail = pair.Error
	return c.Node, nil
}

// checkKeyPair returns an error for an HTTPS certificate that could not be installed.
func checkKeyPair(c *grid.Certificate) error {
	if len(c.PEM) == 0 || len(c.Sealed) == 0 || !remote.IsFingerprint(c.Fingerprint) {
		return errcode.InvalidField("certificate", "a certificate with its key and fingerprint is needed")
	}
	return nil
}

// DropKeyPairs drops the HTTPS certificates of a server or a manager except one.
func DropKeyPairs(tx *fsm.Tx, node, keep string) {
	for _, c := range slices.Collect(tx.Certificates.By("node", node)) {
		if c.Kind == grid.HTTPSCertificate && c.ID != keep {
			fsm.Drop(tx, tx.Certificates, c.ID)
		}
	}
}

// SetKeyPairState stores the state of a target's HTTPS certificate.
func SetKeyPairState(tx *fsm.Tx, target sesamstate.CertificateTarget, p grid.KeyPairState) {
	if target.Server == nil {
		n := *target.Node
		n.KeyPair = p
		fsm.Put(tx, tx.Nodes, &n)
		return
	}

	s := *target.Server
	s.KeyPair = p
	fsm.Put(tx, tx.Servers, &s)
}
