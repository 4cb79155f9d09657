package clusterapi

import (
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/api/serverinput"
	"bcm/api/sesamapi"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/sesamsync"
	"bcm/pki"
)

// ServerInput adds a SEP sesam server to the grid.
type ServerInput struct {
	Name string `json:"name"`

	// Must be sesam-server; nodes with other roles join by themselves
	Roles []string `json:"roles"`

	// https://host:port
	Address string `json:"address"`

	// Account on the server with all rights
	User string `json:"user"`

	Password string `json:"password"`

	// Fingerprint of the trusted certificate; if absent, the error response contains that of the
	// server
	Fingerprint string `json:"fingerprint,omitempty"`

	// CA whose certificates for the server are trusted, in PEM; it makes the fingerprint optional
	TrustedCA string `json:"trusted_ca,omitempty"`

	// Name that the certificates of the trusted CA must have; default the host of the address
	TrustedName string `json:"trusted_name,omitempty"`

	// TLS data port, whose certificate is watched; default 11443 beside port 11401
	DataPort int `json:"data_port,omitempty"`

	// Id or name of the node through which the server is reached; default any manager
	Via string `json:"via,omitempty"`

	Site   string            `json:"site,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`

	// Whether the server's own clients may reach it through the cluster
	PassThrough bool `json:"passthrough,omitempty"`
}

// ServerChange changes a SEP sesam server. Absent fields stay as they are.
type ServerChange struct {
	// For a sesam-server: standalone or managed
	ClusterMode *string `json:"cluster_mode,omitempty"`

	// For a managed server: take over users, groups and external groups that exist only there. It is the default
	// if the request would otherwise disable them; send false for that
	TakeOver *bool `json:"take_over,omitempty"`

	// For a sesam-server: how to treat changes made on the server itself: repair, report or adopt
	DriftPolicy *string `json:"drift_policy,omitempty"`

	// For a sesam-server: whether its own clients may reach it through the cluster
	PassThrough *bool `json:"passthrough,omitempty"`

	// For a sesam-server: https://host:port
	Address *string `json:"address,omitempty"`

	// For a sesam-server: the cluster's account on the server
	User *string `json:"user,omitempty"`

	// For a sesam-server: password of the cluster's account
	Password *string `json:"password,omitempty"`

	// For a sesam-server: fingerprint of the trusted certificate
	Fingerprint *string `json:"fingerprint,omitempty"`

	// For a sesam-server: CA whose certificates for the server are trusted, in PEM; empty for none
	TrustedCA *string `json:"trusted_ca,omitempty"`

	// For a sesam-server: name that the certificates of the trusted CA must have; default the host of the address
	TrustedName *string `json:"trusted_name,omitempty"`

	// For a sesam-server: TLS data port, whose certificate is watched; default 11443 beside port 11401
	DataPort *int `json:"data_port,omitempty"`

	// For a sesam-server: id or name of the node through which it is reached; empty for any manager
	Via *string `json:"via,omitempty"`

	// For a sesam-server: host name that identifies it on ports shared by several servers; empty
	// for none
	SNI *string `json:"sni,omitempty"`

	// For a sesam-server: complete list of the accounts that members of groups use through the
	// proxy
	Accounts *[]sesamapi.GroupAccountInput `json:"accounts,omitempty"`

	// For a sesam-server: complete list of the ports that every manager opens for its clients
	Entrances *[]sesamapi.Entrance `json:"entrances,omitempty"`
}

// hasFields reports whether the change has any fields.
func (s *ServerChange) hasFields() bool { return *s != ServerChange{} }

// ServerArea defines the routes that only apply to SEP sesam servers.
func ServerArea() rest.Area {
	return rest.Area{
		rest.Post("/v1/nodes", fsm.NodesWrite, "addNode", "Add a SEP sesam server",
			rest.Create("/v1/nodes/", addNode)),
		rest.Post("/v1/nodes/probe", fsm.NodesWrite, "probeServer",
			"Get the certificate that a SEP sesam server presents", rest.HandleJSON(probeServer)),
		rest.Post("/v1/nodes/{node}/check", fsm.NodesWrite, "checkServer",
			"Find out which features work with a SEP sesam server; this can take minutes",
			rest.HandleOptionalJSON(sesamapi.CheckServer)),
		rest.Post("/v1/nodes/{node}/start", fsm.BackupsRun, "startTask",
			"Start a task on a SEP sesam server", rest.StartJob("/v1/jobs/", sesamapi.StartTask)),
	}
}

// addNode adds a SEP sesam server to the grid, if the login works. A person must trust its
// certificate first: without a fingerprint, the error contains the one of the server.
func addNode(c *rest.Call, in *ServerInput) (Node, error) {
	if !slices.Equal(in.Roles, []string{fsm.RoleSesam}) {
		return Node{}, rest.Invalid("roles", "only nodes with the role %s can be added; other nodes join with a token",
			fsm.RoleSesam)
	}

	ca, err := parseTrustedCA(in.TrustedCA, in.TrustedName, c.Now())
	if err != nil {
		return Node{}, err
	}

	in.Address, in.Fingerprint = serverinput.URL(in.Address), serverinput.Fingerprint(in.Fingerprint)
	if in.Fingerprint == "" && ca.PEM == "" {
		return Node{}, untrustedServerError(c, in.Address)
	}

	// The login can't be checked through another node: a node connects only to servers that it
	// knows.
	if c.Servers != nil && in.Via == "" && in.Password != "" {
		to := fsm.ServerAccess{
			Name:        in.Name,
			Address:     in.Address,
			Account:     in.User,
			Password:    in.Password,
			Fingerprint: in.Fingerprint,
			TrustedCA:   ca,
		}
		if err := sesamapi.CheckNewServer(c, to); err != nil {
			return Node{}, err
		}
	}

	id := pki.NewID()
	return applyNodeCommand(c, &command.AddServer{
		ID:          id,
		Name:        in.Name,
		Address:     in.Address,
		Account:     in.User,
		Password:    c.Seal("server/"+id, in.Password),
		Fingerprint: in.Fingerprint,
		Via:         in.Via,
		TrustedCA:   ca,
		DataPort:    in.DataPort,
		Site:        in.Site,
		Labels:      in.Labels,
		PassThrough: in.PassThrough,
	})
}

// ProbeInput selects a server whose certificate is requested.
type ProbeInput struct {
	// https://host:port
	Address string `json:"address"`
}

// probeServer returns the certificate of a server. It sends the server no request.
func probeServer(c *rest.Call, in *ProbeInput) (backend.ServerCertificate, error) {
	if c.Servers == nil {
		return backend.ServerCertificate{}, fsm.Errorf(fsm.Unavailable,
			"this manager can't connect to SEP sesam servers")
	}

	to := fsm.ServerAccess{Address: serverinput.URL(in.Address)}
	for s := range c.View.Servers.All() {
		if s.Address == to.Address && s.Disabled {
			return backend.ServerCertificate{}, fsm.Errorf(fsm.Conflict,
				"server %s is disabled and is not contacted; enable it first", c.View.NodeName(s.ID))
		}
		if s.Address == to.Address {
			to = dispatch.ServerAccess(c.View, s) // this manager may have no route of its own
		}
	}

	cert, err := c.Servers.Probe(c.Context(), to)
	if err != nil {
		return backend.ServerCertificate{}, rest.Invalid("address", "%v", err)
	}

	return cert, nil
}

// untrustedServerError returns the error for a server whose certificate is not trusted yet.
func untrustedServerError(c *rest.Call, address string) error {
	cert, err := probeServer(c, &ProbeInput{address})
	if fsm.CodeOf(err) == fsm.Unavailable {
		return rest.Invalid("fingerprint", "is required: the SHA-256 fingerprint of the server's certificate")
	}
	if err != nil {
		return err
	}

	return rest.Invalid("fingerprint",
		"the server presents a certificate for %s, issued by %s, that expires at %s; to trust it, send fingerprint %s",
		cert.Subject, cert.Issuer, cert.NotAfter.UTC().Format(time.RFC3339), cert.Fingerprint)
}

func updateServer(c *rest.Call, in *ServerChange) (Node, error) {
	id, index, err := rest.ChangeTarget(c, c.View.Nodes, "node", nodeID)
	if err != nil {
		return Node{}, err
	}

	if in.Fingerprint != nil {
		in.Fingerprint = new(serverinput.Fingerprint(*in.Fingerprint))
	}
	if in.Address != nil {
		in.Address = new(serverinput.URL(*in.Address))
	}

	ca, err := parseTrustedCA(fsm.ValueOf(in.TrustedCA), fsm.ValueOf(in.TrustedName), c.Now())
	if err != nil {
		return Node{}, err
	}
	if in.TrustedCA != nil {
		in.TrustedCA = &ca.PEM
	}

	cmd := &command.UpdateServer{
		ID:          id,
		IfIndex:     index,
		Address:     in.Address,
		Account:     in.User,
		Fingerprint: in.Fingerprint,
		Via:         in.Via,
		TrustedCA:   in.TrustedCA,
		TrustedName: in.TrustedName,
		DataPort:    in.DataPort,
		Mode:        rest.Cast[fsm.ClusterMode](in.ClusterMode),
		Policy:      rest.Cast[fsm.DriftPolicy](in.DriftPolicy),
		PassThrough: in.PassThrough,
		TakeOver:    takesOver(c.View, id, in),
		SNI:         in.SNI,
		Entrances:   sesamapi.EntrancesOf(in.Entrances),
	}

	if in.Password != nil {
		sealed := c.Seal("server/"+id, *in.Password)
		cmd.Password = &sealed
	}

	if cmd.Accounts, err = sesamapi.SealAccounts(c, id, in.Accounts); err != nil {
		return Node{}, err
	}

	return applyNodeCommand(c, cmd)
}

// takesOver reports whether a change keeps the accounts that only a server has. Only an explicit false disables them.
func takesOver(v *fsm.View, id string, in *ServerChange) bool {
	s, ok := v.Servers.Get(id)
	if in.TakeOver != nil || !ok {
		return fsm.ValueOf(in.TakeOver)
	}

	if s.Mode != fsm.Managed {
		return fsm.ValueOf(in.ClusterMode) == string(fsm.Managed)
	}

	beginsRepair := fsm.ValueOf(in.DriftPolicy) == string(fsm.RepairDrift) && s.Policy != fsm.RepairDrift
	disablesStranger := func(step fsm.Step) bool { return step.Do == fsm.DisableStep && step.Object == "" }

	return beginsRepair && fsm.ValueOf(in.ClusterMode) != string(fsm.Standalone) &&
		slices.ContainsFunc(sesamsync.Differences(v, s), disablesStranger)
}
