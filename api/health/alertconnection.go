package health

import (
	"slices"
	"strings"

	"bcm/api/alerttype"
	"bcm/api/backend"
	"bcm/api/model"
	"bcm/fsm"
)

const connectionAdvice = "Check the routes and firewalls between them, in both directions"

// checkConnections reports managers that run, but don't reach each other. One with a failing disk has an alert of its
// own, and may be unable to store the certificate that it needs for a connection.
func (a *collector) checkConnections(cluster model.Object, members []backend.Member) {
	isSick := func(name string) bool {
		n, ok := a.View.Nodes.Find(name)
		return ok && n.Sick
	}

	var connections []string
	for _, m := range members {
		for _, other := range m.CutFrom {
			if m.Name < other && !isSick(m.Name) && !isSick(other) {
				connections = append(connections, m.Name+" and "+other)
			}
		}
	}

	if len(connections) == 0 {
		return
	}

	slices.Sort(connections)
	a.add(problem{
		severity: warning,
		kind:     alerttype.ConnectionBroken,
		impact:   ImpactAtRisk,
		object:   cluster,
		harm:     "A manager counts as failed while it doesn't reach the leader",
		cause:    "The link is broken between " + strings.Join(connections, ", and between "),
		nextStep: connectionAdvice,
	})
}

// explainByConnections replaces the advice for an offline manager that other managers still hear.
func (a *collector) explainByConnections(p *problem, n *fsm.Node) {
	if !n.Has(fsm.RoleManager) {
		return
	}

	for _, m := range a.Status().Members {
		if m.ID == n.ID && len(m.CutFrom) > 0 {
			p.cause = "It runs, but has no link to " + joinNames(m.CutFrom)
			p.nextStep, p.command = connectionAdvice, ""
		}
	}
}
