package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// DescribeRepository records what the leader has read about an unknown repository: its description,
// or else an obstacle.
type DescribeRepository struct {
	ID          string                    `cbor:"id"`
	Description fsm.RepositoryDescription `cbor:"description,omitzero"`
	Obstacle    fsm.AdoptionObstacle      `cbor:"obstacle,omitempty"`
}

// Apply never replaces a password that the state has.
func (c *DescribeRepository) Apply(tx *fsm.Tx) (string, error) {
	f, err := findUnknown(tx, c.ID)
	if err != nil {
		return "", err
	}
	if f.IsDescribed() {
		return "", fsm.Errorf(fsm.Conflict, "repository %s is described already", c.ID)
	}

	changeFound(tx, c.ID, func(f *fsm.FoundRepository) { f.Description, f.Obstacle = c.Description, c.Obstacle })
	return c.ID, nil
}

// findUnknown returns a repository that is not adopted, if the author may see it.
func findUnknown(tx *fsm.Tx, id string) (*fsm.FoundRepository, error) {
	f, ok := tx.FoundRepositories.Get(id)
	user := tx.AuthorUser()
	if !ok || f.AdoptedAt != 0 || user != nil && !fsm.MaySeeFound(tx.Access(user), f) {
		return nil, fsm.MissingObject("unknown repository", id)
	}

	return f, nil
}

// AdoptRepository adds an unknown repository to the state, with its copies and volumes.
type AdoptRepository struct {
	ID   string `cbor:"id"`
	Name string `cbor:"name,omitempty"` // "" for the name in its description
}

// NewName returns the name that the repository gets, "" when it keeps its own.
func (c *AdoptRepository) NewName() string { return c.Name }

// Apply lets only users decide ambiguous cases.
func (c *AdoptRepository) Apply(tx *fsm.Tx) (string, error) {
	f, err := findUnknown(tx, c.ID)
	if err != nil {
		return "", err
	}

	why := tx.WhyNotAdopted(f)
	impossible := !f.IsDescribed() || len(tx.CopiesFound(f.ID)) == 0
	if impossible || why != "" && tx.AuthorUser() == nil {
		return "", fsm.Errorf(fsm.Conflict, "repository %s can't be adopted: %s", f.Label(), why)
	}

	name := cmp.Or(c.Name, f.Description.Name)
	if err := fsm.CheckName(name); err != nil {
		return "", err
	}
	if fsm.CheckNameFree(tx.Repositories, "repository", f.ID, name) != nil {
		return "", fsm.Errorf(fsm.Conflict, "repository %s exists already; adopt this one under another name: "+
			"bcm storage repository adopt %s --name NAME", name, f.ID)
	}

	tx.SetObject(fsm.RepositorySchema.Name, f.ID, name)
	adopt(tx, f, fsm.Repository{
		ID:       f.ID,
		Name:     name,
		Password: f.Description.Password,
		Quota:    f.Description.Quota,
	})
	restrict(tx, f)

	r, _ := tx.Repositories.Get(f.ID)
	tx.Detail = "on " + nodeNames(tx.Tables, r.Storages)

	return f.ID, nil
}

// restrict gives an adopted repository an empty access list in place of the lists that are lost.
func restrict(tx *fsm.Tx, f *fsm.FoundRepository) {
	if f.Description.Restricted {
		restrictRepository(tx, f.ID)
	}
}

// restrictRepository gives a repository an empty access list, so that only administrators see it.
func restrictRepository(tx *fsm.Tx, id string) {
	noun := fsm.RepositorySchema.Name
	fsm.Put(tx, tx.ACLs, &fsm.ACL{ID: noun + "/" + id, Noun: noun, Object: id})
}

// resumeAdopted lets a new client use the adopted repository that a client of its name had alone, and
// reports whether there is one.
func resumeAdopted(tx *fsm.Tx, client *fsm.Client, quota int64) bool {
	r, ok := tx.Repositories.Named(client.Name)
	if !ok || !slices.Equal(tx.LostClients(r.ID), []string{client.Name}) {
		return false
	}
	if quota < 0 || tx.CheckAccess(tx.GuardsOfAllData(r.ID)...) != nil {
		return false
	}

	client.Repository = r.ID
	if quota > 0 {
		limited := *r
		limited.Quota = quota
		fsm.Put(tx, tx.Repositories, &limited)
		updateVolumes(tx, &limited)
	}

	return true
}

// noteReturn records that an adopted repository has a client again. Unless the user has chosen a
// number of copies, the client keeps those that the repository had.
func noteReturn(tx *fsm.Tx, client *fsm.Client) {
	if len(tx.LostClients(client.Repository)) == 0 {
		return
	}

	f := changeFound(tx, client.Repository, func(f *fsm.FoundRepository) { f.Description.Clients = nil })
	client.Copies = cmp.Or(client.Copies, f.Description.Copies)
}

// keepRepositories adopts the repositories with data that a restored state lacks or takes for empty.
// They may have no description on their storages, so that previous has the only copy of their passwords.
func keepRepositories(tx *fsm.Tx, previous *fsm.Tables) {
	if tx.ReplaysBefore(9) {
		return
	}

	for f := range previous.FoundRepositories.All() {
		if !tx.Repositories.Has(f.ID) {
			changeFound(tx, f.ID, func(kept *fsm.FoundRepository) { *kept = *f })
		}
	}

	for r := range previous.Repositories.All() {
		restored, ok := tx.Repositories.Get(r.ID)
		if r.HasData && r.Parent == "" && (!ok || !restored.HasData) {
			keepRepository(tx, previous, r)
		}
	}
}

func keepRepository(tx *fsm.Tx, previous *fsm.Tables, r *fsm.Repository) {
	all := fsm.AllVolumes(previous, r)
	lacksStorage := func(id string) bool {
		_, ok := tx.StorageNode(id)
		return !ok
	}

	// A storage that has joined since the snapshot must join again, and then reports its data.
	waits := slices.ContainsFunc(all, func(volume *fsm.Repository) bool {
		return len(volume.Storages) == 0 || lacksStorage(volume.Primary())
	})

	f := changeFound(tx, r.ID, func(f *fsm.FoundRepository) {
		before := f.Description
		*f = fsm.FoundRepository{Meta: f.Meta, Description: previous.Describe(r)}
		if lost := previous.LostClients(r.ID); len(lost) > 0 {
			f.Description.Clients, f.Description.Copies = lost, before.Copies
		}
		if !waits {
			f.AdoptedAt = tx.At
		}
	})

	if waits {
		return
	}

	name := freeRepositoryName(tx, r.Name, "")
	if restored, ok := tx.Repositories.Get(r.ID); ok {
		name = restored.Name
	} else {
		restrict(tx, f)
	}

	for _, volume := range all {
		kept := *volume
		kept.Name, kept.Storages = volume.ID, slices.DeleteFunc(slices.Clone(volume.Storages), lacksStorage)
		fsm.Put(tx, tx.Repositories, &kept)
		takeOverCopies(tx, previous, &kept)
	}

	changeRepository(tx, r.ID, func(kept *fsm.Repository) {
		kept.Name = name
		updateVolumes(tx, kept)
	})
}

// takeOverCopies stores what an earlier state knew about the copies of a repository or volume.
func takeOverCopies(tx *fsm.Tx, previous *fsm.Tables, r *fsm.Repository) {
	dropRepositoryCopies(tx, r.ID, nil)
	for _, storage := range r.Storages {
		if c, ok := previous.RepositoryCopies.Get(fsm.RepositoryCopyID(r.ID, storage)); ok {
			fsm.Put(tx, tx.RepositoryCopies, new(*c))
		}
	}

	for u := range previous.Usages.By("repository", r.ID) {
		if _, ok := tx.StorageNode(u.Storage); ok {
			fsm.Put(tx, tx.Usages, new(*u))
		}
	}
}

// maxFound bounds what a faulty storage can add to the state.
const maxFound = 200_000

// changeFound changes the row of a found repository, and creates it when there is none.
func changeFound(tx *fsm.Tx, id string, change func(f *fsm.FoundRepository)) *fsm.FoundRepository {
	f := fsm.FoundRepository{ID: id}
	if old, ok := tx.FoundRepositories.Get(id); ok {
		f = *old
	}

	change(&f)
	fsm.Put(tx, tx.FoundRepositories, &f)

	return &f
}

// recordFound records the report about a namespace in which the state expects no data. A repository
// that the state only takes for empty is adopted at once.
func recordFound(tx *fsm.Tx, storage string, report fsm.UsageReport) {
	namespace, row := report.Repository, fsm.RepositoryCopyID(report.Repository, storage)
	id := cmp.Or(fsm.VolumeParentID(namespace), namespace)
	r, known := tx.Repositories.Get(id)

	switch {
	case tx.ReplaysBefore(9) || known && r.HasData:
		return
	case report.Empty():
		fsm.Drop(tx, tx.Usages, row)
		return
	case tx.Usages.Has(row):
	case report.Blobs == 0 || tx.FoundRepositories.Len() >= maxFound:
		return
	case !known && fsm.CheckNewID(tx.Repositories, "repository", namespace) != nil:
		return
	}

	changeUsage(tx, namespace, storage, func(u *fsm.CopyUsage) { u.Record(report, false, tx.Index, tx.At) })
	f := changeFound(tx, id, func(f *fsm.FoundRepository) {
		if namespace != id && len(f.Volumes)+1 < fsm.MaxVolumes {
			f.Volumes = table.SortedSet(append(slices.Clone(f.Volumes), namespace))
		}
	})

	if known && len(tx.CopiesFound(id)) > 0 {
		adopt(tx, f, *r)
	}
}

// adopt stores the row of a found repository, with all copies and volumes that storages have reported.
// Its first volume must be among them.
func adopt(tx *fsm.Tx, f *fsm.FoundRepository, r fsm.Repository) {
	r.HasData, r.Storages = true, []string{tx.CopiesFound(f.ID)[0].Storage}
	fsm.Put(tx, tx.Repositories, &r)
	dropRepositoryCopies(tx, r.ID, nil)
	resetCopies(tx, &r)

	for _, namespace := range f.Namespaces() {
		for i, u := range tx.CopiesFound(namespace) {
			if i == 0 && namespace != f.ID {
				parent, _ := tx.Repositories.Get(f.ID)
				addVolume(tx, parent, namespace, []string{u.Storage})
			}

			attachCopy(tx, namespace, u.Storage)
		}
	}

	changeFound(tx, f.ID, func(f *fsm.FoundRepository) { f.AdoptedAt, f.RemovedAt = tx.At, 0 })
}

// attachCopy makes a storage that has reported data one of those of an adopted repository or volume.
// The cluster can't tell which copy is the newest. So a difference from the primary counts as a loss,
// and the primary fetches what it lacks.
func attachCopy(tx *fsm.Tx, namespace, storage string) {
	changeUsage(tx, namespace, storage, func(u *fsm.CopyUsage) {
		u.MarkCurrent(fsm.Fence{Epoch: tx.Epoch(), Index: tx.Index})
	})

	r, _ := tx.Repositories.Get(namespace)
	if storage == r.Primary() {
		return
	}

	changeRepository(tx, namespace, func(r *fsm.Repository) {
		r.Storages = append(slices.Clone(r.Storages), storage)
	})

	first, found := tx.UsageOf(namespace, r.Primary()), tx.UsageOf(namespace, storage)
	if first.Blobs != found.Blobs || first.Bytes != found.Bytes {
		recordLoss(tx, r, 0, 0)
		seekLostData(tx, namespace)
	}
}

// isLateCopy reports whether a storage reports a copy of an adopted repository for the first time.
// After a prune it counts as an old copy, because it would bring back what was removed.
func isLateCopy(tx *fsm.Tx, r *fsm.Repository, storage string, report fsm.UsageReport) bool {
	f, adopted := tx.FoundRepositories.Get(tx.WholeRepository(r.ID))
	if !adopted || report.Blobs == 0 || len(r.Storages) == 0 || slices.Contains(r.Storages, storage) {
		return false
	}

	whole, ok := tx.Repositories.Get(f.ID)
	return ok && whole.PrunedAt < f.AdoptedAt && !tx.Usages.Has(fsm.RepositoryCopyID(r.ID, storage))
}
