package divisionapi

import (
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/grid"
	"bcm/fsm/options"
	"bcm/fsm/readers"
)

// CheckTask refuses several readers for a source that can never be divided. client is an id or a
// name. It leaves unknown and hidden clients to the command, so that it reveals nothing about them.
func CheckTask(c *rest.Call, requested options.Readers, client string, source *fsm.Source) error {
	row, ok := c.View.Clients.Find(client)
	if requested.Limit() == 1 || !ok || !c.Sees(row) {
		return nil
	}

	if why := whyNever(c.View, row.ID, source); why != "" {
		return rest.Invalid("readers", "must be 1, because %s", why)
	}

	return nil
}

// RestoreReaders returns the readers of a restore on the node with an id or a name. It refuses
// several readers for the agent of a client.
func RestoreReaders(c *rest.Call, in *model.Readers, node string) (options.Readers, error) {
	requested, err := in.Parse()
	if err != nil {
		return 0, err
	}

	n, ok := c.View.Nodes.Find(node)
	toAgent := ok && c.Sees(n) && n.Has(grid.RoleClient)
	if toAgent && requested.Limit() > 1 {
		return 0, rest.Invalid("readers", "must be 1, because %s", readers.OwnAgent)
	}

	return requested, nil
}

// whyNever returns why no number of readers divides the backups of a source, or "".
func whyNever(v *fsm.View, clientID string, source *fsm.Source) string {
	client, ok := v.Clients.Get(clientID)
	switch {
	case ok && client.Node != "":
		return readers.OwnAgent
	case len(source.Command) > 0:
		return readers.CommandSource
	}

	return ""
}

func isClientAgent(v *fsm.View, nodeID string) bool {
	n, ok := v.Nodes.Get(nodeID)
	return ok && n.Has(grid.RoleClient)
}
