package command

import (
	"time"

	"bcm/fsm"
)

// IssueCertificate stores the next certificate of a node and drops its expired ones.
type IssueCertificate struct {
	Certificate fsm.Certificate `cbor:"certificate"`
}

// Apply implements [fsm.Command].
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
func dropExpiredCertificates(tx *fsm.Tx, n *fsm.Node) {
	var old []string
	now := tx.SureTime()
	for c := range tx.Certificates.By("node", n.ID) {
		if c.NotAfter < now && c.RevokedAt == 0 && c.ID != n.Certificate && c.Kind == fsm.MemberCertificate {
			old = append(old, c.ID)
		}
	}

	mine := len(old)
	for _, c := range tx.Certificates.Walk("not_after", false, nil) {
		if len(old)-mine == 16 || c.NotAfter.Add(revokedRetention) >= now {
			break
		}

		n, ok := tx.Nodes.Get(c.Node)
		if !ok || n.Certificate != c.ID && c.Kind == fsm.MemberCertificate {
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

// Apply refuses HTTPS certificates, because their clients don't check for revocation.
func (c *RevokeCertificate) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Certificates.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("certificate", c.ID)
	}
	if old.RevokedAt != 0 {
		return old.ID, nil
	}
	if old.Kind == fsm.HTTPSCertificate {
		return "", fsm.Errorf(fsm.Conflict,
			"clients do not check whether an HTTPS certificate is revoked; replace the certificate instead: rotate it")
	}

	n := *old
	n.RevokedAt = tx.At
	fsm.Put(tx, tx.Certificates, &n)

	return n.ID, nil
}
