package health

import (
	"fmt"
	"slices"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/backend"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// checkTime reports that the cluster's time is in the future, or has made a step that nobody has
// confirmed.
func (a *collector) checkTime(cluster model.Object, s backend.Status) {
	p := problem{
		severity: warning,
		kind:     alerttype.ClockUnconfirmed,
		impact:   ImpactOther,
		object:   cluster,
		harm:     "No backups expire, no holds end and nothing is pruned until the time is confirmed; backups go on",
		nextStep: "Check the date on the managers. Set their clocks if it is wrong. If it is right, confirm it",
		command:  "bcm operator clock confirm",
	}

	isWrong := func(name string) bool {
		return slices.ContainsFunc(s.Members, func(m backend.Member) bool { return m.Name == name && m.Clock != "" })
	}
	if isWrong(s.LeaderName) {
		p.nextStep = "Other nodes disagree with the clock of " + s.LeaderName + ". Set the clocks that are wrong"
		p.command = "bcm operator clock show"
	}

	now := table.At(a.Now)
	switch clock := a.View.Clock(); {
	case a.View.IsAheadOf(now) && !isWrong(a.Manager):
		p.severity, p.impact = critical, ImpactAtRisk
		p.kind = alerttype.ClockAhead
		p.harm = "Schedules may skip backups, and no backups expire, for the next " +
			fsm.RoughDuration(a.View.At.Sub(now))
		p.cause = "The cluster's time is ahead of the clock of " + a.Manager +
			", because a manager led with a wrong clock"
		p.nextStep = "Correct the clocks of all managers. Then take the cluster's time back"
		a.add(p)
	case clock.Unconfirmed():
		p.since = clock.StepAt
		p.cause = fmt.Sprintf("The cluster's time has jumped by %s since %s, because a clock was set forward "+
			"or the managers were off, and no other machine has confirmed it yet",
			fsm.RoughDuration(clock.Skipped), a.formatTime(clock.Before))
		a.add(p)
	}
}

// checkClocks reports the nodes whose clocks disagree with the others.
func (a *collector) checkClocks() {
	for id, offset := range a.Cluster.WrongClocks() {
		n, ok := a.View.Nodes.Get(id)
		if ok && n.Mode != fsm.Maintenance && a.Access.May(fsm.NodesRead) {
			a.reportClock(n, offset)
		}
	}
}

func (a *collector) reportClock(n *fsm.Node, offset time.Duration) {
	p := problem{
		severity: warning,
		kind:     alerttype.NodeClock,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name),
		harm:     n.Name + " may lose its connections, because certificates depend on the time",
		cause:    "Compared with the other nodes, " + fsm.ClockFault(offset),
		nextStep: "Set the clock on " + n.Name + ", and keep it right with NTP",
		command:  "timedatectl set-ntp true",
	}

	switch {
	case !n.Up():
		p.harm = n.Name + " can't connect, because certificates depend on the time"
	case n.Has(fsm.RoleManager):
		p.severity = critical
		p.harm = n.Name + " counts as failed, and only leads if no other manager can"
	}

	a.add(p)
}

// reportOtherCluster reports a manager at whose address another cluster answers.
func (a *collector) reportOtherCluster(m backend.Member) {
	a.add(problem{
		severity: critical,
		kind:     alerttype.OtherCluster,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Nodes.Name(), m.ID, m.Name),
		harm:     m.Name + " counts as failed, and people who log in at its address see another cluster",
		cause: "A manager of another cluster answers at " + m.Address +
			", probably because it started with an empty directory and bootstrap_expect",
		nextStep: "Stop it, and remove bootstrap_expect from its configuration. If its disk is only not mounted, " +
			"mount it. Otherwise rename its data directory, remove the node, and let it join with a new token",
		command: "bcm node remove " + advice.Quote(m.Name),
	})
}
