package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// checkMoves reports the clients that a server has lost, that don't arrive there, or that it should have let go.
// Each kind is one alert for the server, because a drain has the same trouble with many clients.
func (a *collector) checkMoves(s *fsm.SesamServer) {
	node := model.ObjectOf(a.View.Nodes.Name(), s.ID, model.NodeName(a.View, s.ID))
	a.checkLostClients(node)
	a.checkArrivals(node)
	if a.View.ClientMoves.Count("server", s.ID) > 0 {
		a.checkFormerClients(node)
	}
}

func (a *collector) checkLostClients(node model.Object) {
	var names []string
	var since table.Time
	for k := range a.View.KeptClients.By("server", node.ID) {
		if k.Lost && a.Sees(k) {
			names, since = append(names, k.Name), table.Earliest(since, k.UpdatedAt)
		}
	}

	slices.Sort(names)
	if len(names) == 0 {
		return
	}

	a.add(problem{
		severity: critical,
		kind:     alerttype.DefinitionsLost,
		impact:   ImpactAtRisk,
		object:   node,
		since:    since,
		harm: fmt.Sprintf("%s has lost tasks of %s: %s",
			node.Name, fsm.Plural(len(names), "client"), joinNames(names)),
		cause:    "It may have been installed anew, or put back to an older image. bcm has kept the definitions",
		nextStep: "Retire the clients that were deleted on purpose. Move the others, or bring them back",
		command:  fmt.Sprintf("bcm server drain %s --to %[1]s", advice.Quote(node.Name)),
	})
}

// checkArrivals reports the moves to a server that have failed or wait.
func (a *collector) checkArrivals(node model.Object) {
	var stuck []*fsm.ClientMove
	for m := range a.View.ClientMoves.By("open", node.ID) {
		status, _ := sesamclient.StatusOf(a.View.Tables, m)
		if (status == sesamclient.Failed || status == sesamclient.Waiting) && a.Sees(m) {
			stuck = append(stuck, m)
		}
	}

	if len(stuck) == 0 {
		return
	}

	names := sortMoves(stuck)
	first := model.ShowClientMove(a.View, stuck[0])
	p := problem{
		severity: warning,
		kind:     alerttype.MoveUnfinished,
		impact:   ImpactAtRisk,
		object:   node,
		since:    stuck[0].UpdatedAt,
		harm:     fmt.Sprintf("The move of %s to %s is not finished", joinNames(names), node.Name),
		cause:    "For " + first.Client + ": " + strings.TrimPrefix(first.Detail, "client "+first.Client+": "),
		nextStep: "Fix the cause, and the move goes on by itself",
		causes:   a.outagesOf(node.ID),
	}
	if first.Advice != "" {
		p.nextStep, p.command = first.Advice, a.moveCommand(stuck)
	}
	if slices.ContainsFunc(stuck, func(m *fsm.ClientMove) bool { return m.Rescue && !m.HasArrived() }) {
		p.severity = critical
	}

	a.add(p)
}

func sortMoves(moves []*fsm.ClientMove) (clients []string) {
	slices.SortFunc(moves, func(a, b *fsm.ClientMove) int { return cmp.Compare(a.Client, b.Client) })
	for _, m := range moves {
		clients = append(clients, m.Client)
	}

	return slices.Compact(clients)
}

// moveCommand returns the command that continues the first of some moves, with the others of its drain.
func (a *collector) moveCommand(moves []*fsm.ClientMove) string {
	m := moves[0]
	to := advice.Quote(model.NodeName(a.View, m.To.Server))
	line := "bcm server move " + advice.Quote(model.NodeName(a.View, m.Owner())+"/"+m.Client) + " " + to
	from, _ := a.View.Nodes.Get(m.From)
	if len(moves) > 1 && (fsm.ValueOf(from).Mode == fsm.Draining || m.From == m.To.Server) {
		line = "bcm server drain " + advice.Quote(from.Name) + " --to " + to
	}

	return line
}

// checkFormerClients reports tasks that run for a client that has left. The client is retired there, so nothing else
// watches them.
func (a *collector) checkFormerClients(node model.Object) {
	var moves []*fsm.ClientMove
	var tasks []string
	stranger, isReached := "", sesamclient.IsReached(a.View.Tables, node.ID)

	for task := range model.ObjectsOf(a.View, node.ID, fsm.ServerTask) {
		switch m := a.View.MoveOf(node.ID, task.Parent); {
		case m == nil || m.To.Server == node.ID || !a.Sees(task):
			continue
		case m.Switched && m.TaskOn(node.ID, task.Name) == nil && sesamclient.IsScheduled(a.View.Tables, task):
			stranger = task.Name
			fallthrough
		case isReached && slices.Contains(sesamclient.StillRunning(a.View.Tables, m, node.ID), task.Name):
			moves, tasks = append(moves, m), append(tasks, task.Name)
		}
	}

	if len(moves) == 0 {
		return
	}

	p := problem{
		severity: warning,
		kind:     alerttype.ClientOnTwoServers,
		impact:   ImpactAtRisk,
		object:   node,
		harm:     "Two servers back up " + joinNames(sortMoves(moves)) + ", which can split the logs of a database",
		cause:    fmt.Sprintf("%s still runs %s after the move", node.Name, joinNames(table.SortedSet(tasks))),
		nextStep: "Disable these tasks on that server, or let bcm try it again",
	}

	p.command = a.moveCommand(moves)
	if stranger != "" {
		p.harm = fmt.Sprintf("Task %s has stayed on %s, where its moved client is not watched", stranger, node.Name)
		p.cause = "The move does not include it"
		p.nextStep = "If it is needed, add or enable it on the new server. Then disable the old one"
		p.command = "bcm task disable " + advice.Quote(node.Name+"/"+stranger)
	}

	a.add(p)
}

// adviseRescue makes the move of an unreachable server's clients the next step, if another server can take them.
func (a *collector) adviseRescue(p *problem, dead *fsm.Node) {
	s, _ := a.View.Servers.Get(dead.ID)
	targets := sesamclient.TargetsFor(a.View.Tables, dead.ID)
	if len(targets) == 0 || len(a.View.ClientsLeftOn(dead.ID)) == 0 || s.RefusesLogin() {
		return
	}

	drain := "bcm server drain " + advice.Quote(dead.Name) + " --to " + advice.Quote(a.View.NodeName(targets[0]))
	port, _ := a.View.CertificateTarget(dead.ID) // it fails only for other nodes

	shown := port.Observed().Fingerprint
	if shown != "" && s.Fingerprint != "" && shown != s.Fingerprint {
		p.nextStep = fmt.Sprintf("If it can't be repaired, %q moves its clients. %s", drain, p.nextStep)
	} else {
		p.nextStep, p.command = fmt.Sprintf("%s (%s). If it stays down, move its clients", p.nextStep, p.command), drain
	}
}
