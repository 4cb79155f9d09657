package placement

import (
	"slices"

	"bcm/fsm"
)

// MayRun returns a function that reports whether a backup manager may run a job that names no node.
func MayRun(v *fsm.View, j *fsm.Job) func(*fsm.Node) bool {
	suits := v.PlacementOfJob(j)
	distrusted := distrustedNode(v, j, suits)

	avoidsManagers := fsm.ValueOf(j.Check).AvoidsManagers

	return func(n *fsm.Node) bool {
		isAvoided := n.ID == distrusted || avoidsManagers && v.IsBesideManager(n.ID)
		return !isAvoided && suits(n)
	}
}

// distrustedNode returns the node that must not run a job, "" if any may. A node doesn't confirm its own prune,
// unless no other suitable backup manager works.
func distrustedNode(v *fsm.View, j *fsm.Job, suits func(*fsm.Node) bool) string {
	if !j.OnPrimary {
		return ""
	}

	last := &fsm.Job{}
	for other := range v.Jobs.By("repository", j.Repository) {
		if other.Kind == fsm.PruneJob && other.AssignedAt > last.AssignedAt {
			last = other
		}
	}

	for n := range v.Nodes.By("role", fsm.RoleBackupManager) {
		if n.ID != last.Node && n.Ready(fsm.RoleBackupManager) && suits(n) {
			return last.Node
		}
	}

	return ""
}

// RunsDuringDrain reports whether a job runs although its storage is draining. A primary that lacks data can't be
// replaced before it has that back, and a repair needs all copies.
func RunsDuringDrain(v *fsm.View, j *fsm.Job) bool {
	n, isNode := v.Nodes.Get(j.RequestedNode)
	volume, isVolume := v.Repositories.Get(j.Repository)
	if !isNode || !isVolume || n.Mode != fsm.Draining || !n.TakesData() {
		return false
	}

	r, _ := v.Repositories.Get(v.WholeRepository(volume.ID))
	return j.Kind == fsm.CopyJob && n.ID == volume.Primary() || r.Repair != nil && slices.Contains(r.Repair.Jobs, j.ID)
}
