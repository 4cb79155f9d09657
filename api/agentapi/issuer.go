package agentapi

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/pki"
)

// Issuer signs certificates with the cluster's CA. Every manager can do that: the state has the CA,
// and the cluster key opens it.
type Issuer struct {
	Key pki.Key
	Now func() time.Time
	// CheckClock returns an error if another manager must sign, because Now is wrong. It may be nil.
	CheckClock func(*fsm.View) error
}

// Subject is what the certificate of a node says about it.
type Subject struct {
	ID    string
	Roles []string
	Hosts []string // names and addresses under which people reach a manager; see [Hosts]
}

// Authority returns the cluster's CA.
func (i Issuer) Authority(v *fsm.View) (*pki.CA, error) {
	key, err := pki.Open(i.Key, "setting/"+fsm.CAKey, v.Setting(fsm.CAKey))
	if err != nil {
		return nil, err
	}
	return pki.ParseCA(v.Setting(fsm.CACertificate), key)
}

// Sign signs a certificate for the key in a CSR. It returns the row for the state, which has the
// certificate. The certificate of a manager also has the hosts that the CSR lists.
func (i Issuer) Sign(v *fsm.View, csr []byte, s Subject) (fsm.Certificate, error) {
	ca, err := i.Authority(v)
	if err == nil && i.CheckClock != nil {
		err = i.CheckClock(v)
	}
	if err != nil {
		return fsm.Certificate{}, err
	}

	id := pki.Identity{
		Cluster: string(v.Setting(fsm.ClusterID)),
		Kind:    pki.Agent,
		ID:      s.ID,
		Roles:   slices.Sorted(slices.Values(s.Roles)),
	}

	hosts, life := s.Hosts, pki.AgentLifetime
	if slices.Contains(s.Roles, fsm.RoleManager) {
		requested, err := pki.RequestedHosts(csr)
		if err != nil {
			return fsm.Certificate{}, fsm.Errorf(fsm.Invalid, "no certificate can be made of this: %v", err)
		}

		id.Kind = pki.Manager
		life = pki.ManagerLifetime
		hosts = slices.Concat(hosts, requested)
	}

	signed, err := ca.Sign(csr, id, hosts, i.Now(), life)
	if err != nil {
		return fsm.Certificate{}, fsm.Errorf(fsm.Invalid, "no certificate can be made of this: %v", err)
	}

	return CertificateRow(signed, id.ID, id.Roles)
}

// Hosts returns the names and addresses for the certificate of a node with these roles. Only
// managers need them, because people and their browsers connect to them.
func Hosts(roles []string, at fsm.Addresses) []string {
	if !slices.Contains(roles, fsm.RoleManager) {
		return nil
	}

	hosts := []string{"localhost", "127.0.0.1", "::1"}
	for _, address := range []string{at.API, at.Member} {
		if host, _, err := net.SplitHostPort(address); err == nil {
			hosts = append(hosts, host)
		}
	}

	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// KeyDigest returns the SHA-256 of the public key in a CSR, which is PEM.
func KeyDigest(csr []byte) ([]byte, error) {
	block, _ := pem.Decode(csr)
	if block == nil {
		return nil, errors.New("is not PEM")
	}

	request, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, errors.New("is no request for a certificate")
	}

	return pki.KeyDigest(request.RawSubjectPublicKeyInfo), nil
}

// CertificateRow returns the row of the state for the certificate of a node, which is PEM.
func CertificateRow(signed []byte, node string, roles []string) (fsm.Certificate, error) {
	block, _ := pem.Decode(signed)
	if block == nil {
		return fsm.Certificate{}, errors.New("the signed certificate is not PEM")
	}

	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return fsm.Certificate{}, err
	}

	return fsm.Certificate{
		ID:        cert.SerialNumber.Text(16),
		Node:      node,
		Roles:     roles,
		NotBefore: table.At(cert.NotBefore),
		NotAfter:  table.At(cert.NotAfter),
		Key:       pki.KeyDigest(cert.RawSubjectPublicKeyInfo),
		PEM:       signed,
	}, nil
}
