package api

import (
	"cmp"
	"time"

	"bcm/api/copies"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/naming"
	"bcm/api/stats"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/grid"
	"bcm/fsm/placement"
)

// Node is a machine or process that belongs to the grid.
type Node struct {
	Meta
	Name        string            `json:"name"`
	Roles       []string          `json:"roles" doc:"Current roles, such as backup-manager"`
	Allowed     []string          `json:"allowed_roles" doc:"Roles that its certificate allows"`
	Status      string            `json:"status" doc:"Observed status: joining, online, degraded, offline or left"`
	Reason      string            `json:"reason" doc:"Why the node is degraded"`
	Mode        string            `json:"mode" doc:"Requested mode: active, draining or maintenance"`
	Drained     bool              `json:"drained" doc:"Whether draining is complete: the node has no runs, no clients and no data left"`
	ClusterMode *string           `json:"cluster_mode" doc:"SEP sesam servers only: standalone or managed"`
	Site        string            `json:"site"`
	Labels      map[string]string `json:"labels"`
	Address     string            `json:"address" doc:"Address at which users can reach the node"`
	Addresses   Addresses         `json:"addresses"`
	Version     string            `json:"version" doc:"Program version"`
	LastSeen    *time.Time        `json:"last_seen" doc:"Time of the last contact, as of the last change of status"`
	Capacity    model.Capacity    `json:"capacity"`
	Slots       int               `json:"slots" doc:"Maximum number of simultaneous runs"`
	Running     int               `json:"running" doc:"Number of current runs"`
	Parallel    int               `json:"parallel" doc:"Storages only: maximum number of backups that write at the same time; 0 means no limit"`
	NotAfter    *time.Time        `json:"certificate_not_after"`
	Server      *SesamServer      `json:"server,omitempty" doc:"SEP sesam servers only: details of the server"`
	Tunnels     []string          `json:"tunnels,omitempty" doc:"Managers to which the node has an open tunnel for the servers behind it"`

	OldCopies []copies.OldCopies `json:"old_copies,omitempty" doc:"Storages only: data that has moved away, by state"`
}

// Addresses has the addresses at which the services of a node listen, as host:port.
type Addresses struct {
	API     string `json:"api,omitempty"`
	Member  string `json:"member,omitempty"`
	Gossip  string `json:"gossip,omitempty"`
	Storage string `json:"storage,omitempty"`
	Metrics string `json:"metrics,omitempty"`
	Sesam   string `json:"sesam,omitempty" doc:"Managers only: address of the port that SEP sesam servers share; the host name that a client asks for (SNI) selects the server"`
}

// NodeChange changes a node. Omitted fields stay the same.
type NodeChange struct {
	Mode   *string            `json:"mode,omitempty" doc:"active, draining or maintenance"`
	Roles  *[]string          `json:"roles,omitempty"`
	Site   *string            `json:"site,omitempty"`
	Labels *map[string]string `json:"labels,omitempty"`

	Parallel *int `json:"parallel,omitempty" doc:"Storages only: maximum number of backups that write at the same time; 0 means no limit"`

	ServerChange
}

func nodeTable(v *fsm.View) fsm.Table[grid.Node] { return v.Nodes }
func nodeMeta(n *grid.Node) *fsm.Meta            { return &n.Meta }
func nodeID(n *grid.Node) string                 { return n.ID }

func showNode(a *API, v *fsm.View, n *grid.Node) Node {
	mode, server := showServer(v, n.ID)
	return Node{
		ClusterMode: mode, Server: server, Tunnels: naming.Nodes(v, a.Cluster.Tunnels(n.ID)),
		Meta: metaOf(&n.Meta), Name: n.Name, Roles: some(n.Roles), Allowed: some(n.Allowed),
		Status: string(n.Status), Reason: cmp.Or(n.Reason, placement.Stuck(v, n)), Mode: string(n.Mode), Drained: v.Drained(n), Site: n.Site, Labels: labelsOf(n.Labels),
		Address: n.Address(), Addresses: Addresses(n.Addresses), Version: n.Version, LastSeen: moment(n.LastSeen),
		Capacity: model.CapacityOf(n.Capacity), Slots: n.Slots, Parallel: n.Parallel,
		Running:   v.Backups.Count("active", n.ID) + v.Jobs.Count("active", n.ID),
		NotAfter:  moment(n.NotAfter),
		OldCopies: copies.OldOn(v, n.ID),
	}
}

func nodeStatuses() []string {
	return words([]grid.NodeStatus{grid.Joining, grid.Online, grid.Degraded, grid.Offline, grid.Left})
}

// nodeNoun defines nodes.
func nodeNoun() noun[grid.Node, Node] {
	force := param{"force", "boolean", "Remove the node even if it is online, holds the only complete copy of data, or is the only connection to a SEP sesam server"}
	return noun[grid.Node, Node]{
		name: "nodes", right: access.NodesRead, id: "listNodes", says: "List nodes", streams: true,
		table: nodeTable,
		meta:  nodeMeta,
		show:  showNode,
		sort:  "name",
		filters: []listing.Filter[grid.Node]{
			{Name: "status", Says: "Observed status of the node", Known: nodeStatuses(), Index: "status",
				Has: func(n *grid.Node, key string) bool { return string(n.Status) == key }},
			{Name: "role", Says: "Role of the node", Known: grid.Roles(), Index: "role",
				Has: func(n *grid.Node, key string) bool { return n.Has(key) }},
			{Name: "mode", Says: "Requested mode of the node", Known: words([]grid.NodeMode{grid.Active, grid.Draining, grid.Maintenance}),
				Has: func(n *grid.Node, key string) bool { return string(n.Mode) == key }},
			{Name: "site", Says: "Site of the node", Has: func(n *grid.Node, key string) bool { return n.Site == key }},
		},
		orders: []listing.Order[grid.Node]{
			listing.ByName("name", func(n *grid.Node) string { return n.Name }),
			listing.ByNumber("status", func(n *grid.Node) int64 { return severity(stats.NodeStatuses(), n.Status) }),
			listing.ByName("mode", func(n *grid.Node) string { return string(n.Mode) }),
			listing.ByName("site", func(n *grid.Node) string { return n.Site }),
			listing.ByName("address", func(n *grid.Node) string { return n.Address() }),
			listing.ByName("version", func(n *grid.Node) string { return n.Version }),
			listing.ByNumber("used", func(n *grid.Node) int64 { return n.Capacity.Used }),
			listing.ByTime("last_seen", "", func(n *grid.Node) fsm.Time { return n.LastSeen }),
			listing.ByTime("certificate_not_after", "", func(n *grid.Node) fsm.Time { return n.NotAfter }),
			listing.ByCreation("", nodeMeta),
			listing.ByChange(nodeMeta),
		},
		routes: []route{
			get("/v1/nodes/{node}", access.NodesRead, "getNode", "Get a node", read(getNode)),
			patch("/v1/nodes/{node}", access.NodesWrite, "updateNode", "Update a node", take(updateNode)),
			del("/v1/nodes/{node}", access.NodesWrite, "removeNode", "Remove a node permanently", do(removeNode), force).approvable(),
			post("/v1/nodes/{node}/drain", access.NodesWrite, "drainNode", "Drain a node", read(drainNode)),
			post("/v1/nodes/{node}/reclaim", access.DataWrite, "reclaimNode", "Delete the old copies that a storage keeps",
				take(reclaimNode)).approvable(),
			get("/v1/nodes/{node}/files", access.DataWrite, "listNodeFiles", "List a folder on a node, as its agent sees it now", read(nodeFolder), folderParam()),
			get("/v1/nodes/{node}/impact", access.DataRead, "getNodeImpact", "Show what would fail or be lost without a node", read(nodeImpact)),
		},
	}
}

func (c *call) nodeMade(cmd fsm.Command) (Node, error) {
	n, err := applied(c, cmd, "node", nodeTable)
	if err != nil {
		return Node{}, err
	}
	return showNode(c.API, c.view, n), nil
}

func getNode(c *call) (Node, error) {
	n, err := find(c.view.Nodes, "node", c.param("node"))
	if err != nil {
		return Node{}, err
	}
	return showNode(c.API, c.view, n), nil
}

func updateNode(c *call, in *NodeChange) (Node, error) {
	if in.any() {
		if in.Mode != nil || in.Roles != nil || in.Site != nil || in.Labels != nil || in.Parallel != nil {
			return Node{}, invalid("mode", "can't be changed together with the server's connection settings; send two requests")
		}
		return updateServer(c, &in.ServerChange)
	}
	return c.changeNode(&gridcmd.UpdateNode{Mode: cast[grid.NodeMode](in.Mode), Roles: (*grid.RoleNames)(in.Roles), Site: in.Site, Labels: in.Labels,
		Parallel: in.Parallel})
}

// drainNode drains a node: it finishes its current runs and gets no new ones.
func drainNode(c *call) (Node, error) {
	mode := grid.Draining
	return c.changeNode(&gridcmd.UpdateNode{Mode: &mode})
}

func (c *call) changeNode(cmd *gridcmd.UpdateNode) (Node, error) {
	id, index, err := target(c, c.view.Nodes, "node", nodeID)
	if err != nil {
		return Node{}, err
	}
	cmd.ID, cmd.IfIndex = id, index
	return c.nodeMade(cmd)
}

func removeNode(c *call) error {
	force, err := c.yes("force")
	if err != nil {
		return err
	}
	id, index, err := target(c, c.view.Nodes, "node", nodeID)
	if err != nil {
		return err
	}
	cmd := &gridcmd.RemoveNode{ID: id, IfIndex: index, Force: force}
	if err := c.checkMajority(cmd); err != nil {
		return err
	}
	_, err = c.apply(cmd)
	return err
}

// Impact lists what stops working or is lost if a node fails.
type Impact struct {
	Node          string       `json:"node" doc:"Name of the node"`
	Clients       []string     `json:"clients" doc:"Names of the clients that the node is responsible for"`
	WithoutRunner []string     `json:"without_runner" doc:"Names of clients with tasks that no other node could run now"`
	Waiting       []string     `json:"waiting" doc:"Names of clients whose backups would wait for a complete copy or for the return of the node"`
	OnlyCopies    []OnlyCopies `json:"only_copies" doc:"Repositories whose only complete copy is on this node"`
	Backups       []string     `json:"backups" doc:"Ids of the backups running on the node"`
	Jobs          []string     `json:"jobs" doc:"Ids of the restores and other jobs running on the node"`
	Servers       []string     `json:"servers" doc:"Names of the SEP sesam servers that only this node can reach"`
}

// OnlyCopies is a repository that would be lost with the node.
type OnlyCopies struct {
	Repository string   `json:"repository" doc:"Name of the repository"`
	Clients    []string `json:"clients" doc:"Names of the clients whose data it holds"`
}

func nodeImpact(c *call) (Impact, error) {
	n, err := find(c.view.Nodes, "node", c.param("node"))
	if err != nil {
		return Impact{}, err
	}
	names := func(ids []string) []string {
		names := make([]string, 0, len(ids))
		for _, client := range visible(c, c.view.Clients, ids) {
			names = append(names, client.Name)
		}
		return names
	}
	i := placement.ImpactOf(c.view, n)
	out := Impact{Node: n.Name, Clients: names(i.Clients), WithoutRunner: names(i.Stranded), Waiting: names(i.Waiting),
		OnlyCopies: []OnlyCopies{}, Backups: []string{}, Jobs: []string{}, Servers: []string{}}
	for _, r := range visible(c, c.view.Repositories, i.Only) {
		out.OnlyCopies = append(out.OnlyCopies, OnlyCopies{Repository: r.Name, Clients: c.showRepository(r).Clients})
	}
	for _, b := range visible(c, c.view.Backups, i.Backups) {
		out.Backups = append(out.Backups, b.ID)
	}
	for _, j := range visible(c, c.view.Jobs, i.Jobs) {
		out.Jobs = append(out.Jobs, j.ID)
	}
	for _, id := range i.Servers {
		out.Servers = append(out.Servers, naming.Node(c.view, id))
	}
	return out, nil
}
