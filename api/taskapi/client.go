package taskapi

import (
	"cmp"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Client is a machine or data source to back up.
type Client struct {
	rest.Meta
	Name    string            `json:"name"`
	Address string            `json:"address"`
	Labels  map[string]string `json:"labels"`

	// Name of the repository that holds the client's data
	Repository string `json:"repository"`

	// Names of the repositories that hold its earlier backups, the oldest first
	FormerRepositories []string `json:"former_repositories,omitempty"`

	// Number of storages that should hold the data
	Copies int `json:"copies"`

	// Rules for the nodes that may process and store the data
	Placement model.Placement `json:"placement"`

	// Maximum number of concurrent backups; 0 for no limit
	Parallel int `json:"parallel"`

	// Number of storages to which backups should write at once; absent for one
	Stripes int `json:"stripes,omitempty"`

	// Warnings about the stripes, as sentences
	StripesNote string `json:"stripes_note,omitempty"`

	// Name of the client's own agent, which reads its data; empty if backup managers do
	Node string `json:"node"`

	// Whether the machine is gone, so that it needs no new backups
	Retired bool `json:"retired,omitempty"`

	// The client's folders besides the paths of its tasks. Limited users get a backup whose symlinks lead into them
	Folders []string `json:"folders,omitempty"`

	rest.Origin
	RemoteClient
}

// ClientInput creates a client. The client gets its own repository unless it shares an
// existing one.
type ClientInput struct {
	Name    string            `json:"name"`
	Address string            `json:"address,omitempty"`
	Labels  map[string]string `json:"labels,omitempty"`

	// Id or name of a repository to share; anyone who can read one of its clients can read all
	Repository string `json:"repository,omitempty"`

	// Size limit of the client's own repository in bytes on each storage; 0 for no limit
	Quota int64 `json:"quota,omitempty"`

	// Number of storages that should hold the data, at most 8; default 1
	Copies *int `json:"copies,omitempty"`

	// Rules for the nodes that may process and store the data
	Placement model.PlacementChange `json:"placement,omitempty"`

	// Maximum number of concurrent backups; 0 for no limit
	Parallel int `json:"parallel,omitempty"`

	// Number of storages to which backups write at once, at most 16; default 1
	Stripes *int `json:"stripes,omitempty"`

	// Id or name of a managed SEP sesam server that gets the client instead of the grid. Only location goes with it
	Server string `json:"server,omitempty"`

	// Path of a location on that server, which is created if need be; LOCAL by default
	Location string `json:"location,omitempty" example:"GERMANY/MUC"`
}

// ClientChange changes a client. Absent fields stay as they are.
type ClientChange struct {
	Name    *string            `json:"name,omitempty"`
	Address *string            `json:"address,omitempty"`
	Labels  *map[string]string `json:"labels,omitempty"`

	// Number of storages that should hold the data, at most 8
	Copies *int `json:"copies,omitempty"`

	// New placement; absent fields stay as they are
	Placement model.PlacementChange `json:"placement,omitempty"`

	Parallel *int `json:"parallel,omitempty"`

	// Number of storages to which backups write at once, at most 16
	Stripes *int `json:"stripes,omitempty"`

	// Only empty: backup managers read the client's data again. Remove its own agent first
	Node *string `json:"node,omitempty"`

	// Send new backups to a new repository. The present one stays readable, and keeps its backups
	NewRepository bool `json:"new_repository,omitempty"`

	// Say that the machine is gone, or take that back. A retired client keeps its backups, and has no tasks
	Retired *bool `json:"retired,omitempty"`

	// The client's folders besides the paths of its tasks; they replace the present ones
	Folders *[]string `json:"folders,omitempty"`

	// Confirm that a new folder overlaps a folder of another client on the same machine or share
	AllowOverlap bool `json:"allow_overlap,omitempty"`

	// true lets its backups wait until the machine is enrolled; false is the same as an empty node
	OwnAgent *bool `json:"own_agent,omitempty"`

	// For a client of a SEP sesam server: path of its location; needs groups:write
	Location *string `json:"location,omitempty"`

	// For a client of a SEP sesam server: whether the server may back it up
	Enabled *bool `json:"enabled,omitempty"`
}

func clientTable(v *fsm.View) table.Table[fsm.Client] { return v.Clients }
func clientMeta(c *fsm.Client) *table.Meta            { return &c.Meta }
func clientID(c *fsm.Client) string                   { return c.ID }

func showClient(_ *rest.API, v *fsm.View, c *fsm.Client) Client {
	node := ""
	if c.Node != "" {
		node = model.NodeName(v, c.Node)
	}

	var former []string
	for _, id := range c.Former {
		former = append(former, model.RepositoryName(v, id))
	}

	return Client{
		Meta:       rest.MetaOf(&c.Meta),
		Name:       c.Name,
		Address:    c.Address,
		Labels:     model.Labels(c.Labels),
		Repository: model.RepositoryName(v, c.Repository),
		Copies:     c.WantedCopies(),
		Placement:  model.ShowPlacement(&c.Placement),
		Parallel:   c.Parallel,
		Node:       node,
		Retired:    c.Retired,
		Folders:    c.Folders,
		Origin:     rest.OriginOf(v, c.ID),

		RemoteClient:       showRemoteClient(v, c.ID),
		FormerRepositories: former,
		Stripes:            c.Stripes,
		StripesNote:        stripesNote(v, c),
	}
}

// ClientNoun defines clients.
func ClientNoun() rest.Noun[fsm.Client, Client] {
	return rest.Noun[fsm.Client, Client]{
		Name:        "clients",
		Right:       fsm.DataRead,
		OperationID: "listClients",
		Summary:     "List clients",
		HasTopic:    true,
		Table:       clientTable,
		Meta:        clientMeta,
		Show:        showClient,
		Redact:      redactClient,
		DefaultSort: "name",
		RemoteRows:  model.AllForeign(fsm.ServerClient, model.ForeignClient),
		Filters: []listing.Filter[fsm.Client]{
			{
				Name:    "repository",
				Summary: "Id or name of the repository",
				Index:   "repository",
				Key: func(v *fsm.View, value string) (string, error) {
					r, ok := v.Repositories.Find(value)
					if !ok {
						return "", rest.Unknown("repository", "repository", value)
					}
					return r.ID, nil
				},
				Has: (*fsm.Client).Uses,
			},
			rest.ByOrigin(clientMeta),
			rest.ByLabel(func(_ *fsm.View, c *fsm.Client) map[string]string { return c.Labels }),
		},
		Orders: []listing.Order[fsm.Client]{
			listing.ByIndexedName("name", func(c *fsm.Client) string { return c.Name }),
			listing.ByName("address", func(c *fsm.Client) string { return c.Address }),
			listing.ByCreation("", clientMeta),
			listing.ByChange(clientMeta),
		},
		Routes: []rest.Route{
			rest.Post("/v1/clients", fsm.DataWrite, "createClient", "Create a client",
				rest.Create("/v1/clients/", createClient)),
			rest.Get("/v1/clients/{client}", fsm.DataRead, "getClient", "Get a client", rest.Handle(getClient)),
			rest.Get("/v1/clients/{client}/folder", fsm.DataWrite, "listClientFolder",
				"List a folder on the node that reads the client's files, as it is now",
				rest.Handle(clientFolder), FolderParam()),
			rest.Patch("/v1/clients/{client}", fsm.DataWrite, "updateClient", "Update a client",
				rest.HandleJSON(updateClient)),
			rest.Delete("/v1/clients/{client}", fsm.DataWrite, "removeClient",
				"Delete a client without tasks and backups",
				rest.NoContent(removeEither(fsm.ServerClient, removeClient))).MayKeep(),
			rest.Post("/v1/clients/{client}/enroll", fsm.TokensWrite, "enrollClient",
				"Create a join token for the client's own agent", rest.Create("/v1/join-tokens/", enrollClient)),
		},
	}
}

func applyClientCommand(c *rest.Call, cmd fsm.Command) (Client, error) {
	row, err := rest.ApplyAndGet(c, cmd, "client", clientTable)
	if err != nil {
		return Client{}, err
	}
	return showClient(c.API, c.View, row), nil
}

func getClient(c *rest.Call) (Client, error) {
	unlessDenied := func(v *fsm.View, m *fsm.RemoteObject) *fsm.Client { // another server may have the name too
		if c.Filter().IsDenied(m.ID) || m.ID != c.PathParam("client") && !v.Owns(m.Server, m.Name) {
			return nil
		}
		return model.ForeignClient(v, m)
	}

	if row := rest.FindRemote(c, "client", fsm.ServerClient, unlessDenied); row != nil {
		return rest.ShowTo(c, row, showClient, redactClient), c.MustSee(c.View.GuardsOf(row))
	}

	row, err := rest.FindVisible(c, c.View.Clients, "client")
	if err != nil {
		return Client{}, err
	}

	return showClient(c.API, c.View, row), nil
}

func createClient(c *rest.Call, in *ClientInput) (Client, error) {
	if in.Server != "" {
		return createRemoteClient(c, in)
	}

	client, err := newClient(c, in)
	if err != nil {
		return Client{}, err
	}
	return applyClientCommand(c, (*command.CreateClient)(client))
}

// newClient returns the command that creates a client, with a password for its repository.
func newClient(c *rest.Call, in *ClientInput) (*fsm.NewClient, error) {
	if in.Location+in.Server != "" {
		return nil, rest.Invalid("location", "needs a SEP sesam server, whose clients have no agents of the grid")
	}
	if in.Repository != "" && in.Quota != 0 {
		return nil, rest.Invalid("quota", "must be set on the repository: PATCH /v1/repositories/%s", in.Repository)
	}

	cmd := &fsm.NewClient{
		ID:               pki.NewID(),
		Name:             in.Name,
		Address:          in.Address,
		Labels:           in.Labels,
		SharedRepository: in.Repository,
		Parallel:         in.Parallel,
	}
	if err := in.setPlacement(cmd); err != nil {
		return nil, err
	}

	if in.Repository == "" {
		cmd.Repository = *newRepository(c)
		cmd.Repository.Quota = in.Quota
	}

	return cmd, nil
}

// newRepository returns an id and a sealed password for a repository.
func newRepository(c *rest.Call) *fsm.NewRepository {
	id := pki.NewID()

	return &fsm.NewRepository{ID: id, Password: pki.Seal(c.Key, "repository/"+id, []byte(pki.NewBearer("")))}
}

func updateOwnClient(c *rest.Call, in *ClientChange) (Client, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Clients, "client", clientID)
	if err != nil {
		return Client{}, err
	}
	if err := checkCopies(in.Copies); err != nil {
		return Client{}, err
	}

	if in.Node != nil && *in.Node != "" {
		return Client{}, rest.Invalid("node",
			"can only be set to empty; to give the client an agent of its own, enrol its machine: "+
				"POST /v1/clients/%s/enroll",
			c.PathParam("client"))
	}

	cmd := &command.UpdateClient{
		ID:         id,
		IfIndex:    index,
		Detach:     in.Node != nil || in.OwnAgent != nil && !*in.OwnAgent,
		AwaitAgent: fsm.ValueOf(in.OwnAgent),
		Name:       in.Name,
		Address:    in.Address,
		Labels:     in.Labels,
		Copies:     in.Copies,
		Placement:  in.Placement.ToStored(),
		Parallel:   in.Parallel,
		Retired:    in.Retired,
		Folders:    in.Folders,
	}
	if err := cmp.Or(checkNewAddress(c, id, in.Address), checkNewFolders(c, id, in)); err != nil {
		return Client{}, err
	}
	if cmd.Stripes, err = storedStripes(in.Stripes); err != nil {
		return Client{}, err
	}
	if in.NewRepository {
		cmd.NewRepository = newRepository(c)
	}

	return applyClientCommand(c, cmd)
}

func removeClient(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Clients, "client", clientID)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveClient{ID: id, IfIndex: index})
	return err
}

// checkCopies refuses an invalid number of copies. 0 is invalid too, because commands use it
// for the default.
func checkCopies(copies *int) error {
	if copies != nil && (*copies < 1 || *copies > fsm.MaxCopies) {
		return rest.Invalid("copies", "must be between 1 and %d", fsm.MaxCopies)
	}
	return nil
}

// setPlacement copies the copies, the stripes and the placement of a new client to the command.
func (in *ClientInput) setPlacement(cmd *fsm.NewClient) error {
	if err := checkCopies(in.Copies); err != nil {
		return err
	}
	if in.Copies != nil {
		cmd.Copies = *in.Copies
	}

	change := in.Placement.ToStored()
	cmd.Placement = change.Of(fsm.Placement{})

	stripes, err := storedStripes(in.Stripes)
	cmd.Stripes = fsm.ValueOf(stripes)
	return err
}
