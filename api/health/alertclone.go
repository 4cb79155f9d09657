package health

import (
	"fmt"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// checkClonedNode reports processes that run with a copy of the node's directory.
func (a *collector) checkClonedNode(n *fsm.Node, node model.Object) {
	if n.HasMoved() {
		a.reportMoved(n, node)
		return
	}

	for _, c := range n.RefusedCopies(table.At(a.Now)) {
		a.add(problem{
			severity: critical,
			kind:     alerttype.NodeCopied,
			impact:   ImpactAtRisk,
			object:   node,
			since:    c.Since,
			harm:     n.Name + " runs twice, and the second process is refused",
			cause: fmt.Sprintf("One runs at %s. The other one runs at %s, with a copy of its directory",
				n.Instance.Location, c.Location),
			nextStep: "If the second one is the copy, stop it, empty its directory, " +
				"and let it join with its own token. " +
				"If it is the original, stop the first one; the second one then takes over within minutes",
		})
	}
}

func (a *collector) reportMoved(n *fsm.Node, node model.Object) {
	cause := fmt.Sprintf("It ran on %s, and now runs on %s", n.Machine, n.PresentMachine())
	if n.Machine.String() == n.PresentMachine().String() {
		cause = "It now runs on other hardware, at " + n.Instance.Location
	}

	a.add(problem{
		severity: critical,
		kind:     alerttype.NodeCopied,
		impact:   ImpactAtRisk,
		object:   node,
		since:    n.Instance.Since,
		harm:     n.Name + " runs on another machine, which may be a clone",
		cause:    cause,
		nextStep: "If it is a clone, stop its agent, empty its data directory, and start the original. " +
			`If it has replaced the original, run "` + acceptMachineCommand(n) + `"`,
	})
}

// reportDisputed reports that the last backup of a task may be from a clone. issue offers to run the task.
func (a *collector) reportDisputed(issue problem, t *fsm.Task, b *fsm.Backup) {
	issue.severity, issue.kind = critical, alerttype.BackupOdd
	issue.harm = "The last backup of task " + t.Name + " may have the files of another machine"
	issue.cause = capitalise(b.Anomaly)
	issue.causes = alertIDs(a.View.Nodes.Name(), b.Node, alerttype.NodeCopied)
	issue.nextStep = "Once the right machine runs, back it up"
	a.add(issue)
}

func acceptMachineCommand(n *fsm.Node) string {
	return fmt.Sprintf("bcm node accept %s %s", advice.Quote(n.Name), advice.Quote(n.PresentMachine().Host))
}

// checkMachine requires that neither the node with a task's local files nor its newest backup is disputed.
func (e *evaluator) checkMachine(t *JudgedTask) (ProtectionStatus, string) {
	var reader string
	home := t.Task.Home
	if home != nil && len(t.Task.Shares()) == 0 {
		reader = home.Node
	}

	c, ok := e.View.Clients.Get(t.Task.Client)
	if ok && c.Node != "" {
		reader = c.Node
	}

	n, ok := e.View.Nodes.Get(reader)
	switch {
	case ok && n.IsDisputed(e.now):
		return AtRisk, fmt.Sprintf("Node %s runs on %s, which may be a clone. If that is the right machine, run %s.",
			n.Name, n.PresentMachine(), acceptMachineCommand(n))
	case t.stored.Disputed:
		return AtRisk, fmt.Sprintf("The newest backup of %s doesn't count: %s.", t.Task.Name, t.stored.Anomaly)
	}

	return Protected, ""
}
