package loginapi

import (
	"cmp"
	"net/url"
	"regexp"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/advice"
	"bcm/pki"
)

// Provider is a directory or a service of OpenID Connect, whose users can log in.
type Provider struct {
	rest.Meta
	Name    string `json:"name"`
	Enabled bool   `json:"enabled"`

	// ldap, also for Active Directory, or oidc
	Type string `json:"type"`

	// Of a directory: the name of its credential
	Credential string `json:"credential"`

	// Of a directory: further servers, for when that of the credential fails
	URLs []string `json:"urls"`

	Issuer      string   `json:"issuer"`
	ClientID    string   `json:"client_id"`
	HasSecret   bool     `json:"has_secret"`
	Scopes      []string `json:"scopes"`
	GroupsClaim string   `json:"groups_claim"`
	NameField   string   `json:"name_field"`
	CA          string   `json:"ca"`
	IDField     string   `json:"id_field,omitempty"`
	Factors     []string `json:"factors,omitempty"`

	// Addresses that must be registered at a provider of OpenID Connect
	RedirectURIs []string `json:"redirect_uris"`

	// Which of its groups give which groups of the cluster
	Mappings []Mapping `json:"mappings"`

	// Number of its users who have logged in, or were linked
	Users int `json:"users"`

	// Why its users could not be confirmed the last time
	Error string `json:"error"`

	// Number of users who seem to have left, but whom only a person may suspend
	Held int `json:"held"`

	// Since when it has an error, or holds users
	TroubleSince *time.Time `json:"trouble_since"`
}

// Mapping says which group the members of a provider's group get.
type Mapping struct {
	From  string `json:"from"`
	Group string `json:"group"`
}

// ProviderChange changes a provider. Omitted fields stay the same.
type ProviderChange struct {
	Enabled *bool `json:"enabled,omitempty"`

	// For a directory: id or name of its credential
	Credential *string `json:"credential,omitempty"`

	// For a directory: further servers, for when that of the credential fails
	URLs *[]string `json:"urls,omitempty"`

	// For OpenID Connect: the issuer's URL
	Issuer *string `json:"issuer,omitempty"`

	ClientID *string `json:"client_id,omitempty"`

	// The client's secret; empty for a public client. For a directory: that of its credential, which new urls need
	Secret *string `json:"secret,omitempty"`

	// Default: those of profile, email, groups and offline_access that the provider offers
	Scopes *[]string `json:"scopes,omitempty"`

	// Claim with the groups, or a path such as realm_access.roles; default: groups
	GroupsClaim *string `json:"groups_claim,omitempty"`

	// Attribute or claim with the user's name; default: uid, sAMAccountName or preferred_username
	NameField *string `json:"name_field,omitempty"`

	// For a directory: attribute with a user's lasting id; default: objectGUID or entryUUID
	IDField *string `json:"id_field,omitempty"`

	// Values of the claims amr or acr that prove a second factor, or any to leave that to the provider;
	// default: the standard ones
	Factors *[]string `json:"factors,omitempty"`

	// Certificates of the CA of its servers, in PEM; default: the authorities of the system
	CA *string `json:"ca,omitempty"`
}

// ProviderInput creates a provider. It needs either a credential, or an issuer and a client id.
type ProviderInput struct {
	Name string `json:"name"`
	ProviderChange
}

func providerTable(v *fsm.View) table.Table[fsm.Provider] { return v.Providers }
func providerMeta(p *fsm.Provider) *table.Meta            { return &p.Meta }

// ProviderNoun defines providers.
func ProviderNoun() rest.Noun[fsm.Provider, Provider] {
	const path = "/v1/providers/{provider}"

	return rest.Noun[fsm.Provider, Provider]{
		Name:        "providers",
		Right:       fsm.UsersRead,
		OperationID: "listProviders",
		Summary:     "List the providers of logins",
		Table:       providerTable,
		Meta:        providerMeta,
		Show:        showProvider,
		DefaultSort: "name",
		Orders: []listing.Order[fsm.Provider]{
			listing.ByName("name", func(p *fsm.Provider) string { return p.Name }),
			listing.ByCreation("", providerMeta),
		},
		Routes: []rest.Route{
			rest.Post("/v1/providers", fsm.UsersWrite, "createProvider", "Add a provider",
				rest.Create("/v1/providers/", createProvider)),
			rest.Get(path, fsm.UsersRead, "getProvider", "Get a provider", rest.Handle(getProvider)),
			rest.Patch(path, fsm.UsersWrite, "updateProvider", "Update a provider", rest.HandleJSON(updateProvider)),
			rest.Delete(path, fsm.UsersWrite, "removeProvider", "Delete a provider without users",
				rest.NoContent(removeProvider)),
			rest.Post(path+"/test", fsm.UsersWrite, "testProvider",
				"Check a provider from the responding manager", rest.HandleOptionalJSON(testProvider)).Local(),
			rest.Post(path+"/sync", fsm.UsersWrite, "syncProvider",
				"Confirm the users of a provider now", rest.HandleOptionalJSON(syncProvider)).LeaderOnly(),
		},
	}
}

func showProvider(_ *rest.API, v *fsm.View, p *fsm.Provider) Provider {
	out := Provider{
		Meta:         rest.MetaOf(&p.Meta),
		Name:         p.Name,
		Enabled:      p.Enabled,
		Type:         string(p.Type()),
		Credential:   fsm.NameOf(v.Tombstones, v.Credentials, p.Credential),
		URLs:         model.List(p.URLs),
		Issuer:       p.Issuer,
		ClientID:     p.ClientID,
		HasSecret:    len(p.Sealed) > 0,
		Scopes:       model.List(p.Scopes),
		GroupsClaim:  p.GroupsClaim,
		NameField:    p.NameField,
		CA:           p.CA,
		IDField:      p.IDField,
		Factors:      p.Factors,
		RedirectURIs: []string{},
		Mappings:     []Mapping{},
		Users:        v.Users.Count("provider", p.ID),
		Error:        p.Error,
		Held:         p.Held,
		TroubleSince: model.TimeOrNil(p.TroubleFrom),
	}

	for _, origin := range v.Console().URLs {
		if p.Type() == fsm.OIDCProvider {
			out.RedirectURIs = append(out.RedirectURIs, origin+callbackPath)
		}
	}

	for g := range v.Groups.All() {
		for _, name := range g.MappedBy(p) {
			out.Mappings = append(out.Mappings, Mapping{name, g.Name})
		}
	}

	return out
}

func findProvider(c *rest.Call) (*fsm.Provider, error) {
	return rest.Find(c.View.Providers, "provider", c.PathParam("provider"))
}

func getProvider(c *rest.Call) (Provider, error) {
	p, err := findProvider(c)
	if err != nil {
		return Provider{}, err
	}

	return showProvider(c.API, c.View, p), nil
}

func createProvider(c *rest.Call, in *ProviderInput) (Provider, error) {
	return putProvider(c, &command.PutProvider{ID: pki.NewID(), Name: in.Name}, &in.ProviderChange)
}

func updateProvider(c *rest.Call, in *ProviderChange) (Provider, error) {
	p, err := findProvider(c)
	_, indexErr := c.IfMatch()
	if err = cmp.Or(err, indexErr); err != nil {
		return Provider{}, err
	}

	if in.Issuer != nil && *in.Issuer != p.Issuer && in.Secret == nil && len(p.Sealed) > 0 {
		return Provider{}, fsm.SecretNeeded("secret", "another issuer")
	}

	return putProvider(c, &command.PutProvider{
		ID:       p.ID,
		IfIndex:  c.MergesWith(&p.Meta),
		Name:     p.Name,
		Disabled: !p.Enabled,
		Settings: p.ProviderSettings,
	}, in)
}

// fieldName matches the name of an attribute or a claim. Directories get it unescaped.
var fieldName = regexp.MustCompile(`^[\w.:/-]{0,255}$`)

func putProvider(c *rest.Call, cmd *command.PutProvider, in *ProviderChange) (Provider, error) {
	s := &cmd.Settings
	fsm.SetIfGiven(&s.Credential, in.Credential)
	fsm.SetIfGiven(&s.URLs, in.URLs)
	fsm.SetIfGiven(&s.Issuer, in.Issuer)
	fsm.SetIfGiven(&s.ClientID, in.ClientID)
	fsm.SetIfGiven(&s.Scopes, in.Scopes)
	fsm.SetIfGiven(&s.GroupsClaim, in.GroupsClaim)
	fsm.SetIfGiven(&s.NameField, in.NameField)
	fsm.SetIfGiven(&s.CA, in.CA)
	fsm.SetIfGiven(&s.IDField, in.IDField)
	fsm.SetIfGiven(&s.Factors, in.Factors)

	if in.Enabled != nil {
		cmd.Disabled = !*in.Enabled
	}
	if credential, isDirectory := c.View.Credentials.Find(s.Credential); isDirectory {
		cmd.CredentialSecret = c.Seal("credential/"+credential.ID, fsm.ValueOf(in.Secret))
	} else if in.Secret != nil {
		s.Sealed = c.Seal("provider/"+cmd.ID, *in.Secret)
	}

	switch issuer, err := url.Parse(s.Issuer); {
	case s.Issuer != "" && (err != nil || issuer.Scheme != "https" || issuer.Host == "" || issuer.User != nil):
		return Provider{}, rest.Invalid("issuer", "must be a URL such as https://login.example.org/realm")
	case s.CA != "" && len(fsm.ParseCertificates([]byte(s.CA))) == 0:
		return Provider{}, rest.Invalid("ca", "has no certificate in PEM")
	case !fieldName.MatchString(s.IDField):
		return Provider{}, rest.Invalid("id_field", "%q is not the name of an attribute", s.IDField)
	case !fieldName.MatchString(s.NameField):
		return Provider{}, rest.Invalid("name_field", "%q is not the name of an attribute or a claim", s.NameField)
	}

	p, err := rest.ApplyAndGet(c, cmd, "provider", providerTable)
	if err != nil {
		return Provider{}, err
	}

	if cmd.CredentialSecret != nil {
		c.Notice("the credential now has this secret; check it with: bcm provider test " + advice.Quote(p.Name))
	}

	return showProvider(c.API, c.View, p), nil
}

func removeProvider(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Providers, "provider", func(p *fsm.Provider) string { return p.ID })
	if err == nil {
		_, err = c.Apply(&command.RemoveProvider{ID: id, IfIndex: index})
	}

	return err
}
