package fsm

import "slices"

// Logs from before format 16 were applied by these rules.

// healableFrom returns the volumes whose primary has lost blobs, and has not looked for them in the old copy on a
// storage. A primary asks one source after the other, and skips those that are down.
func (t *Tables) healableFrom(storage string) (volumes []*Repository) {
	for u := range t.Usages.By("old", storage) {
		r, ok := t.Repositories.Get(u.Repository)
		if !ok || u.Blobs == 0 || len(r.Storages) == 0 || t.ReplaysBefore(14) {
			continue
		}

		primary := t.PrimaryCopy(r)
		isSkipped := u.Lost == 0 && !t.CopyOn(r, storage).IsAvailable()
		if primary.Lost > 0 && (isSkipped || int(primary.Failures) < len(t.Sources(r))) {
			volumes = append(volumes, r)
		}
	}

	return volumes
}

// legacyRepositoriesOnlyOn is like [Tables.RepositoriesOnlyOn], but takes each primary for whole.
func (t *Tables) legacyRepositoriesOnlyOn(n *Node) []*Repository {
	only := t.healableFrom(n.ID)
	for _, c := range t.filledCopiesOn(n.ID) {
		canReplace := func(other Replica) bool {
			node, ok := t.Nodes.Get(other.Storage)
			return ok && other.Storage != n.ID && node.Up() && other.IsComplete()
		}
		if !slices.ContainsFunc(t.Copies(c.Volume), canReplace) {
			only = append(only, c.Volume)
		}
	}

	return only
}
