package command

import (
	"fmt"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/table"
)

// changeRepositoryCopy changes the row of a repository on a storage, and creates it when there is
// none.
func changeRepositoryCopy(tx *fsm.Tx, repository, storage string, change func(c *fsm.RepositoryCopy)) {
	c := fsm.RepositoryCopy{
		ID:         fsm.RepositoryCopyID(repository, storage),
		Repository: repository,
		Storage:    storage,
	}
	if old, ok := tx.RepositoryCopies.Get(c.ID); ok {
		c = *old
	}

	before := c.Lost
	change(&c)

	isNewLoss := c.Lost > before || c.Lost > 0 && c.LossFoundAt == 0
	if isNewLoss && !tx.ReplaysBefore(13) {
		c.LossFoundAt = tx.At
	}

	fsm.Put(tx, tx.RepositoryCopies, &c)
}

// markChanged records that a run has changed the data of a repository on its primary
// storage.
func markChanged(tx *fsm.Tx, repository string) {
	r, ok := tx.Repositories.Get(repository)
	if !ok || len(r.Storages) == 0 {
		return
	}

	changeRepositoryCopy(tx, repository, r.Primary(), func(c *fsm.RepositoryCopy) {
		if c.ChangedAt == 0 {
			OutdateStateCopies(tx)
		}

		c.ChangedAt = tx.At
	})
}

// OutdateStateCopies records that the copies of the state lack something that a recovery needs. It also ends the pause
// after a failed copy, because the change may be the return of a storage.
func OutdateStateCopies(tx *fsm.Tx) {
	s := tx.StateCopies()
	if s.Key == nil || tx.ReplaysBefore(9) {
		return
	}

	s.Needed = tx.Index
	if !tx.AwaitsFormat(17) {
		s.Copying.RetryAt = min(s.Copying.RetryAt, tx.At)
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.StateCopiesSetting, Value: table.MustEncode(&s)})
}

// dropRepositoryCopies drops the rows of a repository on all storages except those in keep.
func dropRepositoryCopies(tx *fsm.Tx, repository string, keep []string) {
	for _, c := range slices.Collect(tx.RepositoryCopies.By("repository", repository)) {
		if !slices.Contains(keep, c.Storage) {
			keepLostTime(tx, c)
			fsm.Drop(tx, tx.RepositoryCopies, c.ID)
		}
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

// Apply refuses while a run changes the repository, or when the copy is not complete enough.
func (c *PromoteCopy) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Repositories.Get(c.Repository)
	if !ok {
		return "", fsm.MissingObject("repository", c.Repository)
	}
	if old.Index != c.From {
		return "", fsm.Errorf(fsm.Conflict, "repository %s has changed", old.Ref())
	}
	if !slices.Contains(old.Storages, c.Storage) || old.Primary() == c.Storage {
		return "", fsm.Errorf(fsm.Conflict, "storage %s has no copy of repository %s", c.Storage, old.Ref())
	}

	_, known := tx.StorageNode(old.Primary())
	for range tx.Jobs.By("lease", tx.WholeRepository(old.ID)) {
		return "", fsm.Errorf(fsm.Conflict, "a job maintains repository %s", old.Ref())
	}

	if tx.HasWriter(old) {
		return "", fsm.Errorf(fsm.Conflict, "a run writes into repository %s", old.Ref())
	}

	successor := tx.CopyOn(old, c.Storage)
	if known && successor.IsUnmerged() && successor.CanRelieve() {
		promoteUnmerged(tx, old, c.Storage)
		return old.ID, nil
	}
	if known && !successor.IsComplete() {
		return "", fsm.Errorf(fsm.Conflict, "storage %s lacks what was last stored in repository %s",
			c.Storage, old.Ref())
	}
	if !known && !tx.HasCopy(old, c.Storage) {
		return "", fsm.Errorf(fsm.Conflict, "storage %s never had a complete copy of repository %s",
			c.Storage, old.Ref())
	}

	if known && successor.AsOf > tx.ReplacedAt() {
		markMerged(tx, old.ID, old.Primary(), tx.Epoch())
	}

	hadLoss := tx.RepositoryCopies.Count("lost", old.ID) > 0
	makePrimary(tx, old, c.Storage)
	verifyAfterPromotion(tx, old, hadLoss)

	if known && tx.UsageOf(old.ID, old.Primary()).Lost == 0 {
		changeUsage(tx, old.ID, old.Primary(), func(u *fsm.CopyUsage) { u.RecordComparison(0) })
	} else {
		keepCopiesAfterLoss(tx, old)
	}

	seekLostData(tx, old.ID)

	return old.ID, nil
}

// promoteUnmerged lets two copies change places, because the primary has no room to merge the other. Each may have
// backups of its own, so the merge now goes the other way.
func promoteUnmerged(tx *fsm.Tx, old *fsm.Repository, successor string) {
	makePrimary(tx, old, successor)
	markMerged(tx, old.ID, successor, tx.Epoch())
	changeUsage(tx, old.ID, old.Primary(), func(u *fsm.CopyUsage) { u.Ahead, u.MergeError = true, "" })
	requestVerification(tx, old.ID)
}

// verifyAfterPromotion finds out which backups the new primary has, if some copy has lost blobs. It also
// corrects a verification on an emptied primary, which has taken all backups for damaged.
func verifyAfterPromotion(tx *fsm.Tx, old *fsm.Repository, hadLoss bool) {
	wasEmptied := tx.UsageOf(old.ID, old.Primary()).PurgedBeforeRestore(tx.Epoch())
	if wasEmptied && !tx.ReplaysBefore(12) || hadLoss && !tx.ReplaysBefore(14) {
		requestVerification(tx, old.ID)
	}
}

// makePrimary makes a storage the primary of a repository. Storages that have left
// the grid are dropped, unless their data is in a bucket. The copies have to be compared again.
func makePrimary(tx *fsm.Tx, old *fsm.Repository, first string) {
	r := *old
	r.Storages = []string{first}
	for _, id := range old.Storages {
		_, ok := tx.StorageNode(id)
		if ok && id != first {
			r.Storages = append(r.Storages, id)
		}
	}

	putWithAssignments(tx, &r)
	tx.Detail = "written to storage " + tx.NodeName(first) + " from now on"
	times := copyTimes(tx, old)
	recordLeftovers(tx, old, first)
	dropRepositoryCopies(tx, r.ID, r.Storages)
	resetCopies(tx, &r)
	if tx.UsageOf(r.ID, first).Ahead {
		markMerged(tx, r.ID, first, 0)
	}

	// A bucket may be without a node for long, and be all that is left afterwards.
	for _, id := range r.Storages[1:] {
		if times[id] != 0 && tx.CopyOn(&r, id).InBucket() {
			changeRepositoryCopy(tx, r.ID, id, func(c *fsm.RepositoryCopy) { c.AsOf = times[id] })
		}
	}
}

// putWithAssignments stores a repository, and gives its storages to its clients.
func putWithAssignments(tx *fsm.Tx, r *fsm.Repository) {
	fsm.Put(tx, tx.Repositories, r)
	for c := range tx.Clients.By("repository", r.ID) {
		a, ok := tx.Assignments.Get(c.ID)
		if ok && c.Repository == r.ID {
			n := *a
			n.Storages = r.Storages
			fsm.Put(tx, tx.Assignments, &n)
		}
	}
}

// recordLeftovers keeps the times of the copies of a repository, which are about to be dropped or reset.
func recordLeftovers(tx *fsm.Tx, r *fsm.Repository, except ...string) {
	if tx.ReplaysBefore(15) {
		return
	}

	times := copyTimes(tx, r)
	for _, id := range r.Storages {
		if times[id] != 0 && !slices.Contains(except, id) {
			changeUsage(tx, r.ID, id, func(u *fsm.CopyUsage) { u.HeldUntil = times[id] })
		}
	}
}

// forgetLeftovers is for a storage that was rolled back, so that its contents are unknown.
func forgetLeftovers(tx *fsm.Tx, storage string) {
	for _, u := range slices.Collect(tx.Usages.By("storage", storage)) {
		if u.HeldUntil != 0 {
			changeUsage(tx, u.Repository, storage, func(u *fsm.CopyUsage) { u.HeldUntil = 0 })
		}
	}
}

// copyTimes returns, for each storage, until when it has all data of a repository.
func copyTimes(tx *fsm.Tx, r *fsm.Repository) map[string]table.Time {
	times := make(map[string]table.Time)
	for c := range tx.RepositoryCopies.By("repository", r.ID) {
		purged := tx.UsageOf(r.ID, c.Storage).PurgedBeforeRestore(tx.Epoch())
		switch {
		case c.Storage != r.Primary():
			times[c.Storage] = c.AsOf
		case c.RefillFrom == "" && !purged:
			times[c.Storage] = tx.At
		}
	}

	return times
}

// resetCopies makes the cluster compare all copies with a new primary.
func resetCopies(tx *fsm.Tx, r *fsm.Repository) {
	for i, id := range r.Storages {
		changeRepositoryCopy(tx, r.ID, id, func(c *fsm.RepositoryCopy) {
			c.ChangedAt = 0
			c.PrunedAt = 0
			c.AsOf = 0
			c.TrimmedAt = 0
			c.Comparison, c.Verification = fsm.Comparison{}, ""
			c.Check = ""
			if i == 0 {
				c.ChangedAt = tx.At
			}
		})
	}
}

// recordMove records which storages a repository with data leaves and enters.
func recordMove(tx *fsm.Tx, r *fsm.Repository, to []string) {
	if len(to) == 0 || len(r.Storages) == 0 || to[0] != r.Primary() {
		keepCopiesAfterLoss(tx, r) // only a lost primary is replaced without a promotion
		if r.LostAt == 0 {
			recordLostPrimary(tx, r) // it may have been removed under an earlier version
		}
	}

	recordLeftovers(tx, r, to...)

	now := fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	for _, id := range slices.Concat(r.Storages, to) {
		switch {
		case !slices.Contains(to, id):
			changeUsage(tx, r.ID, id, func(u *fsm.CopyUsage) { u.MarkOld(now, tx.ApprovalRule().Required) })
		case !slices.Contains(r.Storages, id):
			changeUsage(tx, r.ID, id, func(u *fsm.CopyUsage) { u.MarkCurrent(now) })
		}
	}
}

// keepCopiesAfterLoss keeps all copies of a repository, because they may have what its primary has
// lost. For a further volume, it also asks for a verification, which finds the affected backups.
func keepCopiesAfterLoss(tx *fsm.Tx, r *fsm.Repository) {
	markVolumeLost(tx, r.Parent)
	keepCopies(tx, r)
}

func keepCopies(tx *fsm.Tx, r *fsm.Repository) {
	for _, u := range slices.Collect(tx.Usages.By("repository", r.ID)) {
		changeUsage(tx, r.ID, u.Storage, func(u *fsm.CopyUsage) { u.CancelReclaim(fsm.KeptAfterLoss) })
	}
}

// ReclaimCopies lets a storage delete old copies that the cluster does not reclaim automatically.
type ReclaimCopies struct {
	Storage      string   `cbor:"storage"`
	Repositories []string `cbor:"repositories"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *ReclaimCopies) AuditObject() (noun, ref string) { return fsm.NodeSchema.Name, c.Storage }

// Apply implements [fsm.Command].
func (c *ReclaimCopies) Apply(tx *fsm.Tx) (string, error) {
	storage := tx.NodeName(c.Storage)
	tx.SetObject(fsm.NodeSchema.Name, c.Storage, storage)
	tx.Detail = c.describe(tx)

	now := fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index}
	for _, id := range c.Repositories {
		r, err := fsm.FindEditable(tx, tx.Repositories, "repository", id, 0)
		if err != nil {
			return "", err
		}

		if tx.IsRemovable(c.Storage) {
			return "", fsm.Errorf(fsm.Conflict, "%s is a removable disk, which keeps all repositories", storage)
		}

		u := tx.UsageOf(id, c.Storage)
		if u.Old && tx.MayHaveLostData(r, u) {
			return "", fsm.Errorf(fsm.Conflict, "the old copy on %s may have data that repository %s has lost; "+
				"fetch it first: bcm storage repository repair %s", storage, r.Ref(), advice.Quote(r.Name))
		}
		if tx.MayHaveGivenUpData(r.ID, u) {
			return "", refuseGivenUpData(tx, r, storage)
		}

		mayGiveUp := u.MergeError != "" && tx.ReplaysBefore(16)
		if u.Old && tx.IsUnmerged(r, u) && !mayGiveUp {
			return "", fsm.Errorf(fsm.Conflict, "the old copy on %s %s; keep it online until repository %s has them, "+
				"or run: bcm storage repository repair %s", storage, fsm.MayBeNewer, r.Ref(), advice.Quote(r.Name))
		}

		if !u.Old {
			return "", fsm.Errorf(fsm.Conflict, "%s has no old copy of repository %s, so there is nothing to delete",
				storage, r.Ref())
		} else if !u.Reclaimed(now.Epoch) {
			changeUsage(tx, id, c.Storage, func(u *fsm.CopyUsage) { u.Reclaim, u.KeepReason = now, "" })
		}

		markMerged(tx, id, c.Storage, now.Epoch)
	}

	return c.Storage, nil
}

func refuseGivenUpData(tx *fsm.Tx, r *fsm.Repository, storage string) error {
	what, deletion := "that were given up or are in the bin", "empty the bin"
	if givenUp := tx.GivenUpOutsideBin(r.ID); len(givenUp) > 0 {
		what, deletion = "that were given up", "delete them with "+fsm.RemovalCommand(givenUp)
	}

	return fsm.Errorf(fsm.Conflict, "the old copy on %s may have backups %s; "+
		"fetch them with bcm storage repository repair %s, or %s", storage, what, advice.Quote(r.Name), deletion)
}

func (c *ReclaimCopies) describe(tx *fsm.Tx) string {
	return fmt.Sprintf("it deletes old copies of repositories (%d) on %s", len(c.Repositories), tx.NodeName(c.Storage))
}

// PurgeCopy announces that the storage that sends it deletes an old copy now. It fails when the
// storage's order is outdated, and the storage then keeps the copy.
type PurgeCopy struct {
	Repository string    `cbor:"repository"`
	Reclaim    fsm.Fence `cbor:"release"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *PurgeCopy) AuditObject() (noun, ref string) {
	return fsm.RepositorySchema.Name, c.Repository
}

// Apply implements [fsm.Command].
func (c *PurgeCopy) Apply(tx *fsm.Tx) (string, error) {
	u := tx.UsageOf(c.Repository, tx.AuthorNode())
	if !u.Reclaimed(tx.Epoch()) || u.Reclaim != c.Reclaim {
		return "", fsm.Errorf(fsm.Conflict, "the copy on %s is not released", tx.NodeName(u.Storage))
	}
	if verdict := tx.PurgeVerdict(u, tx.At); !verdict.Permits() {
		return "", fsm.Errorf(fsm.Conflict, "the old copy is still needed: %s", verdict)
	}

	name := c.Repository // a removed repository has none
	if r, ok := tx.Repositories.Get(c.Repository); ok {
		name = r.Name
	}

	tx.SetObject(fsm.RepositorySchema.Name, c.Repository, name)
	tx.Detail = "deletes the old copy on " + tx.NodeName(u.Storage)

	return c.Repository, nil
}
