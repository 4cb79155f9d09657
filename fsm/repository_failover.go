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

// StrandedOn returns the unavailable storage without which a backup in a former repository can't be restored, "" if
// there is none.
func (t *Tables) StrandedOn(b *Backup) string {
	client, ok := t.Clients.Get(b.Client)
	if !ok || !slices.Contains(client.Former, b.Repository) {
		return ""
	}

	r, ok := t.Repositories.Get(b.Repository)
	if !ok {
		return ""
	}

	serves := func(c Replica) bool {
		return c.IsAvailable() && (c.AsOf > b.FinishedAt || c.IsComplete() || c.HasKept(b))
	}

	for _, volume := range AllVolumes(t, r) {
		primary, exists := t.StorageNode(volume.Primary())
		if exists && !primary.Serves() && !slices.ContainsFunc(t.Sources(volume), serves) {
			return primary.ID
		}
	}

	return ""
}

// IsLeftover reports whether a copy has data from the time before it became an old copy, or before the primary
// changed, and was not updated since. Restores may read it, but it counts as none of the wanted copies.
func (c Replica) IsLeftover() bool {
	hasData := c.Usage.Blobs > 0 || c.Volume.Parent != "" // a further volume may be empty
	return c.Usage.HeldUntil != 0 && c.AsOf == 0 && hasData && !c.IsPrimary()
}

// HasKept reports whether a copy is a leftover with its part of a backup. Without a backup, it must have all data.
func (c Replica) HasKept(b *Backup) bool {
	until := c.Usage.HeldUntil
	return c.IsLeftover() && (until >= c.t.PrimaryCopy(c.Volume).ChangedAt || b != nil && until > b.FinishedAt)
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

// LeftoversWith returns the available storages for whose copy of a volume [Replica.HasKept] is true.
func (t *Tables) LeftoversWith(volume *Repository, b *Backup) (storages []string) {
	for _, c := range t.Leftovers(volume) {
		if c.IsAvailable() && c.HasKept(b) {
			storages = append(storages, c.Storage)
		}
	}

	return storages
}
