package health

import (
	"cmp"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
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
	target, err := a.View.CertificateTarget(n.ID)
	if target.Server != nil {
		for _, port := range target.Ports() {
			a.checkServerPort(port, node)
		}

		return
	}

	if n.Status == fsm.Offline || n.Status == fsm.Left {
		return
	}
	if n.Status != fsm.Joining {
		a.checkMemberCertificate(n, node)
	}

	if err == nil { // a manager
		a.checkInstallation(target, node)
		a.checkHTTPSExpiry(target, node)
	}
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

// checkHTTPSExpiry reports a port whose chain has expired or was not renewed.
func (a *collector) checkHTTPSExpiry(target fsm.CertificateTarget, node model.Object) {
	installed, _ := a.View.Certificates.Get(target.KeyPair().Certificate)
	inUse := cmp.Or(sesamsync.PresentedCertificate(a.View.Tables, target), installed)
	if inUse == nil {
		return
	}

	harm, subject := "Browsers and programs refuse to connect to "+node.Name, "Its HTTPS certificate"
	if target.Port == fsm.DataPort {
		harm, subject = "Clients may refuse to send backups to "+node.Name, "The certificate of its data port"
	}
	if issuer := target.Observed().EndsFirst; issuer != "" {
		subject += " depends on " + issuer + ", which"
	}

	warnBefore := httpsExpiryWarning
	if !inUse.Observed && target.Observed().EndsFirst == "" {
		warnBefore = min(warnBefore, inUse.NotAfter.Sub(inUse.NotBefore)/lifetimeDivisor)
	}

	p := problem{object: node, impact: ImpactOther}
	a.adviseReplacement(&p, target.Port, cmp.Or(installed, inUse))
	a.checkExpiry(p, sesamsync.PortExpiry(a.View.Tables, target), warnBefore, harm, subject)
}

// adviseReplacement sets the next step of a problem: getting a certificate from the same source as
// c, which may be nil. Clients would not trust one from another source.
func (a *collector) adviseReplacement(p *problem, port fsm.TLSPort, c *fsm.Certificate) {
	name := advice.Quote(p.object.Name)
	shared, ok := a.View.Certificates.Get(fsm.ValueOf(c).CopyOf)
	if ok && shared.ForAll {
		name = "'*'"
	}
	if port == fsm.DataPort {
		name += " --port data"
	}

	switch {
	case c != nil && c.Directory != "" && a.ACME:
		p.nextStep = "Check https.acme in the configuration of the managers, and the alert acme_failing"
	case c != nil && c.Observed:
		p.nextStep = "Renew it on the server, or let an agent on its host install a new one"
		p.command = "bcm cert import " + name + " --cert FILE --key FILE"
	case c != nil && (c.Imported || c.Directory != ""):
		p.nextStep = "Get a new certificate from its authority, and import it"
		p.command = "bcm cert import " + name + " --cert FILE --key FILE"
	case c != nil:
		p.nextStep = "Replace the certificate"
		p.command = "bcm cert rotate " + advice.Quote(c.ID) // the new certificate keeps the host names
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
		p.kind = alerttype.CertificateEnded
		p.since = expiry
		p.harm, p.cause = harm, subject+" expired at "+a.formatTime(expiry)
	default:
		p.severity, p.kind = warning, alerttype.CertificateEnds
		p.harm = harm + " at " + a.formatTime(expiry)
		p.cause = subject + " expires then, and was not renewed"
	}

	a.add(p)
}

// checkInstallation reports a server or manager that could not install its next certificate.
func (a *collector) checkInstallation(target fsm.CertificateTarget, node model.Object) {
	pair := target.KeyPair()
	if pair.Error == "" {
		return
	}

	p := problem{
		severity: warning,
		kind:     alerttype.CertificateNotInstalled,
		impact:   ImpactOther,
		object:   node,
		harm:     node.Name + " still uses its old HTTPS certificate",
		cause:    "The new one could not be installed: " + pair.Error,
	}
	if target.Port == fsm.DataPort {
		p.harm += " on its data port"
	}

	source, _ := a.View.Certificates.Get(pair.Certificate)
	for c := range a.View.Certificates.By("node", node.ID) {
		if c.Imported && c.Error != "" && c.Port == target.Port {
			source = c
		}
	}

	a.adviseReplacement(&p, target.Port, source)
	p.nextStep = "Fix the cause before the old certificate expires. " + p.nextStep
	a.add(p)
}
