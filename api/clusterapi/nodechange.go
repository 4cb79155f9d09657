package clusterapi

import (
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// NodeChange changes a node. Omitted fields stay the same.
type NodeChange struct {
	// active, draining or maintenance
	Mode *string `json:"mode,omitempty"`

	Roles  *[]string          `json:"roles,omitempty"`
	Site   *string            `json:"site,omitempty"`
	Labels *map[string]string `json:"labels,omitempty"`

	// Storages only: maximum number of backups that write at the same time; 0 means no limit
	Parallel *int `json:"parallel,omitempty"`

	// Host name of the machine on which the node runs now. It confirms that this machine is no clone
	AcceptMachine *string `json:"accept_machine,omitempty"`

	// For a sesam-server: whether the cluster contacts and proxies it; must be the only field
	Enabled *bool `json:"enabled,omitempty"`

	ServerChange
}

// nodeField returns the name of a given field that is no setting of a server, "" if there is none.
func (in *NodeChange) nodeField() string {
	switch {
	case in.Mode != nil:
		return "mode"
	case in.Roles != nil:
		return "roles"
	case in.Site != nil:
		return "site"
	case in.Labels != nil:
		return "labels"
	case in.Parallel != nil:
		return "parallel"
	case in.AcceptMachine != nil:
		return "accept_machine"
	}

	return ""
}

func updateNode(c *rest.Call, in *NodeChange) (Node, error) {
	if in.Enabled != nil {
		return switchServer(c, in)
	}

	if in.hasFields() {
		if field := in.nodeField(); field != "" {
			return Node{}, rest.Invalid(field,
				"can't be changed together with the server's connection settings; send two requests")
		}

		return updateServer(c, &in.ServerChange)
	}

	return changeNode(c, &command.UpdateNode{
		Mode:     rest.Cast[fsm.NodeMode](in.Mode),
		Roles:    (*fsm.RoleNames)(in.Roles),
		Site:     in.Site,
		Labels:   in.Labels,
		Parallel: in.Parallel,

		AcceptMachine: in.AcceptMachine,
	})
}

// switchServer enables or disables a SEP sesam server.
func switchServer(c *rest.Call, in *NodeChange) (Node, error) {
	if *in != (NodeChange{Enabled: in.Enabled}) {
		return Node{}, rest.Invalid("enabled", "can't be changed together with other fields; send two requests")
	}

	id, index, err := rest.ChangeTarget(c, c.View.Nodes, "node", nodeID)
	if err != nil {
		return Node{}, err
	}
	if *in.Enabled {
		return applyNodeCommand(c, &command.EnableServer{ID: id, IfIndex: index})
	}

	return applyNodeCommand(c, &command.DisableServer{ID: id, IfIndex: index})
}

// drainNode drains a node: it finishes its current runs and gets no new ones.
func drainNode(c *rest.Call) (Node, error) {
	mode := fsm.Draining
	return changeNode(c, &command.UpdateNode{Mode: &mode})
}

func changeNode(c *rest.Call, cmd *command.UpdateNode) (Node, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Nodes, "node", nodeID)
	if err != nil {
		return Node{}, err
	}

	cmd.ID, cmd.IfIndex = id, index
	return applyNodeCommand(c, cmd)
}

func removeNode(c *rest.Call) error {
	force, err := c.BoolParam("force")
	if err != nil {
		return err
	}

	id, index, err := rest.ChangeTarget(c, c.View.Nodes, "node", nodeID)
	if err != nil {
		return err
	}

	cmd := &command.RemoveNode{
		ID:      id,
		IfIndex: index,
		Force:   force,
	}
	if err := prepareRemoval(c, cmd); err != nil {
		return err
	}

	_, err = c.Apply(cmd)
	return err
}
