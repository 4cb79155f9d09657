package bucketcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/grid"
	"bcm/fsm/table"
	"bcm/fsm/usage"
)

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
		catalogcmd.ChangeRepository(tx, r.ID, func(r *catalog.Repository) { r.Storages = t.replaceIn(r.Storages) })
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
		fsm.Put(tx, tx.Settings, &fsm.Setting{Meta: fsm.Meta{ID: fsm.StateCopiesSetting}, Value: table.MustEncode(&s)})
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
func (t *takeover) interruptRuns(r *catalog.Repository) error {
	tx, whole := t.tx, t.tx.WholeRepository(r.ID)
	reason := "storage " + tx.NodeName(t.from) + " was replaced"
	isPrimary := r.Storages[0] == t.from

	var interrupts []fsm.Command
	for b := range tx.Backups.By("written", whole) {
		if isPrimary {
			interrupts = append(interrupts, &catalogcmd.InterruptBackup{ID: b.ID, Attempt: b.Attempt, Reason: reason})
		}
	}

	for _, repository := range slices.Compact([]string{r.ID, whole}) {
		for j := range tx.Jobs.By("open", repository) {
			needsPrimary := j.Kind.Role() != grid.RoleStorage && (j.Kind.Writes() || len(r.Storages) == 1)
			if j.Status.Live() && (isPrimary && needsPrimary || j.Storage == t.from || t.runsOnPrevious(j)) {
				interrupts = append(interrupts, &jobcmd.InterruptJob{ID: j.ID, Attempt: j.Attempt, Reason: reason})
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
func (t *takeover) runsOnPrevious(j *catalog.Job) bool {
	return j.RequestedNode == t.from && j.Kind.Role() == grid.RoleStorage
}

// redirectJobs makes the unfinished jobs of a repository use the new owner.
func (t *takeover) redirectJobs(r *catalog.Repository) {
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
func (t *takeover) moveCopy(r *catalog.Repository) {
	tx := t.tx
	for _, c := range slices.Collect(tx.RepositoryCopies.By("repository", r.ID)) {
		if c.RefillFrom != t.from {
			continue
		}

		catalogcmd.ChangeRepositoryCopy(tx, r.ID, c.Storage, func(c *catalog.RepositoryCopy) {
			c.RefillFrom = t.to
			if c.Storage == t.to {
				c.RefillFrom = "" // it has these blobs now
			}
		})
	}

	old, ok := tx.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, t.from))
	if !ok {
		return
	}

	fsm.Drop(tx, tx.RepositoryCopies, old.ID)
	if r.Storages[0] == t.to {
		return // the primary's row says what the repository should have
	}

	c := *old
	c.ID, c.Storage = catalog.RepositoryCopyID(r.ID, t.to), t.to
	c.Failures, c.Error = 0, ""
	if c.RefillFrom == t.to {
		c.RefillFrom = ""
	}

	fsm.Put(tx, tx.RepositoryCopies, &c)
}

// compareAgain makes the plans compare the bucket's copy of a repository with another one. That
// costs a listing if nothing is missing. Without a storage to compare with, the state's knowledge
// stays.
func (t *takeover) compareAgain(repository string, moved bool) {
	tx := t.tx
	r, _ := tx.Repositories.Get(repository)
	primary, ok := tx.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, r.Storages[0]))
	other := slices.IndexFunc(r.Storages, func(id string) bool {
		n, exists := tx.Nodes.Get(id)
		return exists && id != t.to && n.Serves() && tx.HasCompleteCopy(r, id)
	})

	switch {
	case !ok || primary.ChangedAt == 0 || other < 0:
	case other == 0:
		catalogcmd.ChangeRepositoryCopy(tx, r.ID, t.to, func(c *catalog.RepositoryCopy) {
			c.AsOf = min(c.AsOf, primary.ChangedAt)
			c.TrimmedAt = 0 // a rebuilt index has the deleted blobs again
		})
	case moved && r.Storages[0] == t.to:
		catalogcmd.ChangeRepositoryCopy(tx, r.ID, t.to, func(c *catalog.RepositoryCopy) {
			c.RefillFrom = r.Storages[other]
		})
	}
}

// moveUsage gives the new owner a row of the previous one.
func (t *takeover) moveUsage(u *catalog.Usage) {
	tx := t.tx
	fsm.Drop(tx, tx.Usages, u.ID)

	r, ok := tx.Repositories.Get(u.Repository)
	catalogcmd.ChangeUsage(tx, u.Repository, t.to, func(c *usage.Copy) {
		*c = u.Copy
		c.Storage = t.to
		c.Countdown = usage.Countdown{} // by the clock of the previous owner

		if c.Old && ok && slices.Contains(r.Storages, t.to) {
			c.MarkCurrent(fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index})
		}
	})
}
