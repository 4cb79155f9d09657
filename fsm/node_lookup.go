package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// NodeName returns the name of a node, also of a removed one.
func (t *Tables) NodeName(id string) string { return NameOf(t.Tombstones, t.Nodes, id) }

// RepositoriesOnlyOn returns the repositories of which a storage may have the last copy of some data.
func (t *Tables) RepositoriesOnlyOn(n *Node) (only []*Repository) {
	if t.ReplaysBefore(16) {
		return t.legacyRepositoriesOnlyOn(n)
	}

	for _, c := range append(t.oldCopiesOn(n.ID), t.filledCopiesOn(n.ID)...) {
		if c.mayBeLast() && !c.isDispensable() {
			only = append(only, c.Volume)
		}
	}

	return only
}

// filledCopiesOn returns the primary and secondary copies on a storage that have had data.
func (t *Tables) filledCopiesOn(storage string) (all []Replica) {
	for r := range t.Repositories.By("storage", storage) {
		if r.HasData && (t.HasCompleteCopy(r, storage) || t.HasCopy(r, storage)) {
			all = append(all, t.CopyOn(r, storage))
		}
	}

	return all
}

// RepositoryWithDataOn returns one of the repositories that have data on a storage, nil if there is
// none.
func (t *Tables) RepositoryWithDataOn(storage string) *Repository {
	for r := range t.Repositories.By("storage", storage) {
		if r.HasData {
			return r
		}
	}

	return nil
}

// BucketOf returns the bucket that a storage owns. The storage may have been removed.
func (t *Tables) BucketOf(storage string) (*Bucket, bool) {
	for b := range t.Buckets.By("owner", storage) {
		return b, true
	}

	return nil, false
}

// AwaitsReplacement reports whether a storage was removed, but its data is still in a bucket and
// waits for another node.
func (t *Tables) AwaitsReplacement(storage string) bool {
	b, ok := t.BucketOf(storage)
	return ok && b.Removed != nil
}

// StorageNode finds a node by its id. For a removed storage that awaits its replacement, it returns
// an offline node with the same settings.
func (t *Tables) StorageNode(id string) (*Node, bool) {
	if n, ok := t.Nodes.Get(id); ok {
		return n, true
	}

	b, ok := t.BucketOf(id)
	if !ok || b.Removed == nil {
		return nil, false
	}

	n := &Node{
		ID:       id,
		Name:     b.Removed.Name,
		Roles:    []string{RoleStorage},
		Status:   Offline,
		Mode:     Active,
		Site:     b.Removed.Site,
		Labels:   b.Removed.Labels,
		LastSeen: b.Removed.LastSeen,
		Parallel: b.Removed.Parallel,
		Bucket:   BucketAttachment{StoreID: b.ID, Location: b.Report.Location, Owner: true},
	}
	if b.Removed.Draining {
		n.Mode = Draining
	}

	return n, true
}

// CurrentStorage returns the storage that now serves the data that was written to a storage: the
// owner of its bucket if it was replaced, otherwise the storage itself.
func (t *Tables) CurrentStorage(id string) string {
	replaced := func(f FormerOwner) bool { return f.Node == id && f.Replaced }
	for b := range t.Buckets.All() {
		if b.Owner != "" && slices.ContainsFunc(b.Former, replaced) {
			return b.Owner
		}
	}

	return id
}

// IsDrained reports whether a draining node has nothing left: no active run, no client, and no data that backups need.
func (t *Tables) IsDrained(n *Node, now table.Time) bool {
	work := t.Backups.Count("active", n.ID) + t.Jobs.Count("active", n.ID) + t.Divisions.Count("reader", n.ID)
	duties := t.Assignments.Count("node", n.ID) + t.Repositories.Count("storage", n.ID)
	if n.Mode != Draining || work+duties > 0 || len(t.ClientsLeftOn(n.ID)) > 0 {
		return false
	}

	_, verdict := t.DrainVerdict(n, now)

	return verdict.Permits()
}

// ReportingNode finds a node by its id, and returns an error when the command comes from
// another node.
func (tx *Tx) ReportingNode(id string) (*Node, error) {
	n, ok := tx.Nodes.Get(id)
	if !ok {
		return nil, MissingObject("node", id)
	}

	by := tx.AuthorNode()
	if by != "" && by != id {
		return nil, Errorf(Denied, "node %s may not act for node %s", by, id)
	}

	return n, nil
}

// IsAssignedTo reports whether a backup, a job or an order for parts was assigned to a node last.
func (v *View) IsAssignedTo(node, id string) bool {
	d, ok := v.Divisions.Get(RunOfDivision(id))
	if ok && d.ReaderID(node) == id {
		return d.Reader(node) != nil
	}

	b, j := v.BackupRun(id), v.JobRun(id)
	return (b != nil && b.Node == node) || (j != nil && j.Node == node)
}

// BackupRun returns the run of a backup, nil when there is no backup with that id.
func (v *View) BackupRun(id string) *Run {
	if b, ok := v.Backups.Get(id); ok {
		return &b.Run
	}
	return nil
}

// JobRun returns the run of a job, nil when there is no job with that id.
func (v *View) JobRun(id string) *Run {
	if j, ok := v.Jobs.Get(id); ok {
		return &j.Run
	}
	return nil
}

// Voters maps the id of each voting manager to whether that manager works.
type Voters map[string]bool

// DiskInsteadOf returns a secondary storage on a disk that can be read in place of a storage in a
// bucket, whose downloads cost money. It is online and has a complete and undamaged copy of the
// repository. The result is "" if there is none, or if the given storage is not in a bucket.
func (t *Tables) DiskInsteadOf(r *Repository, storage string) string {
	_, inBucket := t.BucketOf(storage)
	if !inBucket || len(r.Storages) == 0 {
		return ""
	}

	for _, id := range r.Storages[1:] {
		n, exists := t.Nodes.Get(id)
		c, copied := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, id))
		if !exists || !copied || n.InBucket() || !n.Serves() || n.IsUnreachable() {
			continue
		}

		damaged := c.Suspect || c.DifferingBlobs > 0 || t.UsageOf(r.ID, id).Lost > 0
		if !damaged && c.AsOf != 0 && t.HasCompleteCopy(r, id) {
			return id
		}
	}

	return ""
}
