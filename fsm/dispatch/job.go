package dispatch

import (
	"slices"

	"bcm/fsm"
)

// JobOrder returns the order for the current attempt of a job.
func JobOrder(v *fsm.View, j *fsm.Job) fsm.Order {
	o := fsm.Order{
		ID:         j.ID,
		Kind:       fsm.OrderKind(j.Kind),
		Role:       j.Kind.Role(),
		Attempt:    j.Attempt,
		Fence:      j.Fence,
		Cancel:     j.Cancel,
		Repository: repositoryAccess(v, j.Repository, jobStorages(v, j)),
	}

	if b, ok := v.Backups.Get(j.Backup); ok {
		o.Snapshot = b.Snapshot
		if c, ok := v.Clients.Get(b.Client); ok {
			o.Client = c.Name
		}
	}

	if fill, ok := jobOrderFillers[j.Kind]; ok {
		fill(v, j, &o)
	}
	if o.Role == fsm.RoleStorage && o.Repository != nil {
		o.Repository.Sealed, o.Repository.Key = nil, nil // a storage never holds a key
	}

	o.Repository = withVolumes(v, o.Repository, sourceChoiceOf(j))
	if readsAnyCopy(j) {
		addCopies(v, o.Repository, wantedBackup(v, j), readsLeftovers(j))
		trustUnmergedCopies(v, o.Repository, j)
		if j.Kind != fsm.PruneJob {
			PreferNear(v, o.Repository, j.Node)
		}
	}

	withholdUnguarded(v, &o, j.Node)
	addDivision(v, &o)
	return o
}

// jobOrderFillers has the functions that add to an order what a node needs for a kind of job.
var jobOrderFillers = map[fsm.JobKind]func(v *fsm.View, j *fsm.Job, o *fsm.Order){
	fsm.RestoreJob: fillRestoreOrder,
	fsm.VerifyJob:  fillVerifyOrder,
	fsm.DrillJob:   fillDrillOrder,
	fsm.PruneJob:   fillPruneOrder,
	fsm.ForgetJob:  fillForgetOrder,
	fsm.CopyJob:    fillCopyOrder,
	fsm.ScrubJob:   fillScrubOrder,
	fsm.LaunchJob:  fillLaunchOrder,
	fsm.SyncJob:    fillSyncOrder,
	fsm.CertifyJob: fillCertifyOrder,
	fsm.ChangeJob:  fillChangeOrder,
}

func fillForgetOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	for _, id := range j.MoreBackups {
		b, ok := v.Backups.Get(id)
		if ok && b.Status == fsm.Deleted && b.Bin == nil {
			o.MoreSnapshots = append(o.MoreSnapshots, b.Snapshot)
		}
	}
}

func fillCopyOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	o.Trim, o.Repair = j.Trim, j.Repair
	r, ok := v.Repositories.Get(j.Repository)
	if !ok {
		return
	}

	source, target := v.CopyOn(r, j.Storage), v.CopyOn(r, j.RequestedNode)
	if j.IsTurn {
		o.IsTurn, o.Recorded = true, true
		o.TakeLosses, o.DeleteDestroyed = true, target.MayDeleteDestroyed()
		o.Full = j.Full || j.Attempt > 1

		return
	}

	o.ToPrimary, o.Deleted = target.IsPrimary(), j.Deleted
	o.Doubted = o.ToPrimary || target.Usage.MayBeFromOlderRepository()
	if o.ToPrimary {
		isForGate := source.Usage.Old && !source.IsUnmerged() && !v.AwaitsFormat(17)
		o.Recorded = j.Merge && (source.Usage.Ahead || isForGate)
		o.IfNewer = j.Merge && !o.Recorded && r.Parent == "" // further volumes have no indexes
		o.TakeLosses = j.Merge && source.Usage.Ahead
		return
	}

	// A primary that has deleted all its data is replaced, not filled again.
	o.Recorded = source.IsPrimary() && target.HasOnlyListedPrunes() && !source.Usage.PurgedBeforeRestore(v.Epoch())
	o.TakeLosses = true
	o.GiveUp = j.Trim == fsm.TrimAll && isOfRepair(v, j)
	o.IsMove = target.IsSpare() && target.AsOf == 0
	if source.IsPrimary() && target.MayDeletePruned() {
		o.Confirmed = target.Pruned
	}
	if source.IsPrimary() && target.MayDeleteNeedless() {
		o.Verified = target.Pruned
	}
}

func isOfRepair(v *fsm.View, j *fsm.Job) bool {
	r, ok := v.Repositories.Get(v.WholeRepository(j.Repository))
	return ok && r.Repair.HasJob(j.ID)
}

func fillDrillOrder(_ *fsm.View, j *fsm.Job, o *fsm.Order) {
	o.Backup = j.Backup
	o.Files = j.Files
	o.Check = j.Check
}

func fillRestoreOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	o.Restore = &j.Restore
	if j.Snapshot != "" {
		o.Snapshot = j.Snapshot
	}
	if o.Repository != nil {
		o.Repository.AsOf = j.AsOf
	}

	// A list of packs may not show known damage, and the damage may have been repaired since.
	b, ok := v.Backups.Get(j.Backup)
	if ok && b.DamagedAt > b.ProvedAt {
		o.Percent = 100
	}
	n, hasNode := v.Nodes.Get(j.RequestedNode)
	if ok && hasNode && (j.Restore.Limited || j.Restore.Confined) {
		o.Links, o.Folders = v.OriginLinks(b, n, &j.Restore)
	}

	if witness, ok := v.Backups.Get(j.Restore.EncryptedIn); ok {
		o.EncryptedIn = witness.Snapshot
	}

	addUndo(v, j, o)
}

func fillScrubOrder(_ *fsm.View, j *fsm.Job, o *fsm.Order) { o.GiveUp, o.Full = j.GiveUp, j.Full }

func fillVerifyOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	o.Percent, o.Expected = j.Percent, expectedSnapshots(v, j)
	o.Binned = binnedSnapshots(v, j)

	r, ok := v.Repositories.Get(j.Repository)
	if ok && j.Backup == "" {
		for _, b := range v.GivenUpBackups(r.ID) {
			o.Binned = append(o.Binned, b.Snapshot)
			if r.Repair.HasJob(j.ID) {
				o.GivenUp = append(o.GivenUp, b.Snapshot)
			}
		}
	}

	switch {
	case ok && j.IsCheck:
		o.GateCheck = gateCheck(v, r)
	case ok && r.Repair.HasJob(j.ID):
		o.GateCheck = binCheck(v, r)
	}

	if isPlanned(j) && !j.OnPrimary {
		o.Percent = percentFrom(v, jobStorages(v, j), j.Percent) // the copy on a disk may have fallen behind
		o.Percent = percentFromVolumes(v, j.Repository, sourceChoiceOf(j), o.Percent)
	}
}

// binCheck lets a verification look at the backups in the bin too.
func binCheck(v *fsm.View, r *fsm.Repository) *fsm.GateCheck {
	check := &fsm.GateCheck{}
	for b := range v.Backups.By("bin", r.ID) {
		if !b.GivenUp {
			check.Bin = append(check.Bin, b.Snapshot)
		}
	}

	return check
}

// expectedSnapshots returns the snapshots that a repository should have, for a verification of all
// of it. The repository itself cannot tell that a snapshot is missing entirely.
func expectedSnapshots(v *fsm.View, j *fsm.Job) (snapshots []string) {
	if j.Backup != "" {
		return nil
	}

	for c := range v.Clients.By("repository", j.Repository) {
		for b := range v.Backups.By("client", c.ID) {
			stored := b.Repository == j.Repository && b.Status != fsm.Deleted && b.Snapshot != ""
			if stored && !b.GivenUp {
				snapshots = append(snapshots, b.Snapshot)
			}
		}
	}

	slices.Sort(snapshots)
	return snapshots
}

// binnedSnapshots returns the snapshots in the bin, for a job about a whole repository.
func binnedSnapshots(v *fsm.View, j *fsm.Job) (snapshots []string) {
	if j.Backup != "" {
		return nil
	}

	for b := range v.Backups.By("bin", j.Repository) {
		snapshots = append(snapshots, b.Snapshot)
	}

	return snapshots
}

func fillLaunchOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	if setServer(o, v, j) {
		o.Launch = j.Launch
	}
}

func fillChangeOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	if setServer(o, v, j) {
		o.Objects = j.Objects
	}
}

func fillSyncOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	if setServer(o, v, j) {
		o.Revision, o.Steps = j.Revision, j.Steps
	}
}

func fillCertifyOrder(v *fsm.View, j *fsm.Job, o *fsm.Order) {
	toServer := setServer(o, v, j)
	if c, ok := v.Certificates.Get(j.Certificate); ok {
		if !toServer {
			o.Role = fsm.RoleManager // the certificate is for the manager itself
		}

		o.Pair = &fsm.KeyPair{
			ID:          c.ID,
			Fingerprint: c.Fingerprint,
			Certificate: c.PEM,
			Sealed:      c.Sealed,
			Port:        c.Port,
			CA:          c.CA,
		}
	}
}

// setServer adds the server that a job is about. It returns false when the job is about none,
// or when the server has been removed since.
func setServer(o *fsm.Order, v *fsm.View, j *fsm.Job) bool {
	s, ok := v.Servers.Get(j.Server)
	if ok {
		o.Servers = []fsm.ServerAccess{ServerAccess(v, s)}
	}
	return ok
}
