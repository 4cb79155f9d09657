package taskapi

import (
	"cmp"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/sesamclient"
	"bcm/fsm/sesamsync"
)

// RemoteClient has the fields that only clients of SEP sesam servers have.
type RemoteClient struct {
	// Path of its location on the server
	Location string `json:"location,omitempty"`

	// Whether the server may back it up
	Enabled *bool `json:"enabled,omitempty"`

	// Whether the server has lost it, so that only the cluster has its definition
	Lost bool `json:"lost,omitempty"`

	// Its latest move between servers
	Move *model.ClientMove `json:"move,omitempty"`
}

func showRemoteClient(v *fsm.View, id string) RemoteClient {
	m, ok := v.RemoteObjects.Get(id)
	if !ok {
		return RemoteClient{}
	}
	return RemoteClient{sesamclient.LocationOf(v.Tables, m), new(m.Facts.Enabled), m.IsLost(), showMoveOf(v, m)}
}

func showMoveOf(v *fsm.View, client *fsm.RemoteObject) *model.ClientMove {
	if m := v.MoveOf(client.Server, client.Name); m != nil {
		return new(model.ShowClientMove(v, m))
	}
	return nil
}

// redactMove hides a move that names a hidden task.
func redactMove(c *rest.Call, shown **model.ClientMove) {
	m, ok := c.View.ClientMoves.Get(fsm.ValueOf(*shown).ID)
	if ok && !c.Sees(m) {
		*shown = nil
	}
}

func redactClient(c *rest.Call, _ *fsm.Client, shown *Client) { redactMove(c, &shown.Move) }

func showForeignClient(c *rest.Call, m *fsm.RemoteObject, err error) (Client, error) {
	if m == nil || err != nil {
		return Client{}, err
	}
	return rest.ShowTo(c, model.ForeignClient(c.View, m), showClient, redactClient), nil
}

func createRemoteClient(c *rest.Call, in *ClientInput) (Client, error) {
	server, err := serverID(c, "server", in.Server)
	if err = cmp.Or(err, refuseOthers(in, "", "name", "server", "location")); err != nil {
		return Client{}, err
	}

	m, err := edit(c, &command.EditRemote{Server: server, Edit: sesamclient.Edit{
		Do:       fsm.CreateStep,
		Kind:     fsm.ServerClient,
		Name:     in.Name,
		Location: rest.NullIfEmpty(in.Location),
	}})

	return showForeignClient(c, m, err)
}

func updateClient(c *rest.Call, in *ClientChange) (Client, error) {
	m, err := findRemote(c, fsm.ServerClient, c.PathParam("client"))
	if m != nil {
		err = refuseOthers(in, "", "location", "enabled", "retired")
	}

	switch writes := in.Location != nil || in.Enabled != nil; {
	case err != nil:
	case m == nil && in.Location != nil:
		err = onlyOnServers("location")
	case m == nil && writes:
		err = onlyOnServers("enabled")
	case m == nil:
		return updateOwnClient(c, in)
	case writes == (in.Retired != nil):
		err = rest.Invalid("retired", "changes only bcm; send either that, or location and enabled")
	case writes:
		cmd := editOf(m, fsm.ChangeStep)
		cmd.Location, cmd.Enabled = in.Location, in.Enabled
		m, err = edit(c, cmd)
	default:
		m, err = annotate(c, &command.AnnotateRemote{ID: m.ID, Retired: in.Retired})
	}

	return showForeignClient(c, m, err)
}

// foreignAssignment returns the row of a server's client, or nil if another server is responsible for it.
func foreignAssignment(v *fsm.View, m *fsm.RemoteObject) *fsm.Assignment {
	if !v.Owns(m.Server, m.Name) {
		return nil
	}
	return &fsm.Assignment{Meta: m.Meta, Server: placement.ServerInCharge(v, m)}
}

// assignedName returns the name of the client of an assignment.
func assignedName(v *fsm.View, a *fsm.Assignment) string {
	if m, ok := v.RemoteObjects.Get(a.ID); ok {
		return m.Name
	}
	return model.ClientName(v, a.ID)
}

// routedClient returns the client whose route a request sets. A route holds for all clients of a name.
func routedClient(c *rest.Call) (*fsm.Client, error) {
	name := c.PathParam("client")
	if m, _ := c.View.RemoteObjects.Get(name); fsm.ValueOf(m).Kind == fsm.ServerClient {
		name = m.Name
	}
	if own, ok := c.View.Clients.Find(name); ok {
		return own, c.MustSeeRow(own)
	}

	var found *fsm.Client
	for m := range sesamsync.RemoteObjectsNamed(c.View.Tables, fsm.ServerClient, name) {
		if err := c.MustSeeRow(m); err != nil {
			return nil, err
		}
		found = model.ForeignClient(c.View, m)
	}

	if found == nil {
		return nil, fsm.MissingObject("client", name)
	}

	return found, nil
}
