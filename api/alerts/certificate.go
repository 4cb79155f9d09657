package alerts

import (
	"cmp"
	"time"

	"bcm/api/naming"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/grid"
)

// These thresholds match the alert rules for Prometheus.
const (
	endsSoon = 4 * time.Hour // remaining lifetime of a member's certificate, which should have been renewed by then
	// httpsEndsSoon is longer, because an external authority may have to issue a server's
	// certificate.
	httpsEndsSoon = 14 * 24 * time.Hour

	// lastPart limits the warning time of a short-lived HTTPS certificate to the last quarter of
	// its lifetime. Renewals are due earlier, when a third is left.
	lastPart = 4
)

// ofMemberCertificate reports a member's certificate that has expired or was not renewed.
func (a *collector) ofMemberCertificate(n *grid.Node, node naming.Object) {
	p := problem{
		object:  node,
		impact:  AtRisk,
		next:    "Its log says why. Restart it to renew the certificate",
		command: "systemctl restart " + unitOf(n),
	}

	a.ofCertificate(p, n.NotAfter, endsSoon, n.Name+" loses its connection to the grid", "Its certificate")
}

// ofHTTPSCertificate reports an HTTPS certificate that has expired or was not renewed.
func (a *collector) ofHTTPSCertificate(node naming.Object, ends fsm.Time) {
	installed := a.installedCertificate(node.ID)

	soon := httpsEndsSoon
	if installed != nil {
		soon = min(soon, installed.NotAfter.Sub(installed.NotBefore)/lastPart)
	}

	p := problem{object: node, impact: Other}
	a.adviseReplacement(&p, installed)
	a.ofCertificate(p, ends, soon, "Browsers and programs refuse to connect to "+node.Name, "Its HTTPS certificate")
}

// installedCertificate returns the HTTPS certificate that the cluster has installed on a node, or
// nil.
func (a *collector) installedCertificate(node string) *grid.Certificate {
	target, err := a.View.CertificateTarget(node)
	if err != nil {
		return nil
	}

	installed, _ := a.View.Certificates.Get(target.Pair().Certificate)

	return installed
}

// adviseReplacement sets the next step of a problem: getting a certificate from the same source as
// c, which may be nil. Clients would not trust one from another source.
func (a *collector) adviseReplacement(p *problem, c *grid.Certificate) {
	name := word(p.object.Name)

	switch {
	case c != nil && c.Directory != "" && a.ACME:
		p.next = "Check https.acme in the configuration of the managers, and the alert acme_failing"
	case c != nil && (c.Imported || c.Directory != ""):
		p.next = "Get a new certificate from its authority, and import it"
		p.command = "bcm cert import " + name + " --cert FILE --key FILE"
	case c != nil:
		p.next = "Replace the certificate"
		p.command = "bcm cert rotate " + word(c.ID) // keeps its host names
		p.action = post("Replace certificate", access.CertificatesWrite, "/v1/certificates/"+c.ID+"/rotate", nil)
	default:
		p.next = "Issue a new certificate"
		p.command = "bcm cert issue " + name
	}
}

// ofCertificate reports that a certificate has expired, or will soon. harm says what happens
// when it expires.
func (a *collector) ofCertificate(p problem, ends fsm.Time, soon time.Duration, harm, what string) {
	left := ends.Time().Sub(a.Now)
	switch {
	case ends == 0 || left >= soon:
		return
	case left <= 0:
		p.severity = critical
		p.kind = "certificate_ended"
		p.since = ends
		p.harm, p.cause = harm, what+" expired at "+a.at(ends)
	default:
		p.severity, p.kind = warning, "certificate_ends"
		p.harm = harm + " at " + a.at(ends)
		p.cause = what + " expires then, and was not renewed"
	}

	a.add(p)
}

// ofPair reports a server or manager that could not install its next HTTPS certificate, and a
// manager's HTTPS certificate that expires soon. [collector.ofNode] checks the certificates of
// servers.
func (a *collector) ofPair(n *grid.Node, node naming.Object) {
	target, err := a.View.CertificateTarget(n.ID)
	if err != nil {
		return // the node gets no HTTPS certificates
	}

	installed := a.installedCertificate(n.ID)

	if failure := target.Pair().Error; failure != "" {
		p := problem{
			severity: warning,
			kind:     "certificate_not_installed",
			impact:   Other,
			object:   node,
			harm:     n.Name + " still uses its old HTTPS certificate",
			cause:    "The new one could not be installed: " + failure,
		}

		a.adviseReplacement(&p, cmp.Or(a.failedImport(n.ID), installed))
		p.next = "Fix the cause before the old certificate expires. " + p.next
		a.add(p)
	}

	if installed != nil && target.Server == nil {
		a.ofHTTPSCertificate(node, installed.NotAfter)
	}
}

// failedImport returns the imported certificate that could not be installed on a node, or nil.
func (a *collector) failedImport(node string) *grid.Certificate {
	for c := range a.View.Certificates.By("node", node) {
		if c.Imported && c.Error != "" {
			return c
		}
	}

	return nil
}
