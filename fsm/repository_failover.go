package fsm

import "slices"

// If a primary storage fails while no copy is complete, its clients go on in a new repository. Writing to the
// incomplete copy instead would fork the indexes, which can't be merged again after a few days. So the former
// repository stays as it is until its primary returns or is removed.

// IrreplaceablePrimaries returns the primary storages of a repository's volumes that take no data now, and that
// no complete copy can replace.
func (t *Tables) IrreplaceablePrimaries(r *Repository) (all []*Node) {
	canTakeOver := func(c Replica) bool {
		n, ok := t.Nodes.Get(c.Storage)
		return ok && n.TakesData() && c.AsOf != 0 && c.IsComplete()
	}

	for _, volume := range AllVolumes(t, r) {
		n, ok := t.StorageNode(volume.Primary())
		if ok && r.HasData && !n.TakesData() && !slices.ContainsFunc(t.Copies(volume), canTakeOver) {
			all = append(all, n)
		}
	}

	return all
}

// FlagStranded marks a backup for which [Tables.StrandedOn] returns a storage.
const FlagStranded = "stranded"

// StrandedOn is like [Tables.AwaitedStorage], but only for a backup in a former repository. Its storage has been out
// for long, so nobody should wait for the backup.
func (t *Tables) StrandedOn(b *Backup) string {
	client, ok := t.Clients.Get(b.Client)
	if !ok || !slices.Contains(client.Former, b.Repository) {
		return ""
	}

	return t.AwaitedStorage(b)
}

// IsLeftover reports whether a copy has data from the time before it became an old copy, or before the primary
// changed, and was not updated since. Restores may read it, but it can't replace a primary that may return.
func (c Replica) IsLeftover() bool {
	return c.Usage.HeldUntil != 0 && c.AsOf == 0 && c.hasData() && !c.IsPrimary()
}

// Leftovers returns the copies of a volume for which [Replica.IsLeftover] is true.
func (t *Tables) Leftovers(volume *Repository) (all []Replica) {
	for u := range t.Usages.By("repository", volume.ID) {
		if u.HeldUntil != 0 {
			all = append(all, t.CopyOn(volume, u.Storage))
		}
	}

	return slices.DeleteFunc(all, func(c Replica) bool { return !c.IsLeftover() })
}

// LeftoversWith returns the available storages whose leftover of a volume has received a backup. Without a backup,
// it must have received all data.
func (t *Tables) LeftoversWith(volume *Repository, b *Backup) (storages []string) {
	for _, c := range t.Leftovers(volume) {
		hasReceived := c.hasReceivedAll() || b != nil && c.HasReceived(b)
		if hasReceived && c.IsAvailable() {
			storages = append(storages, c.Storage)
		}
	}

	return storages
}
