package fsm

import (
	"maps"
	"slices"
	"strings"

	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/remote"
	"bcm/fsm/table"
)

// ClusterMode says who controls the users, groups and access lists of a SEP sesam server.
type ClusterMode string

// The cluster modes.
const (
	Standalone ClusterMode = "standalone" // the server itself; the cluster only monitors it
	Managed    ClusterMode = "managed"    // the cluster
)

// DriftPolicy is what happens to changes that somebody makes on a managed server.
type DriftPolicy string

// The policies.
const (
	Repair     DriftPolicy = "repair" // the cluster undoes them
	ReportOnly DriftPolicy = "report" // the cluster shows them, and a person decides
	Adopt      DriftPolicy = "adopt"  // the cluster takes them over
)

// SesamServer is a SEP sesam server that belongs to the grid: where it is, how the cluster logs
// in, and how far both are in step. Its id is that of its node.
type SesamServer struct {
	Meta
	Address     string      `cbor:"address"`           // https://host:port
	Account     string      `cbor:"account"`           // of the cluster on the server
	Password    []byte      `cbor:"password"`          // of the account, sealed under "server/ID"
	Said        uint64      `cbor:"said,omitempty"`    // index at which the password was last set, or a new look at the server was requested
	Fingerprint string      `cbor:"fingerprint"`       // SHA-256 of the trusted certificate, in hexadecimal
	Via         string      `cbor:"via,omitempty"`     // id of the node that connects to it; "" means any manager
	Carrier     string      `cbor:"carrier,omitempty"` // id of the node that monitors it now
	Mode        ClusterMode `cbor:"mode"`              // who controls it
	Policy      DriftPolicy `cbor:"policy"`            // what happens to drift
	PassThrough bool        `cbor:"passthrough"`       // its own clients may connect through the cluster
	SNI         string      `cbor:"sni,omitempty"`     // the host name in TLS by which clients choose it where several servers share a port
	Entrances   []Entrance  `cbor:"entrances,omitempty"`

	Accounts []GroupAccount `cbor:"accounts,omitempty"` // by group
	Error    string         `cbor:"error,omitempty"`    // why it could not be read the last time
	Sync     SyncState      `cbor:"sync"`               // of a managed server
	Pair     PairState      `cbor:"pair,omitzero"`      // the state of its HTTPS certificate

	// Lacks has the capabilities that the server does not have, with the reasons.
	Lacks map[string]string `cbor:"lacks,omitempty"`

	// Secrets has, by credential, the version of the secret that the server has.
	Secrets map[string]uint64 `cbor:"secrets,omitempty"`
}

var servers = table.Define(table.Schema[SesamServer]{
	Name: "servers",
	Meta: func(s *SesamServer) *Meta { return &s.Meta },
	Indexes: []table.Index[SesamServer]{
		table.ByText("carrier", func(s *SesamServer) *string { return &s.Carrier }, nil),
		table.ByText("mode", func(s *SesamServer) *string { return (*string)(&s.Mode) }, nil),
	},
})

func (*SesamServer) define() (schema table.AnySchema, commands []kind) {
	return servers, []kind{
		command[AddServer]("server.add", 1, NodesWrite, ""),
		command[UpdateServer]("server.update", 1, NodesWrite, ""),
		command[CarryServer]("server.carry", 1, "", "plan"),
		command[ObserveServer]("server.observe", 1, "", "node"),
		command[SettleServer]("server.settle", 1, "", "plan"),
		command[NoteDrift]("server.drift", 1, "", "plan"),
		command[AdoptDrift]("server.adopt", 1, "", "plan"),
		command[CreateSync]("server.sync", 1, "", "plan"),
		command[CreateLaunch]("server.launch", 1, BackupsRun, ""),
		command[RetrySync]("server.retry", 1, UsersWrite, ""),
	}
}

// Reachable reports whether the server could be read the last time.
func (s *SesamServer) Reachable() bool { return s.Error == "" && s.Carrier != "" }

// Reaches reports whether a server is reached only through the node.
func (v *View) Reaches(node string) bool { return len(v.ReachedThrough(node)) > 0 }

// ReachedThrough returns the servers that are reached only through the node.
func (t *tables) ReachedThrough(node string) (all []*SesamServer) {
	for s := range t.Servers.All() {
		if s.Via == node {
			all = append(all, s)
		}
	}
	return all
}

// AddServer adds a SEP sesam server to the grid, as a node.
type AddServer struct {
	ID          string            `cbor:"id"`
	Name        string            `cbor:"name"`
	Address     string            `cbor:"address"`
	Account     string            `cbor:"account"`
	Password    []byte            `cbor:"password"` // sealed
	Fingerprint string            `cbor:"fingerprint"`
	Via         string            `cbor:"via,omitempty"` // id or name
	Site        string            `cbor:"site,omitempty"`
	Labels      map[string]string `cbor:"labels,omitempty"`
	PassThrough bool              `cbor:"passthrough,omitempty"`
}

func (c *AddServer) newName() string { return c.Name }

func (c *AddServer) apply(tx *Tx) (string, error) {
	node := NewNode{ID: c.ID, Name: c.Name, Roles: []string{RoleSesam}, Site: c.Site, Labels: c.Labels}
	if err := node.check(); err != nil {
		return "", err
	}
	if err := checkNewID(tx.Nodes, "node", c.ID); err != nil {
		return "", err
	}
	if err := checkNameFree(tx.Nodes, "node", c.ID, c.Name); err != nil {
		return "", err
	}
	s := &SesamServer{Meta: Meta{ID: c.ID}, Address: c.Address, Account: c.Account, Password: c.Password,
		Fingerprint: c.Fingerprint, Mode: Standalone, Policy: Repair, PassThrough: c.PassThrough}
	if err := tx.checkServer(s, c.Via); err != nil {
		return "", err
	}
	put(tx, tx.Nodes, &Node{Meta: Meta{ID: c.ID}, Name: c.Name, Roles: node.Roles, Allowed: node.Roles, Status: Joining,
		Mode: Active, Site: c.Site, Labels: c.Labels, Addresses: Addresses{API: remote.HostOf(c.Address)}})
	if tx.Servers.Len() == 0 {
		tx.newRevision() // the users and groups so far get a revision, which the new server has not reached
	}
	put(tx, tx.Servers, s)
	return c.ID, nil
}

// checkServer validates the registration of a server, and finds the node that connects to
// it.
func (tx *Tx) checkServer(s *SesamServer, via string) error {
	host, ok := strings.CutPrefix(s.Address, "https://")
	if !ok || host == "" || len(host) > 255 || strings.ContainsAny(host, "/?#@ \\") {
		return invalidField("address", "%q is not of the form https://host:port", s.Address)
	}
	if s.Account == "" || len(s.Account) > 255 {
		return invalidField("user", "the account on the server is needed, with at most 255 bytes")
	}
	if len(s.Password) == 0 {
		return invalidField("password", "the password of the account is needed")
	}
	if !remote.IsFingerprint(s.Fingerprint) {
		return invalidField("fingerprint", "must be the SHA-256 of the server's certificate: 64 hexadecimal digits")
	}
	for other := range tx.Servers.All() {
		if other.ID != s.ID && other.Address == s.Address {
			return errcode.TakenField("address", "the server at %s belongs to the grid already: it is %s", s.Address, tx.nodeName(other.ID))
		}
	}
	if via == "" {
		s.Via = ""
		return nil
	}
	n, found := tx.Nodes.Find(via)
	if !found || !n.Does(RoleSesam) {
		return invalidField("via", "no node %q that can connect to the server: it needs an agent with the role %s", via, RoleSesam)
	}
	s.Via = n.ID
	return nil
}

// server finds a server and its node. The audit row names that node, whatever else the
// command changes.
func (tx *Tx) server(id string) (*Node, *SesamServer, error) {
	n, ok := tx.Nodes.Get(id)
	if !ok {
		return nil, nil, notFound("node", id)
	}
	s, ok := tx.Servers.Get(id)
	if !ok {
		return nil, nil, Errorf(Conflict, "node %s is not a SEP sesam server that was added to the grid", n.Name)
	}
	tx.about(nodes.Name, n.ID, n.Name)
	return n, s, nil
}

// dropServer drops a server with everything that is known of it.
func (tx *Tx) dropServer(n *Node, force bool) error {
	s, ok := tx.Servers.Get(n.ID)
	if !ok {
		return nil
	}
	if s.Mode == Managed && !force {
		return Errorf(Conflict, "server %s is managed by the cluster; make it standalone first, or force its removal", n.Name)
	}
	for _, m := range slices.Collect(tx.RemoteObjects.By("server", s.ID)) {
		drop(tx, tx.RemoteObjects, m.ID)
	}
	for _, a := range slices.Collect(tx.Assignments.By("server", s.ID)) {
		tx.putServer(a, "")
	}
	tx.dropPairs(s.ID, "")
	tx.removeFromCredentials(s.ID)
	for _, p := range slices.Collect(tx.Passwords.By("waiting", s.ID)) {
		tx.stopWaiting(p, s.ID)
	}
	drop(tx, tx.Servers, s.ID)
	return nil
}

// CarryServer assigns a server to the node that monitors it.
type CarryServer struct {
	ID   string `cbor:"id"`
	From string `cbor:"from,omitempty"`
	To   string `cbor:"to,omitempty"` // "" when there is none
}

func (c *CarryServer) apply(tx *Tx) (string, error) {
	node, old, err := tx.server(c.ID)
	if err != nil {
		return "", err
	}
	if old.Carrier != c.From {
		return "", Errorf(Conflict, "server %s is monitored by node %q, not %q", node.Name, old.Carrier, c.From)
	}
	s := *old
	if s.Carrier = c.To; c.To == "" {
		s.Error = "no node that could reach it is online"
		tx.markServer(node, Offline, s.Error)
	}
	put(tx, tx.Servers, &s)
	return s.ID, nil
}

// ObserveServer reports the state of a server. The node that monitors it sends it when the
// state has changed.
type ObserveServer struct {
	ID      string            `cbor:"id"`
	Release string            `cbor:"release,omitempty"`
	Lacks   map[string]string `cbor:"lacks,omitempty"`
	Error   string            `cbor:"error,omitempty"` // why it could not be read
}

func (c *ObserveServer) apply(tx *Tx) (string, error) {
	node, old, err := tx.monitored(c.ID)
	if err != nil {
		return "", err
	}
	s := *old
	if s.Error = check.Truncate(c.Error, maxMessage); c.Error == "" {
		s.Lacks = maps.Clone(c.Lacks)
		if old.Error != "" {
			s.Sync.RetryAt = 0 // the server is back, so there is no reason to wait
		}
		if s.Sync.Taking {
			s.Sync.Taking = false
			if err := tx.takeOver(&s); err != nil {
				return "", err
			}
		}
	}
	status := Online
	if s.Error != "" {
		status = Offline
	}
	n := *node
	if c.Release != "" {
		n.Version = check.Truncate(c.Release, check.MaxName)
	}
	tx.markServer(&n, status, s.Error)
	put(tx, tx.Servers, &s)
	return s.ID, nil
}

// markServer records the status of a server in its node. A monitoring node does not report
// an unchanged status, so a server that was online until now was seen until now.
func (tx *Tx) markServer(old *Node, status NodeStatus, reason string) {
	n := *old
	if n.Status, n.Reason = status, reason; status == Online || old.Status == Online {
		n.LastSeen = tx.At
	}
	put(tx, tx.Nodes, &n)
}

// monitored finds a server, and returns an error when the command comes from a node that
// does not monitor it.
func (tx *Tx) monitored(id string) (*Node, *SesamServer, error) {
	n, s, err := tx.server(id)
	if err != nil {
		return nil, nil, err
	}
	if by := tx.node(); by != s.Carrier {
		return nil, nil, Errorf(Conflict, "server %s is monitored by node %q, not %q", n.Name, s.Carrier, by)
	}
	return n, s, nil
}

// Capabilities of servers; [SesamServer.Lacks] has the missing ones.
const (
	CanUsers       = "users"        // lists and changes users
	CanGroups      = "groups"       // lists and changes groups
	CanACLs        = "acls"         // lists and changes access lists
	CanClusterMode = "cluster-mode" // can be told that it is managed

	CanExternalGroups = "external-groups" // lists and changes external groups, which belong to directories
	CanCredentials    = "credentials"     // lists and changes credentials for directories
	CanCertificates   = "certificates"    // accepts another HTTPS certificate
)

// CanList returns the capability of having access lists for a noun. A server also lacks it
// for nouns that the cluster doesn't have.
func CanList(noun string) string { return CanACLs + "/" + noun }
