package dispatch

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/grant"
	"bcm/fsm/order"
	"bcm/fsm/volumes"
)

// withVolumes adds the further volumes of a repository to the access, which may be nil. near is the
// storage on which the repository is read, "" for any.
func withVolumes(v *fsm.View, a *fsm.RepositoryAccess, use volumes.Use, near string) *fsm.RepositoryAccess {
	if a == nil || use == volumes.None {
		return a
	}

	r, _ := v.Repositories.Get(a.Namespace)
	for _, volume := range volumes.Further(v.Tables, r) {
		access := order.VolumeAccess{Namespace: volume.ID, Epoch: v.Epoch(), Index: volume.Index}
		if sources := volumes.Sources(v.Tables, volume, use, near); len(sources) > 0 {
			if n, ok := v.Nodes.Get(sources[0]); ok {
				access.Storage = fsm.Peer{ID: n.ID, Address: n.Addresses.Storage}
				access.Incomplete = !volumes.IsComplete(v.Tables, volume, n.ID)
			}
		}

		a.Volumes = append(a.Volumes, access)
	}

	return a
}

// grantVolumes lets the runs of repositories use the further volumes on a storage. They may change
// only primary copies.
func grantVolumes(given grant.Set, v *fsm.View, storage string) {
	for volume := range v.Repositories.By("volume", storage) {
		isPrimary := volume.Storages[0] == storage

		for b := range v.Backups.By("written", volume.Parent) {
			if isPrimary {
				grantRun(given, v, volume.ID, b.ID, &b.Run, fsm.MayRead, fsm.MayWrite)
			}
		}

		for j := range v.Jobs.By("open", volume.Parent) {
			use := volumes.UseOf(j.Kind)
			if j.Status.Live() && use != volumes.None && (isPrimary || use != volumes.Change) {
				grantRun(given, v, volume.ID, j.ID, &j.Run, catalog.JobRules[j.Kind].Permissions...)
			}
		}
	}
}

// grantRun gives permissions in a namespace to the node of a run and to its readers.
func grantRun(given grant.Set, v *fsm.View, namespace, id string, run *fsm.Run, may ...fsm.Permission) {
	given.Add(run.Node, namespace, run.Fence, may...)

	if d, ok := v.Divisions.Get(id); ok {
		for _, r := range d.ActiveReaders() {
			given.Add(r.Node, namespace, r.Fence, may...)
		}
	}
}
