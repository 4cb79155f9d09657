package clusterapi

import (
	"net"
	"slices"
	"time"

	"bcm/internal/advice"

	"bcm/api/agentapi"
	"bcm/api/backend"
	"bcm/api/openapi"
	"bcm/api/rest"
	"bcm/api/taskapi"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// JoinRequest is the request of a new node to join the grid.
type JoinRequest struct {
	// Join token
	Token string `json:"token"`

	// Certificate signing request in PEM; the private key stays on the node
	CSR string `json:"csr"`

	Node JoinNode `json:"node"`
}

// JoinNode describes a new node.
type JoinNode struct {
	ID        string            `json:"id"`
	Name      string            `json:"name"`
	Roles     []string          `json:"roles"`
	Site      string            `json:"site,omitempty"`
	Labels    map[string]string `json:"labels,omitempty"`
	Addresses Addresses         `json:"addresses,omitzero"`
	Version   string            `json:"version"`

	// Newest version of the stored formats that the program supports
	Understands int `json:"understands"`

	// Maximum number of simultaneous runs; 0 lets the cluster choose
	Slots int `json:"slots,omitempty"`

	// Storages only: whether its disk is removable
	Removable bool `json:"removable,omitempty"`

	// Time on the node; a node whose clock is wrong is refused
	Clock *time.Time `json:"clock,omitempty"`
}

// Joined has what a new node needs to belong to the grid.
type Joined struct {
	// Id of the node
	Node string `json:"node"`

	// Id of the cluster
	Cluster string `json:"cluster"`

	// Certificate of the node in PEM
	Certificate string `json:"certificate"`

	// CA certificates in PEM
	CA string `json:"ca"`

	Managers  []Manager `json:"managers"`
	GossipKey []byte    `json:"gossip_key"`

	// Secret key of the cluster; only for managers
	ClusterKey []byte `json:"cluster_key,omitempty"`
}

// Manager has the addresses of a manager.
type Manager struct {
	ID     string `json:"id"`
	API    string `json:"api"`
	Member string `json:"member"`
	Gossip string `json:"gossip"`
}

// JoinArea defines how new nodes join.
func JoinArea() rest.Area {
	return rest.Area{
		rest.Post("/v1/join", openapi.Anyone, "join", "Join the grid with a join token",
			rest.HandleJSON(join)).Local(),
	}
}

// join adds a node that has a join token. A retry with the same token and key returns the same
// certificate.
func join(c *rest.Call, in *JoinRequest) (Joined, error) {
	if !c.Limits.AllowJoin(c.ClientIP()) {
		return Joined{}, fsm.Errorf(fsm.Exhausted, "too many failed joins from this address; try again in a moment")
	}

	token, err := pki.ParseToken(in.Token)
	if err != nil {
		return Joined{}, rest.Invalid("token", "%v", err)
	}
	if err := in.Node.check(token, c.Now()); err != nil {
		return Joined{}, err
	}

	v, err := viewWithToken(c, token)
	if err != nil {
		return Joined{}, err
	}

	lost, err := managerToReplace(c, v, &in.Node, token.Lasting)
	if err != nil {
		return Joined{}, err
	}

	key, err := agentapi.KeyDigest([]byte(in.CSR))
	if err != nil {
		return Joined{}, rest.Invalid("csr", "%v", err)
	}

	cert, err := c.Issuer.Sign(v, []byte(in.CSR), agentapi.Subject{
		ID:    in.Node.ID,
		Roles: in.Node.Roles,
		Hosts: agentapi.Hosts(in.Node.Roles, fsm.Addresses(in.Node.Addresses)),
	})
	if err != nil {
		return Joined{}, err
	}

	n := in.Node

	var enrolment *fsm.Enrolment
	if token.Lasting && slices.Contains(n.Roles, fsm.RoleClient) {
		if enrolment, err = taskapi.DefaultEnrolment(c, n.Name); err != nil {
			return Joined{}, err
		}
	}

	result, err := c.ApplyAsSystem("join", &command.JoinNode{
		Token:       token.ID,
		Secret:      token.Hash(),
		Key:         key,
		Certificate: cert,
		Replaces:    lost,
		Enrolment:   enrolment,
		Node: fsm.NewNode{
			ID:          n.ID,
			Name:        n.Name,
			Roles:       n.Roles,
			Site:        n.Site,
			Labels:      n.Labels,
			Addresses:   fsm.Addresses(n.Addresses),
			Version:     n.Version,
			Understands: n.Understands,
			Slots:       n.Slots,
			Removable:   n.Removable,
		},
	})
	if token.Lasting && fsm.CodeOf(err) == fsm.Conflict {
		noteNamesake(c, v, &n)
	}
	if err != nil {
		return Joined{}, err
	}

	c.Limits.JoinSucceeded(c.ClientIP())
	return joinResponse(c, result.ID)
}

// noteNamesake records that a machine with a valid secret was refused the name of an agent or of its client.
// Otherwise a reinstalled machine would only seem to be switched off.
func noteNamesake(c *rest.Call, v *fsm.View, n *JoinNode) {
	old, ok := v.Nodes.Find(n.Name)
	client, isClient := v.Clients.Find(n.Name)
	if isClient && !ok {
		old, ok = v.Nodes.Get(client.Node)
	}
	if !ok || old.ID == n.ID || old.Has(fsm.RoleManager) {
		return
	}

	recent := c.Now().Sub(old.Notices[fsm.NoticeNamesake].Since.Time()) < time.Hour
	mayCall := old.Up() || old.Status == fsm.Joining
	if old.SeemsReinstalled() || mayCall && recent { // a machine that keeps trying must not fill the audit trail
		return
	}

	notice := &command.SetNotice{ID: old.ID, Kind: fsm.NoticeNamesake, Detail: c.ClientIP()}
	if _, err := c.ApplyAsSystem("join", notice); err != nil {
		c.Logger.Warn("cannot record a refused join", "node", old.Name, "error", err)
	}
}

// maxClockSkew is how far the clock of a new node may be off. Storages compare the age of data with
// the times that nodes report.
const maxClockSkew = 5 * time.Minute

// check returns an error if the token does not allow the roles, an address is invalid, or the
// node's clock is wrong.
func (n *JoinNode) check(token pki.Token, now time.Time) error {
	if n.Clock != nil && n.Clock.Sub(now).Abs() > maxClockSkew {
		return fsm.Errorf(fsm.Invalid,
			"the clock of this host shows %s, but it is %s; set it, for example with NTP, and join again",
			n.Clock.UTC().Format(time.DateTime), now.UTC().Format(time.DateTime))
	}

	if slices.Contains(n.Roles, fsm.RoleManager) != token.Manager {
		return fsm.Errorf(fsm.Denied, "the join token does not allow the roles %v", n.Roles)
	}

	addresses := map[string]string{
		"api":     n.Addresses.API,
		"member":  n.Addresses.Member,
		"gossip":  n.Addresses.Gossip,
		"storage": n.Addresses.Storage,
		"metrics": n.Addresses.Metrics,
	}

	for field, address := range addresses {
		if address == "" {
			continue
		}

		host, port, err := net.SplitHostPort(address)
		if err != nil || host == "" || port == "" {
			return rest.Invalid("node.addresses."+field, "%q is not host:port", address)
		}
	}

	return nil
}

// viewWithToken returns a view that has the token. If this manager doesn't have it yet, it
// waits for the newest state, because a node gives up when its token is refused.
func viewWithToken(c *rest.Call, token pki.Token) (*fsm.View, error) {
	known := func(v *fsm.View) bool {
		t, ok := v.Tokens.Get(token.ID)
		return ok && t.Kind == fsm.JoinToken && t.IsLasting() == token.Lasting && pki.EqualHash(t.Hash, token.Hash())
	}
	if known(c.View) {
		return c.View, nil
	}

	if !c.Limits.AllowLookup(c.ClientIP()) {
		return nil, fsm.Errorf(fsm.Exhausted, "too many unknown tokens from this address; try again in a moment")
	}

	v, err := c.LatestView(rest.LookupTimeout)
	if err != nil {
		return nil, fsm.Errorf(fsm.Unavailable,
			"the join token can't be checked, because this manager can't reach the leader; try again")
	}
	if !known(v) && token.Lasting {
		return nil, fsm.Errorf(fsm.Unauthorized, "this secret is wrong; copy its file again")
	}
	if !known(v) {
		return nil, fsm.Errorf(fsm.Unauthorized, "this join token is not known here; make a new one: bcm token create")
	}

	return v, nil
}

// joinResponse returns the answer for a node that has joined with the certificate serial.
func joinResponse(c *rest.Call, serial string) (Joined, error) {
	cert, err := rest.ChangedObject(c.View.Certificates, "certificate", serial)
	if err != nil {
		return Joined{}, err
	}

	gossip, err := gossipKey(c.API, c.View)
	if err != nil {
		return Joined{}, err
	}
	if slices.Contains(cert.Roles, fsm.RoleClient) {
		gossip = nil // the agent of a client learns nothing about others
	}

	out := Joined{
		Node:        cert.Node,
		Cluster:     string(c.View.Setting(fsm.ClusterID)),
		Certificate: string(cert.PEM),
		CA:          string(c.View.Setting(fsm.CACertificate)),
		Managers:    []Manager{},
		GossipKey:   gossip,
	}

	for n := range c.View.Nodes.By("role", fsm.RoleManager) {
		if n.ID != cert.Node {
			out.Managers = append(out.Managers, Manager{
				ID:     n.ID,
				API:    n.Addresses.API,
				Member: n.Addresses.Member,
				Gossip: n.Addresses.Gossip,
			})
		}
	}

	if slices.Contains(cert.Roles, fsm.RoleManager) {
		out.ClusterKey = c.Key[:]
	}

	return out, nil
}

// managerToReplace returns the id of the lost manager whose name a new one takes over, "" if the
// name is free. That needs a manager that is offline and, unless the token is a lasting one, no longer
// in the raft group; otherwise the error says what to do.
func managerToReplace(c *rest.Call, v *fsm.View, n *JoinNode, lasting bool) (id string, err error) {
	if !slices.Contains(n.Roles, fsm.RoleManager) {
		return "", nil
	}

	for old := range v.Nodes.By(table.NameIndex, n.Name) {
		inGroup := slices.ContainsFunc(c.Cluster.Status().Members, func(m backend.Member) bool {
			return m.ID == old.ID
		})
		switch {
		case old.ID == n.ID:
		case !old.Has(fsm.RoleManager):
			return "", fsm.Errorf(fsm.Conflict, "node %s already exists and is not a manager; join with another --name",
				old.Ref())
		case c.Cluster.Leadership().Leader == "": // nobody updates the status of the old one
			return "", fsm.Errorf(fsm.Unavailable, "the managers have no leader, so none can replace manager %s",
				old.Ref())
		case lasting && (old.Up() || old.Status == fsm.Joining):
			return "", fsm.Errorf(fsm.Unavailable, "manager %s exists and is still %s; this one takes its place "+
				"when it is offline. If this is a further manager, give it another name", old.Ref(), old.Status)
		case old.Up():
			return "", fsm.Errorf(fsm.Conflict, "manager %s already exists and is %s; join with another --name",
				old.Ref(), old.Status)
		case inGroup && !lasting:
			return "", fsm.Errorf(fsm.Conflict,
				"manager %s already exists and is %s; start it with its own data directory, or, if it is lost, "+
					"remove it from the cluster and join again: bcm operator raft remove-peer %s",
				old.Ref(), old.Status, advice.Quote(old.Name))
		default:
			return old.ID, nil
		}
	}

	return "", nil
}
