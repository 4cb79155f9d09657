package loss

import (
	"cmp"

	"bcm/fsm"
)

func (j *judge) judgeBackups() {
	var deleted, erased, exposed []string

	for old, now := range fsm.ChangedRows(j.tx, j.tx.Backups) {
		was, is := fsm.ValueOf(old), fsm.ValueOf(now)
		switch {
		case was.IsStored() && !is.IsStored():
			deleted = append(deleted, was.ID)
		case was.Bin != nil && is.Bin == nil && !is.IsStored():
			erased = append(erased, was.ID)
		case is.IsWeaker(&was.BackupProtection, j.tx.SureTime()):
			exposed = append(exposed, was.ID)
		case old == nil || !is.GivenUp || was.GivenUp: // otherwise, its repository has the reason
			continue
		}

		j.Backups = append(j.Backups, was.ID)
	}

	if len(deleted) > 0 {
		j.add("it deletes %s", describeBackups(deleted))
	}
	if len(erased) > 0 {
		j.add("it deletes %s in the bin for good", fsm.Plural(len(erased), "backup"))
	}
	if len(exposed) > 0 {
		j.add("it gives up the protection of %s", describeBackups(exposed))
	}
}

func describeBackups(ids []string) string {
	if len(ids) == 1 {
		return "backup " + ids[0]
	}
	return fsm.Plural(len(ids), "backup")
}

func (j *judge) judgeClients() {
	for old, now := range fsm.ChangedRows(j.tx, j.tx.Clients) {
		switch {
		case old == nil:
		case now == nil:
			j.judgeRemovedClient(old)
		case now.WantedCopies() < old.WantedCopies():
			j.add("it lowers the copies of client %s from %d to %d", old.Name, old.WantedCopies(), now.WantedCopies())
		case j.tx.Backups.Count("restorable", old.ID) == 0:
		case old.Placement.Spread != "" && now.Placement.Spread != old.Placement.Spread:
			j.add("it no longer spreads the copies of client %s by %s", old.Name, old.Placement.Spread)
		}
	}
}

func (j *judge) judgeRemovedClient(c *fsm.Client) {
	for _, id := range c.Repositories() {
		r, ok := j.tx.Repositories.Get(id)
		if ok && r.HasData {
			j.add("it removes client %s, of which repository %s has data", c.Name, r.Name)
			return
		}
	}
}

func (j *judge) judgeStorages() {
	for old, now := range fsm.ChangedRows(j.tx, j.tx.Nodes) {
		wasStorage := old != nil && old.Has(fsm.RoleStorage)
		isStorage := now != nil && now.Has(fsm.RoleStorage)
		if wasStorage && !isStorage {
			j.judgeLostStorage("removes storage "+old.Name, old)
		}
	}

	for old, now := range fsm.ChangedRows(j.tx, j.tx.Buckets) {
		if now == nil {
			owner := &fsm.Node{}
			owner.ID = old.Owner
			j.judgeLostStorage("gives up bucket "+old.Name, owner)
		}
	}
}

func (j *judge) judgeLostStorage(how string, storage *fsm.Node) {
	before := j.before()
	only := before.RepositoriesOnlyOn(storage)

	r := cmp.Or(before.RepositoryWithDataOn(storage.ID), cmp.Or(only...))
	if r == nil {
		return
	}

	j.add("it %s, which has data of repository %s", how, r.Name)
	j.Mentions = append(j.Mentions, fsm.ObjectRef{Noun: before.Repositories.Name(), ID: r.ID})
	for _, volume := range only {
		for b := range before.BackupsIn(before.WholeRepository(volume.ID)) {
			j.Backups = append(j.Backups, b.ID)
		}
	}
}

func (j *judge) judgeRepositories() {
	for old, now := range fsm.ChangedRows(j.tx, j.tx.FoundRepositories) {
		if fsm.ValueOf(now).RemovedAt > fsm.ValueOf(old).RemovedAt {
			name := fsm.NameOf(j.tx.Tombstones, j.before().Repositories, now.ID)
			j.add("it deletes repository %s with all snapshots on all storages", name)
			return // that includes its copies
		}
	}

	if r := j.givingUp(); r != nil {
		j.add("it gives up %s", cmp.Or(j.before().LossesOf(r).String(), "lost data"))
		return
	}

	for old, now := range fsm.ChangedRows(j.tx, j.tx.Jobs) {
		if old == nil && now.Trim == fsm.TrimAll {
			j.add("it makes the copy on %s delete data before it is up to date", j.tx.NodeName(now.RequestedNode))
		}
	}

	reclaimed, storage := 0, ""
	for old, now := range fsm.ChangedRows(j.tx, j.tx.Usages) {
		wasReclaimed := old != nil && old.Reclaimed(j.tx.Epoch())
		if now != nil && now.Reclaimed(j.tx.Epoch()) && !wasReclaimed {
			reclaimed, storage = reclaimed+1, now.Storage
		}
	}

	if reclaimed > 0 {
		j.add("it deletes old copies of repositories (%d) on %s", reclaimed, j.tx.NodeName(storage))
	}
}

// givingUp returns the repository, as it was before, whose losses the change accepts, or nil.
func (j *judge) givingUp() *fsm.Repository {
	for old, now := range fsm.ChangedRows(j.tx, j.tx.Repositories) {
		was, is := fsm.ValueOf(fsm.ValueOf(old).Repair), fsm.ValueOf(fsm.ValueOf(now).Repair)
		if is.Step == fsm.RepairGiveUp && is.ID != was.ID {
			return old
		}
	}

	for old, now := range fsm.ChangedRows(j.tx, j.tx.Jobs) {
		if old == nil && now.GiveUp {
			r, _ := j.before().Repositories.Get(j.tx.WholeRepository(now.Repository))
			return r
		}
	}

	return nil
}
