package cluster

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"time"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

// AdmitJoin is [transport.Port.AdmitJoin].
func (n *Node) AdmitJoin(hello *tls.ClientHelloInfo) error { return n.port.AdmitJoin(hello) }

func (n *Node) isCrowded() bool {
	_, until := n.port.TurnedAway()
	return time.Since(until) < time.Minute
}

// logCrowd says so while nodes wait for their turn. The log drops repeated warnings.
func (n *Node) logCrowd() {
	if _, until := n.port.TurnedAway(); time.Until(until) > time.Second {
		n.log.Warn("more nodes call than this manager can admit; it tells them when to return")
	}
}

// checkAdmission returns an error if a peer may not use a protocol of the members' port. The certificate
// is verified already; Check compares it with the state.
//
// A member that lags or has just joined does not know all others yet, but must still listen to a
// new leader. So an unknown manager with a valid certificate is admitted, while a removed one is
// refused.
func checkAdmission(v *fsm.View, peer pki.Identity, cert *x509.Certificate, alpn string) error {
	switch alpn {
	case transport.ALPNTunnel:
		return checkTunnel(v, peer.ID, certificateID(cert))
	case transport.ALPNRenew:
		return nil // the HTTP handler decides, and can tell the node why it was refused
	}

	forAllNodes := alpn == transport.ALPNAgent || alpn == transport.ALPNClock
	if !forAllNodes && !isManager(peer) {
		return fsm.Errorf(fsm.Denied, "%s %s is not a manager and may not use %s", peer.Kind, peer.ID, alpn)
	}
	if alpn == transport.ALPNMembership {
		return nil // removed managers may ask, too
	}

	if wasRemoved(v, peer.ID) {
		return fsm.Errorf(fsm.Denied, "node %s was removed from the grid", peer.ID)
	}

	c, ok := v.Certificates.Get(certificateID(cert))
	if ok && c.RevokedAt != 0 {
		return fsm.Errorf(fsm.Denied, "certificate %s of node %s was revoked", certificateID(cert), peer.ID)
	}

	member, ok := v.Nodes.Get(peer.ID)
	if ok && !forAllNodes && !member.Has(fsm.RoleManager) {
		return fsm.Errorf(fsm.Denied, "node %s is no longer a manager", peer.ID)
	}

	return nil
}

// changedCertificates tells whose certificates may differ between two views. A removal revokes them. old may be nil.
func changedCertificates(old, v *fsm.View) func(node string) bool {
	all := func(string) bool { return true }
	if old == nil {
		return all
	}

	changes, ok := v.Certificates.Changes(old.Certificates)
	if !ok {
		return all
	}

	nodes := map[string]bool{}
	for before, after := range changes {
		nodes[cmp.Or(after, before).Node] = true
	}

	return func(node string) bool { return nodes[node] }
}

// checkTunnel refuses nodes that provide no access to any SEP sesam server.
func checkTunnel(v *fsm.View, id, certID string) error {
	if err := v.CheckNodeCertificate(id, certID); err != nil {
		return err
	}

	member, _ := v.Nodes.Get(id)
	if !member.CanActAs(fsm.RoleSesam) || !sesamsync.IsGateway(v, id) {
		return fsm.Errorf(fsm.Denied, "no SEP sesam server is reached through node %s", member.Ref())
	}

	return nil
}

// checkKnownManager refuses managers that are missing from the state. It is for calls that change
// the state: the leader serves them, and its state is up to date.
func checkKnownManager(v *fsm.View, peer pki.Identity, cert *x509.Certificate) error {
	if err := checkAdmission(v, peer, cert, transport.ALPNRPC); err != nil {
		return err
	}
	return v.CheckNodeCertificate(peer.ID, certificateID(cert))
}

// isMember reports whether a manager with that id and key is a member. A rebuilt manager has
// the id of the lost one, but another key.
func isMember(v *fsm.View, id string, key []byte) bool {
	m, ok := v.Nodes.Get(id)
	if !ok || !m.Has(fsm.RoleManager) {
		return false
	}

	cert, ok := v.Certificates.Get(m.Certificate)
	return !ok || len(cert.Key) == 0 || string(cert.Key) == string(key)
}

// wasRemoved reports whether a node has been removed. Its certificates remain in the state, as
// revoked.
func wasRemoved(v *fsm.View, id string) bool {
	if _, ok := v.Nodes.Get(id); ok {
		return false
	}

	for c := range v.Certificates.By("node", id) {
		if c.RevokedAt != 0 {
			return true
		}
	}

	return false
}

// certificateID returns the id that a certificate has in the state.
func certificateID(cert *x509.Certificate) string { return cert.SerialNumber.Text(16) }

// isManager reports whether an identity may be a member of the raft group.
func isManager(id pki.Identity) bool { return id.Kind == pki.Manager && id.HasRole(fsm.RoleManager) }
