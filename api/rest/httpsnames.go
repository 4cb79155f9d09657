package rest

import (
	"slices"

	"bcm/api/agentapi"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

// CertificateHosts returns the names that an issued certificate needs, beginning with [CertificateHost]. A server's
// clients may use any name of its present certificate. leftOut has those that the cluster's CA doesn't sign unasked:
// wildcards, and the names of managers that the server has chosen itself, with which it could pose as one.
func CertificateHosts(v *fsm.View, target fsm.CertificateTarget) (hosts, leftOut []string) {
	hosts = []string{CertificateHost(target)}
	if target.Server == nil {
		return hosts, nil
	}
	if target.Server.SNI != "" {
		hosts = append(hosts, target.Server.SNI)
	}

	present := fsm.ValueOf(sesamsync.PresentedCertificate(v.Tables, target))
	managers := hostsOfOtherManagers(v, hosts[0])
	for _, name := range NamesOf(&present) {
		if !pki.IsHost(name) || present.Observed && slices.Contains(managers, fsm.FoldName(name)) {
			leftOut = append(leftOut, name)
		} else {
			hosts = append(hosts, name)
		}
	}

	return hosts, leftOut
}

// NamesOf returns the hosts for which a certificate is valid. Old ones have only a common name.
func NamesOf(c *fsm.Certificate) []string {
	names, _ := pki.CertHosts(c.PEM) // a row without a certificate has none
	chain := fsm.ParseCertificates(c.PEM)
	if len(names) == 0 && len(chain) > 0 {
		if name := chain[0].Subject.CommonName; pki.IsHost(name) {
			return []string{name}
		}
	}

	return names
}

// hostsOfOtherManagers returns the names of the managers that don't run on a host.
func hostsOfOtherManagers(v *fsm.View, host string) (all []string) {
	for n := range v.Nodes.By("role", fsm.RoleManager) {
		names := agentapi.Hosts(n.Roles, n.Addresses)
		for c := range v.Certificates.By("node", n.ID) {
			names = append(names, NamesOf(c)...)
		}

		if !slices.Contains(names, host) {
			for _, name := range names {
				all = append(all, fsm.FoldName(name))
			}
		}
	}

	return all
}
