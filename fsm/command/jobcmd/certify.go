package jobcmd

import (
	"cmp"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/certcmd"
	"bcm/fsm/grid"
)

// certifyHandler creates and ends jobs of the kind [catalog.CertifyJob].
type certifyHandler struct{ baseHandler }

func (certifyHandler) whyUncancellable(j *catalog.Job) string {
	if j.Status.Live() {
		return "the installation of a certificate cannot be cancelled once it has begun; install another one afterwards"
	}
	return ""
}

// record records the result of an order to install a certificate. After a success,
// the cluster expects the new certificate from the server.
func (certifyHandler) record(tx *fsm.Tx, j *catalog.Job, _ *fsm.Outcome) {
	target, err := tx.CertificateTarget(j.Server)
	stored, ok := tx.Certificates.Get(j.Certificate)
	if err != nil || !ok {
		return // it has been removed since
	}

	cert, pair := *stored, target.KeyPair()
	cert.Sealed = nil
	if j.Status == fsm.Succeeded || j.Status == fsm.Warning {
		pair = grid.KeyPairState{Certificate: cert.ID}
		cert.InstalledAt = tx.At
		if target.Server != nil {
			n, s := *target.Node, *target.Server
			n.NotAfter, s.Fingerprint = cert.NotAfter, cert.Fingerprint
			fsm.Put(tx, tx.Nodes, &n)
			target.Server = &s
		}

		certcmd.DropKeyPairs(tx, j.Server, cert.ID)
	} else {
		pair.Fail(tx.At, j.Error)
		cert.Error = cmp.Or(j.Error, string(j.Status))
	}

	certcmd.SetKeyPairState(tx, target, pair)
	fsm.Put(tx, tx.Certificates, &cert)
}
