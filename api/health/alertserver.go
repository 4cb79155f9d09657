package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/api/proxy"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// checkServerSync reports managed SEP sesam servers that are out of sync with the cluster.
func (a *collector) checkServerSync() {
	v := a.View
	for s := range v.Servers.By("mode", string(fsm.Managed)) {
		n, ok := v.Nodes.Get(s.ID)
		if !ok || n.Mode == fsm.Maintenance || !s.Reachable() { // [collector.checkNode] reports an unreachable one
			continue
		}

		p := problem{impact: ImpactOther, object: model.ObjectOf(v.Nodes.Name(), n.ID, n.Name)}
		a.checkServerPasswords(n, p)
		switch {
		case sesamsync.HasLostUsers(v.Tables, s):
			p.severity = critical
			p.kind = "sync_failing"
			p.harm = "Users and rights on " + n.Name + " are unknown: people may still have access that was taken away"
			p.cause = "Its users can no longer be read: " + s.MissingCapabilities[fsm.CanUsers]
			p.nextStep = "Give the account " + s.Account + " all rights on the server"
			a.add(p)
		case s.Sync.Failures > 0:
			p.severity = critical
			p.kind = "sync_failing"
			p.harm = "Users and rights on " + n.Name + " are outdated: people may still have access that was taken away"
			p.cause = "The server can't be synchronised with the cluster: " + s.Sync.Error
			p.nextStep = "Fix the cause, then synchronise it"
			p.command = "bcm sync run " + shellQuote(n.Name)
			p.action = postAction("Synchronise", fsm.UsersWrite, "/v1/sync", map[string]any{"nodes": []string{n.ID}})
			a.add(p)
		case len(s.Sync.Drift) > 0:
			p.severity = warning
			p.kind = "sync_drift"
			p.since = s.Sync.At
			p.harm = fmt.Sprintf("%s differs from the cluster in %s", n.Name, fsm.Plural(len(s.Sync.Drift), "object"))
			p.cause = "The server was changed directly"
			p.nextStep = "Decide which side is right"
			p.command = "bcm sync conflicts"
			a.add(p)
		}
	}
}

// checkServerPasswords reports the users who have to set their password again, because a server lacks it.
func (a *collector) checkServerPasswords(n *fsm.Node, p problem) {
	_, users := sesamsync.UsersLackingPassword(a.View.Tables, n.ID)
	if len(users) == 0 {
		return
	}

	p.severity = warning
	p.kind = "sync_passwords"
	p.harm = fmt.Sprintf("%s lacks the current password of %s; an older one may still work there",
		n.Name, fsm.Plural(len(users), "user"))
	p.cause = "The cluster can send a password only when it is set"
	p.nextStep = "Let them set their password again with \"bcm user passwd\", or set it for them"
	p.command = "bcm user update USER --password"

	if a.Access.May(fsm.UsersRead) {
		p.cause += ". It is missing for " + joinNames(users)
		p.command = "bcm user update " + shellQuote(users[0]) + " --password"
	}

	a.add(p)
}

// checkConflicts reports objects that servers have with different properties, so that a person must
// decide. [collector.checkServerSync] reports the drift of managed servers.
func (a *collector) checkConflicts() {
	v := a.View
	type object struct {
		kind fsm.RemoteKind
		name string
	}

	drifted := make(map[object]bool)
	for s := range v.Servers.By("mode", string(fsm.Managed)) {
		for _, step := range s.Sync.Drift {
			drifted[object{step.Kind, step.Name}] = true
		}
	}

	for _, c := range sesamsync.SyncConflicts(v.Tables) {
		row := &fsm.RemoteObject{Kind: c.Kind, Observed: fsm.Observed{Name: c.Name}}
		if drifted[object{c.Kind, c.Name}] || !a.Sees(row) {
			continue
		}

		var sides []string
		for _, s := range c.Sides {
			side := "the cluster"
			if s.Origin != fsm.OriginCluster {
				side = model.NodeName(v, s.Origin)
			}
			sides = append(sides, side)
		}

		take := c.Sides[0].Origin // the cluster comes first, if it has the object
		if take != fsm.OriginCluster {
			take = shellQuote(sides[0])
		}

		kind := strings.ReplaceAll(string(c.Kind), "-", " ")
		a.add(problem{
			severity: warning,
			kind:     "sync_conflict",
			impact:   ImpactOther,
			object:   model.ObjectOf(string(c.Kind)+"s", c.Name, c.Name),
			harm:     fmt.Sprintf("%s %s differs between %s", capitalise(kind), c.Name, joinNames(sides)),
			cause:    describeDifferences(c.Fields),
			nextStep: "Decide which one is right",
			command:  fmt.Sprintf("bcm sync resolve %s %s --take %s", c.Kind, shellQuote(c.Name), take),
		})
	}
}

// describeDifferences says in which properties an object differs.
func describeDifferences(fields []string) string {
	if slices.Contains(fields, "exists") {
		return "It exists only on one side"
	}
	return "Different: " + strings.Join(fields, ", ")
}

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
				kind:     "entrance_closed",
				impact:   ImpactAtRisk,
				object:   node,
				harm:     fmt.Sprintf("Clients of %s can't connect to it through %s", node.Name, manager),
				cause:    what + " is not open there: " + w.Closed[manager],
				nextStep: "Fix the cause, or change the entrance",
				command:  "bcm node entrances " + shellQuote(node.Name),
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
		kind:     "entrance_closed",
		impact:   ImpactAtRisk,
		object:   server,
		harm:     "Clients of " + server.Name + " can't connect to it through the cluster",
		cause:    "Node " + draining + " is draining, and no other takes its transfers",
		nextStep: "End the drain after its restart",
		command:  "bcm node mode " + shellQuote(draining) + " active",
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
		kind:     "passthrough_closed",
		impact:   ImpactAtRisk,
		object:   node,
		harm:     fmt.Sprintf("Clients of %s can't use its API through %s", node.Name, joinNames(managers)),
		cause:    "Pass-through is closed, because " + checks[managers[max(served, 0)]].Fault(),
		nextStep: "Look for the cause in the server's log, or turn pass-through off",
		command:  "bcm node entrances " + shellQuote(node.Name) + " --passthrough=false",
	}

	if served < 0 {
		p.causes = a.outagesOf(s.ID)
		a.add(p)

		return
	}

	p.severity = critical
	p.nextStep = "Set localFullAccess=false in the section [UI] of the server's sm.ini, and restart the server. " +
		"Or turn pass-through off"
	if a.View.Version() < fsm.LoginChecksSince {
		p.harm = "Anybody may have full access to " + node.Name + " through the managers that are not upgraded yet"
	}

	a.add(p)
}
