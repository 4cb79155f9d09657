package clusterapi

import (
	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/rest"
	"bcm/api/sesamapi"
	"bcm/api/taskapi"
	"bcm/fsm"
)

// Server is the node of a SEP sesam server, with a summary of the server's state.
type Server struct {
	Node

	Sync sesamapi.SyncState `json:"sync"`

	// Absent without the rights data:read and backups:read
	Figures *health.ServerFigures `json:"figures,omitempty"`
}

// ServerListArea defines the summaries of SEP sesam servers. The routes of nodes change servers.
func ServerListArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/servers", fsm.NodesRead, "listServers", "List SEP sesam servers with their figures", listServers),
		rest.Get("/v1/servers/{node}", fsm.NodesRead, "getServer", "Get a SEP sesam server with its figures",
			rest.Handle(getServer)),
	}
}

// listServers binds the list of servers, which has the filters and orders of nodes.
func listServers(a *rest.API, r rest.Route) {
	noun := NodeNoun()
	nodes := listing.Listing[fsm.Node]{
		Table:       noun.Table,
		Meta:        noun.Meta,
		Filters:     noun.Filters,
		Orders:      noun.Orders,
		DefaultSort: noun.DefaultSort,
	}

	for _, p := range nodes.Params() {
		r = r.With(rest.Param(p))
	}

	rest.Handle(func(c *rest.Call) (rest.List[Server], error) {
		isServer := listing.Filter[fsm.Node]{Has: func(n *fsm.Node, _ string) bool { return c.View.Servers.Has(n.ID) }}
		q, err := nodes.ParseQuery(c.View, c.Query,
			append(listing.FixedCondition(isServer, ""), rest.VisibleOnly[fsm.Node](c)...))
		if err != nil {
			return rest.List[Server]{}, err
		}

		rows, total, next := q.Page()
		items, err := showServers(c, rows...)

		return rest.List[Server]{Items: items, Total: total, Next: next}, err
	})(a, r)
}

func getServer(c *rest.Call) (Server, error) {
	n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
	if err != nil {
		return Server{}, err
	}

	shown, err := showServers(c, n)
	if err != nil {
		return Server{}, err
	}

	return shown[0], nil
}

func showServers(c *rest.Call, nodes ...*fsm.Node) ([]Server, error) {
	in, err := taskapi.ProtectionInput(c.API, c.View)
	if err != nil {
		return nil, err
	}
	if c.IsSubjectToACLs() {
		in.Sees = c.Sees
	}

	all := make([]Server, 0, len(nodes))
	for _, n := range nodes {
		s, ok := c.View.Servers.Get(n.ID)
		if !ok {
			return nil, fsm.Errorf(fsm.NotFound, "node %s is not a SEP sesam server", n.Ref())
		}

		out := Server{Node: rest.ShowTo(c, n, showNode, redactNode), Sync: sesamapi.ShowSync(c.API, c.View, s)}
		if c.Access.May(fsm.DataRead) && c.Access.May(fsm.BackupsRead) {
			out.Figures = new(health.FiguresOfServer(in, s.ID))
		}

		all = append(all, out)
	}

	return all, nil
}
