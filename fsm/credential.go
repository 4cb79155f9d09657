package fsm

import (
	"slices"
	"strings"
	"unicode"

	"bcm/fsm/table"
)

// Credential is an account with which SEP sesam servers query a directory, so that the
// people in it can log in there. Only the servers that it names get it.
type Credential struct {
	table.Meta
	Name      string    `cbor:"name"`
	Enabled   bool      `cbor:"enabled"`
	Directory Directory `cbor:"directory"`
	// ids of the servers that should have it, sorted, or [AllServers] alone
	Servers []string `cbor:"servers,omitempty"`
	Sealed  []byte   `cbor:"sealed,omitempty"`  // the secret, sealed under "credential/ID"
	Version uint64   `cbor:"version,omitempty"` // of the secret: the applied index at which it was set

	EnteredBy string `cbor:"entered_by,omitempty" since:"16"` // id of the user who knows the secret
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

// DirectoryType is a kind of directory.
type DirectoryType string

// The kinds of directories.
const (
	LDAP            DirectoryType = "LDAP"
	ActiveDirectory DirectoryType = "AD"
)

// DirectoryTypes returns the kinds of directories.
func DirectoryTypes() []DirectoryType { return []DirectoryType{LDAP, ActiveDirectory} }

// Directory describes a directory, and where it keeps people and groups.
type Directory struct {
	Type     DirectoryType `cbor:"type"`
	URL      string        `cbor:"url"`
	Domain   string        `cbor:"domain,omitempty"`    // of AD
	UserBase string        `cbor:"user_base,omitempty"` // the base of users, of LDAP
	Base     string        `cbor:"base,omitempty"`      // the base of groups, or the root of AD
	Manager  string        `cbor:"manager,omitempty"`   // the DN that the secret belongs to
	Rank     int           `cbor:"rank"`                // directories are queried in this order
}

// diff returns the names of the fields that differ; both directories may be nil.
func (d *Directory) diff(e *Directory) (fields []string) {
	var none Directory
	if d == nil {
		d = &none
	}
	if e == nil {
		e = &none
	}

	for _, f := range []struct {
		name   string
		differ bool
	}{
		{"type", d.Type != e.Type},
		{"url", d.URL != e.URL},
		{"domain", d.Domain != e.Domain},
		{"user_base", d.UserBase != e.UserBase},
		{"base", d.Base != e.Base},
		{"manager", d.Manager != e.Manager},
		{"rank", d.Rank != e.Rank},
	} {
		if f.differ {
			fields = append(fields, f.name)
		}
	}

	return fields
}

// Check returns an error for a directory that no server could query.
func (d *Directory) Check() error {
	if !slices.Contains(DirectoryTypes(), d.Type) {
		return NotOneOf("type", d.Type, DirectoryTypes())
	}

	scheme, location, _ := strings.Cut(d.URL, "://")
	host, _, _ := strings.Cut(location, "/")
	isLDAP := scheme == "ldap" || scheme == "ldaps"
	if !isLDAP || host == "" || len(d.URL) > 255 || strings.ContainsAny(location, "@?#\\ ") {
		return InvalidField("url", "%q is not of the form ldaps://host:port, without a user", d.URL)
	}

	unprintable := func(r rune) bool { return !unicode.IsPrint(r) }
	for _, f := range []struct{ name, text string }{
		{"url", d.URL}, {"domain", d.Domain}, {"user_base", d.UserBase}, {"base", d.Base}, {"manager", d.Manager},
	} {
		if err := CheckText(f.name, f.text, 255); err != nil {
			return err
		}
		if strings.ContainsFunc(f.text, unprintable) || strings.TrimSpace(f.text) != f.text {
			return InvalidField(f.name, "%q: must be printable text without a space at either end", f.text)
		}
	}

	if d.Type == ActiveDirectory && d.Domain == "" {
		return InvalidField("domain", "is needed for AD")
	}
	if d.Rank < 0 || d.Rank > 1000 {
		return InvalidField("rank", "must lie between 0 and 1000")
	}

	return nil
}
