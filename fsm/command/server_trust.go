package command

import (
	"slices"

	"bcm/fsm"
)

// checkTrust validates how a server's certificates are trusted and watched. via is an id or a name.
func checkTrust(tx *fsm.Tx, s *fsm.SesamServer, via string) error {
	hasCA := s.TrustedCA.PEM != ""
	agent, hasAgent := tx.Nodes.Find(via)

	switch {
	case !fsm.IsFingerprint(s.Fingerprint) && (s.Fingerprint != "" || !hasCA):
		return fsm.InvalidField("fingerprint",
			"must be the SHA-256 of the server's certificate: 64 hexadecimal digits")
	case !hasCA && s.TrustedCA.Name != "":
		return fsm.InvalidField("trusted_name", "needs a trusted CA")
	case len(s.TrustedCA.PEM) > MaxChainBytes:
		return fsm.InvalidField("trusted_ca", "is too large; give only the CA that signs the server's certificates")
	case hasCA && hasAgent && agent.Predates(15):
		return fsm.InvalidField("via", "node %s is too old to trust a server by its CA; upgrade it first", agent.Ref())
	case s.DataPort < 0 || s.DataPort > 65535:
		return fsm.InvalidField("data_port", "must be between 1 and 65535, or 0 for the default")
	}

	return nil
}

// setTrust sets the trusted certificate and CA. A new CA replaces the trust in a certificate from elsewhere.
func (c *UpdateServer) setTrust(tx *fsm.Tx, s *fsm.SesamServer) error {
	if c.TrustedCA != nil && *c.TrustedCA != s.TrustedCA.PEM {
		s.TrustedCA.PEM = *c.TrustedCA
		if s.TrustedCA.PEM == "" {
			s.TrustedCA.Name = ""
		} else {
			installed, _ := tx.Certificates.Get(s.KeyPair.Certificate)
			s.Fingerprint = fsm.ValueOf(installed).Fingerprint
		}
	}

	fsm.SetIfGiven(&s.TrustedCA.Name, c.TrustedName)
	fsm.SetIfGiven(&s.Fingerprint, c.Fingerprint)
	fsm.SetIfGiven(&s.DataPort, c.DataPort)
	if c.TrustedCA != nil && s.TrustedCA.PEM == "" && s.Fingerprint == "" {
		return fsm.InvalidField("trusted_ca", "no certificate would be trusted without it; also trust a fingerprint")
	}

	return nil
}

// guardPasswords lets stored passwords follow a server to a new address only as long as it must prove there, with
// the same certificate, that it is the same server.
func (c *UpdateServer) guardPasswords(tx *fsm.Tx, old, s *fsm.SesamServer) error {
	moves := s.Address != old.Address
	if tx.ReplaysBefore(16) || !moves && !old.Moved {
		return nil
	}

	kept := slices.IndexFunc(s.Accounts, func(a fsm.GroupAccount) bool { return a.PasswordIndex != tx.Index })
	s.Moved = c.Password == nil || kept >= 0

	trustsAnyHost := s.TrustedCA.PEM != "" && s.TrustedCA.Name == ""
	mayReachOtherHost := moves && trustsAnyHost
	keepsTrust := s.Fingerprint == old.Fingerprint && s.TrustedCA == old.TrustedCA
	isSameServer := keepsTrust && !mayReachOtherHost

	switch {
	case isSameServer || !s.Moved:
		return nil
	case c.Password == nil:
		return fsm.SecretNeeded("password", s.Address)
	}

	return fsm.InvalidField("accounts", "the stored password of %s would go to %s; remove the accounts of groups "+
		"first, and add them again afterwards", s.Accounts[kept].Account, s.Address)
}

// followConnection updates the state of a server's certificates after a change of its connection.
func followConnection(tx *fsm.Tx, n *fsm.Node, old, s *fsm.SesamServer) error {
	if s.Fingerprint != old.Fingerprint {
		if err := trustCertificate(tx, n, s); err != nil {
			return err
		}
	}

	moved := s.Address != old.Address || s.Via != old.Via
	if moved || s.TrustedCA != old.TrustedCA {
		forgetPort(tx, s, fsm.RESTPort)
	}
	if moved || s.DataPort != old.DataPort {
		forgetPort(tx, s, fsm.DataPort)
	}

	if s.CertificateName() != old.CertificateName() {
		offerShared(tx, s)
	} else if s.Via == old.Via {
		return nil
	}

	return checkKeyRecipient(tx, s)
}

// trustCertificate records that a server shows another certificate. If it comes from elsewhere, the wanted
// one stays. It may also be one that the cluster installed without getting the report, because the order
// was cancelled after its node was lost. That one becomes the wanted certificate.
func trustCertificate(tx *fsm.Tx, n *fsm.Node, s *fsm.SesamServer) error {
	if err := checkNotInstalling(tx, n); err != nil {
		return err
	}
	if tx.ReplaysBefore(15) {
		s.KeyPair, n.NotAfter = fsm.KeyPairState{}, 0
	}

	s.KeyPair.RetryAt = 0
	for _, stored := range slices.Collect(tx.Certificates.By("node", s.ID)) {
		isOurs := stored.Kind == fsm.HTTPSCertificate && stored.Port == fsm.RESTPort && !stored.Observed
		if isOurs && stored.Fingerprint == s.Fingerprint {
			cert := *stored
			cert.InstalledAt, cert.Error = tx.At, ""
			fsm.Put(tx, tx.Certificates, &cert)
			s.KeyPair, n.NotAfter = fsm.KeyPairState{Certificate: cert.ID, Shared: s.KeyPair.Shared}, cert.NotAfter
			forgetPort(tx, s, fsm.RESTPort)
		}
	}

	dropUnwantedKeyPairs(tx, fsm.CertificateTarget{Node: n, Server: s})
	return nil
}

func checkNotInstalling(tx *fsm.Tx, n *fsm.Node) error {
	for j := range tx.Jobs.By("certify", n.ID) {
		return fsm.Errorf(fsm.Conflict,
			"server %s is getting another certificate; wait until that has ended, or cancel job %s if it cannot start",
			n.Ref(), j.ID)
	}

	return nil
}
