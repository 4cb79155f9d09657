package health

import (
	"fmt"
	"slices"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// strandedBackups returns the backups of a client for which [fsm.Tables.StrandedOn] names a storage.
func strandedBackups(v *fsm.View, c *fsm.Client) []*fsm.Backup {
	if len(c.Former) == 0 {
		return nil
	}

	return slices.DeleteFunc(slices.Collect(v.Backups.By("restorable", c.ID)), func(b *fsm.Backup) bool {
		return v.StrandedOn(b) == "" || v.Condition(b).IsLostOnSite()
	})
}

// checkStranded keeps a client at risk although its new backups succeed.
func (e *evaluator) checkStranded(c *JudgedClient) {
	if all := strandedBackups(e.View, c.Client); len(all) > 0 {
		c.record(AtRisk, Gap{Code: ReachableCopy, Reason: fmt.Sprintf("%s can't be restored until %s is back.",
			fsm.Plural(len(all), "earlier backup"), e.View.NodeName(e.View.StrandedOn(all[0])))})
	}
}

// checkStrandedBackups reports each storage that has stranded backups.
func (a *collector) checkStrandedBackups() {
	byStorage := make(map[string][]*fsm.Backup)
	for c := range a.View.Clients.All() {
		for _, b := range strandedBackups(a.View, c) {
			if storage := a.View.StrandedOn(b); a.Sees(b) {
				byStorage[storage] = append(byStorage[storage], b)
			}
		}
	}

	for storage, backups := range byStorage {
		if n, _ := a.View.StorageNode(storage); n.Mode != fsm.Maintenance {
			a.reportStranded(n, backups)
		}
	}
}

func (a *collector) reportStranded(n *fsm.Node, backups []*fsm.Backup) {
	v := a.View
	var clients, older, newer []string
	for _, b := range backups {
		former, _ := v.Repositories.Get(b.Repository)
		present, _ := v.Repositories.Get(v.NextAttempt(b).Repository)
		clients = append(clients, model.ClientName(v, b.Client))
		older = append(older, a.storagesWithCopies(former)...)
		newer = append(newer, a.storagesWithCopies(present)...)
	}

	cause := "No other available storage has all their data. The oldest is from " +
		a.formatTime(slices.MinFunc(backups, fsm.CompareStart).FinishedAt)
	if len(older) > 0 {
		cause += ". Earlier backups are on " + joinNames(table.SortedSet(older))
	}
	if len(newer) > 0 {
		cause += ". New backups go to a new repository on " + joinNames(table.SortedSet(newer))
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.BackupsStranded,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(v.Nodes.Name(), n.ID, n.Name),
		harm: fmt.Sprintf("%s of %s can't be restored until %s is back",
			fsm.Plural(len(backups), "backup"), joinNames(table.SortedSet(clients)), n.Name),
		cause: cause,
		nextStep: "Bring it back with its data, and the grid copies them. Remove it only if its data is gone for " +
			"good: they are then lost. List them",
		command: "bcm backup list --condition " + fsm.FlagStranded,
	})
}

// storagesWithCopies returns the names of the available storages that have got data of a repository.
func (a *collector) storagesWithCopies(r *fsm.Repository) (names []string) {
	for _, c := range a.View.Copies(fsm.AllVolumes(a.View.Tables, r)...) {
		if c.IsAvailable() && (c.IsPrimary() || c.AsOf != 0) {
			names = append(names, a.View.NodeName(c.Storage))
		}
	}

	return names
}

// adviseNewRepository names the way out if backups wait for a storage that no copy can replace.
func (a *collector) adviseNewRepository(p *problem, n *fsm.Node) {
	if !n.Has(fsm.RoleStorage) || !a.anyReady(fsm.RoleStorage) {
		return
	}

	for _, b := range a.View.Backups.Walk("waiting", false, nil) {
		r, ok := a.View.Repositories.Get(a.View.NextAttempt(b).Repository)
		if ok && a.Sees(b) && slices.Contains(a.View.IrreplaceablePrimaries(r), n) {
			p.nextStep = "New backups wait for it. To go on at once with a full backup on other storages, " +
				a.newRepositoryAdvice(r) + "; the earlier backups are kept. " + p.nextStep
			return
		}
	}
}
