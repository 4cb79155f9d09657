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

// Pair returns the state of its certificate.
func (t CertificateTarget) Pair() grid.PairState {
	if t.Server == nil {
		return t.Node.Pair
	}
	return t.Server.Pair
}

// Via returns the node that installs its certificates, "" when there is none.
func (t CertificateTarget) Via() string {
	if t.Server == nil {
		return t.Node.ID
	}
	return t.Server.Via
}

// Description returns its kind and its name, for people.
func (t CertificateTarget) Description() string {
	if t.Server == nil {
		return "manager " + t.Node.Name
	}
	return "server " + t.Node.Name
}

// Uncertifiable returns why it cannot get another certificate, "" when it can.
func (t CertificateTarget) Uncertifiable() string {
	if t.Server == nil {
		return ""
	}
	return t.Server.Uncertifiable()
}

// Uncertifiable returns why the server cannot get another HTTPS certificate, "" when it
// can.
func (s *SesamServer) Uncertifiable() string {
	if s.Via == "" {
		return "no agent on its host is known; run one there with the role " + grid.RoleSesam +
			", and set it as the node that connects to the server (via)"
	}
	return s.Lacks[CanCertificates]
}
