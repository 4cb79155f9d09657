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
func (h CertificateTarget) InstallerRole() string {
	if h.Server == nil {
		return grid.RoleManager
	}
	return grid.RoleSesam
}

// Pair returns the state of its certificate.
func (h CertificateTarget) Pair() grid.PairState {
	if h.Server == nil {
		return h.Node.Pair
	}
	return h.Server.Pair
}

// Via returns the node that installs its certificates, "" when there is none.
func (h CertificateTarget) Via() string {
	if h.Server == nil {
		return h.Node.ID
	}
	return h.Server.Via
}

// Called returns its kind and its name, for people.
func (h CertificateTarget) Called() string {
	if h.Server == nil {
		return "manager " + h.Node.Name
	}
	return "server " + h.Node.Name
}

// Uncertifiable returns why it cannot get another certificate, "" when it can.
func (h CertificateTarget) Uncertifiable() string {
	if h.Server == nil {
		return ""
	}
	return h.Server.Uncertifiable()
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
