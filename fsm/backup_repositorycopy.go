package fsm

import (
	"slices"

	"bcm/fsm/table"
	"bcm/fsm/usage"
)

// RepositoryCopy is the data that one storage has of a repository, as reported by the jobs that
// ran there. The primary storage has a row, too. It records when the data last changed, and
// the copies are compared with that.
type RepositoryCopy struct {
	Meta              // ID is made by [RepositoryCopyID]
	Repository string `cbor:"repository"`
	Storage    string `cbor:"storage"`

	ChangedAt Time `cbor:"changed_at,omitempty"` // primary: when a run last changed the data
	PrunedAt  Time `cbor:"pruned_at,omitempty"`  // primary: when it was last pruned successfully
	AsOf      Time `cbor:"as_of,omitempty"`      // copy: it has everything that was stored by then
	TrimmedAt Time `cbor:"trimmed_at,omitempty"` // copy: everything that was pruned by then is deleted here, too

	Blobs  int64 `cbor:"blobs,omitempty"`
	Bytes  int64 `cbor:"bytes,omitempty"`
	Lost   int64 `cbor:"lost,omitempty"`   // blobs that it had and can no longer read
	Differ int64 `cbor:"differ,omitempty"` // blobs whose content differs from the source; they are kept as they are
	Extra  int64 `cbor:"extra,omitempty"`  // blobs that the source no longer has

	ScrubbedAt Time   `cbor:"scrubbed_at,omitempty"` // when a scrub last read all of it
	Suspect    bool   `cbor:"suspect,omitempty"`     // a reader has found damage since then
	Failures   int32  `cbor:"failures,omitempty"`    // failed jobs here since the last successful one
	TriedAt    Time   `cbor:"tried_at,omitempty"`    // end of the last job here
	Error      string `cbor:"error,omitempty"`       // why it failed

	// Only of a primary that was rolled back to an older image:
	Heal     string `cbor:"heal,omitempty" since:"2"`      // storage from which it gets the missing data
	LostFrom Time   `cbor:"lost_from,omitempty" since:"2"` // data that was stored after this and until LostTo is on no storage
	LostTo   Time   `cbor:"lost_to,omitempty" since:"2"`
}

// RepositoryCopyID returns the id of the row for a repository on a storage.
func RepositoryCopyID(repository, storage string) string { return repository + "/" + storage }

var repositoryCopies = table.Define(table.Schema[RepositoryCopy]{
	Name: "holdings",
	Meta: func(c *RepositoryCopy) *Meta { return &c.Meta },
	Indexes: []table.Index[RepositoryCopy]{
		table.ByText("repository", func(c *RepositoryCopy) *string { return &c.Repository }, nil),
		table.ByText("storage", func(c *RepositoryCopy) *string { return &c.Storage }, nil),
		// rows with lost blobs
		table.ByText("lost", func(c *RepositoryCopy) *string { return &c.Repository }, func(c *RepositoryCopy) bool { return c.Lost > 0 }),
	},
	Intern: func(c *RepositoryCopy, p *table.Interner) { p.Text(&c.Repository, &c.Storage) },
})

func (*RepositoryCopy) define() (schema table.AnySchema, commands []kind) {
	return repositoryCopies, []kind{
		command[PromoteCopy]("repository.promote", 1, "", "plan"),
	}
}

// changeRepositoryCopy changes the row of a repository on a storage, and creates it when there is
// none.
func (tx *Tx) changeRepositoryCopy(repository, storage string, do func(c *RepositoryCopy)) {
	c := RepositoryCopy{Meta: Meta{ID: RepositoryCopyID(repository, storage)}, Repository: repository, Storage: storage}
	if old, ok := tx.RepositoryCopies.Get(c.ID); ok {
		c = *old
	}
	do(&c)
	put(tx, tx.RepositoryCopies, &c)
}

// markChanged records that a run has changed the data of a repository on its primary
// storage.
func (tx *Tx) markChanged(repository string, pruned bool) {
	r, ok := tx.Repositories.Get(repository)
	if !ok || len(r.Storages) == 0 {
		return
	}
	tx.changeRepositoryCopy(repository, r.Storages[0], func(c *RepositoryCopy) {
		c.ChangedAt = tx.At
		if pruned {
			c.PrunedAt = tx.At
		}
	})
}

// dropRepositoryCopies drops the rows of a repository on all storages except those in keep.
func (tx *Tx) dropRepositoryCopies(repository string, keep []string) {
	for _, c := range slices.Collect(tx.RepositoryCopies.By("repository", repository)) {
		if !slices.Contains(keep, c.Storage) {
			drop(tx, tx.RepositoryCopies, c.ID)
		}
	}
}

// recordCopy records what a job on a storage has reported about its data. succeeded records a
// success, and returns false when the job has to be tried again nevertheless.
func (tx *Tx) recordCopy(j *Job, report *CopyReport, succeeded func(c *RepositoryCopy) bool) {
	if r, ok := tx.Repositories.Get(j.Repository); ok && slices.Contains(r.Storages, j.Wish) {
		tx.changeRepositoryCopy(j.Repository, j.Wish, func(c *RepositoryCopy) {
			c.TriedAt, c.Error = tx.At, ""
			if report != nil {
				c.Blobs, c.Bytes, c.Lost = report.Blobs, report.Bytes, report.Lost
			}
			switch {
			case !j.good() || report == nil:
				c.Failures, c.Error = c.Failures+1, j.Error
			case succeeded(c):
				c.Failures = 0
			default:
				c.Failures++
			}
		})
	}
	if report != nil && report.Refused > 0 {
		tx.changeRepositoryCopy(j.Repository, j.Storage, func(c *RepositoryCopy) { c.Suspect = true })
	}
}

// PromoteCopy makes a storage with a copy the primary of a repository. It replaces a
// primary that is lost, was removed from the grid, has been offline for longer than a
// restart takes, or should no longer have the data. It fails when the repository has
// changed since the plan saw it.
type PromoteCopy struct {
	Repository string `cbor:"repository"`
	From       uint64 `cbor:"from"` // index of the repository that the plan saw
	Storage    string `cbor:"storage"`
}

func (c *PromoteCopy) apply(tx *Tx) (string, error) {
	old, ok := tx.Repositories.Get(c.Repository)
	if !ok {
		return "", notFound("repository", c.Repository)
	}
	if old.Index != c.From {
		return "", Errorf(Conflict, "repository %s has changed", old.Name)
	}
	if !slices.Contains(old.Storages, c.Storage) || old.Storages[0] == c.Storage {
		return "", Errorf(Conflict, "storage %s has no copy of repository %s", c.Storage, old.Name)
	}
	_, known := tx.Nodes.Get(old.Storages[0])
	for range tx.Jobs.By("lease", old.ID) {
		return "", Errorf(Conflict, "a job maintains repository %s", old.Name)
	}
	if tx.hasWriter(old) {
		return "", Errorf(Conflict, "a run writes into repository %s", old.Name)
	}
	if known && !tx.Complete(old, c.Storage) {
		return "", Errorf(Conflict, "storage %s lacks what was last stored in repository %s", c.Storage, old.Name)
	}
	if !known && !tx.hasCopy(old, c.Storage) {
		return "", Errorf(Conflict, "storage %s never had a complete copy of repository %s", c.Storage, old.Name)
	}
	tx.makePrimary(old, c.Storage)
	if known && tx.UsageOf(old.ID, old.Storages[0]).Lost == 0 {
		tx.changeUsage(old.ID, old.Storages[0], func(u *usage.Copy) { u.Compared(0) })
	} else {
		tx.recordLoss(old)
	}
	return old.ID, nil
}

// hasWriter reports whether an active run writes into the repository without holding its
// lease.
func (t *tables) hasWriter(r *Repository) bool {
	for j := range t.Jobs.By("open", r.ID) {
		if j.Kind.writes() && !j.Kind.Maintains() && j.Status.Live() {
			return true
		}
	}
	return t.Backups.Count("written", r.ID) > 0
}

// makePrimary moves a storage of a repository to the first place. Storages that have left
// the grid are dropped, and the copies have to be compared again.
func (tx *Tx) makePrimary(old *Repository, first string) {
	r := *old
	r.Storages = []string{first}
	for _, id := range old.Storages {
		if _, ok := tx.Nodes.Get(id); ok && id != first {
			r.Storages = append(r.Storages, id)
		}
	}
	put(tx, tx.Repositories, &r)
	tx.detail = "written to storage " + tx.nodeName(first) + " from now on"
	for c := range tx.Clients.By("repository", r.ID) {
		if a, ok := tx.Assignments.Get(c.ID); ok {
			n := *a
			n.Storages = r.Storages
			put(tx, tx.Assignments, &n)
		}
	}
	tx.dropRepositoryCopies(r.ID, r.Storages)
	tx.resetCopies(&r)
}

// resetCopies makes the first storage of a repository the one with which the copies are
// compared.
func (tx *Tx) resetCopies(r *Repository) {
	for i, id := range r.Storages {
		tx.changeRepositoryCopy(r.ID, id, func(c *RepositoryCopy) {
			c.ChangedAt, c.PrunedAt, c.AsOf, c.TrimmedAt = 0, 0, 0, 0
			if i == 0 {
				c.ChangedAt = tx.At
			}
		})
	}
}

// hasCopy reports whether a storage has a copy of a repository that was complete at some
// time.
func (t *tables) hasCopy(r *Repository, storage string) bool {
	h, ok := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, storage))
	return ok && h.AsOf != 0
}

// Changing reports whether an active run changes the data of a repository, or may do so. No
// other storage can become the primary until it has ended.
func (v *View) Changing(r *Repository) bool {
	return v.Jobs.Count("lease", r.ID) > 0 || v.hasWriter(r)
}

// recordRollback records that a storage only has the data that was stored there until a
// time; 0 means that it has none. Its copies are made again. For repositories whose
// primary storage it is, it gets the missing data back from the best copy.
func (tx *Tx) recordRollback(n *Node, until Time) {
	tx.detail = "its data was put back as of " + until.String()
	for _, r := range slices.Collect(tx.Repositories.By("storage", n.ID)) {
		if !r.Filled {
			continue
		}
		best := tx.bestCopy(r, n.ID)
		tx.changeRepositoryCopy(r.ID, n.ID, func(h *RepositoryCopy) {
			h.AsOf, h.TrimmedAt, h.Failures = 0, 0, 0
			if r.Storages[0] != n.ID {
				return
			}
			has := until
			if best != nil {
				h.Heal, has = best.Storage, max(until, best.AsOf)
			}
			if has < h.ChangedAt {
				if h.LostTo == 0 || has < h.LostFrom {
					h.LostFrom = has
				}
				h.LostTo = h.ChangedAt
				tx.recordLoss(r)
			}
		})
	}
}

// bestCopy returns the most recent copy of a repository on a storage other than but, nil
// when there is none.
func (t *tables) bestCopy(r *Repository, but string) (best *RepositoryCopy) {
	for _, id := range r.Storages {
		h, ok := t.RepositoryCopies.Get(RepositoryCopyID(r.ID, id))
		if ok && id != but && h.AsOf != 0 && (best == nil || h.AsOf > best.AsOf) {
			best = h
		}
	}
	return best
}

// Lost reports whether the data of a backup was lost when the primary storage of its
// repository was rolled back to an older image, and no copy had it.
func (v *View) Lost(b *Backup) bool {
	if b.Status == Deleted || b.Snapshot == "" {
		return false
	}
	for h := range v.RepositoryCopies.By("repository", b.Repository) {
		if b.FinishedAt > h.LostFrom && b.FinishedAt <= h.LostTo {
			return true
		}
	}
	return false
}
