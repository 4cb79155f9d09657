package daemon

import (
	"bytes"
	"context"

	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
)

// authority returns the newer one of the CA in a state and that in the manager's directory. After a start, the
// state is older until the log has been applied.
func (m *manager) authority(v *fsm.View) datadir.Authority {
	saved, r := m.savedCA.Load(), v.Rotation()
	if len(v.Setting(fsm.CAKey)) == 0 || r.Steps < saved.RotationSteps {
		return *saved
	}

	return datadir.AuthorityOf(v)
}

// followCA saves the CA of the state in the manager's directory, and then lets the manager follow it. In the
// other order, a restart could take the manager back to an earlier stage.
func (m *manager) followCA(ctx context.Context) error {
	v, err := m.node.View(ctx, fsm.Local())
	if err != nil {
		return err
	}

	ca := m.authority(v)
	if ca.RotationSteps != m.secrets.RotationSteps || !bytes.Equal(ca.CAKey, m.secrets.CAKey) {
		next := m.secrets
		next.Authority = ca
		if err := next.Save(m.cfg.DataDir); err != nil {
			return err
		}

		m.secrets = next
		m.savedCA.Store(&ca)
	}

	if ca.RotationSteps == v.Rotation().Steps {
		m.identity.Want(v.WantedTrust())
	}

	return m.showOldRoot(v.Rotation())
}

// showOldRoot gives the manager a certificate of the old root for the renewal protocol, while the new one
// signs. Nodes that have missed the start of the rotation trust no other.
func (m *manager) showOldRoot(r fsm.Rotation) error {
	holder := m.identity.Holder
	if r.Stage != fsm.Switched {
		return holder.SetRenewalCertificate(nil)
	}
	if holder.HasRenewalCertificate() {
		return nil
	}

	csr, err := m.identity.SigningRequest()
	if err != nil {
		return err
	}

	cert, err := m.signCertificate(r.Old.PEM, r.Old.Key, csr)
	if err != nil {
		return err
	}

	return holder.SetRenewalCertificate(cert)
}
