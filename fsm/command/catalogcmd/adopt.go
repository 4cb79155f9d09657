package catalogcmd

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/volumes"
)

// DescribeRepository records what the leader has read about an unknown repository: its description,
// or else an obstacle.
type DescribeRepository struct {
	ID          string              `cbor:"id"`
	Description catalog.Description `cbor:"description,omitzero"`
	Obstacle    catalog.Obstacle    `cbor:"obstacle,omitempty"`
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

	changeFound(tx, c.ID, func(f *catalog.FoundRepository) { f.Description, f.Obstacle = c.Description, c.Obstacle })
	return c.ID, nil
}

// findUnknown returns a repository that is not adopted, if the author may see it.
func findUnknown(tx *fsm.Tx, id string) (*catalog.FoundRepository, error) {
	f, ok := tx.FoundRepositories.Get(id)
	user := tx.AuthorUser()
	if !ok || f.AdoptedAt != 0 || user != nil && !fsm.MaySeeFound(tx.Access(user), f) {
		return nil, errcode.Missing("unknown repository", id)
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
	if err := check.Name(name); err != nil {
		return "", err
	}
	if fsm.CheckNameFree(tx.Repositories, "repository", f.ID, name) != nil {
		return "", fsm.Errorf(fsm.Conflict, "repository %s exists already; adopt this one under another name: "+
			"bcm repository adopt %s --name NAME", name, f.ID)
	}

	tx.SetObject(catalog.RepositorySchema.Name, f.ID, name)
	adopt(tx, f, catalog.Repository{
		Meta:     fsm.Meta{ID: f.ID},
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
func restrict(tx *fsm.Tx, f *catalog.FoundRepository) {
	noun := catalog.RepositorySchema.Name
	if f.Description.Restricted {
		fsm.Put(tx, tx.ACLs, &access.ACL{Meta: fsm.Meta{ID: noun + "/" + f.ID}, Noun: noun, Object: f.ID})
	}
}

// resumeAdopted lets a new client use the adopted repository that a client of its name had alone, and
// reports whether there is one.
func resumeAdopted(tx *fsm.Tx, client *catalog.Client, quota int64) bool {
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
func noteReturn(tx *fsm.Tx, client *catalog.Client) {
	if len(tx.LostClients(client.Repository)) == 0 {
		return
	}

	f := changeFound(tx, client.Repository, func(f *catalog.FoundRepository) { f.Description.Clients = nil })
	client.Copies = cmp.Or(client.Copies, f.Description.Copies)
}

// KeepRepositories adopts the repositories with data that a restored state lacks or takes for empty.
// They may have no description on their storages, so that previous has the only copy of their passwords.
func KeepRepositories(tx *fsm.Tx, previous *fsm.Tables) {
	if tx.Version() < catalog.FoundSince {
		return
	}

	for f := range previous.FoundRepositories.All() {
		if !tx.Repositories.Has(f.ID) {
			changeFound(tx, f.ID, func(kept *catalog.FoundRepository) { *kept = *f })
		}
	}

	for r := range previous.Repositories.All() {
		restored, ok := tx.Repositories.Get(r.ID)
		if r.HasData && r.Parent == "" && (!ok || !restored.HasData) {
			keepRepository(tx, previous, r)
		}
	}
}

func keepRepository(tx *fsm.Tx, previous *fsm.Tables, r *catalog.Repository) {
	all := volumes.All(previous, r)
	lacksStorage := func(id string) bool {
		_, ok := tx.StorageNode(id)
		return !ok
	}

	// A storage that has joined since the snapshot must join again, and then reports its data.
	waits := slices.ContainsFunc(all, func(volume *catalog.Repository) bool {
		return len(volume.Storages) == 0 || lacksStorage(volume.Storages[0])
	})

	f := changeFound(tx, r.ID, func(f *catalog.FoundRepository) {
		before := f.Description
		*f = catalog.FoundRepository{Meta: f.Meta, Description: previous.Describe(r)}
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

	ChangeRepository(tx, r.ID, func(kept *catalog.Repository) {
		kept.Name = name
		updateVolumes(tx, kept)
	})
}

// takeOverCopies stores what an earlier state knew about the copies of a repository or volume.
func takeOverCopies(tx *fsm.Tx, previous *fsm.Tables, r *catalog.Repository) {
	dropRepositoryCopies(tx, r.ID, nil)
	for _, storage := range r.Storages {
		if c, ok := previous.RepositoryCopies.Get(catalog.RepositoryCopyID(r.ID, storage)); ok {
			fsm.Put(tx, tx.RepositoryCopies, new(*c))
		}
	}

	for u := range previous.Usages.By("repository", r.ID) {
		if _, ok := tx.StorageNode(u.Storage); ok {
			fsm.Put(tx, tx.Usages, new(*u))
		}
	}
}
