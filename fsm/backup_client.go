package fsm

import (
	"fmt"

	"bcm/fsm/check"
	"bcm/fsm/options"
	"bcm/fsm/table"
)

// Client is a machine or data source to back up.
type Client struct {
	Meta
	Name       string            `cbor:"name"`
	Address    string            `cbor:"address,omitempty"`
	Labels     map[string]string `cbor:"labels,omitempty"`
	Repository string            `cbor:"repository"`       // id
	Copies     int               `cbor:"copies,omitempty"` // storages that should have its data; 0 means one
	Placement  Placement         `cbor:"placement,omitzero"`
	Parallel   int               `cbor:"parallel,omitempty"` // its backups that may run at once; 0 means no limit

	// Node is the id of the node that is the client's own agent; see [Enrolment]. "" means that
	// backup managers read its data.
	Node string `cbor:"node,omitempty" since:"5"`
}

var clients = table.Define(table.Schema[Client]{
	Name:  "clients",
	Meta:  func(c *Client) *Meta { return &c.Meta },
	Label: func(c *Client) *string { return &c.Name },
	Indexes: []table.Index[Client]{
		table.ByLabel(func(c *Client) *string { return &c.Name }),
		table.ByText("repository", func(c *Client) *string { return &c.Repository }, nil),
	},
	Texts: func(c *Client, emit func(string)) {
		emit(c.Address)
		for k, v := range c.Labels {
			emit(k)
			emit(v)
		}
	},
})

func (*Client) define() (schema table.AnySchema, commands []kind) {
	return clients, []kind{
		command[CreateClient]("client.create", 1, DataWrite, "system"),
		command[UpdateClient]("client.update", 1, DataWrite, ""),
		command[RemoveClient]("client.remove", 1, DataWrite, ""),
	}
}

// CreateClient creates a client with a repository of its own, or in one that it shares with
// others. Clients of one repository are deduplicated against each other, and a user who can
// read one of them can read all.
type CreateClient struct {
	ID         string            `cbor:"id"`
	Name       string            `cbor:"name"`
	Address    string            `cbor:"address,omitempty"`
	Labels     map[string]string `cbor:"labels,omitempty"`
	Share      string            `cbor:"share,omitempty"` // id or name of an existing repository
	Repository NewRepository     `cbor:"repository"`      // used when Share is empty
	Copies     int               `cbor:"copies,omitempty"`
	Placement  Placement         `cbor:"placement,omitzero"`
	Parallel   int               `cbor:"parallel,omitempty"`
}

func (c *CreateClient) newName() string { return c.Name }

func (c *CreateClient) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Clients, "client", c.ID); err != nil {
		return "", err
	}
	row := &Client{Meta: Meta{ID: c.ID}, Name: c.Name, Address: c.Address, Labels: c.Labels,
		Copies: c.Copies, Placement: c.Placement, Parallel: c.Parallel}
	if err := tx.checkClient(row); err != nil {
		return "", err
	}
	tx.about("clients", c.ID, c.Name)
	if c.Share != "" {
		r, ok := tx.Repositories.Find(c.Share)
		if !ok {
			return "", invalidField("repository", "no repository %q", c.Share)
		}
		if err := tx.checkAccess(tx.GuardsWithin(r.ID)...); err != nil {
			return "", err
		}
		if other := tx.enrolledIn(r.ID); other != nil {
			return "", Errorf(Conflict, "repository %s belongs to client %s alone, because that client's own agent can read all of it; leave out the repository, and the new client gets one of its own", r.Name, other.Name)
		}
		row.Repository = r.ID
	} else {
		if err := c.Repository.create(tx, c.Name); err != nil {
			return "", err
		}
		row.Repository = c.Repository.ID
	}
	put(tx, tx.Clients, row)
	return c.ID, nil
}

func (tx *Tx) checkClient(c *Client) error {
	if err := check.Name(c.Name); err != nil {
		return err
	}
	if err := check.Labels(c.Labels); err != nil {
		return err
	}
	if err := check.Text("address", c.Address, 255); err != nil {
		return err
	}
	if err := checkCopies(c.Copies); err != nil {
		return err
	}
	if err := c.Placement.Check(); err != nil {
		return err
	}
	if err := checkParallel(c.Parallel); err != nil {
		return err
	}
	return checkNameFree(tx.Clients, "client", c.ID, c.Name)
}

// checkParallel bounds how many backups may run at once.
func checkParallel(n int) error {
	if n < 0 || n > 10_000 {
		return invalidField("parallel", "must lie between 0, which means no limit, and 10000")
	}
	return nil
}

// UpdateClient changes a client.
type UpdateClient struct {
	ID        string                 `cbor:"id"`
	IfIndex   uint64                 `cbor:"if_index,omitempty"`
	Name      Opt[string]            `cbor:"name,omitempty"`
	Address   Opt[string]            `cbor:"address,omitempty"`
	Labels    Opt[map[string]string] `cbor:"labels,omitempty"`
	Copies    Opt[int]               `cbor:"copies,omitempty"`
	Placement PlacementChange        `cbor:"placement,omitzero"`
	Parallel  Opt[int]               `cbor:"parallel,omitempty"`

	Detach bool `cbor:"detach,omitempty" since:"5"` // from its own agent, which must have been removed: backup managers read its data again
}

func (c *UpdateClient) newName() string { return valueOf(c.Name) }

func (c *UpdateClient) apply(tx *Tx) (string, error) {
	old, err := editable(tx, tx.Clients, "client", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	n := *old
	set(&n.Name, c.Name)
	set(&n.Address, c.Address)
	set(&n.Labels, c.Labels)
	set(&n.Copies, c.Copies)
	n.Placement = c.Placement.Of(n.Placement)
	set(&n.Parallel, c.Parallel)
	if c.Detach {
		if err := tx.checkNoAgent(old); err != nil {
			return "", err
		}
		n.Node = ""
	}
	if err := tx.checkClient(&n); err != nil {
		return "", err
	}
	put(tx, tx.Clients, &n)
	return n.ID, nil
}

// RemoveClient removes a client that has no tasks and no backups.
type RemoveClient struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveClient) apply(tx *Tx) (string, error) {
	row, err := editable(tx, tx.Clients, "client", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if n := tx.Tasks.Count("client", c.ID); n > 0 {
		return "", Errorf(Conflict, "client %s has tasks (%d); remove them first", row.Name, n)
	}
	if err := tx.checkNoAgent(row); err != nil {
		return "", err
	}
	for b := range tx.Backups.By("client", c.ID) {
		if b.Status != Deleted {
			return "", Errorf(Conflict, "client %s has backups; delete them first", row.Name)
		}
	}
	drop(tx, tx.Clients, row.ID)
	tx.keepName(Object{clients.Name, row.ID, row.Name})
	tx.dropACL(Object{Noun: clients.Name, ID: row.ID})
	drop(tx, tx.Assignments, row.ID)
	if r, ok := tx.Repositories.Get(row.Repository); ok && !r.Filled && tx.Clients.Count("repository", r.ID) == 0 {
		drop(tx, tx.Repositories, r.ID) // it never had data
		tx.dropACL(Object{Noun: repositories.Name, ID: r.ID})
	}
	return row.ID, nil
}

func (c *RemoveClient) destroys(tx *Tx) string {
	row, ok := tx.Clients.Get(c.ID)
	if !ok {
		return ""
	}
	if r, ok := tx.Repositories.Get(row.Repository); ok && r.Filled {
		return fmt.Sprintf("it removes client %s, of which repository %s has data", row.Name, r.Name)
	}
	return ""
}

func checkCopies(copies int) error {
	if copies < 0 || copies > options.MaxCopies {
		return invalidField("copies", "must lie between 1 and %d", options.MaxCopies)
	}
	return nil
}

// WantedCopies returns on how many storages a client's data should be.
func (c *Client) WantedCopies() int { return max(1, c.Copies) }

// WantedCopies returns on how many storages a repository should be. The greatest number
// among its clients counts.
func (t *tables) WantedCopies(repository string) int {
	most := 1
	for c := range t.Clients.By("repository", repository) {
		most = max(most, c.WantedCopies())
	}
	return most
}
