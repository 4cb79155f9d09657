package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// recordRemoval records what the repositories of a storage lose now that it is gone.
func recordRemoval(tx *fsm.Tx, storage string) {
	for _, r := range slices.Collect(tx.Repositories.By("storage", storage)) {
		recordLostPrimary(tx, r)

		if tx.RefillFrom(r, r.Primary()) == storage {
			recordLoss(tx, r, 0, tx.At)
			seekLostData(tx, r.ID)
		}
	}
}

// recordLostRefills records the loss of the repositories whose primary was to get its data back from an old copy on
// a storage that is being removed.
func recordLostRefills(tx *fsm.Tx, storage string) {
	for _, u := range slices.Collect(tx.Usages.By("old", storage)) {
		r, ok := tx.Repositories.Get(u.Repository)
		if ok && tx.PrimaryCopy(r).RefillFrom == storage && !tx.ReplaysBefore(16) {
			recordLoss(tx, r, 0, tx.At)
			requestVerification(tx, r.ID)
		}
	}
}

// recordLostPrimary records what no copy has, if the primary storage of a repository is gone.
func recordLostPrimary(tx *fsm.Tx, r *fsm.Repository) {
	if !r.HasData || len(r.Storages) == 0 {
		return
	}
	if _, exists := tx.StorageNode(r.Primary()); exists {
		return
	}

	var changedAt, copiedUntil table.Time
	for c := range tx.RepositoryCopies.By("repository", r.ID) {
		if c.Storage == r.Primary() {
			changedAt = c.ChangedAt
		} else if _, exists := tx.StorageNode(c.Storage); exists {
			copiedUntil = max(copiedUntil, c.AsOf)
		}
	}

	if copiedUntil <= changedAt {
		recordLoss(tx, r, cmp.Or(copiedUntil, keptByNextStorage(tx, r)), tx.At)
	}
}

// keptByNextStorage returns until when a former primary has the data of a repository, if it is the first storage
// that is left. Without an updated copy, that storage becomes the primary. Otherwise it returns 0.
func keptByNextStorage(tx *fsm.Tx, r *fsm.Repository) table.Time {
	for _, c := range tx.Copies(r) {
		if _, exists := tx.StorageNode(c.Storage); !exists {
			continue
		}
		if c.IsLeftover() && !tx.AwaitsFormat(17) {
			return c.Usage.HeldUntil
		}

		break
	}

	return 0
}

// recordLoss records that a repository has lost what was stored after from and until to.
func recordLoss(tx *fsm.Tx, r *fsm.Repository, from, to table.Time) {
	if tx.ReplaysBefore(9) {
		return
	}

	keepCopies(tx, r)
	changeRepository(tx, r.ID, func(r *fsm.Repository) {
		r.LostAt = tx.At
		r.AddLostTime(from, to)
	})
}

// seekLostData takes the next step after a loss. The primary storage fetches what each other storage
// may have, one after the other. Then a verification shows which backups are back.
func seekLostData(tx *fsm.Tx, repository string) {
	r, ok := tx.Repositories.Get(repository)
	if !ok || r.LostAt == 0 || len(r.Storages) == 0 {
		return
	}

	primary := r.Primary()
	if !tx.Nodes.Has(primary) || tx.Nodes.Has(tx.RefillFrom(r, primary)) {
		return
	}

	for u := range tx.Usages.By("repository", r.ID) {
		n, known := tx.Nodes.Get(u.Storage)
		running := known && (n.HasDisk() || n.ID == tx.AuthorNode())
		if running && u.AskedAt <= r.LostAt && tx.MayHaveLostData(r, &u.CopyUsage) {
			changeRepositoryCopy(tx, r.ID, primary, func(c *fsm.RepositoryCopy) {
				c.RefillFrom, c.Failures = n.ID, 0
				c.ChangedAt = max(c.ChangedAt, r.LostAt)
			})

			return
		}
	}

	u := tx.UsageOf(r.ID, primary)
	if u.Blobs > 0 && u.AskedAt < r.LostAt {
		changeUsage(tx, r.ID, primary, func(u *fsm.CopyUsage) { u.AskedAt = tx.At })
		requestVerification(tx, r.ID)
	}
}

// requestVerification makes the cluster verify the repository to which a namespace belongs.
func requestVerification(tx *fsm.Tx, namespace string) {
	markVolumeLost(tx, tx.WholeRepository(namespace))
}

// endLoss forgets the losses of a repository, all of whose backups a verification has found. The
// verification began at the given time.
func endLoss(tx *fsm.Tx, repository string, began table.Time) {
	for _, r := range withVolumes(tx, repository) {
		if r.LostAt >= began {
			continue
		}

		if r.LostAt != 0 || r.LostTo != 0 {
			changeRepository(tx, r.ID, func(r *fsm.Repository) {
				r.LostAt = 0
				r.LostFrom, r.LostTo = 0, 0
			})
		}

		endLossInCopies(tx, r)
	}
}

// withVolumes returns a repository and its further volumes.
func withVolumes(tx *fsm.Tx, repository string) []*fsm.Repository {
	r, ok := tx.Repositories.Get(repository)
	if !ok {
		return nil
	}

	return append([]*fsm.Repository{r}, fsm.FurtherVolumes(tx.Tables, r)...)
}

// suspectDamage has the copies of a repository scrubbed if a run has found damage: those on the storages
// that it has read, or all if they are unknown. A reader of part of a blob can't tell the storage which
// one it was, and only what a storage knows to be lost is repaired.
func suspectDamage(tx *fsm.Tx, repository string, run *fsm.Run, read ...string) {
	if !run.FoundDamage() || tx.ReplaysBefore(9) {
		return
	}

	all := withVolumes(tx, repository)
	if slices.ContainsFunc(all, func(r *fsm.Repository) bool { return r.LostAt != 0 }) {
		return // the cause is known
	}

	for _, r := range all {
		for _, storage := range r.Storages {
			if len(read) == 0 || slices.Contains(read, storage) {
				changeRepositoryCopy(tx, r.ID, storage, func(c *fsm.RepositoryCopy) { c.Suspect = true })
			}
		}
	}
}

// expectsDamage reports whether a job reads what a repair has just scrubbed, or a backup that was given up.
func expectsDamage(tx *fsm.Tx, j *fsm.Job) bool {
	r, isRepository := tx.Repositories.Get(j.Repository)
	b, isBackup := tx.Backups.Get(j.Backup)

	return isRepository && r.Repair.HasJob(j.ID) || isBackup && b.GivenUp
}

// recordLostBlobs records a new number of blobs that a storage has lost, so that they are repaired
// without waiting for a scrub.
func recordLostBlobs(tx *fsm.Tx, r *fsm.Repository, storage string, lost int64) {
	changeRepositoryCopy(tx, r.ID, storage, func(c *fsm.RepositoryCopy) {
		if lost > c.Lost {
			c.Failures = 0
		}
		if lost < c.Lost && storage == r.Primary() {
			c.ChangedAt = tx.At // a copy that was made meanwhile lacks the blobs that are back
			verifyIfDamaged(tx, r.ID)
		}

		c.Lost = lost
	})
}

// verifyIfDamaged has a repository verified whose damaged backups may be whole again.
func verifyIfDamaged(tx *fsm.Tx, namespace string) {
	isDamaged := func(b *fsm.Backup) bool { return b.DamagedAt > b.ProvedAt }
	backups := slices.Collect(tx.BackupsIn(tx.WholeRepository(namespace)))

	if !tx.ReplaysBefore(14) && slices.ContainsFunc(backups, isDamaged) {
		requestVerification(tx, namespace)
	}
}
