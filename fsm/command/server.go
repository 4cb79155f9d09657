package command

import (
	"maps"
	"strings"

	"bcm/fsm"
)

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
	TrustedCA   fsm.TrustedCA     `cbor:"trusted_ca,omitzero" since:"15"`
	DataPort    int               `cbor:"data_port,omitempty" since:"15"`
}

// NewName returns the name of the new server.
func (c *AddServer) NewName() string { return c.Name }

// Apply implements [fsm.Command].
func (c *AddServer) Apply(tx *fsm.Tx) (string, error) {
	node := fsm.NewNode{
		ID:     c.ID,
		Name:   c.Name,
		Roles:  []string{fsm.RoleSesam},
		Site:   c.Site,
		Labels: c.Labels,
	}
	if err := node.Check(); err != nil {
		return "", err
	}
	if err := fsm.CheckNewID(tx.Nodes, "node", c.ID); err != nil {
		return "", err
	}
	if err := fsm.CheckNameFree(tx.Nodes, "node", c.ID, c.Name); err != nil {
		return "", err
	}

	s := &fsm.SesamServer{
		ID:          c.ID,
		Address:     c.Address,
		Account:     c.Account,
		Password:    c.Password,
		Fingerprint: c.Fingerprint,
		Mode:        fsm.Standalone,
		Policy:      fsm.RepairDrift,
		PassThrough: c.PassThrough,
		TrustedCA:   c.TrustedCA,
		DataPort:    c.DataPort,
	}
	if err := checkServer(tx, s, c.Via); err != nil {
		return "", err
	}

	offerShared(tx, s)
	if err := checkKeyRecipient(tx, s); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Nodes, &fsm.Node{
		ID:        c.ID,
		Name:      c.Name,
		Roles:     node.Roles,
		Allowed:   node.Roles,
		Status:    fsm.Joining,
		Mode:      fsm.Active,
		Site:      tx.SpellSite(c.Site, c.ID),
		Labels:    c.Labels,
		Addresses: fsm.Addresses{API: fsm.HostPort(c.Address)},
	})

	if tx.Servers.Len() == 0 {
		NewRevision(tx) // the users and groups so far get a revision, which the new server has not reached
	}

	fsm.Put(tx, tx.Servers, s)
	return c.ID, nil
}

// checkServer validates the registration of a server, and finds the node that connects to
// it.
func checkServer(tx *fsm.Tx, s *fsm.SesamServer, via string) error {
	host, ok := strings.CutPrefix(s.Address, "https://")
	if !ok || host == "" || len(host) > 255 || strings.ContainsAny(host, "/?#@ \\") {
		return fsm.InvalidField("address", "%q is not of the form https://host:port", s.Address)
	}
	if s.Account == "" || len(s.Account) > 255 {
		return fsm.InvalidField("user", "the account on the server is needed, with at most 255 bytes")
	}
	if len(s.Password) == 0 {
		return fsm.InvalidField("password", "the password of the account is needed")
	}
	if err := checkTrust(tx, s, via); err != nil {
		return err
	}

	for other := range tx.Servers.All() {
		if other.ID != s.ID && other.Address == s.Address {
			return fsm.TakenField("address", "the server at %s belongs to the grid already: it is %s",
				s.Address, tx.NodeName(other.ID))
		}
	}

	if via == "" {
		s.Via = ""
		return nil
	}

	n, found := tx.Nodes.Find(via)
	if !found || !n.CanActAs(fsm.RoleSesam) {
		return fsm.InvalidField("via",
			"no node %q that can connect to the server: it needs an agent with the role %s",
			via, fsm.RoleSesam)
	}

	s.Via, s.FailedRoutes = n.ID, nil
	return nil
}

// findServer finds a server and its node. The audit row names that node, whatever else the
// command changes.
func findServer(tx *fsm.Tx, id string) (*fsm.Node, *fsm.SesamServer, error) {
	n, ok := tx.Nodes.Get(id)
	if !ok {
		return nil, nil, fsm.MissingObject("node", id)
	}

	s, ok := tx.Servers.Get(id)
	if !ok {
		return nil, nil, fsm.Errorf(fsm.Conflict, "node %s is not a SEP sesam server that was added to the grid",
			n.Ref())
	}

	tx.SetObject(fsm.NodeSchema.Name, n.ID, n.Name)
	return n, s, nil
}

// AssignMonitor assigns a server to the node that monitors it.
type AssignMonitor struct {
	ID   string `cbor:"id"`
	From string `cbor:"from,omitempty"`
	To   string `cbor:"to,omitempty"` // "" when there is none
}

// Apply implements [fsm.Command].
func (c *AssignMonitor) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findEnabledServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if old.Monitor != c.From {
		return "", fsm.Errorf(fsm.Conflict, "server %s is monitored by node %q, not %q", node.Ref(), old.Monitor,
			c.From)
	}

	s := *old
	s.Monitor = c.To
	if c.To == "" {
		s.Error = "no node that could reach it is online"
		setServerStatus(tx, node, fsm.Offline, s.Error)
	} else if tx.FailsOver(&s) {
		s.ReadAt = tx.At // each manager gets the whole of MaxUnread
		markOfflineIfAllFailed(tx, node, &s)
	}

	fsm.Put(tx, tx.Servers, &s)
	return s.ID, nil
}

// ObserveServer reports the state of a server. The node that monitors it sends it when the
// state has changed, and so does a manager that has failed to reach it.
type ObserveServer struct {
	ID                  string            `cbor:"id"`
	Release             string            `cbor:"release,omitempty"`
	MissingCapabilities map[string]string `cbor:"lacks,omitempty"`
	Error               string            `cbor:"error,omitempty"` // why it could not be read

	// NoRoute says that the node did not get through to the server, which another manager may.
	NoRoute bool `cbor:"no_route,omitempty" since:"14"`
}

// Apply implements [fsm.Command].
func (c *ObserveServer) Apply(tx *fsm.Tx) (string, error) {
	if c.applyToRoute(tx) {
		return c.ID, nil
	}

	node, old, err := findMonitoredServer(tx, c.ID)
	if err != nil {
		return "", err
	}

	s := *old
	setRoute(tx, &s, s.Monitor, "")
	s.Error, s.ReadAt = fsm.Truncate(c.Error, fsm.MaxMessage), 0
	if c.Error == "" {
		s.MissingCapabilities = maps.Clone(c.MissingCapabilities)
		if old.Error != "" || len(old.FailedRoutes) > 0 {
			s.Sync.RetryAt = 0 // the server is back, so there is no reason to wait
		}

		if s.Sync.TakingOver {
			s.Sync.TakingOver = false
			if err := takeOver(tx, &s); err != nil {
				return "", err
			}
		}
	}

	status := fsm.Online
	if s.Error != "" {
		status = fsm.Offline
	}

	n := *node
	if c.Release != "" {
		n.Version = fsm.Truncate(c.Release, fsm.MaxName)
	}

	setServerStatus(tx, &n, status, s.Error)
	fsm.Put(tx, tx.Servers, &s)
	return s.ID, nil
}

// applyToRoute applies a report that tells only about one manager's route, and returns false for others.
func (c *ObserveServer) applyToRoute(tx *fsm.Tx) bool {
	node, s, err := findServer(tx, c.ID)
	if err != nil || !tx.FailsOver(s) {
		return false
	}

	switch by := tx.AuthorNode(); {
	case c.NoRoute && (by == s.Monitor || s.FailsFrom(by)):
		putRoute(tx, node, *s, by, c.Error)
	case by != s.Monitor && s.FailsFrom(by):
		putRoute(tx, node, *s, by, "")
	default:
		return false
	}

	return true
}

// setServerStatus records the status of a server in its node. A monitoring node does not report
// an unchanged status, so a server that was online until now was seen until now.
func setServerStatus(tx *fsm.Tx, old *fsm.Node, status fsm.NodeStatus, reason string) {
	n := *old
	n.Status, n.Reason = status, reason
	if status == fsm.Online || old.Status == fsm.Online {
		n.LastSeen = tx.At
	}

	fsm.Put(tx, tx.Nodes, &n)
}

// findMonitoredServer finds a server, and returns an error when the command comes from a node that
// does not monitor it.
func findMonitoredServer(tx *fsm.Tx, id string) (*fsm.Node, *fsm.SesamServer, error) {
	n, s, err := findServer(tx, id)
	if err != nil {
		return nil, nil, err
	}
	if by := tx.AuthorNode(); by != s.Monitor {
		return nil, nil, fsm.Errorf(fsm.Conflict, "server %s is monitored by node %q, not %q", n.Ref(), s.Monitor, by)
	}

	return n, s, nil
}
