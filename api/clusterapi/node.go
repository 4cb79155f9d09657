package clusterapi

import (
	"cmp"
	"time"

	"bcm/api/backupapi"
	"bcm/api/health"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/api/sesamapi"
	"bcm/api/taskapi"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Node is a machine or process that belongs to the grid.
type Node struct {
	rest.Meta
	Name string `json:"name"`

	// Current roles, such as backup-manager
	Roles []string `json:"roles"`

	// Roles that its certificate allows
	Allowed []string `json:"allowed_roles"`

	// Observed status: joining, online, degraded, offline or left, or disabled for a SEP sesam server. While
	// the managers have no leader, unknown replaces online and degraded
	Status string `json:"status"`

	// Reason why the node is degraded, can't use its bucket, or is not empty in a drain
	Reason string `json:"reason"`

	// What the other nodes say in gossip: alive, suspect, failed or left; null if the node takes no part in
	// it. A node that is offline but alive runs, and only can't talk to the managers
	Gossip *string `json:"gossip"`

	// Requested mode: active, draining or maintenance
	Mode string `json:"mode"`

	// Whether draining is complete: the node has no runs, transfers, clients or data of the grid left. A SEP
	// sesam server keeps its own
	Drained bool `json:"drained"`

	// SEP sesam servers only: standalone or managed
	ClusterMode *string `json:"cluster_mode"`

	// SEP sesam servers only: whether the cluster contacts and proxies it
	Enabled *bool `json:"enabled,omitempty"`

	Site   string            `json:"site"`
	Labels map[string]string `json:"labels"`

	// Address at which users can reach the node
	Address string `json:"address"`

	Addresses Addresses `json:"addresses"`

	// Program version
	Version string `json:"version"`

	// Time of the last contact, as of the last change of status
	LastSeen *time.Time `json:"last_seen"`

	Capacity model.Capacity `json:"capacity"`

	// Maximum number of simultaneous runs
	Slots int `json:"slots"`

	// Number of current runs
	Running int `json:"running"`

	// Storages only: maximum number of backups that write at the same time; 0 means no limit
	Parallel int `json:"parallel"`

	NotAfter *time.Time `json:"certificate_not_after"`

	// SEP sesam servers only: details of the server
	Server *sesamapi.SesamServer `json:"server,omitempty"`

	// Managers to which the node has an open tunnel for the servers behind it
	Tunnels []string `json:"tunnels,omitempty"`

	// Storages only: data that has moved away, by state
	OldCopies []health.OldCopies `json:"old_copies,omitempty"`

	// Storages only: repositories that the cluster's state doesn't know; absent if there are none
	Unknown *health.UnknownData `json:"unknown_repositories,omitempty"`

	// Storages only: the bucket in which it keeps its data; absent for a disk
	Bucket *model.Object `json:"bucket,omitempty"`

	// Storages only: its removable disk; absent for a fixed storage
	Removable *health.RemovableDisk `json:"removable,omitempty"`

	// Where it runs; absent if it has not reported that
	Machine *model.Machine `json:"machine,omitempty"`

	// Whether that machine may be a clone. Its backups of local files then protect nothing
	Disputed bool `json:"disputed,omitempty"`

	// Where it ran before, until a user accepts the present machine
	FormerMachine *model.Machine `json:"former_machine,omitempty"`

	// Open transfers to SEP sesam servers; absent if none can pass through the node
	Transfers *OpenTransfers `json:"transfers,omitempty"`
}

// Addresses has the addresses at which the services of a node listen, as host:port.
type Addresses struct {
	API     string `json:"api,omitempty"`
	Member  string `json:"member,omitempty"`
	Gossip  string `json:"gossip,omitempty"`
	Storage string `json:"storage,omitempty"`
	Metrics string `json:"metrics,omitempty"`

	// Managers only: address of the port that SEP sesam servers share; the host name that a client
	// asks for (SNI) selects the server
	Sesam string `json:"sesam,omitempty"`
}

func nodeTable(v *fsm.View) table.Table[fsm.Node] { return v.Nodes }
func nodeMeta(n *fsm.Node) *table.Meta            { return &n.Meta }
func nodeID(n *fsm.Node) string                   { return n.ID }

// redactNode leaves out the load of a server, which tells a limited user about other customers.
func redactNode(c *rest.Call, _ *fsm.Node, shown *Node) {
	if c.Access.Scope() != nil && shown.Server != nil {
		shown.Server.ScheduledTasks = 0
		shown.Server.FullBytes = 0
		shown.Transfers = nil
	}
}

func showNode(a *rest.API, v *fsm.View, n *fsm.Node) Node {
	n = health.AsKnown(n, a.Cluster.Leadership(), a.Now())
	mode, server := sesamapi.ShowServer(a, v, n.ID)
	transfers := showTransfers(a, v, n)
	out := Node{
		ClusterMode: mode,
		Server:      server,
		Tunnels:     model.NodeNames(v, a.Cluster.Tunnels(n.ID)),
		Meta:        rest.MetaOf(&n.Meta),
		Name:        n.Name,
		Roles:       model.List(n.Roles),
		Allowed:     model.List(n.Allowed),
		Status:      string(n.Status),
		Reason:      cmp.Or(n.Reason, n.WhyBucketUnusable(), explainDrain(v, n, transfers), clockFault(a, n.ID)),
		Gossip:      gossipStatus(a, n.ID),
		Mode:        string(n.Mode),
		Drained:     v.IsDrained(n, v.At) && transfers.isIdle(),
		Transfers:   transfers,
		Site:        n.Site,
		Labels:      model.Labels(n.Labels),
		Address:     n.Address(),
		Addresses:   Addresses(n.Addresses),
		Version:     n.Version,
		LastSeen:    model.TimeOrNil(lastSeen(v, n)),
		Capacity:    model.CapacityOf(n),
		Slots:       n.Slots,
		Parallel:    n.Parallel,
		Running:     v.Backups.Count("active", n.ID) + v.Jobs.Count("active", n.ID),
		NotAfter:    model.TimeOrNil(certificateExpiry(v, n)),
		OldCopies:   health.OldCopiesOnStorage(v, n.ID),
		Bucket:      health.BucketOfNode(n),
		Removable:   health.ShowRemovableDisk(v, n, a.Now()),
		Unknown:     health.UnknownDataOnStorage(v, n.ID),
		Machine:     model.ShowMachine(n.PresentMachine().Host, n.PresentMachine().ID),
		Disputed:    n.IsDisputed(table.At(a.Now())),
	}
	if server != nil {
		out.Enabled = new(n.Status != fsm.Disabled)
	}
	if n.HasMoved() {
		out.FormerMachine = model.ShowMachine(n.Machine.Host, n.Machine.ID)
	}

	return out
}

func nodeStatuses() []string {
	return rest.Strings([]fsm.NodeStatus{fsm.Joining, fsm.Online, fsm.Degraded, fsm.Offline, fsm.Left, fsm.Disabled})
}

// modeFilter accepts all modes that "bcm node mode" sets.
func modeFilter() listing.Filter[fsm.Node] {
	return listing.Filter[fsm.Node]{
		Name:    "mode",
		Summary: "Requested mode of the node, or cluster mode of a SEP sesam server",
		AllowedValues: append(rest.Strings([]fsm.NodeMode{fsm.Active, fsm.Draining, fsm.Maintenance}),
			string(fsm.Standalone), string(fsm.Managed)),
		HasInView: func(v *fsm.View, n *fsm.Node, key string) bool {
			s, isServer := v.Servers.Get(n.ID)
			return string(n.Mode) == key || isServer && string(s.Mode) == key
		},
	}
}

// NodeNoun defines nodes.
func NodeNoun() rest.Noun[fsm.Node, Node] {
	force := rest.Param{
		Name: "force",
		Kind: "boolean",
		Summary: "Remove the node even if it is online, holds the only complete copy of data, " +
			"or is the only connection to a SEP sesam server",
	}

	return rest.Noun[fsm.Node, Node]{
		Name:        "nodes",
		Right:       fsm.NodesRead,
		OperationID: "listNodes",
		Summary:     "List nodes",
		HasTopic:    true,
		Table:       nodeTable,
		Meta:        nodeMeta,
		Show:        showNode,
		Redact:      redactNode,
		DefaultSort: "name",
		Filters: []listing.Filter[fsm.Node]{
			rest.ByLabel(func(_ *fsm.View, n *fsm.Node) map[string]string { return n.Labels }),
			{
				Name:          "status",
				Summary:       "Observed status of the node",
				AllowedValues: nodeStatuses(),
				Index:         "status",
				Has:           func(n *fsm.Node, key string) bool { return string(n.Status) == key },
			},
			{
				Name:          "role",
				Summary:       "Role of the node",
				AllowedValues: fsm.Roles(),
				Has:           func(n *fsm.Node, key string) bool { return n.Has(key) },
			},
			modeFilter(),
			listing.Bool("enabled", "Only enabled nodes, or only disabled SEP sesam servers",
				func(n *fsm.Node) bool { return n.Status != fsm.Disabled }),
			{
				Name:    "site",
				Summary: "Site of the node",
				Has:     func(n *fsm.Node, key string) bool { return fsm.FoldName(n.Site) == fsm.FoldName(key) },
			},
		},
		Orders: []listing.Order[fsm.Node]{
			listing.ByName("name", func(n *fsm.Node) string { return n.Name }),
			listing.ByNumber("status", func(n *fsm.Node) int64 {
				return rest.SeverityRank(health.NodeStatuses(), n.Status)
			}),
			listing.ByName("mode", func(n *fsm.Node) string { return string(n.Mode) }),
			listing.ByName("site", func(n *fsm.Node) string { return n.Site }),
			listing.ByName("address", func(n *fsm.Node) string { return n.Address() }),
			listing.ByName("version", func(n *fsm.Node) string { return n.Version }),
			listing.ByNumber("used", func(n *fsm.Node) int64 { return n.Capacity.Used }),
			listing.ByTime("last_seen", "", func(n *fsm.Node) table.Time { return n.LastSeen }),
			listing.ByComputedNumber("certificate_not_after", func(v *fsm.View, n *fsm.Node) int64 {
				return int64(certificateExpiry(v, n))
			}),
			listing.ByCreation("", nodeMeta),
			listing.ByChange(nodeMeta),
		},
		Routes: []rest.Route{
			rest.Get("/v1/nodes/{node}", fsm.NodesRead, "getNode", "Get a node", rest.Handle(getNode)),
			rest.Patch("/v1/nodes/{node}", fsm.NodesWrite, "updateNode", "Update a node",
				rest.HandleJSON(updateNode)),
			rest.Delete("/v1/nodes/{node}", fsm.NodesWrite, "removeNode",
				"Remove a node permanently", rest.NoContent(removeNode), force),
			rest.Post("/v1/nodes/{node}/drain", fsm.NodesWrite, "drainNode", "Drain a node", rest.Handle(drainNode)),
			rest.Post("/v1/nodes/{node}/reclaim", fsm.DataWrite, "reclaimNode",
				"Delete the old copies that a storage keeps",
				rest.HandleJSON(backupapi.ReclaimNode)),
			rest.Get("/v1/nodes/{node}/space", fsm.DataRead, "getNodeSpace",
				"Show where the space of a storage is", rest.Handle(backupapi.NodeSpace)),
			rest.Post("/v1/nodes/{node}/space/free", fsm.DataWrite, "freeNodeSpace",
				"Prune the repositories of a storage at once", rest.Handle(backupapi.FreeNodeSpace)),
			rest.Get("/v1/nodes/{node}/files", fsm.DataWrite, "listNodeFiles",
				"List a folder on a node, as its agent sees it now", rest.Handle(taskapi.ListNodeFolder),
				taskapi.FolderParam()),
			rest.Get("/v1/nodes/{node}/impact", fsm.DataRead, "getNodeImpact",
				"Show what would fail or be lost without a node", rest.Handle(nodeImpact),
				rest.Param{Name: "draining", Kind: "array", Summary: "Nodes that will be drained at the same time"}),
		},
	}
}

func applyNodeCommand(c *rest.Call, cmd fsm.Command) (Node, error) {
	n, err := rest.ApplyAndGet(c, cmd, "node", nodeTable)
	if err != nil {
		return Node{}, err
	}
	return rest.ShowTo(c, n, showNode, redactNode), nil
}

func getNode(c *rest.Call) (Node, error) {
	n, err := rest.Find(c.View.Nodes, "node", c.PathParam("node"))
	if err != nil {
		return Node{}, err
	}
	return rest.ShowTo(c, n, showNode, redactNode), nil
}

// lastSeen returns when a node has last answered. A server goes offline only after each manager has waited for it.
func lastSeen(v *fsm.View, n *fsm.Node) table.Time {
	s, ok := v.Servers.Get(n.ID)
	if ok && n.Status == fsm.Offline && s.AnsweredAt != 0 {
		return s.AnsweredAt
	}

	return n.LastSeen
}
