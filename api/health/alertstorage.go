package health

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
)

// Thresholds for alerts about storages.
const (
	minFreeShare     = 0.1 // free share of a storage
	fullWarningDays  = 14  // days until a storage is full
	fullCriticalDays = 3   // days until it is full, for a critical alert
)

// freeSpaceAdvice is the next step for a full storage.
const freeSpaceAdvice = "Add disk space, or delete backups. See where the space is, and how to free it within the hour"

// bucketSpaceAdvice is the next step for a storage that has used up its capacity in a bucket.
const bucketSpaceAdvice = "Raise storage.bucket.capacity in its configuration. Deleting backups frees space too, " +
	"but deleted data stays for some days, and until its lock ends. See where the space is"

// checkStorage reports a storage that is or will soon be full.
func (a *collector) checkStorage(n *fsm.Node, node model.Object) {
	if n.Capacity == fsm.PendingBucket {
		return
	}

	c, old := n.Capacity, OldCopiesOnStorage(a.View, n.ID)
	a.checkOldCopies(n, node, old)
	a.checkExtension(n, node)

	p := problem{
		severity: warning,
		impact:   ImpactAtRisk,
		object:   node,
		command:  "bcm storage space " + advice.Quote(n.Name),
	}

	place, advice := "disk", freeSpaceAdvice
	if n.InBucket() {
		place, advice = "share of the bucket", bucketSpaceAdvice
	}

	if c.Total > 0 && float64(c.Free) < minFreeShare*float64(c.Total) {
		p.kind = alerttype.StorageNearlyFull
		p.harm = n.Name + " will soon store no more backups"
		if c.Free < min(c.Total/100, 20<<20) { // less than a pack
			p.harm = n.Name + " has no room for backups"
		}

		p.cause = fmt.Sprintf("Only %d%% of its space is free", c.Free*100/c.Total) +
			a.describeReclaimableSpace(old) + a.describeBinOn(n) + a.describeLargestUsers(n)
		p.nextStep = advice
		a.add(p)
	}

	days, ok := c.FullIn()
	if ok && days < fullWarningDays {
		if days < fullCriticalDays {
			p.severity = critical
		}

		p.kind = alerttype.StorageFillsUp
		p.causes = alertIDs(node.Kind, n.ID, alerttype.StorageNearlyFull)
		p.harm = fmt.Sprintf("%s will store no more backups in %s", n.Name, fsm.Plural(int(days), "day"))
		p.cause = "Its " + place + " fills up at the current rate" +
			a.describeReclaimableSpace(old) + a.describeBinOn(n) + a.describeLargestUsers(n)
		p.nextStep = advice
		a.add(p)
	}

	if left := c.InodesLeft(); left < minFreeShare {
		p.severity = warning
		if left < minFreeShare/10 {
			p.severity = critical
		}

		p.kind, p.causes = alerttype.StorageInodesLow, nil
		p.harm = n.Name + " will soon store no more backups, even if it has free space"
		p.cause = fmt.Sprintf("%s has %d free inodes left of %d", n.Name, c.FreeFiles, c.Files)
		p.nextStep = "Delete small files of other programs on its disk, or move the storage to a file system " +
			"with more inodes. See how many are free"
		p.command = "df -i"
		a.add(p)
	}
}

// reportMissingDisk reports a storage that has stopped because its directory lacks its data.
func (a *collector) reportMissingDisk(n *fsm.Node, node model.Object) {
	a.add(problem{
		severity: critical,
		kind:     alerttype.StorageDiskMissing,
		impact:   ImpactAtRisk,
		object:   node,
		harm:     n.Name + " has stopped, so nothing can be restored from it or backed up to it",
		cause:    fmt.Sprintf("Its directory %s lacks its data. Perhaps its disk is not mounted", n.MissingDisk.Dir),
		nextStep: "Mount the disk and start the agent. Only if the disk was replaced on purpose, first run " +
			`"touch ` + advice.Quote(n.MissingDisk.ConfirmFile) + `" on that machine`,
	})
}

// reportLostBlobs reports damaged or missing blobs of a storage.
func (a *collector) reportLostBlobs(n *fsm.Node, node model.Object) {
	blobs := fsm.Plural(int(n.Capacity.Lost), "damaged or missing blob")
	cause, check := "Its disk has lost or changed them", "Check the disk"
	if n.InBucket() {
		cause, check = "Its bucket has lost or changed them", "Find out who may delete objects there"
	}
	if a.mayHaveInheritedLoss(n) {
		cause += ", or the storage from which it got the data"
	}

	p := problem{
		severity: critical,
		kind:     alerttype.StorageDamaged,
		impact:   ImpactLost,
		object:   node,
		harm:     fmt.Sprintf("%s has %s, so some backups may not be restorable", n.Name, blobs),
		cause:    cause,
	}

	affected := a.damagedRepositories(n)
	if len(affected) == 0 && a.lostInOldCopies(n) >= n.Capacity.Lost {
		p.severity, p.impact = warning, ImpactOther
		p.harm = fmt.Sprintf("%s has %s, but only in old copies of data that has moved away", n.Name, blobs)
		p.nextStep = check + ". The alert ends when the old copies are deleted"
		a.add(p)

		return
	}

	if len(affected) > 0 {
		var names []string
		for _, r := range affected {
			names = append(names, r.Name)
		}

		slices.Sort(names)
		p.cause += ". Affected repositories: " + joinNames(names)
	}

	p.command = "bcm storage repository repair REPOSITORY"
	if len(affected) > 0 {
		a.adviseRepair(&p, affected[0])
	}

	p.nextStep = check + ", and keep all storages online: other copies, if there are any, heal it. " +
		"If the alert stays, repair each repository"
	a.add(p)
}

// checkLostBlobs reports the storages with losses that no other alert is about.
func (a *collector) checkLostBlobs() {
	v := a.View
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if n.Capacity.Lost > 0 && n.Capacity.Lost > a.reportedLosses(n) {
			a.reportLostBlobs(n, model.ObjectOf(v.Nodes.Name(), n.ID, n.Name))
		}
	}
}

// reportedLosses counts the lost blobs of a storage that an alert about damaged backups, or about a primary, covers.
func (a *collector) reportedLosses(n *fsm.Node) (blobs int64) {
	v := a.View
	for u := range v.Usages.By("storage", n.ID) {
		r, ok := v.Repositories.Get(u.Repository)
		if !ok {
			continue
		}

		c := v.CopyOn(r, n.ID)
		isLeaving := u.Old || n.Mode == fsm.Draining && !c.IsPrimary()
		isShared := c.OnlySharesLoss() || isLeaving && v.PrimaryCopy(r).Lost > 0
		lost := max(c.Lost, u.Lost)
		if lost > 0 && (isShared || a.has(v.WholeRepository(r.ID), alerttype.BackupsDamaged)) {
			blobs += lost
		}
	}

	return blobs
}

// mayHaveInheritedLoss reports whether damaged repositories have come to a storage from another one.
func (a *collector) mayHaveInheritedLoss(n *fsm.Node) bool {
	return slices.ContainsFunc(a.damagedRepositories(n),
		func(r *fsm.Repository) bool { return a.View.UsageOf(r.ID, n.ID).MovedHere != fsm.Fence{} })
}

// damagedRepositories returns the repositories that have lost blobs on a storage, if the user may see them.
func (a *collector) damagedRepositories(n *fsm.Node) (all []*fsm.Repository) {
	for replica := range a.View.RepositoryCopies.By("storage", n.ID) {
		r, ok := a.View.Repositories.Get(replica.Repository)
		if ok && replica.Lost > 0 && a.Sees(r) && a.Access.May(fsm.DataRead) {
			all = append(all, r)
		}
	}

	return all
}

func (a *collector) lostInOldCopies(n *fsm.Node) (blobs int64) {
	for u := range a.View.Usages.By("old", n.ID) {
		blobs += u.Lost
	}

	return blobs
}
