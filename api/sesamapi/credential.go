package sesamapi

import (
	"slices"
	"strings"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Directory is an LDAP or AD directory, with the locations of its users and groups.
type Directory struct {
	// LDAP or AD
	Type string `json:"type"`

	URL string `json:"url"`

	// AD only: domain
	Domain string `json:"domain"`

	// LDAP only: base DN of the users
	UserBase string `json:"user_base"`

	// Base DN of the groups; for AD, the root
	Base string `json:"base"`

	// DN of the account that the secret belongs to
	Manager string `json:"manager"`

	// Order in which directories are queried, lowest first
	Rank int `json:"rank"`
}

// Credential has the account with which SEP sesam servers log in to a directory.
type Credential struct {
	rest.Meta
	Name    string `json:"name"`
	Enabled bool   `json:"enabled"`
	Directory

	// Names of the managed servers that get the credential; * means all
	Servers []string `json:"servers"`

	// Whether a secret is set; the secret itself is never shown
	HasSecret bool `json:"has_secret"`

	// Names of the managed servers that do not have the latest secret yet
	Waiting []string `json:"waiting"`
}

// CredentialInput creates a credential.
type CredentialInput struct {
	Name string `json:"name"`

	// LDAP or AD
	Type string `json:"type"`

	URL string `json:"url" example:"ldaps://ldap.example.org:636"`

	// AD only: domain, required
	Domain string `json:"domain,omitempty"`

	UserBase string `json:"user_base,omitempty"`
	Base     string `json:"base,omitempty"`
	Manager  string `json:"manager,omitempty"`
	Secret   string `json:"secret,omitempty"`

	// 0 to 1000
	Rank int `json:"rank,omitempty"`

	// true by default
	Enabled *bool `json:"enabled,omitempty"`

	// Ids or names of servers, or * for all; none by default
	Servers []string `json:"servers,omitempty"`
}

// CredentialChange changes a credential. Omitted fields stay the same.
type CredentialChange struct {
	Name     *string `json:"name,omitempty"`
	Type     *string `json:"type,omitempty"`
	URL      *string `json:"url,omitempty"`
	Domain   *string `json:"domain,omitempty"`
	UserBase *string `json:"user_base,omitempty"`
	Base     *string `json:"base,omitempty"`
	Manager  *string `json:"manager,omitempty"`

	// New secret, which is sent to each server once; cannot be empty
	Secret *string `json:"secret,omitempty"`

	Rank    *int      `json:"rank,omitempty"`
	Enabled *bool     `json:"enabled,omitempty"`
	Servers *[]string `json:"servers,omitempty"`
}

func credentialTable(v *fsm.View) table.Table[fsm.Credential] { return v.Credentials }
func credentialMeta(r *fsm.Credential) *table.Meta            { return &r.Meta }
func credentialID(r *fsm.Credential) string                   { return r.ID }

func showDirectory(d *fsm.Directory) Directory {
	return Directory{
		Type:     string(d.Type),
		URL:      d.URL,
		Domain:   d.Domain,
		UserBase: d.UserBase,
		Base:     d.Base,
		Manager:  d.Manager,
		Rank:     d.Rank,
	}
}

func showCredential(_ *rest.API, v *fsm.View, r *fsm.Credential) Credential {
	out := Credential{
		Meta:      rest.MetaOf(&r.Meta),
		Name:      r.Name,
		Enabled:   r.Enabled,
		Directory: showDirectory(&r.Directory),
		Servers:   []string{},
		HasSecret: len(r.Sealed) > 0,
		Waiting:   []string{},
	}

	for _, id := range r.Servers {
		if id != fsm.AllServers {
			id = model.NodeName(v, id)
		}
		out.Servers = append(out.Servers, id)
	}

	for s := range v.Servers.By("mode", string(fsm.Managed)) {
		if r.SecretPending(s) {
			out.Waiting = append(out.Waiting, model.NodeName(v, s.ID))
		}
	}

	slices.Sort(out.Servers)
	slices.Sort(out.Waiting)
	return out
}

// CredentialNoun defines directory credentials.
func CredentialNoun() rest.Noun[fsm.Credential, Credential] {
	return rest.Noun[fsm.Credential, Credential]{
		Name:        "credentials",
		Right:       fsm.UsersRead,
		OperationID: "listCredentials",
		Summary:     "List directory credentials",
		Table:       credentialTable,
		Meta:        credentialMeta,
		Show:        showCredential,
		DefaultSort: "rank,name",
		Filters: []listing.Filter[fsm.Credential]{
			{
				Name:          "type",
				Summary:       "Type of directory",
				AllowedValues: rest.Strings(fsm.DirectoryTypes()),
				Has: func(r *fsm.Credential, key string) bool {
					return string(r.Directory.Type) == key
				},
			},
			listing.Bool("enabled", "Only enabled or only disabled credentials", func(r *fsm.Credential) bool {
				return r.Enabled
			}),
		},
		Orders: []listing.Order[fsm.Credential]{
			listing.ByName("name", func(r *fsm.Credential) string { return r.Name }),
			listing.ByName("type", func(r *fsm.Credential) string { return string(r.Directory.Type) }),
			listing.ByNumber("rank", func(r *fsm.Credential) int64 { return int64(r.Directory.Rank) }),
			listing.ByCreation("", credentialMeta),
			listing.ByChange(credentialMeta),
		},
		Routes: []rest.Route{
			rest.Post("/v1/credentials", fsm.UsersWrite, "createCredential",
				"Create a directory credential", rest.Create("/v1/credentials/", createCredential)),
			rest.Get("/v1/credentials/{credential}", fsm.UsersRead, "getCredential",
				"Get a directory credential", rest.Handle(getCredential)),
			rest.Patch("/v1/credentials/{credential}", fsm.UsersWrite, "updateCredential",
				"Update a directory credential", rest.HandleJSON(updateCredential)),
			rest.Delete("/v1/credentials/{credential}", fsm.UsersWrite, "removeCredential",
				"Delete a directory credential from the cluster and its servers", rest.NoContent(removeCredential)),
		},
	}
}

func applyCredentialCommand(c *rest.Call, cmd fsm.Command) (Credential, error) {
	r, err := rest.ApplyAndGet(c, cmd, "credential", credentialTable)
	if err != nil {
		return Credential{}, err
	}
	return showCredential(c.API, c.View, r), nil
}

func getCredential(c *rest.Call) (Credential, error) {
	r, err := rest.Find(c.View.Credentials, "credential", c.PathParam("credential"))
	if err != nil {
		return Credential{}, err
	}
	return showCredential(c.API, c.View, r), nil
}

// sealCredentialSecret encrypts the secret of a credential.
func sealCredentialSecret(c *rest.Call, id, secret string) ([]byte, error) {
	if len(secret) > rest.MaxPassword {
		return nil, rest.Invalid("secret", "must have at most %d bytes", rest.MaxPassword)
	}
	return c.Seal("credential/"+id, secret), nil
}

// errUserInURL comes before the command, whose refusal would put a password into the audit trail.
var errUserInURL = rest.Invalid("url", "must be of the form ldaps://host:port, without a user")

func createCredential(c *rest.Call, in *CredentialInput) (Credential, error) {
	if strings.Contains(in.URL, "@") {
		return Credential{}, errUserInURL
	}

	id := pki.NewID()
	sealed, err := sealCredentialSecret(c, id, in.Secret)
	if err != nil {
		return Credential{}, err
	}

	return applyCredentialCommand(c, &command.CreateCredential{
		ID:       id,
		Name:     in.Name,
		Disabled: in.Enabled != nil && !*in.Enabled,
		Servers:  in.Servers,
		Sealed:   sealed,
		Directory: fsm.Directory{
			Type:     fsm.DirectoryType(in.Type),
			URL:      in.URL,
			Domain:   in.Domain,
			UserBase: in.UserBase,
			Base:     in.Base,
			Manager:  in.Manager,
			Rank:     in.Rank,
		},
	})
}

func updateCredential(c *rest.Call, in *CredentialChange) (Credential, error) {
	if strings.Contains(fsm.ValueOf(in.URL), "@") {
		return Credential{}, errUserInURL
	}

	id, index, err := rest.ChangeTarget(c, c.View.Credentials, "credential", credentialID)
	if err != nil {
		return Credential{}, err
	}

	cmd := &command.UpdateCredential{
		ID:       id,
		IfIndex:  index,
		Name:     in.Name,
		Enabled:  in.Enabled,
		Type:     rest.Cast[fsm.DirectoryType](in.Type),
		URL:      in.URL,
		Domain:   in.Domain,
		UserBase: in.UserBase,
		Base:     in.Base,
		Manager:  in.Manager,
		Rank:     in.Rank,
		Servers:  in.Servers,
	}

	if in.Secret != nil {
		if *in.Secret == "" {
			return Credential{}, rest.Invalid("secret",
				"can't be empty, because servers may use it; omit the field or send a new secret")
		}
		if cmd.Sealed, err = sealCredentialSecret(c, id, *in.Secret); err != nil {
			return Credential{}, err
		}
	}

	return applyCredentialCommand(c, cmd)
}

func removeCredential(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Credentials, "credential", credentialID)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveCredential{ID: id, IfIndex: index})
	return err
}
