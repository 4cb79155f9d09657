package fsm

import (
	"bytes"
	"iter"
)

// rejoinHint says how a rejected node can join again.
const rejoinHint = "start it with --join and a new token: bcm token create, or bcm client enroll for a client"

// CheckNodeCertificate returns why the holder of a certificate may not act as a node, nil when it
// may.
func (v *View) CheckNodeCertificate(node, serial string) error {
	if _, ok := v.Nodes.Get(node); !ok {
		return Errorf(Denied, "node %s does not belong to the grid, or was removed from it; %s", node, rejoinHint)
	}

	c, ok := v.Certificates.Get(serial)
	if ok && c.RevokedAt != 0 {
		return Errorf(Denied, "certificate %s of node %s was revoked; %s", serial, node, rejoinHint)
	}

	return nil
}

// CheckLateRenewal returns why a node may not renew an expired certificate, nil when it may.
// The node must still belong to the grid, and neither that certificate nor its newest one may be
// revoked. key is the digest of the node's public key, which must be the one of its newest
// certificate.
func (v *View) CheckLateRenewal(node, serial string, key []byte) error {
	if err := v.CheckNodeCertificate(node, serial); err != nil {
		return err
	}

	n, _ := v.Nodes.Get(node)
	last, ok := v.Certificates.Get(n.Certificate)
	switch {
	case !ok || !bytes.Equal(last.Key, key):
		return Errorf(Denied, "node %s has another key by now; %s", n.Ref(), rejoinHint)
	case last.RevokedAt != 0:
		return Errorf(Denied, "certificate %s of node %s was revoked; %s", last.ID, n.Ref(), rejoinHint)
	}

	return nil
}

// ACME returns the state of the certificate from an external authority, the zero value when
// there is none.
func (t *Tables) ACME() ACME {
	var a ACME
	t.readSetting(ACMESetting, &a)
	return a
}

// CertificateTarget finds the server or manager by the id of its node.
func (t *Tables) CertificateTarget(id string) (CertificateTarget, error) {
	n, ok := t.Nodes.Get(id)
	if !ok {
		return CertificateTarget{}, MissingObject("node", id)
	}

	s, ok := t.Servers.Get(id)
	if !ok && !n.Has(RoleManager) {
		return CertificateTarget{}, Errorf(Conflict,
			"node %s is neither a SEP sesam server that was added to the grid nor a manager; "+
				"it creates its own key and renews its certificate automatically",
			n.Ref())
	}

	return CertificateTarget{Node: n, Server: s}, nil
}

// CertificateTargets yields the nodes whose certificates are renewed as one group, a wave. A role
// names the wave: the servers for [RoleSesam], the managers for [RoleManager].
func (t *Tables) CertificateTargets(wave string) iter.Seq[CertificateTarget] {
	return func(yield func(CertificateTarget) bool) {
		if wave == RoleManager {
			for n := range t.Nodes.By("role", RoleManager) {
				if !yield(CertificateTarget{Node: n}) {
					return
				}
			}

			return
		}

		for s := range t.Servers.All() {
			n, ok := t.Nodes.Get(s.ID)
			if ok && !yield(CertificateTarget{Node: n, Server: s}) {
				return
			}
		}
	}
}

// RenewalLimit returns how many certificates of a wave may be renewed at the same time. For wave,
// see [Tables.CertificateTargets].
func (t *Tables) RenewalLimit(wave string) int {
	n := t.Servers.Len()
	if wave == RoleManager {
		n = t.Nodes.Count("role", RoleManager)
	}
	return max(1, n*t.RenewalRule().Percent/100)
}

// CountInstallations returns how many certificates of a wave are being installed. Those that still
// wait for their node do not count.
func (t *Tables) CountInstallations(wave string) (n int) {
	for _, j := range t.Jobs.Walk("certify", false, nil) {
		h, err := t.CertificateTarget(j.Server)
		if j.Status.Live() && err == nil && h.InstallerRole() == wave {
			n++
		}
	}

	return n
}
