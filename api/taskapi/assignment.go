package taskapi

import (
	"cmp"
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

	// Name of the SEP sesam server that receives the client's own requests. For a client of the grid: empty if
	// none is set
	Server string `json:"server"`

	// The same nodes with their role and status
	Nodes []AssignedNode `json:"nodes"`

	// Number of storages that should hold the data
	Copies int `json:"copies"`

	// Number of storages with a complete copy
	Complete int `json:"complete"`

	// For a client of a SEP sesam server: name of the server that has its definition
	Origin string `json:"origin,omitempty"`

	// Its latest move between servers
	Move *model.ClientMove `json:"move,omitempty"`

	// Set if its requests go to a server that has no client of this name
	Warning string `json:"warning,omitempty"`
}

// AssignedNode is a node with its role for a client.
type AssignedNode struct {
	// Name of the node
	Node string `json:"node"`

	// backup-manager, backup-storage, sesam-server, or backup-client for the client's own agent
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
		Client:   assignedName(v, a),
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

	out.addServer(v, a)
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

func (out *Assignment) addServer(v *fsm.View, a *fsm.Assignment) {
	route := a.Server
	if m, ok := v.RemoteObjects.Get(a.ID); ok {
		inCharge := placement.ServerInCharge(v, m)
		route = cmp.Or(placement.AssignedServer(v, m.Name), inCharge)
		out.Origin, out.Move = model.NodeName(v, m.Server), showMoveOf(v, m)
		out.Nodes = append(out.Nodes, assignedNode(v, inCharge, fsm.RoleSesam, 0))
	}

	if route == "" {
		return
	}

	out.Server = model.NodeName(v, route)
	m, _ := v.RemoteObject(route, fsm.ServerClient, out.Client)
	if m == nil || m.IsLost() {
		out.Warning = out.Server + " has no client " + out.Client
	}
}

func redactAssignment(c *rest.Call, _ *fsm.Assignment, shown *Assignment) { redactMove(c, &shown.Move) }

// assignmentsByClient also selects the clients of servers, by their name or id.
func assignmentsByClient() listing.Filter[fsm.Assignment] {
	f := rest.ByClient("", func(a *fsm.Assignment, key string) bool { return a.ID == key })
	f.IDs = func(v *fsm.View, ref string) []string {
		if m := model.FindQualified(v, fsm.ServerClient, ref); m != nil {
			return []string{m.ID}
		}

		ids := model.MatchedIDs(v, v.Clients, ref)
		for m := range sesamsync.RemoteObjectsNamed(v.Tables, fsm.ServerClient, ref) {
			ids = append(ids, m.ID)
		}

		return ids
	}

	return f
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
		Redact:      redactAssignment,
		RemoteRows:  model.AllForeign(fsm.ServerClient, foreignAssignment),
		DefaultSort: "client",
		Filters: []listing.Filter[fsm.Assignment]{
			assignmentsByClient(),
			rest.ByOrigin(assignmentMeta),
			rest.ByNode("node", func(a *fsm.Assignment, key string) bool {
				return slices.Contains(a.Managers, key) || slices.Contains(a.Storages, key) || a.Server == key
			}),
		},
		Orders: []listing.Order[fsm.Assignment]{
			listing.ByComputedText("client", func(v *fsm.View, a *fsm.Assignment) string {
				return assignedName(v, a)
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

				return clients[a.ID] || model.ServerOf(a.ID) != "" && model.AnyContains(q, assignedName(v, a))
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

// assignServer only routes a client's requests. It changes no server.
func assignServer(c *rest.Call, in *ServerAssignment) (Assignment, error) {
	client, err := routedClient(c)
	if err != nil {
		return Assignment{}, err
	}
	if _, err := c.Apply(&command.AssignServer{Client: client.ID, Server: in.Server}); err != nil {
		return Assignment{}, err
	}

	a, ok := c.View.Assignments.Get(client.ID)
	if !ok {
		a = &fsm.Assignment{ID: client.ID}
	}

	return rest.ShowTo(c, a, showAssignment, redactAssignment), nil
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
