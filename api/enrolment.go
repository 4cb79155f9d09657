package api

import (
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/tokencmd"
	"bcm/fsm/grid"
)

// enrollClient creates a join token for the own agent of a client.
func enrollClient(c *call, in *model.EnrolmentInput) (MadeJoinToken, error) {
	ttl, err := duration("ttl", in.TTL, time.Hour)
	if err != nil {
		return MadeJoinToken{}, err
	}
	if in.NoTask && in.Task != nil {
		return MadeJoinToken{}, invalid("task", "must be absent with no_task")
	}
	name, e := c.param("client"), &catalog.Enrolment{}
	row, exists := c.view.Clients.Find(name)
	if exists {
		name, e.Client = row.Name, row.ID
		if in.Address != "" || len(in.Labels) > 0 || in.Copies != nil || in.Placement != (model.PlacementChange{}) {
			return MadeJoinToken{}, fsm.Errorf(fsm.Conflict, "client %s exists already and keeps its settings; change them with PATCH /v1/clients/%s", name, name)
		}
	} else if e.New, err = c.newClient(&ClientInput{Name: name, Address: in.Address, Labels: in.Labels, Copies: in.Copies, Placement: in.Placement}); err != nil {
		return MadeJoinToken{}, err
	}
	if in.Task != nil || !in.NoTask && (!exists || c.view.Tasks.Count("client", row.ID) == 0) {
		if err := in.AddTask(e, name, c.view.Version()); err != nil {
			return MadeJoinToken{}, err
		}
	}
	return c.joinTokenMade(&tokencmd.CreateToken{Name: "agent of " + name, Roles: []string{grid.RoleClient}, Uses: 1, TTL: ttl, Enrols: e},
		c.agentName(in.Node, name))
}

// agentName returns the name for the agent of a client. A host can have another node, which is
// usually called like the host.
func (c *call) agentName(wanted, client string) string {
	if wanted != "" {
		return wanted
	}
	if n, taken := c.view.Nodes.Find(client); taken && !n.Has(grid.RoleClient) {
		return client + "-agent"
	}
	return client
}
