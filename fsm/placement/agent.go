package placement

import (
	"time"

	"bcm/internal/advice"

	"bcm/fsm"
)

// agentVerdict says why a node reads the data of a client with an agent of its own, or does not.
func agentVerdict(client *fsm.Client, n *fsm.Node) Verdict {
	v := Verdict{Node: n.ID, Role: fsm.RoleBackupManager}
	switch {
	case n.ID == client.Node && n.Mode == fsm.Draining:
		v.Role = fsm.RoleClient
		v.Reason = ReasonMode
		v.Detail = n.WhyUnready(fsm.RoleClient)
	case n.ID == client.Node:
		v.Role = fsm.RoleClient
		v.Duty = AsPreferred
		v.Reason = ReasonChosen
		v.Detail = "it is the client's own agent"
	case !n.Has(fsm.RoleBackupManager):
		v.Reason = ReasonRole
		v.Detail = n.WhyUnready(fsm.RoleBackupManager)
	default:
		v.Reason = ReasonAgent
		v.Detail = "only the client's own agent reads its data"
	}

	return v
}

// MaxStarting limits the backups that clients' agents have got, but not started yet. So thousands of backups
// begin only as fast as the managers record that.
const MaxStarting = 300

// StartTime is how long a backup counts towards that limit. Its agent may have been switched off.
const StartTime = 20 * time.Second

func crowdWait(v *fsm.View) Wait {
	if v.Backups.Count("status", string(fsm.Assigned)) < MaxStarting {
		return Wait{}
	}
	return inTurn(waitf("many other backups are starting"))
}

// agentWait returns why a client's own agent has not started a run yet. No other node can.
func agentWait(v *fsm.View, client *fsm.Client, r *fsm.Run) Wait {
	if client.Node == fsm.AwaitedAgent {
		return waitf("%s has no agent yet; enrol the machine: bcm client enroll %s", client.Name,
			advice.Quote(client.Name))
	}

	n, ok := v.Nodes.Get(client.Node)
	if !ok {
		return waitf("the agent of %s was removed; enrol the machine again: bcm client enroll %s",
			client.Name, advice.Quote(client.Name))
	}

	if w := unavailability(v, n.ID, ""); w.Text != "" {
		w.Text = "only the agent of " + client.Name + " can read its data: " + w.Text
		return w
	}

	if isBusy(v, n) {
		return Wait{Text: n.Name + " is busy with other work", Node: n.ID, InTurn: true}
	}

	return retryWait(r)
}
