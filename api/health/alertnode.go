package health

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/fsm/table"
	"bcm/internal/advice"
)

// checkNode reports the problems of a node. One in maintenance gets only a reminder.
func (a *collector) checkNode(n *fsm.Node) {
	node := model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name)
	server, isServer := a.View.Servers.Get(n.ID)
	if isServer && server.Disabled {
		a.checkDisabledServer(server, node)
		return
	}

	if n.Mode == fsm.Maintenance {
		a.checkMaintenance(n, node)
		return
	}

	if n.IsRemovable() {
		a.checkRemovableDisk(n, node)
		a.checkCertificates(n, node)

		return
	}

	switch {
	case a.asleep[n.ID]:
	case n.MissingDisk != fsm.MissingDisk{}:
		a.reportMissingDisk(n, node)
	case n.Status == fsm.Offline, n.SeemsReinstalled(): // a node that was shut down gets time for a reboot first
		a.reportOffline(n, node)
	case n.Sick:
		a.reportSick(n, n.Reason)
	case n.IsUnreachable():
		a.reportUnreachable(n, node)
	case n.Status == fsm.Degraded:
		if n.Has(fsm.RoleManager) && a.Access.May(fsm.ClusterRead) {
			break // [collector.checkManagers] reports it
		}

		a.add(problem{
			severity: warning,
			kind:     alerttype.NodeDegraded,
			impact:   ImpactAtRisk,
			object:   node,
			harm:     n.Name + " works only in part",
			cause:    capitalise(n.Reason),
			nextStep: "Fix the cause. Its log has details",
			command:  "journalctl -u " + systemdUnit(n),
		})
	}

	a.checkStorage(n, node)
	a.checkBucketOwner(n, node)
	a.checkClonedNode(n, node)
	if isServer {
		a.checkEntrances(server, node)
	}

	a.checkCertificates(n, node)
}

// reportSick reports a node that can't write to a disk.
func (a *collector) reportSick(n *fsm.Node, fault string) {
	p := problem{
		severity: critical,
		kind:     alerttype.NodeDegraded,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Nodes.Name(), n.ID, n.Name),
		harm:     n.Name + " does no work",
		cause:    capitalise(fault),
		nextStep: "Repair the disk, or free space on it. The node then goes on by itself. The kernel's log has details",
		command:  "journalctl -k",
	}
	if n.Has(fsm.RoleStorage) {
		p.harm = n.Name + " stores nothing, and backups without another complete copy wait for it"
		a.adviseNewRepository(&p, n)
	}

	a.add(p)
}

// systemdUnit returns the systemd unit that runs a node. For an agent it is a pattern, because a further agent on a
// host has a unit of its own.
func systemdUnit(n *fsm.Node) string {
	if n.Has(fsm.RoleManager) {
		return "bcm-manager"
	}
	return "'bcm-agent*'"
}

// startCommand returns the command that starts a node. Without --all, a pattern matches no stopped unit.
func startCommand(n *fsm.Node) string {
	if n.Has(fsm.RoleManager) {
		return "systemctl start " + systemdUnit(n)
	}
	return "systemctl start --all " + systemdUnit(n)
}

// reportOffline reports an offline node, and which data or work depends on it.
func (a *collector) reportOffline(n *fsm.Node, node model.Object) {
	p := problem{
		severity: critical,
		kind:     alerttype.NodeOffline,
		impact:   ImpactAtRisk,
		object:   node,
		since:    n.LastSeen,
		outage:   true,
		causes:   alertIDs(node.Kind, n.ID, alerttype.NodeClock, alerttype.OtherCluster),
		cause:    capitalise(n.Reason),
		nextStep: "Start its agent",
		command:  startCommand(n),
	}

	if n.Has(fsm.RoleStorage) && !n.InBucket() {
		p.nextStep = "Check that its disks are mounted, and start its agent"
	}

	a.describeOutage(&p, n)
	a.explainByGossip(&p, n)
	a.explainByConnections(&p, n)
	a.explainReinstallation(&p, n)
	explainOutdatedProgram(&p, n)
	if c, _ := a.View.Certificates.Get(n.Certificate); fsm.ValueOf(c).RevokedAt != 0 {
		p.nextStep, p.command = "Its certificate is revoked. Let it join again with a new token", "bcm token create"
	}
	if _, wrong := a.Cluster.WrongClocks()[n.ID]; wrong {
		p.nextStep, p.command = "Set its clock", ""
	}

	a.adviseNewRepository(&p, n)
	a.adviseRemovableDisk(&p, n)
	a.adviseRemovalAfterRecovery(&p, n)

	a.add(p)
}

// explainOutdatedProgram replaces the advice for a node that the managers give no work, whether it runs or not.
func explainOutdatedProgram(p *problem, n *fsm.Node) {
	if n.IsOutdated() {
		p.cause = "Its bcm " + n.Version + " is too old for the managers"
		p.nextStep, p.command = "Upgrade it, and start it if it is stopped", ""
	}
}

// explainByGossip tells a node that is down from one that only the managers don't hear.
func (a *collector) explainByGossip(p *problem, n *fsm.Node) {
	switch status := a.Cluster.Gossip(n.ID); {
	case status == fsm.GossipAlive:
		p.cause = cmp.Or(p.cause, "It runs and answers other nodes, but doesn't call the managers")
		p.nextStep = "Check that it can connect to the managers, also with large packets (MTU), and read its log"
		p.command = "journalctl -u " + systemdUnit(n)
	case status == fsm.GossipFailed && p.cause == "":
		p.cause = "No other node reaches it either"
	}
}

// describeOutage sets the harm that an offline node causes, and adjusts the severity and the next
// step to it.
func (a *collector) describeOutage(p *problem, n *fsm.Node) {
	offline := "offline since " + a.formatTime(p.since)
	offlinePredicate := "has been offline since " + a.formatTime(p.since)
	if p.since == 0 {
		offline, offlinePredicate = "offline", "is offline"
	}

	only, newest := a.clientsDependingOn(n)
	stranded := a.strandedTasks(n)
	switch {
	case n.Has(fsm.RoleSesam):
		a.describeServerOutage(p, n, offlinePredicate)
		p.nextStep, p.command = a.serverRemedy(n)
		a.adviseRescue(p, n)
	case len(only) > 0:
		p.harm = fmt.Sprintf("The only copy for %s is on %s, %s", joinNames(only), n.Name, offline)
	case len(newest) > 0:
		p.harm = fmt.Sprintf("The newest backups of %s are only on %s, %s", joinNames(newest), n.Name, offline)
	case n.Has(fsm.RoleManager):
		a.describeManagerOutage(p, n, offlinePredicate)
	case a.View.Repositories.Count("storage", n.ID) > 0:
		p.harm = fmt.Sprintf("Backups have one copy fewer: %s %s", n.Name, offlinePredicate)
	case n.Has(fsm.RoleStorage) && !a.anyReady(fsm.RoleStorage):
		p.harm = fmt.Sprintf("No backups run, because no storage is available: %s %s", n.Name, offlinePredicate)
	case n.Has(fsm.RoleBackupManager) && !a.anyReady(fsm.RoleBackupManager):
		p.harm = fmt.Sprintf("No backups run, because no backup manager is available: %s %s", n.Name, offlinePredicate)
	case len(stranded) > 0:
		p.harm = fmt.Sprintf("No other node may run the backups of %s: %s %s",
			joinNames(stranded), n.Name, offlinePredicate)
	case n.Has(fsm.RoleStorage):
		p.impact = ImpactOther
		p.harm = fmt.Sprintf("Other storages take the backups instead of %s, %s", n.Name, offline)
	case n.Has(fsm.RoleBackupManager):
		p.impact = ImpactOther
		p.harm = fmt.Sprintf("Other nodes run the backups of %s, %s", n.Name, offline)
	case n.Has(fsm.RoleClient): // its backups are missing or too old
		p.severity = warning
		p.impact = ImpactOther
		p.harm = fmt.Sprintf("New data of %s is not backed up: its agent %s", n.Name, offlinePredicate)
		p.nextStep = "Switch the machine on and connect it. If it is on, start its agent"
	default:
		p.harm = n.Name + " " + offlinePredicate
	}
}

// anyReady reports whether a node with the role can take work.
func (a *collector) anyReady(role string) bool {
	for n := range a.View.Nodes.By("role", role) {
		if n.Ready(role) {
			return true
		}
	}

	return false
}

// strandedTasks returns the names of the enabled tasks that n may run, but no available backup
// manager. Tasks that the user may not see appear once, as "a task".
func (a *collector) strandedTasks(n *fsm.Node) (names []string) {
	if !n.Has(fsm.RoleBackupManager) {
		return nil
	}

	var available []*fsm.Node
	for other := range a.View.Nodes.By("role", fsm.RoleBackupManager) {
		if other.Ready(fsm.RoleBackupManager) {
			available = append(available, other)
		}
	}

	for t := range a.View.Tasks.All() {
		client, ok := a.View.Clients.Get(t.Client)
		if !ok || !t.Enabled || client.Node != "" {
			continue
		}

		runners := placement.RunnersOfTask(a.View, t)
		allowed := func(m *fsm.Node) bool { return runners.Has(m) && m.WhyUnfit(&client.Placement.Managers) == "" }
		if !allowed(n) || slices.ContainsFunc(available, allowed) {
			continue
		}

		if a.Access.May(fsm.BackupsRead) && a.Sees(t) {
			names = append(names, t.Name)
		} else {
			names = append(names, "a task")
		}
	}

	slices.Sort(names)

	return slices.Compact(names)
}

// clientsDependingOn returns the clients whose only copy is on a storage, and the clients whose
// newest backups are only there.
func (a *collector) clientsDependingOn(n *fsm.Node) (only, newest []string) {
	for _, r := range a.View.RepositoriesOnlyOn(n) {
		whole := a.View.WholeRepository(r.ID)
		isFormer := a.View.CountWriters(whole) == 0 && a.View.Clients.Count("repository", whole) > 0
		hasOwnAlert := isFormer && !n.Serves() && n.Mode != fsm.Maintenance // backups_stranded
		if hasOwnAlert {
			continue
		}

		listed, exclusive := len(slices.Collect(a.View.BackupsIn(whole))), len(a.View.BackupsOnlyOn(r, n.ID))
		switch {
		case exclusive > 0 && exclusive < listed:
			newest = append(newest, a.clientsOf(r)...)
		case exclusive > 0, listed == 0 && len(r.Storages) == 1:
			only = append(only, a.clientsOf(r)...)
		}
	}

	return table.SortedSet(only), table.SortedSet(newest)
}

// adviseRemovalAfterRecovery names the way out if a storage with data has not reported since the state was replaced.
// Until it reports or is removed, the grid doesn't look for the backups that the state lacks.
func (a *collector) adviseRemovalAfterRecovery(p *problem, n *fsm.Node) {
	v := a.View
	for r := range v.Repositories.By("storage", n.ID) {
		isAwaited := v.UsageOf(r.ID, n.ID).ReportIndex < v.ReplacedAtIndex() && len(v.UnmergedCopies(r)) > 0
		if isAwaited && !n.InBucket() {
			p.nextStep = fmt.Sprintf("The recovered grid waits for it. If its disk is gone for good, run "+
				`"bcm node remove %s --force", and the other copies take over. %s`, advice.Quote(n.Name), p.nextStep)
			return
		}
	}
}

// clientsOf returns the names of the clients whose data is in a repository, as far as the user may
// see them. Without any, it returns the name of the repository.
func (a *collector) clientsOf(r *fsm.Repository) (names []string) {
	if !a.Access.May(fsm.DataRead) || !a.Sees(r) {
		return []string{"a client"}
	}

	for c := range a.View.Clients.By("repository", a.View.WholeRepository(r.ID)) {
		if a.Sees(c) {
			names = append(names, c.Name)
		}
	}

	if len(names) == 0 {
		return []string{r.Name}
	}

	slices.Sort(names)
	return names
}
