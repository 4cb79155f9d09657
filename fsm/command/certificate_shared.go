package command

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
)

// ShareKeyPair makes an imported certificate the wanted one of several servers. The leader then installs
// a copy on each.
type ShareKeyPair struct {
	Certificate fsm.Certificate `cbor:"certificate"`
	// ids; none means all servers for whose names it is valid, also later ones
	Servers []string `cbor:"servers,omitempty"`
}

// Apply changes nothing if one of the named servers can't get the certificate.
func (c *ShareKeyPair) Apply(tx *fsm.Tx) (string, error) {
	cert := c.Certificate
	err := cmp.Or(fsm.CheckNewID(tx.Certificates, "certificate", cert.ID), checkKeyPair(&cert), checkTLSPort(cert.Port))
	if err != nil {
		return "", err
	}
	if cert.NotAfter <= tx.At {
		return "", fsm.InvalidField("certificate", "it expired at %s", cert.NotAfter)
	}

	servers, err := c.recipients(tx)
	if err != nil {
		return "", err
	}

	cert.Node = ""
	cert.Kind = fsm.HTTPSCertificate
	cert.Imported = true
	cert.ForAll = len(c.Servers) == 0
	if cert.ForAll {
		endSharingWithAll(tx, cert.Port, func(old *fsm.Certificate) bool { return hasNamesOf(&cert, old) })
	}

	fsm.Put(tx, tx.Certificates, &cert)
	for _, old := range servers {
		s := *old
		pair := s.KeyPairOf(cert.Port)
		*pair = fsm.KeyPairState{Certificate: pair.Certificate, Shared: cert.ID}
		fsm.Put(tx, tx.Servers, &s)
	}

	dropUnusedShared(tx)
	tx.SetObject(fsm.CertificateSchema.Name, cert.ID, "")
	tx.Detail = fmt.Sprintf("for %s, until %s", fsm.Plural(len(servers), "server"), cert.NotAfter)

	return cert.ID, nil
}

func (c *ShareKeyPair) recipients(tx *fsm.Tx) (all []*fsm.SesamServer, err error) {
	misfits := func(s *fsm.SesamServer) bool { return !c.Certificate.Covers(s.CertificateName()) }
	if len(c.Servers) == 0 {
		return slices.DeleteFunc(slices.Collect(tx.Servers.All()), misfits), nil
	}

	for _, id := range c.Servers {
		n, s, err := findServer(tx, id)
		if err != nil {
			return nil, err
		}
		if misfits(s) {
			return nil, fsm.InvalidField("certificate", "it is not valid for server %s, which is reached as %s",
				n.Ref(), s.CertificateName())
		}

		target := fsm.CertificateTarget{Node: n, Server: s, Port: c.Certificate.Port}
		if err := checkCertifiable(tx, target); err != nil {
			return nil, err
		}

		all = append(all, s)
	}

	return all, nil
}

// hasNamesOf reports whether a certificate is valid for all names and addresses of another one.
func hasNamesOf(c, other *fsm.Certificate) bool {
	chain := fsm.ParseCertificates(other.PEM)
	if len(chain) == 0 {
		return true
	}

	names := chain[0].DNSNames
	for _, ip := range chain[0].IPAddresses {
		names = append(names, ip.String())
	}

	return !slices.ContainsFunc(names, func(name string) bool { return !c.Covers(name) })
}

// endSharingWithAll keeps the matching certificates from later servers, and returns their number.
func endSharingWithAll(tx *fsm.Tx, port fsm.TLSPort, matches func(*fsm.Certificate) bool) (n int) {
	for _, old := range slices.Collect(tx.Certificates.By("shared", port.Name())) {
		if old.ForAll && matches(old) {
			c := *old
			c.ForAll = false
			fsm.Put(tx, tx.Certificates, &c)
			n++
		}
	}

	return n
}

// dropUnusedShared drops the shared certificates that no server should have.
func dropUnusedShared(tx *fsm.Tx) {
	used := make(map[string]bool)
	for s := range tx.Servers.All() {
		used[s.KeyPair.Shared], used[s.DataKeyPair.Shared] = true, true
	}

	for _, port := range fsm.TLSPorts() {
		for _, c := range slices.Collect(tx.Certificates.By("shared", port.Name())) {
			if !c.ForAll && !used[c.ID] {
				fsm.Drop(tx, tx.Certificates, c.ID)
			}
		}
	}
}

// offerShared gives the ports of a server that have no certificate the newest one for all servers that fits.
func offerShared(tx *fsm.Tx, s *fsm.SesamServer) {
	for _, port := range fsm.TLSPorts() {
		var newest fsm.Certificate
		for c := range tx.Certificates.By("shared", port.Name()) {
			if c.ForAll && c.Index > newest.Index && c.NotAfter > tx.At && c.Covers(s.CertificateName()) {
				newest = *c
			}
		}

		pair := s.KeyPairOf(port)
		present, ok := tx.Certificates.Get(pair.Shared)
		stillFits := ok && present.Covers(s.CertificateName())
		if pair.Certificate == "" && !stillFits {
			pair.Shared = newest.ID
		}
	}
}

// checkKeyRecipient returns an error if the author may not decide which node gets the server's private keys.
func checkKeyRecipient(tx *fsm.Tx, s *fsm.SesamServer) error {
	by := tx.AuthorUser()
	hasKeys := cmp.Or(s.KeyPair.Shared, s.DataKeyPair.Shared, s.KeyPair.Certificate, s.DataKeyPair.Certificate) != ""
	if by == nil || s.Via == "" || !hasKeys || tx.ReplaysBefore(15) {
		return nil
	}

	return tx.Access(by).Need(fsm.CertificatesWrite, "the private key that node "+tx.NodeName(s.Via)+" would get")
}
