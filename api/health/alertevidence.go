package health

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
)

// reportUnreachable reports a storage that talks to the managers, but accepts no connections.
func (a *collector) reportUnreachable(n *fsm.Node, node model.Object) {
	p := problem{
		severity: critical,
		kind:     alerttype.StorageUnreachable,
		impact:   ImpactAtRisk,
		object:   node,
		harm:     "Nothing can be restored from " + n.Name + " or backed up to it, and its copies don't count",
		cause:    capitalise(n.Reason),
		nextStep: "Open that port for the backup managers, or correct the address that the storage advertises",
	}

	if only, _ := a.clientsDependingOn(n); len(only) > 0 {
		p.harm = fmt.Sprintf("The only copy for %s is on %s, which can't be reached", joinNames(only), n.Name)
	}

	a.add(p)
}

// checkFailedReads reports repositories in which a restore or a verification has met damage, unless a
// verification of the whole repository has listed the damaged backups.
func (a *collector) checkFailedReads(last LastResults) {
	for id, j := range last.Damage(a.View) {
		r, ok := a.View.Repositories.Get(id)
		listed := j.Backup == "" && len(j.DamagedSnapshots) > 0 ||
			a.has(id, alerttype.BackupsDamaged, alerttype.BackupsLost)
		if !ok || listed || !a.Sees(r) || !a.Sees(j) {
			continue
		}
		if slices.ContainsFunc(a.View.Copies(fsm.AllVolumes(a.View.Tables, r)...), a.hasLostBlobsAlert) {
			continue
		}

		what := "A verification"
		if j.Kind == fsm.RestoreJob {
			what = "A restore"
		}

		p := problem{
			severity: critical,
			kind:     alerttype.BackupUnreadable,
			impact:   ImpactAtRisk,
			object:   model.ObjectOf(a.View.Repositories.Name(), r.ID, r.Name),
			since:    j.FinishedAt,
			harm:     fmt.Sprintf("Backups of %s may not be restorable", joinNames(a.clientsOf(r))),
			cause:    withReason(what+" failed at "+a.formatTime(j.FinishedAt), j.Error),
			nextStep: "Keep all storages online, and repair the repository",
		}

		a.adviseRepair(&p, r)
		a.add(p)
	}
}

func (a *collector) hasLostBlobsAlert(c fsm.Replica) bool {
	return c.Lost > 0 && a.has(c.Storage, alerttype.StorageDamaged)
}

// checkSites reports that the loss of one site would stop the cluster, although the grid has several.
func (a *collector) checkSites() {
	voters, bySite := 0, make(map[string]int)
	for _, m := range a.Status().Members {
		n, ok := a.View.Nodes.Get(m.ID)
		if ok && m.Voter {
			voters++
			bySite[n.Site]++
		}
	}

	site, most := "", 0
	for name, n := range bySite {
		if n > most || n == most && name < site {
			site, most = name, n
		}
	}

	if voters < 2 || site == "" || voters-most > voters/2 || !a.hasOtherSite(site) {
		return
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.ManagersAtOneSite,
		impact:   ImpactAtRisk,
		object:   model.Object{Kind: "cluster", ID: string(a.View.Setting(fsm.ClusterID))},
		harm:     "If site " + site + " fails, no backups or restores start at the other sites either",
		cause:    fmt.Sprintf("It has %d of the %d voting managers", most, voters),
		nextStep: "Spread the managers over three sites. With two, prepare for bcm manager recover, " +
			"and silence this alert",
	})
}

// hasOtherSite reports whether a manager or a storage is known to be at another site.
func (a *collector) hasOtherSite(site string) bool {
	for _, role := range []string{fsm.RoleManager, fsm.RoleStorage} {
		for n := range a.View.Nodes.By("role", role) {
			if n.Site != "" && n.Site != site {
				return true
			}
		}
	}

	return false
}

// checkKey reports a repository whose key is bad on a storage. It skips repositories that no client
// writes to any more.
func (a *collector) checkKey(r *fsm.Repository, repository model.Object) {
	faults := r.CurrentKeyFaults()
	if len(faults) == 0 || a.View.CountWriters(r.ID) == 0 {
		return
	}

	fault := faults[0]
	if problem := r.KeyProblemOn(r.Primary()); problem != "" {
		fault = fsm.KeyFault{Storage: r.Primary(), Problem: problem}
	}

	clients, storage := a.clientsOf(r), model.NodeName(a.View, fault.Storage)
	p := problem{
		severity: critical,
		kind:     alerttype.RepositoryKey,
		impact:   ImpactAtRisk,
		object:   repository,
		command:  "bcm client update " + advice.Quote(clients[0]) + " --new-repository",
	}

	p.nextStep = "If another storage has the right key, keep it online: the cluster takes the key from there. " +
		"If this alert stays, let new backups go to a new repository; the old one is kept"

	switch fault.Problem {
	case fsm.KeyMissing:
		p.harm = fmt.Sprintf("The backups of %s on %s can't be opened", joinNames(clients), storage)
		p.cause = "The key file kopia.repository is missing or unusable there, and the cluster has not seen it yet"
	case fsm.KeyForeign:
		p.harm = fmt.Sprintf("Some backups of %s on %s may not be restorable, and no more can be stored there",
			joinNames(clients), storage)
		p.cause = "The repository has two keys. Earlier versions made a new one when a storage didn't find the first"
	case fsm.KeyBypassed:
		p.severity = warning
		p.harm = fmt.Sprintf("The backups of %s on %s can be opened only with the key that the cluster remembers",
			joinNames(clients), storage)
		p.cause = "The key file kopia.repository is missing there, or is another one"
		p.nextStep = "Run a backup, which puts a missing key file back. " +
			"If this alert stays, let new backups go to a new repository; the old one is kept"
	}

	a.add(p)
}
