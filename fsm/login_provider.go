package fsm

import (
	"slices"
	"strings"
	"time"

	"bcm/fsm/table"
)

// ProviderType is the protocol of a provider.
type ProviderType string

// The types of providers.
const (
	DirectoryProvider ProviderType = "ldap" // also Active Directory
	OIDCProvider      ProviderType = "oidc"
)

// Provider is a service that says who somebody is, and in which groups.
type Provider struct {
	table.Meta
	Name    string `cbor:"name"`
	Enabled bool   `cbor:"enabled"`
	ProviderSettings

	// ChangedIndex is the index of the last change of its settings or its credential.
	ChangedIndex uint64    `cbor:"changed"`
	Controls     []Control `cbor:"controls,omitempty"` // the users who changed them

	ProviderStatus

	Refusal string `cbor:"refusal,omitempty" since:"14"` // why the last login has failed at bcm; "" if it hasn't
}

// ProviderSettings say how to ask a provider.
type ProviderSettings struct {
	CA string `cbor:"ca,omitempty"` // PEM; "" for the authorities of the system
	// NameField is the attribute or the claim with a user's name; "" for the usual one.
	NameField string `cbor:"name_field,omitempty"`

	// Only of a directory:
	Credential string   `cbor:"credential,omitempty"`          // id
	URLs       []string `cbor:"urls,omitempty"`                // further servers, for when that of the credential fails
	IDField    string   `cbor:"id_field,omitempty" since:"14"` // attribute with a lasting id; "" for the usual ones

	// Only of OpenID Connect:
	Issuer      string   `cbor:"issuer,omitempty"`
	ClientID    string   `cbor:"client_id,omitempty"`
	Sealed      []byte   `cbor:"sealed,omitempty"` // the client's secret, sealed under "provider/ID"
	Scopes      []string `cbor:"scopes,omitempty"` // nil for the usual ones
	GroupsClaim string   `cbor:"groups_claim,omitempty"`

	// Factors has the values of the claims amr and acr that prove a second factor; nil for the usual ones.
	Factors []string `cbor:"factors,omitempty" since:"14"`
}

// AnyFactor in [ProviderSettings.Factors] leaves second factors to the provider.
const AnyFactor = "any"

// ProviderStatus is the result of the last attempt to confirm the users of a provider.
type ProviderStatus struct {
	Error       string     `cbor:"error,omitempty"`
	Held        int        `cbor:"held,omitempty"`         // users that seem to have left, but are too many
	TroubleFrom table.Time `cbor:"trouble_from,omitempty"` // since when it has either
}

// Type returns the protocol of the provider.
func (s *ProviderSettings) Type() ProviderType {
	if s.Credential != "" {
		return DirectoryProvider
	}
	return OIDCProvider
}

// ProviderSchema describes the table and its indexes.
var ProviderSchema = table.Define(table.Schema[Provider]{
	Name:  "providers",
	Since: 11,
	Meta:  func(p *Provider) *table.Meta { return &p.Meta },
	Label: func(p *Provider) *string { return &p.Name },
	Texts: func(p *Provider, emit func(string)) { emit(p.Issuer) },
})

// NewTable returns an empty table for these rows.
func (*Provider) NewTable() table.Any { return table.New(ProviderSchema) }

// How long the API tokens of a provider's user last without news.
const (
	MaxUnconfirmed = 7 * 24 * time.Hour  // then they pause
	MaxSuspended   = 30 * 24 * time.Hour // then they don't come back with the user
)

// UserBySubject finds the user whom a provider knows by an id.
func (t *Tables) UserBySubject(provider, subject string) (*User, bool) {
	for u := range t.Users.By("provider", provider) {
		if u.Subject == subject {
			return u, true
		}
	}

	return nil, false
}

// MappedBy returns the names of the groups of a provider whose members get the group.
func (g *Group) MappedBy(p *Provider) (names []string) {
	if p.Type() == DirectoryProvider {
		return g.External
	}

	for _, claim := range g.Claims {
		if name, ok := strings.CutPrefix(claim, p.Name+"="); ok {
			names = append(names, name)
		}
	}

	return names
}

// GroupsWithFactor returns the names of the groups that a provider gives, and that require a second factor.
func (t *Tables) GroupsWithFactor(p *Provider) (names []string) {
	for g := range t.Groups.All() {
		if g.RequireFactor && !g.Disabled && len(g.MappedBy(p)) > 0 {
			names = append(names, g.Name)
		}
	}

	return names
}

// LeaveFactorsToProviders keeps an upgrade from locking out the users of providers that don't report factors.
func (tx *Tx) LeaveFactorsToProviders() {
	for _, old := range slices.Collect(tx.Providers.All()) {
		if old.Type() == OIDCProvider && len(tx.GroupsWithFactor(old)) > 0 {
			p := *old
			p.Factors = []string{AnyFactor}
			Put(tx, tx.Providers, &p)
		}
	}
}
