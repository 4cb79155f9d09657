package taskapi

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/api/accessapi"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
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

	name := c.PathParam("client")
	row, exists := c.View.Clients.Find(name)
	if exists {
		name = row.Name
	}

	build := newEnrolment
	if in.Again {
		build = repeatEnrolment
	}

	e, err := build(c, in, name, row)
	if err != nil {
		return accessapi.MadeJoinToken{}, err
	}

	return accessapi.IssueJoinToken(c, &command.CreateToken{
		Name:      "agent of " + name,
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       ttl,
		Enrolment: e,
	}, accessapi.NewNode{Name: cmp.Or(in.Node, agentName(c.View, name, row))})
}

func setsClient(in *model.EnrolmentInput) bool {
	return in.Address != "" || len(in.Labels) > 0 || in.Copies != nil || in.Placement != (model.PlacementChange{})
}

// newEnrolment returns the enrolment that a request describes. existing is nil for a new client.
func newEnrolment(c *rest.Call, in *model.EnrolmentInput, name string, existing *fsm.Client) (*fsm.Enrolment, error) {
	e := &fsm.Enrolment{}
	switch {
	case existing == nil:
		client, err := newClient(c, &ClientInput{
			Name:      name,
			Address:   in.Address,
			Labels:    in.Labels,
			Copies:    in.Copies,
			Placement: in.Placement,
		})
		if err != nil {
			return nil, err
		}

		e.New = client
	case setsClient(in):
		return nil, fsm.Errorf(fsm.Conflict,
			"client %s exists already and keeps its settings; change them with PATCH /v1/clients/%s", name, name)
	default:
		e.Client = existing.ID
	}

	needsDefaultTask := !in.NoTask && c.View.Tasks.Count("client", e.ClientID()) == 0
	if in.Task != nil || needsDefaultTask {
		return e, in.AddTask(e, name)
	}

	return e, nil
}

// repeatEnrolment copies the last open enrolment. The copy has new ids, since a restored state may have the old ones.
func repeatEnrolment(
	c *rest.Call, in *model.EnrolmentInput, name string, existing *fsm.Client,
) (*fsm.Enrolment, error) {
	if setsClient(in) || in.NoTask || in.Task != nil {
		return nil, rest.Invalid("again", "can't be combined with settings of the client or its task")
	}

	tokens := c.View.EnrolmentsOf(name)
	if len(tokens) == 0 {
		return nil, rest.Invalid("again", "%s has no enrolment to repeat; check the name, or leave this out", name)
	}

	e := *slices.MaxFunc(tokens, func(a, b *fsm.Token) int { return cmp.Compare(a.CreatedAt, b.CreatedAt) }).Enrolment
	if existing != nil {
		e.Client, e.New = existing.ID, nil
	} else {
		e.New = new(*e.New)
		e.New.ID, e.New.Repository = pki.NewID(), *newRepository(c)
	}

	task, taken := c.View.Tasks.Named(fsm.ValueOf(e.Task).Name)
	if taken && task.Client == e.Client {
		e.Task, e.Schedule = nil, nil
	}
	if e.Task != nil {
		e.Task = new(*e.Task)
		e.Task.ID, e.Task.Client = pki.NewID(), e.ClientID()
	}

	return &e, nil
}

// agentName returns a free name for the agent of a client, or that of its former agent. A host can have another
// node, which usually has the name of the host. existing is nil for a new client.
func agentName(v *fsm.View, client string, existing *fsm.Client) string {
	isFree := func(name string) bool {
		n, taken := v.Nodes.Find(name)
		return !taken || n.ID == fsm.ValueOf(existing).Node
	}
	if isFree(client) {
		return client
	}

	name := client + "-agent"
	for i := 2; !isFree(name); i++ {
		name = fmt.Sprintf("%s-agent-%d", client, i)
	}

	return name
}

// DefaultEnrolment returns the enrolment of a new client with the default task.
func DefaultEnrolment(c *rest.Call, name string) (*fsm.Enrolment, error) {
	client, err := newClient(c, &ClientInput{Name: name})
	if err != nil {
		return nil, err
	}

	e := &fsm.Enrolment{New: client}
	return e, new(model.EnrolmentInput).AddTask(e, name)
}
