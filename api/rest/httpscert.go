package rest

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/api/agentapi"
	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// CertificateIssuer makes HTTPS certificates, signed by the cluster's CA.
type CertificateIssuer struct{ agentapi.Issuer }

// CertificateHost returns the name or address at which clients reach a SEP sesam server or a manager.
func CertificateHost(target fsm.CertificateTarget) string {
	if target.Server != nil {
		return target.Server.CertificateName()
	}
	return fsm.HostOf(target.Node.Addresses.API)
}

// Renew completes the command that renews the certificate of a SEP sesam server or a
// manager. The new certificate is issued by the cluster's CA, or copied from a shared
// one. If that fails, Renew returns a command that postpones the renewal.
func (i CertificateIssuer) Renew(v *fsm.View, cmd *command.InstallKeyPair) fsm.Command {
	if err := i.complete(v, cmd); err != nil {
		return &command.PostponeKeyPair{
			Node:      cmd.Certificate.Node,
			Port:      cmd.Certificate.Port,
			RenewedID: cmd.RenewedID,
			Error:     "none could be made: " + err.Error(),
		}
	}

	return cmd
}

func (i CertificateIssuer) complete(v *fsm.View, cmd *command.InstallKeyPair) error {
	if cmd.Certificate.Directory != "" {
		return i.copyACMECertificate(v, &cmd.Certificate)
	}
	if shared, ok := v.Certificates.Get(cmd.Certificate.CopyOf); ok {
		return i.copyCertificate(&cmd.Certificate, shared, "pair/")
	}

	old, ok := v.Certificates.Find(cmd.RenewedID)
	if !ok {
		return fsm.MissingObject("certificate", cmd.RenewedID)
	}

	return i.Next(v, &cmd.Certificate, old)
}

// copyACMECertificate copies the certificate of the external authority for a manager.
func (i CertificateIssuer) copyACMECertificate(v *fsm.View, row *fsm.Certificate) error {
	shared := v.ACME().Certificate
	if shared == nil {
		return fsm.Errorf(fsm.Conflict, "no external authority has issued a certificate yet")
	}

	return i.copyCertificate(row, shared, "acme/")
}

// copyCertificate fills in a row from a certificate whose key is sealed under the prefix and its id.
func (i CertificateIssuer) copyCertificate(row, shared *fsm.Certificate, prefix string) error {
	key, err := pki.Open(i.Key, prefix+shared.ID, shared.Sealed)
	if err != nil {
		return err
	}

	own := *row
	*row = *shared
	row.Meta = own.Meta
	row.Node = own.Node
	row.CopyOf = own.CopyOf
	row.ForAll = false
	row.Sealed = pki.Seal(i.Key, "pair/"+own.ID, key)

	return nil
}

// Next issues a certificate for the names of an old one and for the current address of the
// node.
func (i CertificateIssuer) Next(v *fsm.View, row, old *fsm.Certificate) error {
	hosts, err := pki.CertHosts(old.PEM)
	if err != nil {
		return err
	}
	if target, err := v.CertificateTarget(row.Node); err == nil {
		target.Port = row.Port
		needed, _ := CertificateHosts(v, target)
		hosts = append(needed, hosts...)
	}

	return i.Issue(v, row, hosts)
}

// Issue generates a key and has the cluster's CA sign a certificate for it.
func (i CertificateIssuer) Issue(v *fsm.View, row *fsm.Certificate, hosts []string) error {
	ca, err := i.Authority(v)
	if err != nil {
		return err
	}

	p, err := ca.NewPair(hosts, i.Now(), pki.HTTPSLifetime)
	if errors.Is(err, pki.ErrIdentity) {
		return problem.Invalid("hosts", "%v", err)
	}
	if err != nil {
		return err
	}

	if row.Port == fsm.DataPort {
		row.CA = v.Setting(fsm.CACertificate)
	}

	i.seal(row, p)
	return nil
}

// Import checks and imports a certificate from a user. The certificate of a SEP sesam
// server must be valid for the server's address. A manager uses an imported certificate only
// for clients that request one of its host names, and its own certificate for all others.
// Therefore, the manager's address matters only if the imported certificate has no host name.
func (i CertificateIssuer) Import(row *fsm.Certificate, certificate, key string, target fsm.CertificateTarget) error {
	host := CertificateHost(target)
	if target.Server == nil && pki.HasDNSName([]byte(certificate)) {
		host = ""
	}

	return i.ImportFor(row, certificate, key, host)
}

// ImportFor imports a certificate that must be valid for a host, or for any if host is empty. The row ends
// with the first certificate of its chain that ends.
func (i CertificateIssuer) ImportFor(row *fsm.Certificate, certificate, key, host string) error {
	p, err := pki.ParsePair([]byte(certificate), []byte(key), host, i.Now())
	switch {
	case errors.Is(err, pki.ErrChain):
		return problem.Invalid("certificate", "%v", err)
	case errors.Is(err, pki.ErrPairKey):
		return problem.Invalid("key", "%v", err)
	case err != nil:
		return err
	}

	i.seal(row, p)
	_, first := firstToEnd(row)
	row.NotAfter = table.At(first.NotAfter)

	if len(row.CA) > 0 {
		if err := pki.VerifyServer(fsm.ParseCertificates(row.PEM), string(row.CA), "", i.Now()); err != nil {
			return problem.Invalid("ca", "must include the CA of the certificate; give it with --ca: %v", err)
		}
	}

	return nil
}

// firstToEnd returns the certificate itself, and the one of its chain that ends first.
func firstToEnd(c *fsm.Certificate) (leaf, first *x509.Certificate) {
	chain := fsm.ParseCertificates(slices.Concat(c.PEM, c.CA))
	if len(chain) == 0 {
		return nil, nil
	}

	return chain[0], pki.FirstToEnd(chain[0], chain[1:])
}

// seal fills in the row of a certificate. It encrypts the private key for this row only.
func (i CertificateIssuer) seal(row *fsm.Certificate, p pki.Pair) {
	row.Kind = fsm.HTTPSCertificate
	row.PEM = p.CertPEM
	row.Fingerprint = p.Fingerprint()
	row.Key = pki.KeyDigest(p.Leaf.RawSubjectPublicKeyInfo)
	row.NotBefore = table.At(p.Leaf.NotBefore)
	row.NotAfter = table.At(p.Leaf.NotAfter)
	row.Sealed = pki.Seal(i.Key, "pair/"+row.ID, p.KeyPEM())
}

// CertificateWarning returns why clients may refuse an imported certificate, or "" if no reason is known.
func CertificateWarning(v *fsm.View, c *fsm.Certificate) string {
	if !c.Imported {
		return ""
	}

	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}

	roots.AppendCertsFromPEM(v.Setting(fsm.CACertificate))
	roots.AppendCertsFromPEM(c.CA)
	if s, ok := v.Servers.Get(c.Node); ok {
		roots.AppendCertsFromPEM([]byte(s.TrustedCA.PEM))
	}

	warning := pki.ChainWarning(c.PEM, roots)
	if leaf, first := firstToEnd(c); first != leaf {
		warning = fmt.Sprintf("its issuer %s expires at %s, before the certificate itself; %s",
			first.Subject, first.NotAfter.UTC().Format(time.RFC3339), warning)
	}

	return strings.TrimSuffix(warning, "; ")
}
