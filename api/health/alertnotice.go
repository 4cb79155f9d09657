package health

import (
	"fmt"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
)

// checkNotices reports the notices of running managers only, since an offline manager can't withdraw its notices.
func (a *collector) checkNotices(cluster model.Object) {
	var called *fsm.Node
	for n := range a.View.Nodes.By("role", fsm.RoleManager) {
		if !n.Up() {
			continue
		}

		if notice, ok := n.Notices[fsm.NoticeSecondProcess]; ok {
			a.reportSecondProcess(n, notice)
		}
		if notice, ok := n.Notices[fsm.NoticeUnknownSecret]; ok {
			a.reportUnknownSecret(n, notice)
		}
		if notice, ok := n.Notices[fsm.NoticeShortTimeouts]; ok {
			a.reportShortTimeouts(n, notice)
		}
		if _, ok := n.Notices[fsm.NoticeEarlierCluster]; ok {
			called = n
		}
	}

	if called != nil {
		a.reportEarlierCluster(cluster, called)
	}
}

func (a *collector) reportSecondProcess(n *fsm.Node, notice fsm.Notice) {
	a.add(problem{
		severity: critical,
		kind:     alerttype.NodeCopied,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name),
		since:    notice.Since,
		harm:     n.Name + " runs twice, and the second process is refused",
		cause:    "The second one runs at " + notice.Detail,
		nextStep: "If the second one is the copy, stop it and empty its directory. " +
			"If it is the original, stop the first one and restart the second",
	})
}

func (a *collector) reportUnknownSecret(n *fsm.Node, notice fsm.Notice) {
	a.add(problem{
		severity: warning,
		kind:     alerttype.SecretUnknown,
		impact:   ImpactOther,
		object:   model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name),
		since:    notice.Since,
		harm:     n.Name + " could not join again if it lost its disk",
		cause:    "This cluster doesn't know the secret in its configuration",
		nextStep: `Check the agents too, with "bcm agent --check". ` +
			"Put a secret of this cluster into the manager's join_file, and restart it",
		command: "bcm token create --lasting --roles cluster-manager",
	})
}

func (a *collector) reportShortTimeouts(n *fsm.Node, short fsm.Notice) {
	a.add(problem{
		severity: notice,
		kind:     alerttype.ShortTimeouts,
		impact:   ImpactOther,
		object:   model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name),
		since:    short.Since,
		harm:     "The managers may replace a leader that is only busy",
		cause:    fmt.Sprintf("A timeout of %s on %s is too short for so many nodes", short.Detail, n.Name),
		nextStep: "Set raft.heartbeat, raft.election and raft.leader_lease to 5s in its configuration, " +
			"and restart it",
		command: "systemctl restart bcm-manager",
	})
}

func (a *collector) reportEarlierCluster(cluster model.Object, called *fsm.Node) {
	notice := called.Notices[fsm.NoticeEarlierCluster]
	a.add(problem{
		severity: critical,
		kind:     alerttype.EarlierCluster,
		impact:   ImpactAtRisk,
		object:   cluster,
		since:    notice.Since,
		harm:     "Nodes of an earlier cluster call this new one, which has neither their tasks nor their backups",
		cause: fmt.Sprintf("A node at %s expects another cluster at %s. "+
			"The managers have probably started with empty directories", notice.Detail, called.Name),
		nextStep: "If the new cluster is intended, stop the old nodes. Otherwise leave the storages as they are, " +
			"stop the managers, and mount their disks or recover the earlier state",
		command: "bcm manager recover --help",
	})
}

// explainReinstallation replaces the advice for an offline node whose machine has lost the node's identity.
func (a *collector) explainReinstallation(p *problem, n *fsm.Node) {
	if !n.SeemsReinstalled() {
		return
	}

	p.cause = "A new machine at " + n.Notices[fsm.NoticeNamesake].Detail + " has asked for its name, and was refused"
	p.nextStep = "If the machine was reinstalled, remove the node and start its agent again"
	p.command = "bcm node remove " + advice.Quote(n.Name)

	if n.Has(fsm.RoleStorage) { // removing it may give up data
		p.nextStep = `Mount its disks. If the machine was reinstalled, see "Disks of storages" in the manual`
		p.command = ""
	}

	for c := range a.View.Clients.By("node", n.ID) {
		p.nextStep = "If that is the reinstalled client, enrol it again, which lets it read the client's backups"
		p.command = "bcm client enroll " + advice.Quote(c.Name)
	}
}

// checkOwnAgent finds a client that is not asleep, but has lost its agent or has an outdated one.
func (e *evaluator) checkOwnAgent(t *JudgedTask) (ProtectionStatus, string) {
	if c, ok := e.View.Clients.Get(t.Task.Client); ok {
		n, ok := e.View.Nodes.Get(c.Node)
		if ok && n.SeemsReinstalled() {
			return AtRisk, "Its machine seems to be reinstalled, and makes no backups until it is enrolled again."
		}
		if ok && n.IsOutdated() {
			return AtRisk, "Its agent is too old for the managers, and makes no backups until it is upgraded."
		}
	}

	return Protected, ""
}
