package api

import (
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/naming"
	"bcm/api/proxy"
	"bcm/cluster/pki"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/grid"
	"bcm/fsm/sesamstate"
)

// SesamServer has the fields that only nodes with a SEP sesam server have.
type SesamServer struct {
	Address     string            `json:"address" doc:"https://host:port"`
	User        string            `json:"user" doc:"The cluster's account on the server"`
	Fingerprint string            `json:"fingerprint" doc:"SHA-256 fingerprint of the trusted certificate"`
	Via         string            `json:"via" doc:"Name of the node through which the server is reached; empty for any manager"`
	Carrier     string            `json:"carrier" doc:"Name of the node that currently monitors the server"`
	DriftPolicy string            `json:"drift_policy" doc:"How to treat changes made on the server itself: repair, report or adopt"`
	PassThrough bool              `json:"passthrough" doc:"Whether the server's own clients may reach it through the cluster"`
	SNI         string            `json:"sni" doc:"Host name that identifies the server on ports shared by several servers"`
	Accounts    []GroupAccount    `json:"accounts" doc:"Accounts that members of groups use on the server through the proxy"`
	Entrances   []Entrance        `json:"entrances" doc:"Ports that every manager opens for the server's clients if passthrough is true"`
	Ways        []proxy.Way       `json:"ways" doc:"Addresses at which the server's clients reach it; empty if passthrough is false"`
	Error       string            `json:"error" doc:"Why the last check of the server failed"`
	Lacks       map[string]string `json:"lacks" doc:"Missing capabilities with their reasons"`
}

// ServerInput adds a SEP sesam server to the grid.
type ServerInput struct {
	Name        string            `json:"name"`
	Roles       []string          `json:"roles" doc:"Must be sesam-server; nodes with other roles join by themselves"`
	Address     string            `json:"address" doc:"https://host:port"`
	User        string            `json:"user" doc:"Account on the server with all rights"`
	Password    string            `json:"password"`
	Fingerprint string            `json:"fingerprint,omitempty" doc:"Fingerprint of the trusted certificate; if absent, the error response contains that of the server"`
	Via         string            `json:"via,omitempty" doc:"Id or name of the node through which the server is reached; default any manager"`
	Site        string            `json:"site,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	PassThrough bool              `json:"passthrough,omitempty" doc:"Whether the server's own clients may reach it through the cluster"`
}

// ServerChange changes a SEP sesam server. Absent fields stay as they are.
type ServerChange struct {
	ClusterMode *string `json:"cluster_mode,omitempty" doc:"For a sesam-server: standalone or managed"`
	TakeOver    *bool   `json:"take_over,omitempty" doc:"For a managed server: take over users, groups and external groups that exist only there; otherwise they are disabled"`
	DriftPolicy *string `json:"drift_policy,omitempty" doc:"For a sesam-server: how to treat changes made on the server itself: repair, report or adopt"`
	PassThrough *bool   `json:"passthrough,omitempty" doc:"For a sesam-server: whether its own clients may reach it through the cluster"`
	Address     *string `json:"address,omitempty" doc:"For a sesam-server: https://host:port"`
	User        *string `json:"user,omitempty" doc:"For a sesam-server: the cluster's account on the server"`
	Password    *string `json:"password,omitempty" doc:"For a sesam-server: password of the cluster's account"`
	Fingerprint *string `json:"fingerprint,omitempty" doc:"For a sesam-server: fingerprint of the trusted certificate"`
	Via         *string `json:"via,omitempty" doc:"For a sesam-server: id or name of the node through which it is reached; empty for any manager"`

	SNI       *string              `json:"sni,omitempty" doc:"For a sesam-server: host name that identifies it on ports shared by several servers; empty for none"`
	Accounts  *[]GroupAccountInput `json:"accounts,omitempty" doc:"For a sesam-server: complete list of the accounts that members of groups use through the proxy"`
	Entrances *[]Entrance          `json:"entrances,omitempty" doc:"For a sesam-server: complete list of the ports that every manager opens for its clients"`
}

// any reports whether the change has any fields.
func (s *ServerChange) any() bool { return *s != ServerChange{} }

func showServer(v *fsm.View, id string) (*string, *SesamServer) {
	s, ok := v.Servers.Get(id)
	if !ok {
		return nil, nil
	}
	mode := string(s.Mode)
	out := &SesamServer{Address: s.Address, User: s.Account, Fingerprint: s.Fingerprint, DriftPolicy: string(s.Policy), PassThrough: s.PassThrough,
		SNI: s.SNI, Accounts: showAccounts(v, s), Entrances: showEntrances(s), Ways: proxy.Ways(v, s), Error: s.Error, Lacks: labelsOf(s.Lacks)}
	if s.Via != "" {
		out.Via = naming.Node(v, s.Via)
	}
	if s.Carrier != "" {
		out.Carrier = naming.Node(v, s.Carrier)
	}
	return &mode, out
}

// serverArea defines what SEP sesam servers have beyond other nodes.
func serverArea() area {
	return area{
		post("/v1/nodes", access.NodesWrite, "addNode", "Add a SEP sesam server", create("/v1/nodes/", addNode)),
		post("/v1/nodes/probe", access.NodesWrite, "probeServer", "Get the certificate that a SEP sesam server presents", take(probeServer)),
		post("/v1/nodes/{node}/start", access.BackupsRun, "startTask", "Start a task on a SEP sesam server", begin("/v1/jobs/", startTask)),
	}
}

// addNode adds a SEP sesam server to the grid, if the login works. A person must trust its
// certificate first: without a fingerprint, the error contains the one of the server.
func addNode(c *call, in *ServerInput) (Node, error) {
	if !slices.Equal(in.Roles, []string{grid.RoleSesam}) {
		return Node{}, invalid("roles", "only nodes with the role %s can be added; other nodes join with a token", grid.RoleSesam)
	}
	if in.Fingerprint == "" {
		return Node{}, c.untrusted(in.Address)
	}
	if c.Servers != nil && in.Via == "" && in.Password != "" { // a node given by via connects only to servers that it knows
		to := fsm.ServerAccess{Name: in.Name, Address: in.Address, Account: in.User, Password: in.Password, Fingerprint: in.Fingerprint}
		if err := c.Servers.CheckLogin(c.ctx(), to); err != nil {
			return Node{}, err
		}
	}
	id := pki.NewID()
	return c.nodeMade(&sesamcmd.AddServer{ID: id, Name: in.Name, Address: in.Address, Account: in.User, Password: c.sealed("server/"+id, in.Password),
		Fingerprint: in.Fingerprint, Via: in.Via, Site: in.Site, Labels: in.Labels, PassThrough: in.PassThrough})
}

// ProbeInput selects a server whose certificate is requested.
type ProbeInput struct {
	Address string `json:"address" doc:"https://host:port"`
}

// probeServer returns the certificate of a server. It sends the server no request.
func probeServer(c *call, in *ProbeInput) (backend.ServerCertificate, error) {
	if c.Servers == nil {
		return backend.ServerCertificate{}, fsm.Errorf(fsm.Unavailable, "this manager can't connect to SEP sesam servers")
	}
	cert, err := c.Servers.Probe(c.ctx(), in.Address)
	if err != nil {
		return backend.ServerCertificate{}, invalid("address", "%v", err)
	}
	return cert, nil
}

// sealed encrypts a secret for its place in the state. It returns nil for an empty secret.
func (c *call) sealed(place, secret string) []byte {
	if secret == "" {
		return nil
	}
	return pki.Seal(c.Key, place, []byte(secret))
}

// untrusted returns the error for a server whose certificate is not trusted yet.
func (c *call) untrusted(address string) error {
	cert, err := probeServer(c, &ProbeInput{address})
	if fsm.CodeOf(err) == fsm.Unavailable {
		return invalid("fingerprint", "is required: the SHA-256 fingerprint of the server's certificate")
	}
	if err != nil {
		return err
	}
	return invalid("fingerprint", "the server presents a certificate for %s, issued by %s, that expires at %s; to trust it, send fingerprint %s",
		cert.Subject, cert.Issuer, cert.NotAfter.UTC().Format(time.RFC3339), cert.Fingerprint)
}

func updateServer(c *call, in *ServerChange) (Node, error) {
	id, index, err := target(c, c.view.Nodes, "node", nodeID)
	if err != nil {
		return Node{}, err
	}
	cmd := &sesamcmd.UpdateServer{ID: id, IfIndex: index, Address: in.Address, Account: in.User, Fingerprint: in.Fingerprint, Via: in.Via,
		Mode: cast[sesamstate.ClusterMode](in.ClusterMode), Policy: cast[sesamstate.DriftPolicy](in.DriftPolicy), PassThrough: in.PassThrough,
		TakeOver: in.TakeOver != nil && *in.TakeOver, SNI: in.SNI, Entrances: entrancesOf(in.Entrances)}
	if in.Password != nil {
		sealed := c.sealed("server/"+id, *in.Password)
		cmd.Password = &sealed
	}
	if cmd.Accounts, err = c.accounts(id, in.Accounts); err != nil {
		return Node{}, err
	}
	return c.nodeMade(cmd)
}

// secret encrypts a user's new password for SEP sesam servers, if there are any. The state
// keeps it only until all of them have it.
func (c *call) secret(user, password string) []byte {
	if c.view.Servers.Len() == 0 {
		return nil
	}
	return c.sealed("secret/"+user, password)
}

// LaunchInput starts a task on a SEP sesam server.
type LaunchInput struct {
	Task  string `json:"task" doc:"Name of the task on the server"`
	Level string `json:"level,omitempty" doc:"full (default), incremental, differential or copy"`
}

// startTask starts a task on a SEP sesam server.
func startTask(c *call, in *LaunchInput) (Job, error) {
	s, err := c.serverOf(c.param("node"))
	if err != nil {
		return Job{}, err
	}
	j, err := c.launch(s.ID, in.Task, in.Level)
	if err != nil {
		return Job{}, err
	}
	return showJob(c.API, c.view, j), nil
}

// launch runs a task on its server.
func (c *call) launch(server, task, level string) (*catalog.Job, error) {
	cmd := &sesamcmd.CreateLaunch{ID: pki.NewID(), Server: server, Task: task, Level: fsm.Level(level)}
	return applied(c, cmd, "job", jobTable)
}

// GroupAccount is the account that the members of a group use on a SEP sesam server.
type GroupAccount struct {
	Group string `json:"group"`
	User  string `json:"user" doc:"Name of the account on the server"`
}

// GroupAccountInput is a [GroupAccount] to set, with its password.
type GroupAccountInput struct {
	GroupAccount
	Password string `json:"password,omitempty" doc:"Password of the account; if absent, an existing account keeps its password. Groups with the same account share it"`
}

func showAccounts(v *fsm.View, s *sesamstate.SesamServer) []GroupAccount {
	all := []GroupAccount{}
	for _, a := range s.Accounts {
		if g, ok := v.Groups.Get(a.Group); ok {
			all = append(all, GroupAccount{Group: g.Name, User: a.Account})
		}
	}
	return all
}

// accounts converts a change of accounts for a command; nil means no change. Each password is sealed
// for one group on one server. Groups that share an account get the same password, so that they also
// share its session.
func (c *call) accounts(server string, in *[]GroupAccountInput) (*[]sesamstate.GroupAccount, error) {
	if in == nil {
		return nil, nil
	}
	passwords := make(map[string]string) // by account
	for _, a := range *in {
		if a.Password != "" {
			passwords[a.User] = a.Password
		}
	}
	all := []sesamstate.GroupAccount{}
	for _, a := range *in {
		g, ok := c.view.Groups.Find(a.Group)
		if !ok {
			return nil, invalid("accounts", "no group %q", a.Group)
		}
		made := sesamstate.GroupAccount{Group: g.ID, Account: a.User}
		made.Password = c.sealed(made.Place(server), passwords[a.User])
		all = append(all, made)
	}
	return &all, nil
}

// Entrance is a port that every manager opens for the clients of a SEP sesam server.
type Entrance struct {
	Listen int `json:"listen" doc:"Port on every manager"`
	To     int `json:"to,omitempty" doc:"Port on the server's host: 11000, 11001 or 11443; defaults to the port that the server is registered with"`
}

func showEntrances(s *sesamstate.SesamServer) []Entrance {
	out := make([]Entrance, 0, len(s.Entrances))
	for _, e := range s.Entrances {
		out = append(out, Entrance(e))
	}
	return out
}

// entrancesOf converts a change of the entrances for a command; nil means no change.
func entrancesOf(in *[]Entrance) *[]fsm.Entrance {
	if in == nil {
		return nil
	}
	out := make([]fsm.Entrance, 0, len(*in))
	for _, e := range *in {
		out = append(out, fsm.Entrance(e))
	}
	return &out
}
