package health

import (
	"cmp"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Thresholds for alerts about certificates.
const (
	// remaining lifetime of a member's certificate, which should have been renewed by then
	memberExpiryWarning = 4 * time.Hour
	// httpsExpiryWarning is longer, because an external authority may have to issue a server's
	// certificate.
	httpsExpiryWarning = 14 * 24 * time.Hour

	// lifetimeDivisor limits the warning time of a short-lived HTTPS certificate to the last
	// quarter of its lifetime. Renewals are due earlier, when a third is left.
	lifetimeDivisor = 4
)

// checkCertificates reports the certificates of a node that runs. Others get new ones when they return.
func (a *collector) checkCertificates(n *fsm.Node, node model.Object) {
	if n.Status == fsm.Offline || n.Status == fsm.Left {
		return
	}

	if a.View.Servers.Has(n.ID) {
		a.checkHTTPSExpiry(node, n.NotAfter)
	} else if n.Status != fsm.Joining {
		a.checkMemberCertificate(n, node)
	}

	a.checkHTTPSCertificate(n, node)
}

// checkMemberCertificate reports a member's certificate that has expired or was not renewed.
func (a *collector) checkMemberCertificate(n *fsm.Node, node model.Object) {
	p := problem{
		object:   node,
		impact:   ImpactAtRisk,
		nextStep: "Its log says why. Restart it to renew the certificate",
		command:  "systemctl restart " + systemdUnit(n),
	}

	a.checkExpiry(p, n.NotAfter, memberExpiryWarning, n.Name+" loses its connection to the grid", "Its certificate")
}

// checkHTTPSExpiry reports an HTTPS certificate that has expired or was not renewed.
func (a *collector) checkHTTPSExpiry(node model.Object, expiry table.Time) {
	installed := a.installedCertificate(node.ID)

	warnBefore := httpsExpiryWarning
	if installed != nil {
		warnBefore = min(warnBefore, installed.NotAfter.Sub(installed.NotBefore)/lifetimeDivisor)
	}

	p := problem{object: node, impact: ImpactOther}
	a.adviseReplacement(&p, installed)
	a.checkExpiry(p, expiry, warnBefore, "Browsers and programs refuse to connect to "+node.Name,
		"Its HTTPS certificate")
}

// installedCertificate returns the HTTPS certificate that the cluster has installed on a node, or
// nil.
func (a *collector) installedCertificate(node string) *fsm.Certificate {
	target, err := a.View.CertificateTarget(node)
	if err != nil {
		return nil
	}

	installed, _ := a.View.Certificates.Get(target.KeyPair().Certificate)

	return installed
}

// adviseReplacement sets the next step of a problem: getting a certificate from the same source as
// c, which may be nil. Clients would not trust one from another source.
func (a *collector) adviseReplacement(p *problem, c *fsm.Certificate) {
	name := shellQuote(p.object.Name)

	switch {
	case c != nil && c.Directory != "" && a.ACME:
		p.nextStep = "Check https.acme in the configuration of the managers, and the alert acme_failing"
	case c != nil && (c.Imported || c.Directory != ""):
		p.nextStep = "Get a new certificate from its authority, and import it"
		p.command = "bcm cert import " + name + " --cert FILE --key FILE"
	case c != nil:
		p.nextStep = "Replace the certificate"
		p.command = "bcm cert rotate " + shellQuote(c.ID) // the new certificate keeps the host names
		p.action = postAction("Replace certificate", fsm.CertificatesWrite, "/v1/certificates/"+c.ID+"/rotate", nil)
	default:
		p.nextStep = "Issue a new certificate"
		p.command = "bcm cert issue " + name
	}
}

// checkExpiry reports that a certificate has expired, or will soon. harm says what happens
// when it expires.
func (a *collector) checkExpiry(p problem, expiry table.Time, warnBefore time.Duration, harm, subject string) {
	left := expiry.Time().Sub(a.Now)
	switch {
	case expiry == 0 || left >= warnBefore:
		return
	case left <= 0:
		p.severity = critical
		p.kind = "certificate_ended"
		p.since = expiry
		p.harm, p.cause = harm, subject+" expired at "+a.formatTime(expiry)
	default:
		p.severity, p.kind = warning, "certificate_ends"
		p.harm = harm + " at " + a.formatTime(expiry)
		p.cause = subject + " expires then, and was not renewed"
	}

	a.add(p)
}

// checkHTTPSCertificate reports a server or manager that could not install its next HTTPS
// certificate, and a manager's HTTPS certificate that expires soon. [collector.checkCertificates] checks
// the certificates of servers.
func (a *collector) checkHTTPSCertificate(n *fsm.Node, node model.Object) {
	target, err := a.View.CertificateTarget(n.ID)
	if err != nil {
		return // the node gets no HTTPS certificates
	}

	installed := a.installedCertificate(n.ID)

	if failure := target.KeyPair().Error; failure != "" {
		p := problem{
			severity: warning,
			kind:     "certificate_not_installed",
			impact:   ImpactOther,
			object:   node,
			harm:     n.Name + " still uses its old HTTPS certificate",
			cause:    "The new one could not be installed: " + failure,
		}

		a.adviseReplacement(&p, cmp.Or(a.failedImport(n.ID), installed))
		p.nextStep = "Fix the cause before the old certificate expires. " + p.nextStep
		a.add(p)
	}

	if installed != nil && target.Server == nil {
		a.checkHTTPSExpiry(node, installed.NotAfter)
	}
}

// failedImport returns the imported certificate that could not be installed on a node, or nil.
func (a *collector) failedImport(node string) *fsm.Certificate {
	for c := range a.View.Certificates.By("node", node) {
		if c.Imported && c.Error != "" {
			return c
		}
	}

	return nil
}
