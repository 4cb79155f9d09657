package health

import (
	"fmt"
	"maps"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/api/proxy"
	"bcm/fsm"
)

// checkEntrances reports ports that are closed to the clients of a server.
func (a *collector) checkEntrances(s *fsm.SesamServer, node model.Object) {
	a.checkPassThrough(s, node)

	for _, w := range proxy.Routes(a.View, s, nil) {
		if draining := a.drainThatCloses(s, w); draining != "" {
			a.reportDrainedRoute(node, draining)
			return
		}

		for _, manager := range slices.Sorted(maps.Keys(w.Closed)) {
			if proxy.IsDraining(a.View, manager) {
				continue
			}

			what := "The name " + s.SNI
			if w.Listen != 0 {
				what = fmt.Sprint("Port ", w.Listen)
			}

			a.add(problem{
				severity: warning,
				kind:     alerttype.EntranceClosed,
				impact:   ImpactAtRisk,
				object:   node,
				harm:     fmt.Sprintf("Clients of %s can't connect to it through %s", node.Name, manager),
				cause:    what + " is not open there: " + w.Closed[manager],
				nextStep: "Fix the cause, or change the entrance",
				command:  "bcm server entrances " + advice.Quote(node.Name),
			})
		}
	}
}

// drainThatCloses returns the name of a draining node if no manager offers a way to a server, or else "".
func (a *collector) drainThatCloses(s *fsm.SesamServer, w proxy.Way) string {
	for _, node := range append([]string{a.View.NodeName(s.Via)}, slices.Sorted(maps.Keys(w.Closed))...) {
		if len(w.At) == 0 && proxy.IsDraining(a.View, node) {
			return node
		}
	}

	return ""
}

func (a *collector) reportDrainedRoute(server model.Object, draining string) {
	a.add(problem{
		severity: warning,
		kind:     alerttype.EntranceClosed,
		impact:   ImpactAtRisk,
		object:   server,
		harm:     "Clients of " + server.Name + " can't connect to it through the cluster",
		cause:    "Node " + draining + " is draining, and no other takes its transfers",
		nextStep: "End the drain after its restart",
		command:  "bcm node mode " + advice.Quote(draining) + " active",
	})
}

// checkPassThrough reports a server that doesn't demand a login from all managers.
func (a *collector) checkPassThrough(s *fsm.SesamServer, node model.Object) {
	checks, _ := a.Proxy.LoginChecks(a.View, s)
	maps.DeleteFunc(checks, func(_ string, c fsm.LoginCheck) bool { return c.Passed() })
	if len(checks) == 0 {
		return
	}

	managers := slices.Sorted(maps.Keys(checks))
	served := slices.IndexFunc(managers, func(m string) bool { return checks[m].Served() })
	p := problem{
		severity: warning,
		kind:     alerttype.PassthroughClosed,
		impact:   ImpactAtRisk,
		object:   node,
		harm:     fmt.Sprintf("Clients of %s can't use its API through %s", node.Name, joinNames(managers)),
		cause:    "Pass-through is closed, because " + checks[managers[max(served, 0)]].Fault(),
		nextStep: "Look for the cause in the server's log, or turn pass-through off",
		command:  "bcm server entrances " + advice.Quote(node.Name) + " --passthrough=false",
	}

	if served < 0 {
		p.causes = a.outagesOf(s.ID)
		a.add(p)

		return
	}

	p.severity = critical
	p.nextStep = "Set localFullAccess=false in the section [UI] of the server's sm.ini, and restart the server. " +
		"Or turn pass-through off"

	a.add(p)
}
