package alerts

import (
	"fmt"

	"bcm/api/naming"
	"bcm/api/stats"
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
)

// reportUnreachable reports a storage that talks to the managers, but accepts no connections.
func (a *collector) reportUnreachable(n *grid.Node, node naming.Object) {
	p := problem{
		severity: critical,
		kind:     "storage_unreachable",
		impact:   AtRisk,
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
func (a *collector) checkFailedReads(last stats.Last) {
	for id, j := range last.Damage(a.View).Repositories {
		r, ok := a.View.Repositories.Get(id)
		listed := j.Backup == "" && len(j.DamagedSnapshots) > 0
		if !ok || listed || !a.Sees(r) || !a.Sees(j) {
			continue
		}

		what := "A verification"
		if j.Kind == catalog.RestoreJob {
			what = "A restore"
		}

		command, action := a.verification(r)
		a.add(problem{
			severity: critical,
			kind:     "backup_unreadable",
			impact:   AtRisk,
			object:   naming.ObjectOf(a.View.Repositories.Name(), r.ID, r.Name),
			since:    j.FinishedAt,
			harm:     fmt.Sprintf("Backups of %s may not be restorable", joinNames(a.clientsOf(r))),
			cause:    withReason(what+" failed at "+a.formatTime(j.FinishedAt), j.Error),
			nextStep: "Data that another storage has is repaired automatically. See what is still damaged",
			command:  command,
			action:   action,
		})
	}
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
		kind:     "managers_at_one_site",
		impact:   AtRisk,
		object:   naming.Object{Kind: "cluster", ID: string(a.View.Setting(fsm.ClusterID))},
		harm:     "If site " + site + " fails, no backups or restores start at the other sites either",
		cause:    fmt.Sprintf("It has %d of the %d voting managers", most, voters),
		nextStep: "Spread the managers over three sites. With two, prepare for bcm manager recover, " +
			"and silence this alert",
	})
}

// hasOtherSite reports whether a manager or a storage is known to be at another site.
func (a *collector) hasOtherSite(site string) bool {
	for _, role := range []string{grid.RoleManager, grid.RoleStorage} {
		for n := range a.View.Nodes.By("role", role) {
			if n.Site != "" && n.Site != site {
				return true
			}
		}
	}

	return false
}
