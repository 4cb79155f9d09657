package alerts

import (
	"fmt"

	"bcm/api/naming"
	"bcm/fsm/grid"
	"bcm/fsm/placement"
	"bcm/fsm/volumes"
)

// checkExtension reports a full storage that keeps getting data, because a new volume elsewhere would be
// less protected. One repository stands for all, since a storage may have thousands.
func (a *collector) checkExtension(n *grid.Node, node naming.Object) {
	if !volumes.IsFull(n) {
		return
	}

	v, chooser := a.View, placement.New(a.View, a.Now)
	for volume := range v.Repositories.By("storage", n.ID) {
		r, ok := v.Repositories.Get(v.WholeRepository(volume.ID))
		if !ok || volumes.Newest(v.Tables, r).ID != volume.ID || v.Clients.Count("repository", r.ID) == 0 {
			continue
		}

		loss := chooser.WeakerVolume(r)
		if loss == "" {
			continue
		}

		advice := "Add disk space"
		if n.InBucket() {
			advice = "Raise storage.bucket.capacity in its configuration"
		}

		a.add(problem{
			severity: warning,
			kind:     "volume_not_added",
			impact:   AtRisk,
			object:   node,
			harm:     fmt.Sprintf("The backups of %s can't move on from %s", joinNames(a.clientsOf(r)), n.Name),
			cause:    fmt.Sprintf("%s is nearly full, but a new volume on other storages would have %s", n.Name, loss),
			nextStep: advice + ", or add a storage that protects as well. " +
				"To accept less protection, add the volume with bcm repository extend",
		})

		return
	}
}
