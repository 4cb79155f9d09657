package daemon

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	"bcm/agent"
	"bcm/api/agentapi"
	"bcm/api/agentclient"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// renewer signs the manager's own certificates, because every manager can decrypt the CA
// key.
type renewer struct{ m *manager }

// Renew signs the next certificate. While the old one is valid, the cluster must record the
// new one first, which it refuses for a removed manager. Once the certificates of all managers
// have expired, the cluster can't record anything until they have new ones.
// [manager.reconcileDataDir] records the new certificate later in that case.
func (r renewer) Renew(ctx context.Context, csr []byte) (cert, bundle []byte, err error) {
	v, err := r.m.node.View(ctx, fsm.Local())
	if err != nil {
		return nil, nil, err
	}

	ca := r.m.authority(v)
	if len(v.Setting(fsm.CAKey)) == 0 {
		return r.m.askOthersToSign(ctx, csr)
	}

	bundle = ca.CACertificate
	cert, err = r.m.signCertificate(bundle, ca.CAKey, csr)
	if err != nil || !r.m.identity.Holder.Valid(time.Now()) {
		return cert, bundle, err
	}

	if err := r.m.recordCertificate(ctx, cert); err != nil {
		return nil, nil, err
	}

	return cert, bundle, agentapi.CheckSameCA(ctx, r.m.node, v)
}

// askOthersToSign gets a certificate for a manager that has not received the CA yet.
func (m *manager) askOthersToSign(ctx context.Context, csr []byte) (cert, bundle []byte, err error) {
	return agentclient.New(m.identity.Holder, m.identity.Managers(), nil).Renew(ctx, csr)
}

// recordCertificate saves a certificate of this manager in the cluster's state.
func (m *manager) recordCertificate(ctx context.Context, cert []byte) error {
	row, err := agentapi.CertificateRow(cert, m.identity.ID(), []string{fsm.RoleManager})
	if err != nil {
		return err
	}

	_, err = m.node.Apply(ctx, "node:"+m.identity.ID(), &command.IssueCertificate{Certificate: row})
	return err
}

// signCertificate signs a certificate for this manager with the CA and its encrypted key.
func (m *manager) signCertificate(bundle, sealed, csr []byte) (cert []byte, err error) {
	key, err := pki.Open(m.clusterKey, "setting/"+fsm.CAKey, sealed)
	if err != nil {
		return nil, fmt.Errorf("the key of the CA: %w", err)
	}

	ca, err := pki.ParseCA(bundle, key)
	if err != nil {
		return nil, err
	}

	self := pki.Identity{
		Cluster: m.identity.Cluster(),
		Kind:    pki.Manager,
		ID:      m.identity.ID(),
		Roles:   []string{fsm.RoleManager},
	}

	return ca.Sign(csr, self, m.certificateHosts(), time.Now(), pki.ManagerLifetime)
}

// refreshCertificate makes a new certificate at the start if the old one has expired or lacks a
// name of this host.
func (m *manager) refreshCertificate(ctx context.Context) error {
	expiryErr := m.identity.CheckUsable(time.Now())
	if expiryErr != nil && !errors.Is(expiryErr, agent.ErrExpired) {
		return expiryErr
	}
	if expiryErr == nil && m.certificateHasAllNames() {
		return nil
	}

	csr, err := m.identity.SigningRequest()
	if err != nil {
		return err
	}

	var cert, bundle []byte
	switch {
	case len(m.secrets.CAKey) > 0:
		bundle = m.secrets.CACertificate
		cert, err = m.signCertificate(bundle, m.secrets.CAKey, csr)
	case expiryErr == nil:
		return nil // the next renewal adds the names
	default:
		cert, bundle, err = m.askOthersToSign(ctx, csr)
	}

	if err != nil && expiryErr == nil {
		m.log.Warn("creating a certificate with the new names failed; keeping the old one", "names",
			m.certificateHosts(), "error", err)
		return nil
	}

	if err != nil {
		return fmt.Errorf("%w; renewing it failed: %w; check this host's clock, which shows %s, "+
			"and that another manager is running", expiryErr, err, table.At(time.Now()))
	}

	m.log.Info("created a new certificate", "names", m.certificateHosts(), "old",
		m.identity.Holder.Certificate().NotAfter.UTC())
	return m.identity.Accept(m.identity.Cluster(), cert, bundle, nil)
}

// certificateHosts returns the names and addresses for this manager's certificate.
func (m *manager) certificateHosts() []string {
	return m.endpoints.CertificateHosts(m.identity.Name())
}

// certificateHasAllNames reports whether the certificate has all host names of this manager.
func (m *manager) certificateHasAllNames() bool {
	cert := m.identity.Holder.Certificate()
	return !slices.ContainsFunc(m.certificateHosts(), func(host string) bool {
		return cert.VerifyHostname(host) != nil
	})
}

// reconcileInterval is the interval at which a manager compares its directory with the state.
const reconcileInterval = 2 * time.Second

// reconcileDataDir saves the addresses of the other managers in the directory. It also records the
// certificate of this manager if the state has an older one: the managers may have had no
// leader when it was made, or an older snapshot was restored.
func (m *manager) reconcileDataDir(ctx context.Context) error {
	tick := time.NewTicker(reconcileInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}

		v, err := m.node.View(ctx, fsm.Local())
		if err != nil {
			return err
		}

		lookUpAhead(v)
		if err := m.saveManagers(v); err != nil {
			m.log.Warn("saving the addresses of the other managers failed", "error", err)
		}

		current := m.identity.Holder.Certificate()
		me, ok := v.Nodes.Get(m.identity.ID())
		_, known := v.Certificates.Get(current.SerialNumber.Text(16))
		if !ok || known {
			continue
		}

		fromFuture := me.NotAfter.Time().After(time.Now().Add(pki.ManagerLifetime)) // issued by a clock that was ahead
		if me.NotAfter >= table.At(current.NotAfter) && !fromFuture {
			continue
		}

		err = m.recordCertificate(ctx, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: current.Raw}))
		if err != nil && ctx.Err() == nil {
			m.log.Warn("recording this manager's certificate failed; retrying", "error", err)
		}
	}
}

// saveCA waits until the state contains the CA, and saves it with the cluster's secrets.
func (m *manager) saveCA(ctx context.Context) error {
	for ctx.Err() == nil {
		v, err := m.node.View(ctx, fsm.Local())
		if err != nil {
			return err
		}

		if v.Setting(fsm.CAKey) != nil {
			return m.followCA(ctx)
		}

		select {
		case <-v.Stale():
		case <-ctx.Done():
		}
	}

	return nil
}
