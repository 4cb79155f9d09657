package sesamstate

import "bcm/fsm/grid"

// CertificateTarget is a SEP sesam server or a manager whose HTTPS certificate comes from the
// cluster.
type CertificateTarget struct {
	Node   *grid.Node
	Server *SesamServer // nil for a manager
}

// InstallerRole returns the role for which [fsm.Tables.CertificateTargets] yields the target. Nodes
// with that role carry out its orders.
func (t CertificateTarget) InstallerRole() string {
	if t.Server == nil {
		return grid.RoleManager
	}
	return grid.RoleSesam
}

// KeyPair returns the state of the target's certificate.
func (t CertificateTarget) KeyPair() grid.KeyPairState {
	if t.Server == nil {
		return t.Node.KeyPair
	}
	return t.Server.KeyPair
}

// Via returns the node that installs the target's certificates, "" when there is none.
func (t CertificateTarget) Via() string {
	if t.Server == nil {
		return t.Node.ID
	}
	return t.Server.Via
}

// Description returns the kind and the name of the target, for messages.
func (t CertificateTarget) Description() string {
	if t.Server == nil {
		return "manager " + t.Node.Name
	}
	return "server " + t.Node.Name
}

// WhyUncertifiable returns why the target cannot get another certificate, "" when it can.
func (t CertificateTarget) WhyUncertifiable() string {
	if t.Server == nil {
		return ""
	}
	return t.Server.WhyUncertifiable()
}

// WhyUncertifiable returns why the server cannot get another HTTPS certificate, "" when it
// can.
func (s *SesamServer) WhyUncertifiable() string {
	if s.Via == "" {
		return "no agent on its host is known; run one there with the role " + grid.RoleSesam +
			", and set it as the node that connects to the server (via)"
	}
	return s.MissingCapabilities[CanCertificates]
}
