package command

import (
	"cmp"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Repositories refer to a bucket by the node id of its owner. If that node is removed, the data is still
// there, so the id stays in the repositories. It stays until a new owner replaces it, or [RemoveBucket]
// gives the bucket up.

// ElectOwner makes a storage the owner of the bucket that it has reported. It takes the place of
// the previous owner, if there is one.
type ElectOwner struct {
	ID   string    `cbor:"id"`
	Node string    `cbor:"node"`
	From fsm.Fence `cbor:"from,omitzero"` // the fence of the bucket that the plan saw
}

// Apply refuses while the previous owner is online.
func (c *ElectOwner) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Buckets.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("bucket", c.ID)
	}

	elected, err := c.candidate(tx, old)
	if err != nil {
		return "", err
	}

	tx.SetObject(fsm.BucketSchema.Name, old.ID, old.Name)
	b, n := *old, *elected
	n.Bucket.Owner = true
	detail := "owner " + n.Name

	if previous, ok := tx.StorageNode(old.Owner); ok {
		detail += ", in place of " + previous.Name
		inherit(&n, previous)
		n.Site = tx.SpellSite(n.Site, n.ID)
		dismiss(tx, previous.ID)

		moved := old.Report.Location != n.Bucket.Location
		if err := (&takeover{
			tx:   tx,
			from: previous.ID,
			to:   n.ID,
		}).apply(moved); err != nil {
			return "", err
		}

		b.EndOwnership(tx.At, true)
	}

	b.Owner, b.Fence = n.ID, fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	fsm.Put(tx, tx.Buckets, &b)
	fsm.Put(tx, tx.Nodes, &n)
	tx.Detail = detail

	return b.ID, nil
}

// candidate returns the node to elect, or why it can't be elected now.
func (c *ElectOwner) candidate(tx *fsm.Tx, b *fsm.Bucket) (*fsm.Node, error) {
	n, ok := tx.Nodes.Get(c.Node)
	owner, hasOwner := tx.Nodes.Get(b.Owner)

	switch {
	case !ok:
		return nil, fsm.MissingObject("node", c.Node)
	case n.Bucket.StoreID != b.ID:
		return nil, fsm.Errorf(fsm.Conflict, "storage %s does not use bucket %s", n.Ref(), b.Name)
	case b.Fence != c.From || b.Owner == n.ID:
		return nil, fsm.Errorf(fsm.Conflict, "the owner of bucket %s has changed", b.Name)
	case hasOwner && owner.Up() && owner.Has(fsm.RoleStorage):
		return nil, fsm.Errorf(fsm.Conflict, "bucket %s belongs to %s, which is %s", b.Name, owner.Ref(), owner.Status)
	}

	return n, nil
}

// inherit gives a new owner the settings by which placement has chosen the previous one, so that
// the data stays in the bucket. Where both have a value, that of the previous owner wins only if they
// have the same name.
func inherit(n, previous *fsm.Node) {
	preferred, fallback := n, previous
	if n.Name == previous.Name {
		preferred, fallback = previous, n
	}

	if len(previous.Labels) > 0 {
		labels := make(map[string]string)
		maps.Copy(labels, fallback.Labels)
		maps.Copy(labels, preferred.Labels)
		n.Labels = labels
	}

	n.Site = cmp.Or(preferred.Site, fallback.Site)
	n.Parallel = cmp.Or(preferred.Parallel, fallback.Parallel)
	n.Capacity = previous.Capacity // until its own next report
}

// dismiss records in the row of a node that it no longer owns its bucket.
func dismiss(tx *fsm.Tx, id string) {
	if old, ok := tx.Nodes.Get(id); ok {
		n := *old
		n.Bucket.Owner = false
		n.Capacity = fsm.Capacity{}
		fsm.Put(tx, tx.Nodes, &n)
	}
}

// takeover puts the new owner of a bucket in the place of the previous one. Ended backups keep the
// id of the node that they were written to; see [fsm.Tables.CurrentStorage].
type takeover struct {
	tx       *fsm.Tx
	from, to string // ids of the nodes
}

// apply changes all rows. moved says that the new owner has found the data at another address,
// which may be an older replica of the bucket.
func (t *takeover) apply(moved bool) error {
	tx := t.tx
	repositories := slices.Collect(tx.Repositories.By("storage", t.from))

	for _, r := range repositories {
		if err := t.interruptRuns(r); err != nil {
			return err
		}

		t.redirectJobs(r)
		t.moveCopy(r)
		changeRepository(tx, r.ID, func(r *fsm.Repository) { r.Storages = t.replaceIn(r.Storages) })
		t.compareAgain(r.ID, moved)
	}

	for _, u := range slices.Collect(tx.Usages.By("storage", t.from)) {
		t.moveUsage(u)
	}

	for _, old := range slices.Collect(tx.Assignments.By("node", t.from)) {
		if slices.Contains(old.Storages, t.from) {
			a := *old
			a.Storages = t.replaceIn(a.Storages)
			fsm.Put(tx, tx.Assignments, &a)
		}
	}

	if s := tx.StateCopies(); slices.Contains(s.Copy.Storages, t.from) {
		s.Copy.Storages = t.replaceIn(s.Copy.Storages)
		fsm.Put(
			tx,
			tx.Settings,
			&fsm.Setting{ID: fsm.StateCopiesSetting, Value: table.MustEncode(&s)},
		)
	}

	return nil
}

// replaceIn returns a list of storages with the new owner instead of the previous one. If it had
// both, the earlier position counts.
func (t *takeover) replaceIn(storages []string) (replaced []string) {
	for _, id := range storages {
		if id == t.from {
			id = t.to
		}
		if !slices.Contains(replaced, id) {
			replaced = append(replaced, id)
		}
	}

	return replaced
}

// interruptRuns ends the attempts that depend on the previous owner's copy of a repository or a
// volume. Other readers may use another copy, and go on.
func (t *takeover) interruptRuns(r *fsm.Repository) error {
	tx, whole := t.tx, t.tx.WholeRepository(r.ID)
	reason := "storage " + tx.NodeName(t.from) + " was replaced"
	isPrimary := r.Primary() == t.from

	var interrupts []fsm.Command
	for b := range tx.Backups.By("written", whole) {
		if isPrimary {
			interrupts = append(interrupts, &InterruptBackup{ID: b.ID, Attempt: b.Attempt, Reason: reason})
		}
	}

	for _, repository := range slices.Compact([]string{r.ID, whole}) {
		for j := range tx.Jobs.By("open", repository) {
			needsPrimary := j.Kind.Role() != fsm.RoleStorage && (j.Kind.Writes() || len(r.Storages) == 1)
			if j.Status.Live() && (isPrimary && needsPrimary || j.Storage == t.from || t.runsOnPrevious(j)) {
				interrupts = append(interrupts, &InterruptJob{ID: j.ID, Attempt: j.Attempt, Reason: reason})
			}
		}
	}

	for _, interrupt := range interrupts {
		if _, err := interrupt.Apply(tx); err != nil {
			return err
		}
	}

	return nil
}

// runsOnPrevious reports whether a job is the work of the previous owner as a storage.
func (t *takeover) runsOnPrevious(j *fsm.Job) bool {
	return j.RequestedNode == t.from && j.Kind.Role() == fsm.RoleStorage
}

// redirectJobs makes the unfinished jobs of a repository use the new owner.
func (t *takeover) redirectJobs(r *fsm.Repository) {
	for _, old := range slices.Collect(t.tx.Jobs.By("open", r.ID)) {
		j := *old
		if t.runsOnPrevious(old) {
			j.RequestedNode = t.to
		}
		if j.Storage == t.from {
			j.Storage = t.to
		}

		if j.RequestedNode != old.RequestedNode || j.Storage != old.Storage {
			fsm.Put(t.tx, t.tx.Jobs, &j)
		}
	}
}

// moveCopy gives the new owner the previous one's row for a repository.
func (t *takeover) moveCopy(r *fsm.Repository) {
	tx := t.tx
	for _, c := range slices.Collect(tx.RepositoryCopies.By("repository", r.ID)) {
		if c.RefillFrom != t.from {
			continue
		}

		changeRepositoryCopy(tx, r.ID, c.Storage, func(c *fsm.RepositoryCopy) {
			c.RefillFrom = t.to
			if c.Storage == t.to {
				c.RefillFrom = "" // it has these blobs now
			}
		})
	}

	old, ok := tx.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, t.from))
	if !ok {
		return
	}

	fsm.Drop(tx, tx.RepositoryCopies, old.ID)
	if r.Primary() == t.to {
		return // the new owner is the primary already, and keeps its row
	}

	c := *old
	c.ID, c.Storage = fsm.RepositoryCopyID(r.ID, t.to), t.to
	c.Failures, c.Error = 0, ""
	if c.RefillFrom == t.to {
		c.RefillFrom = ""
	}

	fsm.Put(tx, tx.RepositoryCopies, &c)
}

// compareAgain makes the plans compare the bucket's copy of a repository with another one. That
// costs a listing if nothing is missing. If no other storage has a complete copy, nothing
// changes.
func (t *takeover) compareAgain(repository string, moved bool) {
	tx := t.tx
	r, _ := tx.Repositories.Get(repository)
	primary, ok := tx.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, r.Primary()))
	other := slices.IndexFunc(r.Storages, func(id string) bool {
		n, exists := tx.Nodes.Get(id)
		return exists && id != t.to && n.Serves() && tx.HasCompleteCopy(r, id)
	})

	switch {
	case !ok || primary.ChangedAt == 0 || other < 0:
	case other == 0:
		changeRepositoryCopy(tx, r.ID, t.to, func(c *fsm.RepositoryCopy) {
			c.AsOf = min(c.AsOf, primary.ChangedAt)
			c.TrimmedAt = 0 // a rebuilt index has the deleted blobs again
		})
	case moved && r.Primary() == t.to:
		changeRepositoryCopy(tx, r.ID, t.to, func(c *fsm.RepositoryCopy) {
			c.RefillFrom = r.Storages[other]
		})
	}
}

// moveUsage transfers a row of usage from the previous owner to the new one.
func (t *takeover) moveUsage(u *fsm.RepositoryUsage) {
	tx := t.tx
	fsm.Drop(tx, tx.Usages, u.ID)

	r, ok := tx.Repositories.Get(u.Repository)
	changeUsage(tx, u.Repository, t.to, func(c *fsm.CopyUsage) {
		*c = u.CopyUsage
		c.Storage = t.to
		c.Countdown = fsm.ReclaimCountdown{} // by the clock of the previous owner

		if c.Old && ok && slices.Contains(r.Storages, t.to) {
			c.MarkCurrent(fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index})
		}
	})
}
