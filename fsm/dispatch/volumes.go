package dispatch

import (
	"cmp"

	"bcm/fsm"
)

// A run needs the additional volumes of its repository besides the first. This file chooses a storage for
// each, adds it to the run's order, and grants the run's nodes access there.

// sourceChoice says on which of its storages a run uses an additional volume.
type sourceChoice struct {
	use      fsm.VolumeUse
	near     string // the storage on which the repository is read; "" for any
	cheapest bool   // a complete copy on a disk comes before a bucket
	noWait   bool   // a person waits for the answer, so an offline storage is left out
}

func sourceChoiceOf(j *fsm.Job) sourceChoice {
	return sourceChoice{use: fsm.VolumeUseOf(j), near: j.Storage, cheapest: mayReadCopy(j)}
}

// storageFor returns the id of the chosen storage, "" if none has what the run needs.
func (c sourceChoice) storageFor(v *fsm.View, volume *fsm.Repository) string {
	sources := fsm.VolumeSources(v.Tables, volume, c.use, c.near)
	if len(sources) == 0 || c.noWait && !fsm.IsVolumeAvailable(v.Tables, sources[0]) {
		return ""
	}
	if c.cheapest {
		return cmp.Or(v.DiskInsteadOf(volume, sources[0]), sources[0])
	}

	return sources[0]
}

// withVolumes adds the additional volumes of a repository to the access, which may be nil.
func withVolumes(v *fsm.View, a *fsm.RepositoryAccess, choice sourceChoice) *fsm.RepositoryAccess {
	if a == nil || choice.use == fsm.VolumesUnused {
		return a
	}

	r, _ := v.Repositories.Get(a.Namespace)
	a.Stripes = r.Stripes
	for _, volume := range fsm.FurtherVolumes(v.Tables, r) {
		access := fsm.VolumeAccess{Namespace: volume.ID, Epoch: v.Epoch(), Index: volume.Index}
		if n, ok := v.Nodes.Get(choice.storageFor(v, volume)); ok {
			access.Storage = fsm.Peer{ID: n.ID, Address: n.Addresses.Storage}
			access.Incomplete = !fsm.IsCompleteCopy(v.Tables, volume, n.ID)
		}

		a.Volumes = append(a.Volumes, access)
	}

	return a
}

func hasVolumes(v *fsm.View, repository string) bool {
	r, ok := v.Repositories.Get(repository)
	return ok && len(r.Volumes) > 0
}

// percentFromVolumes returns how much of the data a run should read, in percent. It applies [percentFrom] to
// wanted for the chosen storage of each additional volume.
func percentFromVolumes(v *fsm.View, repository string, choice sourceChoice, wanted int) int {
	r, ok := v.Repositories.Get(repository)
	if !ok {
		return wanted
	}

	for _, volume := range fsm.FurtherVolumes(v.Tables, r) {
		if storage := choice.storageFor(v, volume); storage != "" {
			wanted = percentFrom(v, []string{storage}, wanted)
		}
	}

	return wanted
}

// grantVolumes lets the runs of repositories use the additional volumes on a storage. They may change
// only primary copies.
func grantVolumes(given fsm.GrantSet, v *fsm.View, storage string) {
	for volume := range v.Repositories.By("volume", storage) {
		isPrimary := volume.Primary() == storage

		for b := range v.Backups.By("written", volume.Parent) {
			if isPrimary {
				grantRun(given, v, volume.ID, b.ID, &b.Run, fsm.MayRead, fsm.MayWrite)
			}
		}

		for j := range v.Jobs.By("open", volume.Parent) {
			if j.Status.Live() && fsm.VolumeUseOf(j) != fsm.VolumesUnused {
				grantRun(given, v, volume.ID, j.ID, &j.Run, permissions(j, isPrimary)...)
			}
		}
	}
}

// grantOldVolumes lets restores and checks read the old copies of additional volumes on a storage.
func grantOldVolumes(given fsm.GrantSet, v *fsm.View, storage string) {
	for u := range v.Usages.By("old", storage) {
		volume, ok := v.Repositories.Get(u.Repository)
		if !ok || volume.Parent == "" {
			continue
		}

		for j := range v.Jobs.By("open", volume.Parent) {
			if j.Status.Live() && (fsm.VolumeUseOf(j) == fsm.VolumesRead || j.IsCheck) {
				grantRun(given, v, volume.ID, j.ID, &j.Run, fsm.MayRead)
			}
		}
	}
}

// grantRun gives permissions in a namespace to the node of a run and to its readers.
func grantRun(given fsm.GrantSet, v *fsm.View, namespace, id string, run *fsm.Run, may ...fsm.Permission) {
	given.Add(run.Node, namespace, run.Fence, may...)

	if d, ok := v.Divisions.Get(id); ok {
		for _, r := range d.ActiveReaders() {
			given.Add(r.Node, namespace, r.Fence, may...)
		}
	}
}
