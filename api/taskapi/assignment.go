package taskapi

import (
	"slices"
	"time"

	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Assignment lists the nodes that are responsible for a client's data.
type Assignment struct {
	rest.Meta

	// Name of the client
	Client string `json:"client"`

	// Name of the repository
	Repository string `json:"repository"`

	// Names of the backup managers, preferred first
	Managers []string `json:"managers"`

	// Names of the storage nodes, primary first
	Storages []string `json:"storages"`

	// Name of the SEP sesam server that receives the client's own requests; empty if none is set
	Server string `json:"server"`

	// The same nodes with their role and status
	Nodes []AssignedNode `json:"nodes"`

	// Number of storages that should hold the data
	Copies int `json:"copies"`

	// Number of storages with a complete copy
	Complete int `json:"complete"`
}

// AssignedNode is a node with its role for a client.
type AssignedNode struct {
	// Name of the node
	Node string `json:"node"`

	// backup-manager, backup-storage, or backup-client for the client's own agent
	Role string `json:"role"`

	// preferred or stand-in for a backup manager; primary or copy for a storage
	As string `json:"as"`

	// Status of the node; removed if it no longer exists
	Status string `json:"status"`

	// Desired mode of the node
	Mode string `json:"mode"`

	// Whether a storage has a complete copy; null for backup managers
	Complete *bool `json:"complete"`
}

func assignmentMeta(a *fsm.Assignment) *table.Meta { return &a.Meta }

func showAssignment(_ *rest.API, v *fsm.View, a *fsm.Assignment) Assignment {
	out := Assignment{
		Meta:     rest.MetaOf(&a.Meta),
		Client:   model.ClientName(v, a.ID),
		Managers: model.NodeNames(v, a.Managers),
		Storages: model.NodeNames(v, a.Storages),
		Nodes:    []AssignedNode{},
	}

	for position, id := range a.Managers {
		role := fsm.RoleBackupManager
		if n, ok := v.Nodes.Get(id); ok {
			role = n.EffectiveRole(role)
		}
		out.Nodes = append(out.Nodes, assignedNode(v, id, role, position))
	}

	if a.Server != "" {
		out.Server = model.NodeName(v, a.Server)
	}

	c, ok := v.Clients.Get(a.ID)
	if !ok {
		return out
	}

	out.Repository = model.RepositoryName(v, c.Repository)
	out.Copies = v.WantedCopies(c.Repository)
	r, ok := v.Repositories.Get(c.Repository)
	for position, id := range a.Storages {
		n := assignedNode(v, id, fsm.RoleStorage, position)
		complete := ok && fsm.HasWholeVolumes(v.Tables, r, id)
		if n.Complete = &complete; complete {
			out.Complete++
		}

		out.Nodes = append(out.Nodes, n)
	}

	if ok && len(r.Volumes) > 0 {
		out.Complete = health.CountCompleteCopies(v, r)
	}

	return out
}

func assignedNode(v *fsm.View, id, role string, position int) AssignedNode {
	out := AssignedNode{
		Node:   id,
		Role:   role,
		As:     placement.DutyAt(role, position),
		Status: "removed",
	}

	if n, ok := v.Nodes.Get(id); ok {
		out.Node = n.Name
		out.Status = string(n.Status)
		out.Mode = string(n.Mode)
	}

	return out
}

// AssignmentNoun defines assignments.
func AssignmentNoun() rest.Noun[fsm.Assignment, Assignment] {
	return rest.Noun[fsm.Assignment, Assignment]{
		Name:        "assignments",
		Right:       fsm.DataRead,
		OperationID: "listAssignments",
		Summary:     "List which nodes are responsible for which clients",
		HasTopic:    true,
		Table:       func(v *fsm.View) table.Table[fsm.Assignment] { return v.Assignments },
		Meta:        assignmentMeta,
		Show:        showAssignment,
		DefaultSort: "client",
		Filters: []listing.Filter[fsm.Assignment]{
			rest.ByClient("", func(a *fsm.Assignment, key string) bool { return a.ID == key }),
			rest.ByNode("node", func(a *fsm.Assignment, key string) bool {
				return slices.Contains(a.Managers, key) || slices.Contains(a.Storages, key) || a.Server == key
			}),
		},
		Orders: []listing.Order[fsm.Assignment]{
			listing.ByComputedText("client", func(v *fsm.View, a *fsm.Assignment) string {
				return model.ClientName(v, a.ID)
			}),
			listing.ByCreation("", assignmentMeta),
			listing.ByChange(assignmentMeta),
		},
		MatchRelated: func(v *fsm.View, q string) func(a *fsm.Assignment) bool {
			clients := model.ClientsLike(v, q)
			nodes := model.NodesLike(v, q)
			return func(a *fsm.Assignment) bool {
				for _, id := range slices.Concat(a.Managers, a.Storages, []string{a.Server}) {
					if nodes[id] {
						return true
					}
				}

				return clients[a.ID]
			}
		},
		Routes: []rest.Route{
			rest.Put("/v1/assignments/{client}", fsm.DataWrite, "assignServer",
				"Assign a client to a SEP sesam server", rest.HandleJSON(assignServer)),
			rest.Post("/v1/assignments/explain", fsm.DataRead, "explainAssignment",
				"Explain which nodes are responsible for a client", rest.HandleJSON(explainAssignment)),
		},
	}
}

// ServerAssignment selects the SEP sesam server that receives a client's own requests.
type ServerAssignment struct {
	// Id or name of the server; empty to select the only server that has a client of this name
	Server string `json:"server"`
}

// assignServer assigns a client to a SEP sesam server. The client need not have tasks in the
// cluster.
func assignServer(c *rest.Call, in *ServerAssignment) (Assignment, error) {
	client, err := rest.FindVisible(c, c.View.Clients, "client")
	if name := c.PathParam("client"); fsm.CodeOf(err) == fsm.NotFound {
		for range sesamsync.RemoteObjectsNamed(c.View.Tables, fsm.ServerClient, name) {
			return Assignment{}, fsm.Errorf(fsm.NotFound,
				"client %q exists only on SEP sesam servers; create a client with this name in the grid first",
				name)
		}
	}

	if err != nil {
		return Assignment{}, err
	}
	if _, err := c.Apply(&command.AssignServer{Client: client.ID, Server: in.Server}); err != nil {
		return Assignment{}, err
	}

	a, ok := c.View.Assignments.Get(client.ID)
	if !ok {
		a = &fsm.Assignment{Meta: table.Meta{ID: client.ID}}
	}

	return showAssignment(c.API, c.View, a), nil
}

// ExplainInput selects the client whose placement is explained.
type ExplainInput struct {
	// Id or name of the client
	Client string `json:"client"`
}

// PlacementExplanation says for every node why it was or was not chosen for a client.
type PlacementExplanation struct {
	// Name of the client
	Client string `json:"client"`

	// Number of storages that should hold the data
	Copies int `json:"copies"`

	// Rules for the nodes that may process and store the data
	Placement model.Placement `json:"placement"`

	// Every node, once as backup-manager and once as backup-storage. Of the agents of clients, only
	// that of this client, as backup-client
	Nodes []Verdict `json:"nodes"`
}

// Verdict says why a node would or would not be chosen for a client now.
type Verdict struct {
	// Name of the node
	Node string `json:"node"`

	// Role that was evaluated
	Role string `json:"role"`

	Chosen bool `json:"chosen"`

	// Role for the client, such as preferred or copy; empty if not chosen
	As string `json:"as"`

	// chosen, leaving, role, mode, status, full, constraint, domain, settled, score or agent
	Reason string `json:"reason"`

	// The reason as a sentence
	Detail string `json:"detail"`
}

func explainAssignment(c *rest.Call, in *ExplainInput) (PlacementExplanation, error) {
	client, ok := c.View.Clients.Find(in.Client)
	if !ok {
		return PlacementExplanation{}, rest.Unknown("client", "client", in.Client)
	}
	if err := c.MustSee(c.View.GuardsOf(client)); err != nil {
		return PlacementExplanation{}, err
	}

	out := PlacementExplanation{
		Client:    client.Name,
		Copies:    c.View.WantedCopies(client.Repository),
		Placement: model.ShowPlacement(&client.Placement),
		Nodes:     []Verdict{},
	}

	for _, v := range placement.New(c.View, time.Now()).Explain(client) {
		out.Nodes = append(out.Nodes, Verdict{
			Node:   model.NodeName(c.View, v.Node),
			Role:   v.Role,
			Chosen: v.Duty != "",
			As:     v.Duty,
			Reason: v.Reason,
			Detail: v.Detail,
		})
	}

	return out, nil
}
