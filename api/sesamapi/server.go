package sesamapi

import (
	"bcm/api/backupapi"
	"bcm/api/model"
	"bcm/api/proxy"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// SesamServer has the fields that only nodes with a SEP sesam server have.
type SesamServer struct {
	// https://host:port
	Address string `json:"address"`

	// The cluster's account on the server
	User string `json:"user"`

	// SHA-256 fingerprint of the trusted certificate; may be empty if a CA is trusted
	Fingerprint string `json:"fingerprint"`

	// CA whose certificates for the server are trusted, in PEM
	TrustedCA string `json:"trusted_ca,omitempty"`

	// Name that the certificates of the trusted CA must have; default the host of the address
	TrustedName string `json:"trusted_name,omitempty"`

	// TLS data port, whose certificate is watched; default 11443 beside port 11401
	DataPort int `json:"data_port,omitempty"`

	// Subjects of the certificates in trusted_ca
	TrustedIssuers []string `json:"trusted_issuers,omitempty"`

	// State of the certificates of the REST port and the data port
	Certificates []PortCertificate `json:"certificates,omitempty"`

	// Name of the node through which the server is reached; empty for any manager
	Via string `json:"via"`

	// Name of the node that currently monitors the server
	Carrier string `json:"carrier"`

	// Names of the managers that have tried to reach the server and can't, with the reasons
	UnreachableFrom map[string]string `json:"unreachable_from,omitempty"`

	// Policy for changes made on the server itself: repair, report or adopt
	DriftPolicy string `json:"drift_policy"`

	// Whether the server's own clients may reach it through the cluster
	PassThrough bool `json:"passthrough"`

	// Host name that identifies the server on ports shared by several servers
	SNI string `json:"sni"`

	// Accounts that members of groups use on the server through the proxy
	Accounts []GroupAccount `json:"accounts"`

	// Ports that every manager opens for the server's clients if passthrough is true
	Entrances []Entrance `json:"entrances"`

	// Addresses at which the server's clients reach it; empty if passthrough is false
	Ways []proxy.Way `json:"ways"`

	// Whether a manager has yet to find out that the server demands a login, as passthrough requires
	LoginCheckPending bool `json:"login_check_pending,omitempty"`

	// Error of the last check of the server
	Error string `json:"error"`

	// Missing capabilities with their reasons
	Lacks map[string]string `json:"lacks"`

	// Status of the synchronisation of a managed server, as in /v1/sync
	SyncStatus string `json:"sync_status,omitempty"`

	// Things that can't be synchronised with the server, such as users
	Unsynced []string `json:"unsynced,omitempty"`

	// Number of tasks that its schedules start
	ScheduledTasks int `json:"scheduled_tasks,omitempty"`

	// Sum of the newest full backups of these tasks
	FullBytes int64 `json:"full_bytes,omitempty"`
}

// ShowServer returns the cluster mode and the settings of a SEP sesam server. Both are nil for
// other nodes.
func ShowServer(a *rest.API, v *fsm.View, id string) (*string, *SesamServer) {
	s, ok := v.Servers.Get(id)
	if !ok {
		return nil, nil
	}

	mode := string(s.Mode)
	checks, pending := a.SesamProxy.LoginChecks(v, s)
	out := &SesamServer{
		Address:     s.Address,
		User:        s.Account,
		Fingerprint: s.Fingerprint,
		DriftPolicy: string(s.Policy),
		PassThrough: s.PassThrough,
		SNI:         s.SNI,
		Accounts:    showAccounts(v, s),
		Entrances:   showEntrances(s),
		Ways:        proxy.Routes(v, s, checks),
		Error:       s.Error,
		Lacks:       model.Labels(s.MissingCapabilities),

		LoginCheckPending: pending,
	}
	if s.Via != "" {
		out.Via = model.NodeName(v, s.Via)
	}
	if s.Monitor != "" {
		out.Carrier = model.NodeName(v, s.Monitor)
	}
	if s.Mode == fsm.Managed {
		out.SyncStatus, out.Unsynced = syncStatus(v, s), sesamsync.Unsynced(v.Tables, s)
	}

	load := model.CachedObjects(v, s.ID, []fsm.RemoteKind{fsm.ServerTask}, struct{}{}, loadOf)
	out.ScheduledTasks, out.FullBytes = load.tasks, load.bytes
	out.addCertificates(v, s, a.Now())
	out.UnreachableFrom = make(map[string]string)
	for _, r := range s.FailedRoutes {
		if m, ok := v.Nodes.Get(r.Manager); ok {
			out.UnreachableFrom[m.Name] = r.Error
		}
	}

	return &mode, out
}

type serverLoad struct {
	tasks int
	bytes int64
}

func loadOf(tasks []*fsm.RemoteObject) (load serverLoad) {
	for _, task := range tasks {
		if task.Facts.Enabled && len(task.Schedules) > 0 {
			load.tasks++
			load.bytes += fsm.ValueOf(task.Runs).Full.Bytes
		}
	}

	return load
}

// LaunchInput starts a task on a SEP sesam server.
type LaunchInput struct {
	// Name of the task on the server
	Task string `json:"task"`

	// full (default), incremental, differential or copy
	Level string `json:"level,omitempty"`
}

// StartTask starts a task on a SEP sesam server.
func StartTask(c *rest.Call, in *LaunchInput) (backupapi.Job, error) {
	s, err := findServer(c, c.PathParam("node"))
	if err != nil {
		return backupapi.Job{}, err
	}

	j, err := backupapi.Launch(c, s.ID, in.Task, in.Level)
	if err != nil {
		return backupapi.Job{}, err
	}

	return backupapi.ShowJob(c.API, c.View, j), nil
}

// GroupAccount is the account that the members of a group use on a SEP sesam server.
type GroupAccount struct {
	Group string `json:"group"`

	// Name of the account on the server
	User string `json:"user"`
}

// GroupAccountInput is a [GroupAccount] to set, with its password.
type GroupAccountInput struct {
	GroupAccount

	// Password of the account; if absent, an existing account keeps its password. Groups with the
	// same account share it
	Password string `json:"password,omitempty"`
}

func showAccounts(v *fsm.View, s *fsm.SesamServer) []GroupAccount {
	all := []GroupAccount{}
	for _, a := range s.Accounts {
		if g, ok := v.Groups.Get(a.Group); ok {
			all = append(all, GroupAccount{Group: g.Name, User: a.Account})
		}
	}

	return all
}

// SealAccounts converts a change of accounts for a command; nil means no change. Each password is
// sealed for one group on one server. Groups that share an account get the same password, so that
// they also share its session.
func SealAccounts(c *rest.Call, server string, in *[]GroupAccountInput) (*[]fsm.GroupAccount, error) {
	if in == nil {
		return nil, nil
	}

	passwords := make(map[string]string) // by account
	for _, a := range *in {
		if a.Password != "" {
			passwords[a.User] = a.Password
		}
	}

	all := []fsm.GroupAccount{}
	for _, a := range *in {
		g, ok := c.View.Groups.Find(a.Group)
		if !ok {
			return nil, rest.Unknown("accounts", "group", a.Group)
		}

		account := fsm.GroupAccount{Group: g.ID, Account: a.User}
		account.Password = c.Seal(account.SealContext(server), passwords[a.User])
		all = append(all, account)
	}

	return &all, nil
}

// Entrance is a port that every manager opens for the clients of a SEP sesam server.
type Entrance struct {
	// Port on every manager
	Listen int `json:"listen"`

	// Port on the server's host: 11000, 11001 or 11443; defaults to the port that the server is
	// registered with
	To int `json:"to,omitempty"`
}

func showEntrances(s *fsm.SesamServer) []Entrance {
	out := make([]Entrance, 0, len(s.Entrances))
	for _, e := range s.Entrances {
		out = append(out, Entrance(e))
	}
	return out
}

// EntrancesOf converts a change of the entrances for a command; nil means no change.
func EntrancesOf(in *[]Entrance) *[]fsm.Entrance {
	if in == nil {
		return nil
	}

	out := make([]fsm.Entrance, 0, len(*in))
	for _, e := range *in {
		out = append(out, fsm.Entrance(e))
	}

	return &out
}

func findServer(c *rest.Call, ref string) (*fsm.SesamServer, error) {
	n, err := rest.Find(c.View.Nodes, "node", ref)
	if err != nil {
		return nil, err
	}

	s, ok := c.View.Servers.Get(n.ID)
	if !ok {
		return nil, fsm.Errorf(fsm.Conflict, "node %s is not a SEP sesam server", n.Ref())
	}

	return s, nil
}
