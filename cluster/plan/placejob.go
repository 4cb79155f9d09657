package plan

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/placement"
)

func (p *placePass) placeJob(j *fsm.Job) fsm.Command {
	leased := j.Kind.NeedsLease() && p.leaseTaken(j.Repository)
	needsUpgrade := placement.UpgradeWait(p.v, j).Text != ""
	if leased || needsUpgrade || !p.dataAvailable(j) || placement.JobVolumeWait(p.v, j).Text != "" {
		return nil
	}

	w := p.workerForJob(j)
	if w == nil || !p.takeTurn(j) {
		return nil
	}

	p.occupySlot(w)
	if j.Kind.NeedsLease() {
		p.leased[j.Repository] = true
	}

	return &command.AssignJob{
		ID:      j.ID,
		From:    j.Status,
		Attempt: j.Attempt,
		Node:    w.node.ID,
	}
}

// takeTurn lets only one prune or copy of a repository with volumes start in a pass. They exclude each
// other, and the view doesn't show the decisions of this pass yet.
func (p *placePass) takeTurn(j *fsm.Job) bool {
	r, ok := p.v.Repositories.Get(j.Repository)
	if !ok || len(r.Volumes) == 0 || j.Kind != fsm.PruneJob && j.Kind != fsm.CopyJob {
		return true
	}

	taken := p.ordered[r.ID]
	p.ordered[r.ID] = true

	return !taken
}

func (p *placePass) leaseTaken(repository string) bool {
	return cached(p.leased, repository, func() bool { return p.v.Jobs.Count("lease", repository) > 0 })
}

// workerForJob returns the node that the job requests or, without a request, the least busy one.
func (p *placePass) workerForJob(j *fsm.Job) *worker {
	if j.RequestedNode == "" {
		if p.leastBusy(nil) == nil { // all are full, which is quick to see
			return nil
		}
		if ids := managersForJob(p.v, j); len(ids) > 0 {
			return p.leastBusy(ids)
		}

		return nil
	}

	if placement.RunsDuringDrain(p.v, j) {
		n, _ := p.v.Nodes.Get(j.RequestedNode)
		return cached(p.draining, n.ID, func() *worker { return newWorker(p.v, n) }).unlessFull()
	}

	w := p.worker(j.RequestedNode)
	if w == nil || !w.node.Ready(w.node.EffectiveRole(j.Kind.Role())) || w.full() {
		return nil
	}

	return w
}

// dataAvailable reports whether a storage with the data for a job is available. Jobs that change a
// repository need its primary storage.
func (p *placePass) dataAvailable(j *fsm.Job) bool {
	r, ok := p.v.Repositories.Get(j.Repository)
	switch {
	case !ok || len(r.Storages) == 0 && j.Kind != fsm.RestoreJob:
		return false
	case j.Kind.Role() == fsm.RoleStorage && !storageUsable(p.v, j.RequestedNode):
		return false
	case (j.Kind.Writes() || j.OnPrimary) && placement.RefillWait(p.v, r.ID).Text != "":
		return false
	case j.Storage != "":
		return storageUsable(p.v, j.Storage)
	case changesPrimary(j.Kind) || j.OnPrimary:
		return storageWritable(p.v, r.Primary())
	}

	return slices.ContainsFunc(dispatch.StoragesForJob(p.v, r, j), func(id string) bool {
		return storageUsable(p.v, id)
	})
}

// changesPrimary reports whether jobs of a kind change the primary copy of a repository.
func changesPrimary(kind fsm.JobKind) bool {
	return kind == fsm.ForgetJob || kind == fsm.PruneJob
}
