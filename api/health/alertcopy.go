package health

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// failuresBeforeAlert is the number of failed jobs in a row after which a copy has an alert.
const failuresBeforeAlert = 3

// checkCopies reports missing, damaged and outdated copies of repositories.
func (a *collector) checkCopies() {
	v, scrubs := a.View, failedScrubs(a.View)
	for r := range v.Repositories.All() {
		if !r.HasData || !a.Sees(r) {
			continue
		}

		repository := model.ObjectOf(v.Repositories.Name(), r.ID, r.Name)
		a.checkLostBackups(r, repository)

		if len(r.Storages) == 0 {
			continue
		}

		for _, c := range v.Copies(r) {
			a.checkCopy(c, repository)
			a.checkScrub(c, repository, scrubs[c.ID])
		}

		a.checkMissingCopies(r, repository)
		a.checkRefill(r, repository)
		a.checkMerges(r, repository)
		a.checkMovedData(r, repository)
		a.checkQuota(r, repository)
		if !placement.IsPrimaryEmptied(v, r) { // then the key has moved with the data
			a.checkKey(r, repository)
		}
	}
}

// checkMissingCopies reports a repository with fewer copies than its clients want: no suitable
// storage was found, or a storage has lacked data for a day.
func (a *collector) checkMissingCopies(r *fsm.Repository, repository model.Object) {
	v, clients := a.View, a.clientsOf(r)
	existing, wanted := 0, v.WantedCopies(r.ID)
	for _, storage := range r.Storages {
		if _, ok := v.StorageNode(storage); ok {
			existing++
		}
	}

	p := problem{
		severity: warning,
		impact:   ImpactAtRisk,
		object:   repository,
	}

	if existing < wanted {
		p.kind = alerttype.CopyMissing
		p.harm = fmt.Sprintf("The data of %s is on %s instead of %d",
			joinNames(clients), fsm.Plural(existing, "storage"), wanted)
		p.cause = "No other storage is suitable"
		p.nextStep = "Add a storage, or change the client's placement. See what is wrong with each storage"
		p.command = "bcm client explain " + advice.Quote(clients[0])
		a.add(p)

		return
	}

	for _, c := range v.Copies(r)[1:] {
		since, name := incompleteSince(v, r, c.Storage), model.NodeName(v, c.Storage)
		hasOtherAlert := c.Failures >= failuresBeforeAlert || c.Lost > 0 || hasFailedMerge(c)
		if hasOtherAlert || c.IsSpare() || since == 0 || since.Add(maxCopyLag) >= table.At(a.Now) {
			continue
		}

		p.since, p.causes = since, a.outagesOf(c.Storage, r.Primary())
		p.nextStep = "Check that all storages of the repository are online and have free space. If they are, repair it"
		a.adviseRepair(&p, r)
		if c.AsOf == 0 {
			p.kind = alerttype.CopyMissing
			p.harm = fmt.Sprintf("The data of %s has one copy fewer than it should", joinNames(clients))
			p.cause = name + " should have one, but has none"
		} else {
			p.kind = alerttype.CopyBehind
			p.harm = fmt.Sprintf("If another storage fails, the backups of %s since %s may be lost",
				joinNames(clients), a.formatTime(since))
			p.cause = "The copy on " + name + " lacks them"
		}

		a.add(p)
	}
}

// checkCopy reports a copy whose jobs keep failing, or whose data differs from the primary copy.
func (a *collector) checkCopy(replica fsm.Replica, repository model.Object) {
	r, storage := replica.Volume, model.NodeName(a.View, replica.Storage)
	clients := joinNames(a.clientsOf(r))
	p := problem{
		severity: warning,
		impact:   ImpactAtRisk,
		object:   repository,
		since:    replica.TriedAt,
	}

	if a.keepsFailing(replica) {
		p.kind = alerttype.CopyFailed
		p.harm = fmt.Sprintf("The copy of the data of %s on %s may be outdated or damaged", clients, storage)
		p.cause = withReason(fmt.Sprintf("The last %d jobs for it failed", replica.Failures), replica.Error)
		p.nextStep = "Fix the cause. The grid then tries again by itself"
		p.causes = a.outagesOf(replica.Storage, r.Primary())
		if replica.Full {
			a.adviseSpace(&p, replica.Storage)
		}

		a.add(p)
		p.causes, p.command = nil, ""
	}

	if replica.DifferingBlobs > 0 {
		p.severity = critical
		p.kind = alerttype.CopyDiffers
		p.harm = fmt.Sprintf("The data of %s may have been tampered with", clients)
		p.cause = fmt.Sprintf("The content of %s differs between %s and %s",
			fsm.Plural(int(replica.DifferingBlobs), "blob"), storage, model.NodeName(a.View, r.Primary()))
		p.nextStep = "Find out which of the two storages was changed: restore a backup from each, " +
			"with bcm storage repository restore --storage. If it is the primary, " + a.newRepositoryAdvice(r)
		a.add(p)
	}

	justTrimmed := replica.TrimmedAt != 0 && replica.TrimmedAt == replica.AsOf
	if !replica.IsPrimary() && (justTrimmed && replica.Extra > 0 || replica.Untrimmed > 0) {
		p.severity = warning
		p.kind = alerttype.CopyUntrimmed
		p.harm = fmt.Sprintf("Data of %s was perhaps deleted by mistake or by an attacker", clients)
		p.cause = fmt.Sprintf("%s still has %s that %s no longer has",
			storage, fsm.Plural(int(replica.Extra), "blob"), model.NodeName(a.View, r.Primary()))
		p.nextStep = "Repair the repository. That fetches the data if backups need it, or else offers to delete it"
		a.adviseRepair(&p, r)
		a.add(p)
	}
}

// keepsFailing reports whether the failures of a copy's jobs need an alert of their own.
func (a *collector) keepsFailing(c fsm.Replica) bool {
	return c.Failures >= failuresBeforeAlert && !a.explainsFailures(c)
}

// explainsFailures reports whether another alert names the reason for which the jobs of a copy are repeated.
func (a *collector) explainsFailures(c fsm.Replica) bool {
	return c.Lost > 0 && c.Error == "" || c.IsPrimary() && slices.ContainsFunc(a.View.Sources(c.Volume), hasFailedMerge)
}

func hasFailedMerge(c fsm.Replica) bool { return c.Usage.MergeError != "" && c.IsUnmerged() }

// adviseRepair makes the repair of a volume's repository the command and the action of an alert.
func (a *collector) adviseRepair(p *problem, r *fsm.Repository) {
	if whole, ok := a.View.Repositories.Get(r.Parent); ok {
		r = whole
	}

	p.command = "bcm storage repository repair " + advice.Quote(r.Name)
	p.action = postAction("Repair", fsm.DataWrite, "/v1/repositories/"+r.ID+"/repair", nil)
}
