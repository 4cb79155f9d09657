package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// Client is a machine or data source to back up.
type Client struct {
	table.Meta
	Name       string            `cbor:"name"`
	Address    string            `cbor:"address,omitempty"`
	Labels     map[string]string `cbor:"labels,omitempty"`
	Repository string            `cbor:"repository"`       // id
	Copies     int               `cbor:"copies,omitempty"` // storages that should have its data; 0 means one
	Placement  Placement         `cbor:"placement,omitzero"`
	Parallel   int               `cbor:"parallel,omitempty"` // its backups that may run at once; 0 means no limit

	Stripes int `cbor:"stripes,omitempty" since:"14"` // volumes that are written at once; 0 means one

	// Node is the id of the node that is the client's own agent; see [Enrolment]. "" means that
	// backup managers read its data.
	Node string `cbor:"node,omitempty" since:"5"`

	// Former has the ids of the repositories that the client had before, the oldest first. Its earlier
	// backups are still there.
	Former []string `cbor:"former,omitempty" since:"9"`

	// Retired says that the machine is gone, so that it needs no new backups. Its backups are kept.
	Retired bool `cbor:"retired,omitempty" since:"10"`

	// Folders are the client's besides the paths of its tasks; see client_folders.go.
	Folders []string `cbor:"folders,omitempty" since:"17"`
}

// Repositories returns the ids of all repositories with data of the client, the present one first.
func (c *Client) Repositories() []string { return append([]string{c.Repository}, c.Former...) }

// Uses reports whether a repository is the present one of the client, or a former one.
func (c *Client) Uses(repository string) bool {
	return c.Repository == repository || slices.Contains(c.Former, repository)
}

// ClientSchema describes the table and its indexes.
var ClientSchema = table.Define(table.Schema[Client]{
	Name:  "clients",
	Meta:  func(c *Client) *table.Meta { return &c.Meta },
	Label: func(c *Client) *string { return &c.Name },
	Indexes: []table.Index[Client]{
		table.ByLabel(func(c *Client) *string { return &c.Name }),
		table.ByText("node", func(c *Client) *string { return &c.Node }, func(c *Client) bool { return c.Node != "" }),
		table.ByText("striped", func(c *Client) *string { return &c.Repository }, func(c *Client) bool {
			return c.Stripes > 1
		}),
		byFolder(func(c *Client) []string { return c.Folders }),
		// clients with data in a repository, even if their new backups go elsewhere
		table.ByEach("repository", func(c *Client, emit func(string)) {
			for _, id := range c.Repositories() {
				emit(id)
			}
		}),
	},
	Texts: func(c *Client, emit func(string)) {
		emit(c.Address)
		for k, v := range c.Labels {
			emit(k + "=" + v)
		}
	},
})

// NewTable returns an empty table for these rows.
func (*Client) NewTable() table.Any { return table.New(ClientSchema) }

// CheckParallel bounds how many backups may run at once.
func CheckParallel(n int) error {
	if n < 0 || n > 10_000 {
		return InvalidField("parallel", "must lie between 0, which means no limit, and 10000")
	}
	return nil
}

// WantedCopies returns on how many storages a client's data should be.
func (c *Client) WantedCopies() int { return max(1, c.Copies) }

// NewClient has the settings with which a client is created.
type NewClient struct {
	ID               string            `cbor:"id"`
	Name             string            `cbor:"name"`
	Address          string            `cbor:"address,omitempty"`
	Labels           map[string]string `cbor:"labels,omitempty"`
	SharedRepository string            `cbor:"share,omitempty"` // id or name of an existing repository
	Repository       NewRepository     `cbor:"repository"`      // used without SharedRepository
	Copies           int               `cbor:"copies,omitempty"`
	Placement        Placement         `cbor:"placement,omitzero"`
	Parallel         int               `cbor:"parallel,omitempty"`
	Stripes          int               `cbor:"stripes,omitempty" since:"14"`
}

// Enrolment makes the node that joins with a token a client's own agent: it reads the
// files of its machine and runs commands there. It gets runs and secrets of this client only,
// and no backup manager reads the client's data any more, because the paths of its tasks are
// paths of that machine.
type Enrolment struct {
	Client   string       `cbor:"client,omitempty"`   // id of an existing client, which keeps its data
	New      *NewClient   `cbor:"new,omitempty"`      // the client to create instead
	Schedule *NewSchedule `cbor:"schedule,omitempty"` // for the task, unless there is one of that name
	Task     *NewTask     `cbor:"task,omitempty"`     // nil for none
}

// ClientID returns the id that the client has or will have.
func (e *Enrolment) ClientID() string {
	if e.New != nil {
		return e.New.ID
	}
	return e.Client
}

// AwaitedAgent stands in [Client.Node] for an agent that has not joined yet. No node has that id.
const AwaitedAgent = "(not enrolled)"
