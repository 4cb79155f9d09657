package health

import (
	"cmp"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// checkServerPort reports a port of a SEP sesam server whose chain ends soon, or that lacks its wanted
// certificate.
func (a *collector) checkServerPort(target fsm.CertificateTarget, node model.Object) {
	seen := target.Observed()
	verdict := sesamsync.JudgePort(a.View.Tables, target, table.At(a.Now))
	if target.Node.Status == fsm.Offline && verdict.Status == sesamsync.PortUnknown {
		return
	}

	a.checkHTTPSExpiry(target, node)

	p := problem{
		severity: warning,
		kind:     alerttype.CertificateNotInstalled,
		impact:   ImpactOther,
		object:   node,
		harm:     capitalise(target.Description()) + " doesn't use the certificate that it should",
		cause:    capitalise(verdict.Explanation()),
	}

	isUnchecked := verdict.Status == sesamsync.PortUnknown && target.Port == fsm.DataPort && verdict.Wanted != nil

	switch {
	case verdict.Obstacle != "" && target.Node.Mode != fsm.Maintenance:
		a.adviseReplacement(&p, target.Port, verdict.Wanted)
		p.nextStep = `Fix the cause, or leave the certificate to the server with "bcm cert release". ` +
			"To install one at once"
		p.causes = a.outagesOf(target.Via())
		a.add(p)
	case isUnchecked && (seen.Error != "" || target.Server.DataPortNumber() == 0):
		p.harm = "The certificate of " + target.Description() + " can't be checked"
		p.nextStep = "Check that the port is open, or correct its number"
		p.command = "bcm server update " + advice.Quote(node.Name) + " --data-port PORT"
		a.add(p)
	default:
		a.checkInstallation(target, node)
	}
}

// serverRemedy says what to do about a SEP sesam server that is offline.
func (a *collector) serverRemedy(n *fsm.Node) (nextStep, command string) {
	const check = "Check that the server is running and connected to the network. "

	s, ok := a.View.Servers.Get(n.ID)
	if ok && s.RefusesLogin() {
		return "The server runs. Enter the present password of the account " + s.Account,
			"bcm server update " + advice.Quote(n.Name) + " --password"
	}

	target, err := a.View.CertificateTarget(n.ID)
	if err == nil && target.Server != nil && target.Observed().Fingerprint != "" {
		pair := target.KeyPair()
		if cmp.Or(pair.Certificate, pair.Shared) != "" && target.WhyUncertifiable() == "" {
			return check + "If it has lost its certificate, its agent installs that again. See how far it is",
				"bcm node show " + advice.Quote(n.Name)
		}
	}

	return check + "If it has made itself a new certificate, as it does at a restart, trust that one",
		"bcm server update " + advice.Quote(n.Name) + " --trust"
}
