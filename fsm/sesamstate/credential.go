package sesamstate

import (
	"slices"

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

// SecretPending reports whether a server that should have the credential lacks its newest secret.
func (c *Credential) SecretPending(s *SesamServer) bool {
	return s.Mode == Managed && c.WantedOn(s) && len(c.Sealed) > 0 && s.SecretVersions[c.ID] != c.Version
}
