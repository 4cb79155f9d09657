package command

import (
	"cmp"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
)

// CreateClient creates a client with a repository of its own, or in one that it shares with
// others. Clients of one repository are deduplicated against each other, and a user who can
// read one of them can read all.
type CreateClient fsm.NewClient

// NewName returns the name of the new client.
func (c *CreateClient) NewName() string { return c.Name }

// Apply refuses to share the repository of a client that has its own agent.
func (c *CreateClient) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Clients, "client", c.ID); err != nil {
		return "", err
	}

	row := &fsm.Client{
		ID:        c.ID,
		Name:      c.Name,
		Address:   c.Address,
		Labels:    c.Labels,
		Copies:    c.Copies,
		Placement: c.Placement,
		Parallel:  c.Parallel,
		Stripes:   c.Stripes,
	}
	if err := checkClient(tx, row); err != nil {
		return "", err
	}

	tx.SetObject("clients", c.ID, c.Name)
	if c.SharedRepository != "" {
		r, ok := tx.Repositories.Find(c.SharedRepository)
		if !ok {
			return "", fsm.UnknownField("repository", "repository", c.SharedRepository)
		}
		if err := tx.CheckAccess(tx.GuardsOfAllData(r.ID)...); err != nil {
			return "", err
		}
		if err := fsm.CheckWholeRepository(tx.Tables, r); err != nil {
			return "", err
		}

		if other := tx.EnrolledClient(r.ID); other != nil {
			return "", fsm.Errorf(fsm.Conflict,
				"repository %s belongs to client %s alone, because that client's own agent can "+
					"read all of it; leave out the repository, and the new client gets one of its own",
				r.Ref(), other.Ref())
		}

		row.Repository = r.ID
	} else if !resumeAdopted(tx, row, c.Repository.Quota) {
		if err := createRepository(tx, &c.Repository, c.Name); err != nil {
			return "", err
		}
		row.Repository = c.Repository.ID
	}

	noteReturn(tx, row)
	fsm.Put(tx, tx.Clients, row)
	return c.ID, nil
}

func checkClient(tx *fsm.Tx, c *fsm.Client) error {
	if err := fsm.CheckName(c.Name); err != nil {
		return err
	}
	if err := fsm.CheckLabels(c.Labels); err != nil {
		return err
	}
	if err := fsm.CheckText("address", c.Address, 255); err != nil {
		return err
	}
	if err := checkCopies(c.Copies); err != nil {
		return err
	}
	if err := c.Placement.Check(); err != nil {
		return err
	}
	if err := cmp.Or(fsm.CheckParallel(c.Parallel), checkStripes(tx, c)); err != nil {
		return err
	}

	tx.SpellSites(c)

	return fsm.CheckNameFree(tx.Clients, "client", c.ID, c.Name)
}

// UpdateClient changes a client.
type UpdateClient struct {
	ID        string                     `cbor:"id"`
	IfIndex   uint64                     `cbor:"if_index,omitempty"`
	Name      fsm.Opt[string]            `cbor:"name,omitempty"`
	Address   fsm.Opt[string]            `cbor:"address,omitempty"`
	Labels    fsm.Opt[map[string]string] `cbor:"labels,omitempty"`
	Copies    fsm.Opt[int]               `cbor:"copies,omitempty"`
	Placement fsm.PlacementChange        `cbor:"placement,omitzero"`
	Parallel  fsm.Opt[int]               `cbor:"parallel,omitempty"`

	// Detach lets backup managers read the client's data again. Its agent must have been removed.
	Detach bool `cbor:"detach,omitempty" since:"5"`

	// NewRepository gets the client's backups from now on.
	NewRepository *fsm.NewRepository `cbor:"new_repository,omitempty" since:"9"`

	Retired fsm.Opt[bool] `cbor:"retired,omitempty" since:"10"`
	Stripes fsm.Opt[int]  `cbor:"stripes,omitempty" since:"14"`

	Folders fsm.Opt[[]string] `cbor:"folders,omitempty" since:"17"`

	// AwaitAgent lets the backups wait for an agent on the machine, unless it has one.
	AwaitAgent bool `cbor:"await_agent,omitempty" since:"14"`
}

// NewName returns the new name, "" when the name stays.
func (c *UpdateClient) NewName() string { return fsm.ValueOf(c.Name) }

// Apply implements [fsm.Command].
func (c *UpdateClient) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Clients, "client", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	n := *old
	fsm.SetIfGiven(&n.Name, c.Name)
	fsm.SetIfGiven(&n.Address, c.Address)
	fsm.SetIfGiven(&n.Labels, c.Labels)
	fsm.SetIfGiven(&n.Copies, c.Copies)
	n.Placement = c.Placement.Of(n.Placement)
	fsm.Normalise(tx, &n.Placement)
	fsm.SetIfGiven(&n.Parallel, c.Parallel)
	fsm.SetIfGiven(&n.Stripes, c.Stripes)
	fsm.SetIfGiven(&n.Retired, c.Retired)
	fsm.SetIfGiven(&n.Folders, c.Folders)
	if n.Folders, err = fsm.CleanFolders(n.Folders); err != nil {
		return "", err
	}

	for t := range tx.Tasks.By("client", n.ID) {
		if n.Retired {
			return "", fsm.Errorf(fsm.Conflict, "client %s still has task %s; remove it first, its backups stay",
				n.Ref(), t.Ref())
		}
	}

	if c.Detach {
		if err := checkNoAgent(tx.Tables, old); err != nil {
			return "", err
		}
		n.Node = ""
	}

	if c.AwaitAgent {
		if tx.Clients.Count("repository", n.Repository) > 1 {
			return "", fsm.InvalidField("own_agent", "needs a repository that no other client shares")
		}
		n.Node = cmp.Or(n.Node, fsm.AwaitedAgent)
	}

	if err := checkClient(tx, &n); err != nil {
		return "", err
	}

	if c.NewRepository != nil {
		if err := switchRepository(tx, &n, *c.NewRepository); err != nil {
			return "", err
		}
	}

	fsm.Put(tx, tx.Clients, &n)
	tx.RecordLabels(old.ID, &old.Meta, old.Labels, n.Labels)
	followFolders(tx, old, &n)

	return n.ID, nil
}

// RemoveClient removes a client that has no tasks and no backups.
type RemoveClient struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply also drops the client's assignment, and its repository if that never had data.
func (c *RemoveClient) Apply(tx *fsm.Tx) (string, error) {
	row, err := fsm.FindEditable(tx, tx.Clients, "client", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if n := tx.Tasks.Count("client", c.ID); n > 0 {
		return "", fsm.Errorf(fsm.Conflict, "client %s has tasks (%d); remove them first", row.Ref(), n)
	}
	if err := checkNoAgent(tx.Tables, row); err != nil {
		return "", err
	}

	for b := range tx.Backups.By("client", c.ID) {
		if b.Status != fsm.Deleted {
			return "", fsm.Errorf(fsm.Conflict, "client %s has backups; delete them first", row.Ref())
		}
	}

	if err := passOnACL(tx, row); err != nil {
		return "", err
	}

	fsm.Drop(tx, tx.Clients, row.ID)
	tx.WriteTombstone(fsm.ObjectRef{
		Noun: fsm.ClientSchema.Name,
		ID:   row.ID,
		Name: row.Name,
	})

	tx.DropACL(fsm.ObjectRef{Noun: fsm.ClientSchema.Name, ID: row.ID})
	fsm.Drop(tx, tx.Assignments, row.ID)
	r, ok := tx.Repositories.Get(row.Repository)
	if ok && !r.HasData && tx.Clients.Count("repository", r.ID) == 0 {
		fsm.Drop(tx, tx.Repositories, r.ID) // the repository never had data
		tx.DropACL(fsm.ObjectRef{Noun: fsm.RepositorySchema.Name, ID: r.ID})
	}

	return row.ID, nil
}

func checkCopies(copies int) error {
	if copies < 0 || copies > fsm.MaxCopies {
		return fsm.InvalidField("copies", "must lie between 1 and %d", fsm.MaxCopies)
	}
	return nil
}

// checkNoAgent returns an error while a client has an agent.
func checkNoAgent(t *fsm.Tables, c *fsm.Client) error {
	if n, ok := t.Nodes.Get(c.Node); ok {
		return fsm.Errorf(fsm.Conflict, "client %s has its own agent; remove it first: bcm node remove %s",
			c.Ref(), advice.Quote(n.Name))
	}
	return nil
}

// checkBackupNode returns an error when a node may not back up a client.
func checkBackupNode(t *fsm.Tables, client, node string) error {
	c, ok := t.Clients.Get(client)
	n, isNode := t.Nodes.Get(node)
	if !ok || !isNode || c.Node == node {
		return nil
	}

	if c.Node != "" || n.Has(fsm.RoleClient) {
		return fsm.Errorf(fsm.Conflict, "node %s may not read the data of client %s", n.Ref(), c.Ref())
	}

	return nil
}

// checkSnapshotOwner returns an error when the agent of a client reports the snapshot of another
// backup as its own. The retention would delete it with the new backup.
func checkSnapshotOwner(tx *fsm.Tx, b *fsm.Backup, snapshot string) error {
	n, ok := tx.Nodes.Get(tx.AuthorNode())
	if !ok || !n.Has(fsm.RoleClient) || snapshot == "" {
		return nil
	}

	for other := range tx.Backups.By("client", b.Client) {
		if other.ID != b.ID && other.Snapshot == snapshot {
			return fsm.Errorf(fsm.Denied, "snapshot %s belongs to backup %s", snapshot, other.ID)
		}
	}

	return nil
}

// passOnACL lets the access list of a client that is removed go on guarding its deleted backups.
func passOnACL(tx *fsm.Tx, c *fsm.Client) error {
	list, ok := tx.ACL(fsm.ObjectRef{Noun: fsm.ClientSchema.Name, ID: c.ID})
	if !ok || tx.ReplaysBefore(14) {
		return nil
	}

	isShared := func(repository string) bool { return tx.Clients.Count("repository", repository) > 1 }
	for b := range tx.Backups.By("client", c.ID) {
		if b.Bin != nil && isShared(b.Repository) {
			return fsm.Errorf(fsm.Conflict, "the access list of client %s guards its backups in the bin; "+
				"wait, or run: bcm backup empty-bin --client %s", c.Ref(), advice.Quote(c.Name))
		}
	}

	for _, id := range slices.DeleteFunc(append([]string{c.Repository}, c.Former...), isShared) {
		next := &fsm.ACL{Noun: fsm.RepositorySchema.Name, Object: id}
		next.ID = next.Noun + "/" + id
		if !tx.ACLs.Has(next.ID) { // of two lists, only administrators are sure to be on both
			next.UserIDs, next.GroupIDs = list.UserIDs, list.GroupIDs
		}

		fsm.Put(tx, tx.ACLs, next)
	}

	return nil
}
