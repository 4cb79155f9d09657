package sesamstate

import (
	"slices"
	"time"

	"bcm/fsm/remote"
	"bcm/fsm/table"
)

// Credential is an account with which SEP sesam servers query a directory, so that the
// people in it can log in there. Only the servers that it names get it.
type Credential struct {
	table.Meta
	Name      string           `cbor:"name"`
	Enabled   bool             `cbor:"enabled"`
	Directory remote.Directory `cbor:"directory"`
	// ids of the servers that should have it, sorted, or [AllServers] alone
	Servers []string `cbor:"servers,omitempty"`
	Sealed  []byte   `cbor:"sealed,omitempty"`  // the secret, sealed under "credential/ID"
	Version uint64   `cbor:"version,omitempty"` // of the secret: the applied index at which it was set
}

// AllServers stands for all managed servers.
const AllServers = "*"

// CredentialSchema describes the table and its indexes.
var CredentialSchema = table.Define(table.Schema[Credential]{
	Name:  "credentials",
	Meta:  func(c *Credential) *table.Meta { return &c.Meta },
	Label: func(c *Credential) *string { return &c.Name },
	Texts: func(c *Credential, emit func(string)) {
		emit(c.Directory.URL)
		emit(c.Directory.Domain)
	},
})

// NewTable returns an empty table for these rows.
func (*Credential) NewTable() table.Any { return table.New(CredentialSchema) }

// WantedOn reports whether a server should have the credential.
func (c *Credential) WantedOn(s *SesamServer) bool {
	return slices.Contains(c.Servers, AllServers) || slices.Contains(c.Servers, s.ID)
}

// Owed reports whether a server that should have the credential lacks its newest secret.
func (c *Credential) Owed(s *SesamServer) bool {
	return s.Mode == Managed && c.WantedOn(s) && len(c.Sealed) > 0 && s.Secrets[c.ID] != c.Version
}

// Password is a new password of a user that some servers have not got yet. The cluster
// itself only keeps the hash, which is of no use to a server. The row is dropped when all
// servers have the password.
type Password struct {
	table.Meta // ID is that of the user
	// under "secret/ID"; empty after it has expired, when the user has to set the password again
	Sealed  []byte     `cbor:"sealed"`
	Waiting []string   `cbor:"waiting"` // ids of servers, sorted
	Expires table.Time `cbor:"expires"`
}

// KeepPasswords is how long a password is kept for servers that are offline. A server that
// comes back later has an older one, until the user sets a password again.
const KeepPasswords = 24 * time.Hour

// PasswordSchema describes the table and its indexes.
var PasswordSchema = table.Define(table.Schema[Password]{
	Name: "passwords",
	Meta: func(p *Password) *table.Meta { return &p.Meta },
	Indexes: []table.Index[Password]{
		table.ByNumber("expires", func(p *Password) *table.Time { return &p.Expires }, func(p *Password) bool {
			return len(p.Sealed) > 0
		}),
		// the passwords that each server still has to get
		table.ByEach("waiting", func(p *Password, emit func(string)) {
			for _, server := range p.Waiting {
				emit(server)
			}
		}),
	},
})

// NewTable returns an empty table for these rows.
func (*Password) NewTable() table.Any { return table.New(PasswordSchema) }
