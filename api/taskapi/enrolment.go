package taskapi

import (
	"time"

	"bcm/api/accessapi"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// enrollClient creates a join token for the client's own agent.
func enrollClient(c *rest.Call, in *model.EnrolmentInput) (accessapi.MadeJoinToken, error) {
	ttl, err := rest.ParseDuration("ttl", in.TTL, time.Hour)
	if err != nil {
		return accessapi.MadeJoinToken{}, err
	}
	if in.NoTask && in.Task != nil {
		return accessapi.MadeJoinToken{}, rest.Invalid("task", "must be absent with no_task")
	}

	name, e := c.PathParam("client"), &fsm.Enrolment{}
	row, exists := c.View.Clients.Find(name)
	if exists {
		name, e.Client = row.Name, row.ID
		setsPlacement := in.Copies != nil || in.Placement != (model.PlacementChange{})
		if in.Address != "" || len(in.Labels) > 0 || setsPlacement {
			return accessapi.MadeJoinToken{}, fsm.Errorf(fsm.Conflict,
				"client %s exists already and keeps its settings; change them with PATCH /v1/clients/%s",
				name, name)
		}
	} else {
		client := &ClientInput{
			Name:      name,
			Address:   in.Address,
			Labels:    in.Labels,
			Copies:    in.Copies,
			Placement: in.Placement,
		}

		if e.New, err = newClient(c, client); err != nil {
			return accessapi.MadeJoinToken{}, err
		}
	}

	hasTasks := exists && c.View.Tasks.Count("client", row.ID) > 0
	needsDefaultTask := !in.NoTask && !hasTasks
	if in.Task != nil || needsDefaultTask {
		if err := in.AddTask(e, name, c.View.Version()); err != nil {
			return accessapi.MadeJoinToken{}, err
		}
	}

	return accessapi.IssueJoinToken(c, &command.CreateToken{
		Name:      "agent of " + name,
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       ttl,
		Enrolment: e,
	},
		agentName(c, in.Node, name))
}

// agentName returns the name for the agent of a client. A host can have another node, which
// usually has the name of the host.
func agentName(c *rest.Call, wanted, client string) string {
	if wanted != "" {
		return wanted
	}

	n, taken := c.View.Nodes.Find(client)
	if taken && !n.Has(fsm.RoleClient) {
		return client + "-agent"
	}

	return client
}

// DefaultEnrolment returns the enrolment of a new client with the default task.
func DefaultEnrolment(c *rest.Call, name string) (*fsm.Enrolment, error) {
	client, err := newClient(c, &ClientInput{Name: name})
	if err != nil {
		return nil, err
	}

	e := &fsm.Enrolment{New: client}
	return e, new(model.EnrolmentInput).AddTask(e, name, c.View.Version())
}
