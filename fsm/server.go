package fsm

import (
	"strings"
	"time"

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
	RepairDrift DriftPolicy = "repair" // the cluster undoes them
	ReportDrift DriftPolicy = "report" // the cluster shows them, and a person decides
	AdoptDrift  DriftPolicy = "adopt"  // the cluster takes them over
)

// SesamServer is a SEP sesam server that belongs to the grid: where it is, how the cluster logs
// in, and how far both are in step. Its id is that of its node.
type SesamServer struct {
	table.Meta
	Address  string `cbor:"address"`  // https://host:port
	Account  string `cbor:"account"`  // of the cluster on the server
	Password []byte `cbor:"password"` // of the account, sealed under "server/ID"
	// index at which the password was last set, or a new report was requested; a change makes the
	// monitoring node log in again
	LoginIndex  uint64      `cbor:"said,omitempty"`
	Fingerprint string      `cbor:"fingerprint"`       // SHA-256 of the trusted certificate, in hexadecimal
	Via         string      `cbor:"via,omitempty"`     // id of the node that connects to it; "" means any manager
	Monitor     string      `cbor:"carrier,omitempty"` // id of the node that monitors it now
	Mode        ClusterMode `cbor:"mode"`              // who controls it
	Policy      DriftPolicy `cbor:"policy"`            // what happens to drift
	PassThrough bool        `cbor:"passthrough"`       // its own clients may connect through the cluster
	// the host name in TLS by which clients choose it where several servers share a port
	SNI       string     `cbor:"sni,omitempty"`
	Entrances []Entrance `cbor:"entrances,omitempty"`

	Accounts []GroupAccount `cbor:"accounts,omitempty"`          // by group
	Error    string         `cbor:"error,omitempty"`             // why it could not be read the last time
	ReadAt   table.Time     `cbor:"read_at,omitempty" since:"9"` // the last confirmed read or takeover, if any

	// AnsweredAt is the last confirmed read. Unlike ReadAt, it outlasts a takeover and an outage.
	AnsweredAt table.Time `cbor:"answered_at,omitempty" since:"17"`

	Sync    SyncState    `cbor:"sync"`          // of a managed server
	KeyPair KeyPairState `cbor:"pair,omitzero"` // the state of its HTTPS certificate

	// WantedRead is the index of the newest request to read its users again, until the monitor has confirmed that.
	WantedRead uint64 `cbor:"wanted_read,omitempty" since:"17"`

	// TrustedCA is accepted besides Fingerprint, which may then be empty.
	TrustedCA   TrustedCA     `cbor:"trusted_ca,omitzero" since:"15"`
	DataPort    int           `cbor:"data_port,omitempty" since:"15"` // see [SesamServer.DataPortNumber]
	DataKeyPair KeyPairState  `cbor:"data_pair,omitzero" since:"15"`
	Ports       ObservedPorts `cbor:"ports,omitzero" since:"15"`

	// FailedRoutes has the managers that can't reach it; none if Via is set.
	FailedRoutes []FailedRoute `cbor:"failed_routes,omitempty" since:"14"`

	// MissingCapabilities has the capabilities that the server does not have, with the reasons.
	MissingCapabilities map[string]string `cbor:"lacks,omitempty"`

	// SecretVersions has, by credential, the version of the secret that the server has.
	SecretVersions map[string]uint64 `cbor:"secrets,omitempty"`

	Disabled bool `cbor:"disabled,omitempty" since:"15"` // it is neither contacted nor proxied
	Moved    bool `cbor:"moved,omitempty" since:"16"`    // its passwords were entered for another address

	// ResultsAt is when the last complete read of its results began, and FirstResultsAt when the first one ended.
	ResultsAt      table.Time `cbor:"results_at,omitempty"       since:"15"`
	FirstResultsAt table.Time `cbor:"first_results_at,omitempty" since:"15"`

	// People's decisions about its tasks and clients, by name. They outlast a list that is short for a moment, and end
	// when another object gets the name.
	Accepted map[string]table.Time    `cbor:"accepted,omitempty" since:"15"` // the newest accepted [FullRun.At]
	MaxAges  map[string]time.Duration `cbor:"max_ages,omitempty" since:"15"`
	Retired  map[string]bool          `cbor:"retired,omitempty"  since:"15"` // tasks by their [ListKey]
	Routed   map[string]bool          `cbor:"routed,omitempty"   since:"15"` // for names that no [Client] has
}

// The monitoring node confirms a read each ConfirmInterval. After MaxUnread without one, the server counts
// as unreachable.
const (
	ConfirmInterval = time.Minute
	MaxUnread       = 3 * time.Minute
)

// SesamServerSchema describes the table and its indexes.
var SesamServerSchema = table.Define(table.Schema[SesamServer]{
	Name: "servers",
	Meta: func(s *SesamServer) *table.Meta { return &s.Meta },
	Indexes: []table.Index[SesamServer]{
		table.ByText("carrier", func(s *SesamServer) *string { return &s.Monitor }, nil),
		table.ByEach("failed", func(s *SesamServer, emit func(string)) {
			for _, r := range s.FailedRoutes {
				emit(r.Manager)
			}
		}),
		table.ByText("mode", func(s *SesamServer) *string { return (*string)(&s.Mode) }, nil),
	},
})

// NewTable returns an empty table for these rows.
func (*SesamServer) NewTable() table.Any { return table.New(SesamServerSchema) }

// Reachable reports whether the server could be read the last time.
func (s *SesamServer) Reachable() bool { return s.Error == "" && s.Monitor != "" }

// LoginRefusal is part of [SesamServer.Error] if the server runs, but doesn't let the cluster in.
const LoginRefusal = "the server refuses the account's login"

// RefusesLogin reports whether the server has refused the cluster's account the last time.
func (s *SesamServer) RefusesLogin() bool { return strings.Contains(s.Error, LoginRefusal) }

// Capabilities of servers; [SesamServer.MissingCapabilities] has the missing ones.
const (
	CanUsers       = "users"        // lists and changes users
	CanGroups      = "groups"       // lists and changes groups
	CanACLs        = "acls"         // lists and changes access lists
	CanRoles       = "roles"        // lists and changes the roles of groups
	CanClusterMode = "cluster-mode" // can be told that it is managed

	CanExternalGroups = "external-groups" // lists and changes external groups, which belong to directories
	CanCredentials    = "credentials"     // lists and changes credentials for directories
	CanCertificates   = "certificates"    // accepts another HTTPS certificate

	// Lists that can be read and understood. Without one, the cluster keeps the objects that it saw last.
	CanClients    = "clients"
	CanTasks      = "tasks"
	CanEvents     = "events" // with the members of task groups
	CanSchedules  = "schedules"
	CanResults    = "results"
	CanDatastores = "datastores"

	CanLocations     = "locations"
	CanPools         = "media-pools"
	CanCommandEvents = "command-events"
)

// ACLCapability returns the capability of having access lists for a noun. A server also lacks it
// for nouns that the cluster doesn't have.
func ACLCapability(noun string) string { return CanACLs + "/" + noun }

// GroupAccount is the account on a SEP sesam server with which the cluster acts for the
// members of a group. The members never see it.
type GroupAccount struct {
	Group         string `cbor:"group"` // id; "" for the cluster's own account
	Account       string `cbor:"account"`
	Password      []byte `cbor:"password"` // sealed under [GroupAccount.SealContext]
	PasswordIndex uint64 `cbor:"said"`     // index at which the password was last set
}

// SealContext returns the context that the password is sealed for.
func (a *GroupAccount) SealContext(server string) string {
	if a.Group == "" {
		return "server/" + server
	}
	return "server/" + server + "/" + a.Group
}

// ServerPassword is the password of a user that some servers have not got yet, or have lost. The cluster
// itself only keeps the hash, which is of no use to a server. The row is dropped when all
// servers have the password.
type ServerPassword struct {
	table.Meta // ID is that of the user
	// the password, sealed under "secret/ID"; empty after it has expired, when the user has to set the password again
	Sealed  []byte     `cbor:"sealed"`
	Waiting []string   `cbor:"waiting"` // ids of servers, sorted
	Expires table.Time `cbor:"expires"`
}

// KeepPasswords is how long a password is kept for servers that are offline. A server that
// comes back later has an older one, until the user sets a password again.
const KeepPasswords = 24 * time.Hour

// ServerPasswordSchema describes the table and its indexes.
var ServerPasswordSchema = table.Define(table.Schema[ServerPassword]{
	Name: "passwords",
	Meta: func(p *ServerPassword) *table.Meta { return &p.Meta },
	Indexes: []table.Index[ServerPassword]{
		table.ByNumber(
			"expires",
			func(p *ServerPassword) *table.Time { return &p.Expires },
			func(p *ServerPassword) bool {
				return len(p.Sealed) > 0
			},
		),
		// the passwords that each server still has to get
		table.ByEach("waiting", func(p *ServerPassword, emit func(string)) {
			for _, server := range p.Waiting {
				emit(server)
			}
		}),
	},
})

// NewTable returns an empty table for these rows.
func (*ServerPassword) NewTable() table.Any { return table.New(ServerPasswordSchema) }

// NoPassword is the password hash of a user without a password. It is the hash of a random
// text that nobody knows, so that a login takes as long as with any other user.
//
//nolint:gosec // no known password matches
const NoPassword = "$argon2id$v=19$m=19456,t=2,p=1$cuucm405Kqq6ThKnhb6xsQ$Ily7gVCboOkB3bZd7147mqzd1ksVhl2amlBPKFCbNG0"

// RemoteObject finds one object of a server by its name.
func (t *Tables) RemoteObject(server string, kind RemoteKind, name string) (*RemoteObject, bool) {
	return t.RemoteObjects.Get(RemoteObjectID(server, kind, name))
}

// ObjectOfServerACL finds the object of an access list by the name of the list on servers.
func (t *Tables) ObjectOfServerACL(name string) (ObjectRef, error) {
	noun, object, _ := strings.Cut(name, "/")
	return t.NamedObject(noun, object)
}

// ObjectOfListOn returns the object by which the cluster's list for a server's list is found; see [Tables.ACL].
func (t *Tables) ObjectOfListOn(server, list string) (ObjectRef, error) {
	m, ok := t.ObjectOfList(server, list)
	if !ok || !m.Kind.TakesLists() || t.ReplaysBefore(16) {
		return t.ObjectOfServerACL(list)
	}

	return ObjectRef{Noun: m.Kind.Noun(), ID: m.ID, Name: t.QualifiedName(m.ID)}, nil
}
