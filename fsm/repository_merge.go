package fsm

// A restored state doesn't know where backups went after it was saved: any copy may have become the
// primary. So in each recovery epoch, the primary merges every other copy once: it fetches the newer
// backups of that copy. Until then, the copy is neither changed nor deleted, and nothing is pruned.
// The same happens to a copy that is found to be ahead of the primary.

// MayBeNewer is what messages say about an unmerged copy.
const MayBeNewer = "may have backups that the primary storage lacks"

// IsUnmerged reports whether a copy may have backups that the primary lacks.
func (t *Tables) IsUnmerged(r *Repository, u *CopyUsage) bool {
	epoch := t.Epoch()
	if !u.Ahead && (u.MergedEpoch >= epoch || t.ReplaysBefore(12) || r.CreatedAt > t.ReplacedAt()) {
		return false
	}

	n, exists := t.StorageNode(u.Storage)
	if !exists || !r.HasData || len(r.Storages) == 0 {
		return false
	}

	switch primary := r.Primary(); {
	case u.Storage == primary:
		return false
	case t.UsageOf(r.ID, primary).PurgedBeforeRestore(epoch): // the largest copy replaces it instead
		return false
	case u.Old && n.IsRemovable(): // each turn compares it, and nothing waits while it is away
		return u.Ahead && n.HasDisk()
	case u.Old:
		return u.Blobs > 0
	}

	return u.Ahead || u.MovedHere.Epoch < epoch || u.KeepReason != ""
}

// IsUnmerged is like [Tables.IsUnmerged].
func (c Replica) IsUnmerged() bool { return c.t.IsUnmerged(c.Volume, c.Usage) }

// UnmergedCopies returns the copies of some volumes for which [Tables.IsUnmerged] is true.
func (t *Tables) UnmergedCopies(volumes ...*Repository) (copies []*CopyUsage) {
	for _, r := range volumes {
		for u := range t.Usages.By("repository", r.ID) {
			if t.IsUnmerged(r, &u.CopyUsage) {
				copies = append(copies, &u.CopyUsage)
			}
		}
	}

	return copies
}

// WhyUnmerged names a storage with an unmerged copy of one of the volumes, "" if there is none.
func (t *Tables) WhyUnmerged(volumes ...*Repository) string {
	copies := t.UnmergedCopies(volumes...)
	if len(copies) == 0 {
		return ""
	}

	return t.NodeName(copies[0].Storage) + " " + MayBeNewer
}
