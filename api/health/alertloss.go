package health

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// checkRefill reports a primary storage that is getting lost data back.
func (a *collector) checkRefill(r *fsm.Repository, repository model.Object) {
	source := a.View.RefillFrom(r, r.Primary())
	if source == "" {
		return
	}

	storage := model.NodeName(a.View, r.Primary())
	a.add(problem{
		severity: warning,
		kind:     alerttype.StoragePutBack,
		impact:   ImpactAtRisk,
		object:   repository,
		cause:    a.causeOfLoss(r, lostBackups(a.View, r)),
		harm: fmt.Sprintf("%s lacks recent data of %s. It is being fetched from %s",
			storage, joinNames(a.clientsOf(r)), model.NodeName(a.View, source)),
		nextStep: "Keep both storages online",
	})
}

// causeOfLoss says why a primary lacks data, as far as the storage of the last lost backup shows it.
func (a *collector) causeOfLoss(r *fsm.Repository, lost []*fsm.Backup) string {
	if r.LostTo == 0 || len(lost) > 0 && slices.Contains(lost[len(lost)-1].Storages, r.Primary()) {
		if n, ok := a.View.Nodes.Get(r.Primary()); ok {
			return "The disk of " + n.Name + " was lost or restored from an older image"
		}
	}

	return "A storage was removed or has lost its disk"
}

// checkMerges reports the copies whose newer backups the primary storage has failed to fetch.
func (a *collector) checkMerges(r *fsm.Repository, repository model.Object) {
	for _, u := range a.View.UnmergedCopies(r) {
		if u.MergeError == "" {
			continue
		}

		storage := model.NodeName(a.View, u.Storage)
		p := problem{
			severity: warning,
			kind:     alerttype.CopyUnmerged,
			impact:   ImpactAtRisk,
			object:   repository,
			harm: fmt.Sprintf("The data of %s is neither pruned nor copied to %s, which %s",
				joinNames(a.clientsOf(r)), storage, fsm.MayBeNewer),
			cause: withReason("Storage "+model.NodeName(a.View, r.Primary())+" could not fetch them", u.MergeError),
			nextStep: "Fix the cause. If you can't, restore those that you need from " + storage +
				". Then repair the repository, which offers to give them up",
		}

		a.adviseRepair(&p, r)
		if a.View.PrimaryCopy(r).Full { // a repair gives nothing up that it could not fetch
			a.adviseSpace(&p, r.Primary())
			p.action = nil
		}

		a.add(p)
	}
}

// checkLostBackups reports backups whose storage was removed, emptied or restored from an older image.
func (a *collector) checkLostBackups(r *fsm.Repository, repository model.Object) {
	v := a.View
	lost := lostBackups(v, r)
	if len(lost) == 0 {
		return
	}

	last := lost[len(lost)-1]
	backups := fsm.Plural(len(lost), "backup") + " of " + joinNames(a.clientsOf(r))
	p := problem{
		severity: critical,
		kind:     alerttype.BackupsLost,
		impact:   ImpactLost,
		object:   repository,
		since:    last.FinishedAt,
		related:  relatedObject(v.Backups.Name(), last.ID, r.Name),
		harm:     backups + " can't be restored any more",
		cause: fmt.Sprintf("%s, and no other storage has what was stored from %s to %s, such as backup %s",
			a.causeOfLoss(r, lost), a.formatTime(lost[0].FinishedAt), a.formatTime(last.FinishedAt), last.ID),
		nextStep: "If the disk still exists, start a storage with it: the backups then come back by themselves. " +
			"Otherwise run new backups, and repair the repository",
	}

	if storage := v.StorageWithLostData(r); storage != "" {
		p.nextStep = "Keep the backups, and keep " + v.NodeName(storage) + " online: it may have their data. " +
			"If the grid doesn't fetch it by itself, repair the repository"
	}

	a.adviseDiskAfterLoss(&p, r, backups)
	a.adviseRepair(&p, r)
	a.add(p)
}

// checkDamage reports each damage once, with the alert that knows the most about it.
func (a *collector) checkDamage(last LastResults) {
	a.checkDamagedBackups(last)
	if a.Access.May(fsm.NodesRead) {
		a.checkLostBlobs()
		a.checkStrandedBackups()
	}

	a.checkFailedReads(last)
}

// stillDamaged returns the backups that a verification has found damaged, and that neither count as lost nor have
// been read since.
func stillDamaged(v *fsm.View, j *fsm.Job) []*fsm.Backup {
	return slices.DeleteFunc(DamagedBackups(v, j), func(b *fsm.Backup) bool {
		c := v.Condition(b)
		inSecondaryCopy := c.Integrity.IsRestorable() && b.ProvedAt <= j.FinishedAt

		return c.IsLostOnSite() || c.Integrity != fsm.BackupDamaged && !inSecondaryCopy
	})
}

// checkDamagedBackups reports repositories whose last full verification found backups that are still damaged.
func (a *collector) checkDamagedBackups(last LastResults) {
	v := a.View
	for r := range v.Repositories.All() {
		j := last.Verified[r.ID]
		if j == nil || !a.Sees(r) || placement.IsPrimaryEmptied(v, r) {
			continue
		}

		damaged := slices.DeleteFunc(stillDamaged(v, j), func(b *fsm.Backup) bool { return !a.Sees(b) })
		if len(damaged) == 0 {
			continue
		}

		p := problem{
			severity: critical,
			kind:     alerttype.BackupsDamaged,
			impact:   ImpactLost,
			object:   model.ObjectOf(v.Repositories.Name(), r.ID, r.Name),
			since:    j.FinishedAt,
			related:  relatedObject(v.Backups.Name(), damaged[0].ID, r.Name),
			harm: fmt.Sprintf("%s of %s can't be restored completely",
				fsm.Plural(len(damaged), "backup"), joinNames(a.clientsOf(r))),
			cause: fmt.Sprintf("Verification %s found damaged data at %s, for example in %s",
				j.ID, a.formatTime(j.FinishedAt), damaged[0].ID) + a.describeLostBlobs(r),
			nextStep: "Keep the backups, and keep all storages online. Repair the repository",
		}

		isSeenSinceRecovery := func(b *fsm.Backup) bool { return max(b.ProvedAt, b.AdoptedAt) >= v.ReplacedAt() }
		if a.describeLostBlobs(r) == "" && !slices.ContainsFunc(damaged, isSeenSinceRecovery) {
			p.cause += ". If they were deleted on purpose, the older state doesn't know that, and you can give them up"
		}

		a.adviseRepair(&p, r)
		a.add(p)
	}
}

// describeLostBlobs returns a sentence for each storage that has lost blobs of a repository.
func (a *collector) describeLostBlobs(r *fsm.Repository) (text string) {
	for _, c := range a.View.Copies(fsm.AllVolumes(a.View.Tables, r)...) {
		if c.Lost > 0 && !c.OnlySharesLoss() {
			text += ". Storage " + a.View.NodeName(c.Storage) + describeDamage(a.View, c)
		}
	}

	return text
}

// newRepositoryAdvice names the way out when a repository can't be repaired.
func (a *collector) newRepositoryAdvice(r *fsm.Repository) string {
	client := "CLIENT"
	names := a.clientsOf(r)
	if len(names) == 1 && a.Access.May(fsm.DataRead) {
		client = advice.Quote(names[0])
	}

	return fmt.Sprintf(`start afresh with "bcm client update %s --new-repository"`, client)
}
