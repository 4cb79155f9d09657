package command

import (
	"bcm/fsm"
	"bcm/fsm/table"
)

// checkDirectoryRights returns an error when the author has fewer rights than external
// groups give: the chosen directory decides which users are in these groups.
func checkDirectoryRights(tx *fsm.Tx) error {
	for g := range tx.Groups.All() {
		if len(g.External) > 0 && CheckGroupRank(tx, g) != nil {
			return fsm.Errorf(fsm.Denied,
				"user %s may not change credentials of directories: "+
					"the external group %q gives group %s, which has more rights than %[1]s",
				tx.AuthorUser().Name, g.External[0], g.Name)
		}
	}

	return nil
}

// checkCredential validates a credential and resolves its servers.
func checkCredential(tx *fsm.Tx, c *fsm.Credential, servers []string) error {
	if err := fsm.CheckName(c.Name); err != nil {
		return err
	}
	if err := fsm.CheckNameFree(tx.Credentials, "credential", c.ID, c.Name); err != nil {
		return err
	}
	if err := c.Directory.Check(); err != nil {
		return err
	}

	c.Servers = nil
	for _, ref := range servers {
		if ref == fsm.AllServers {
			c.Servers = []string{fsm.AllServers}
			return nil
		}

		n, ok := tx.Nodes.Find(ref)
		if ok {
			_, ok = tx.Servers.Get(n.ID)
		}

		if !ok {
			return fsm.InvalidField("servers",
				"%q is neither a SEP sesam server of the grid nor * for all managed ones",
				ref)
		}

		c.Servers = append(c.Servers, n.ID)
	}

	c.Servers = table.SortedSet(c.Servers)
	return nil
}

func setCredentialSecret(tx *fsm.Tx, c *fsm.Credential, sealed []byte) {
	c.Sealed, c.Version = sealed, tx.Index
	if !tx.ReplaysBefore(16) {
		c.EnteredBy = fsm.ValueOf(tx.AuthorUser()).ID
	}
}

// CreateCredential creates a credential.
type CreateCredential struct {
	ID        string        `cbor:"id"`
	Name      string        `cbor:"name"`
	Disabled  bool          `cbor:"disabled,omitempty"`
	Directory fsm.Directory `cbor:"directory"`
	Servers   []string      `cbor:"servers,omitempty"` // ids or names
	Sealed    []byte        `cbor:"sealed,omitempty"`
}

// NewName returns the name of the new credential.
func (c *CreateCredential) NewName() string { return c.Name }

// Apply implements [fsm.Command].
func (c *CreateCredential) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Credentials, "credential", c.ID); err != nil {
		return "", err
	}
	if err := checkDirectoryRights(tx); err != nil {
		return "", err
	}

	row := &fsm.Credential{
		ID:        c.ID,
		Name:      c.Name,
		Enabled:   !c.Disabled,
		Directory: c.Directory,
	}
	setCredentialSecret(tx, row, c.Sealed)

	if err := checkCredential(tx, row, c.Servers); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Credentials, row)
	return row.ID, nil
}

// UpdateCredential changes a credential. Absent fields stay as they are.
type UpdateCredential struct {
	ID       string                     `cbor:"id"`
	IfIndex  uint64                     `cbor:"if_index,omitempty"`
	Name     fsm.Opt[string]            `cbor:"name,omitempty"`
	Enabled  fsm.Opt[bool]              `cbor:"enabled,omitempty"`
	Type     fsm.Opt[fsm.DirectoryType] `cbor:"type,omitempty"`
	URL      fsm.Opt[string]            `cbor:"url,omitempty"`
	Domain   fsm.Opt[string]            `cbor:"domain,omitempty"`
	UserBase fsm.Opt[string]            `cbor:"user_base,omitempty"`
	Base     fsm.Opt[string]            `cbor:"base,omitempty"`
	Manager  fsm.Opt[string]            `cbor:"manager,omitempty"`
	Rank     fsm.Opt[int]               `cbor:"rank,omitempty"`
	Servers  fsm.Opt[[]string]          `cbor:"servers,omitempty"` // ids or names
	Sealed   []byte                     `cbor:"sealed,omitempty"`  // a new secret
}

// NewName returns the new name, "" when the name stays.
func (c *UpdateCredential) NewName() string { return fsm.ValueOf(c.Name) }

// Apply implements [fsm.Command].
func (c *UpdateCredential) Apply(tx *fsm.Tx) (string, error) {
	old, err := findEditableCredential(tx, c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	row, servers := *old, old.Servers
	fsm.SetIfGiven(&row.Name, c.Name)
	fsm.SetIfGiven(&row.Enabled, c.Enabled)
	fsm.SetIfGiven(&row.Directory.Type, c.Type)
	fsm.SetIfGiven(&row.Directory.URL, c.URL)
	fsm.SetIfGiven(&row.Directory.Domain, c.Domain)
	fsm.SetIfGiven(&row.Directory.UserBase, c.UserBase)
	fsm.SetIfGiven(&row.Directory.Base, c.Base)
	fsm.SetIfGiven(&row.Directory.Manager, c.Manager)
	fsm.SetIfGiven(&row.Directory.Rank, c.Rank)
	fsm.SetIfGiven(&servers, c.Servers)

	if len(c.Sealed) > 0 {
		setCredentialSecret(tx, &row, c.Sealed)
		tx.Detail = "secret"
	}

	if err := checkCredential(tx, &row, servers); err != nil {
		return "", err
	}

	keepsSecret := len(old.Sealed) > 0 && len(c.Sealed) == 0
	if keepsSecret && row.Directory.URL != old.Directory.URL && !tx.ReplaysBefore(16) {
		return "", fsm.SecretNeeded("secret", row.Directory.URL)
	}

	fsm.Put(tx, tx.Credentials, &row)
	if c.Enabled != nil {
		orderEverywhere(tx, fsm.ServerCredential, row.ID, fsm.FactEnabled)
	}

	for _, p := range providersWith(tx, row.ID) {
		putChangedProvider(tx, *p)
	}

	return row.ID, nil
}

// RemoveCredential removes a credential from the cluster and from the servers that got it.
type RemoveCredential struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RemoveCredential) Apply(tx *fsm.Tx) (string, error) {
	row, err := findEditableCredential(tx, c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	if users := providersWith(tx, row.ID); len(users) > 0 {
		return "", fsm.Errorf(fsm.Conflict, "provider %s uses credential %s; remove it first", users[0].Name, row.Name)
	}

	fsm.Drop(tx, tx.Credentials, row.ID)
	return row.ID, nil
}

// findEditableCredential finds a credential and checks that the author may change it.
func findEditableCredential(tx *fsm.Tx, id string, ifIndex uint64) (*fsm.Credential, error) {
	c, ok := tx.Credentials.Get(id)
	if !ok {
		return nil, fsm.MissingObject("credential", id)
	}
	if err := fsm.CheckUnchanged(&c.Meta, ifIndex); err != nil {
		return nil, err
	}

	return c, checkDirectoryRights(tx)
}
