package command

import (
	"cmp"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
)

// PutProvider creates a provider, or replaces its settings.
type PutProvider struct {
	ID       string               `cbor:"id"`
	IfIndex  uint64               `cbor:"if_index,omitempty"` // compared with [fsm.Provider.ChangedIndex]
	Name     string               `cbor:"name"`
	Disabled bool                 `cbor:"disabled,omitempty"`
	Settings fsm.ProviderSettings `cbor:"settings"`

	CredentialSecret []byte `cbor:"credential_secret,omitempty" since:"16"` // sealed; replaces that of a directory
}

// NewName returns the name of the provider.
func (c *PutProvider) NewName() string { return c.Name }

// Apply refuses an author who has fewer rights than the provider can give.
func (c *PutProvider) Apply(tx *fsm.Tx) (string, error) {
	p := fsm.Provider{ID: c.ID, Name: c.Name, ProviderSettings: c.Settings}
	old, exists := tx.Providers.Get(c.ID)

	switch {
	case !exists && c.IfIndex != 0:
		return "", fsm.MissingObject("provider", c.Name)
	case !exists:
		if err := fsm.CheckNewID(tx.Providers, "provider", c.ID); err != nil {
			return "", err
		}
	case old.ChangedIndex > c.IfIndex:
		return "", fsm.Errorf(fsm.Precondition, "provider %s has changed; read it again", old.Name)
	case old.Name != p.Name || old.Type() != p.Type():
		return "", fsm.Errorf(fsm.Conflict, "the name and the type of provider %s can't be changed", old.Name)
	case old.Issuer != p.Issuer && tx.Users.Count("provider", p.ID) > 0:
		return "", fsm.Errorf(fsm.Conflict, "the users of provider %s belong to its issuer; add another provider, "+
			"and link them to it: bcm user update USER --provider NAME --subject ID", old.Name)
	case old.IDField != p.IDField && tx.Users.Count("provider", p.ID) > 0:
		return "", fsm.InvalidField("id_field", "can't be changed while the provider has users, who are known by it")
	default:
		p.Controls, p.ProviderStatus = old.Controls, old.ProviderStatus
	}

	if err := cmp.Or(checkProvider(tx, &p), checkProviderRights(tx, &p)); err != nil {
		return "", err
	}

	if err := c.applySecret(tx, fsm.ValueOf(old), &p); err != nil {
		return "", err
	}

	p.Enabled = !c.Disabled
	putChangedProvider(tx, p)

	if !p.Enabled {
		for _, u := range slices.Collect(tx.Users.By("provider", p.ID)) {
			endSessions(tx, u.ID, "")
		}
	}

	return p.ID, nil
}

// applySecret stores the secret of a directory, which each further server of it needs again. Only the person who has
// entered it needn't repeat it for the credential's first provider.
func (c *PutProvider) applySecret(tx *fsm.Tx, old fsm.Provider, p *fsm.Provider) error {
	credential, isDirectory := tx.Credentials.Get(p.Credential)
	if !isDirectory || tx.ReplaysBefore(16) {
		return nil
	}
	if len(c.CredentialSecret) > 0 {
		tx.SetObject(tx.Providers.Name(), p.ID, p.Name)
		_, err := (&UpdateCredential{ID: credential.ID, Sealed: c.CredentialSecret}).Apply(tx)
		tx.Detail = "secret of credential " + credential.Name

		return err
	}

	known, others := []string{credential.Directory.URL}, providersWith(tx, credential.ID)
	for _, other := range others {
		known = append(known, other.URLs...)
	}

	knowsSecret := old.ID == "" && len(others) == 0 && credential.EnteredBy == fsm.ValueOf(tx.AuthorUser()).ID
	for _, url := range p.URLs {
		if len(credential.Sealed) > 0 && !knowsSecret && !slices.Contains(known, url) {
			return fsm.SecretNeeded("secret", url)
		}
	}

	return nil
}

func checkProvider(tx *fsm.Tx, p *fsm.Provider) error {
	if err := cmp.Or(fsm.CheckName(p.Name), fsm.CheckNameFree(tx.Providers, "provider", p.ID, p.Name)); err != nil {
		return err
	}

	switch isDirectory := p.Type() == fsm.DirectoryProvider; {
	case strings.Contains(p.Name, "="):
		return fsm.InvalidField("name", "must not contain =")
	case isDirectory == (p.Issuer != ""):
		return fsm.InvalidField("credential", "give either the credential of a directory, or an issuer")
	case !isDirectory && len(p.URLs) > 0:
		return fsm.InvalidField("urls", "are only for directories")
	case !isDirectory && p.IDField != "":
		return fsm.InvalidField("id_field", "is only for directories")
	case !isDirectory && p.ClientID == "":
		return fsm.InvalidField("client_id", "is needed; register bcm at the provider to get one")
	case !isDirectory:
		return nil
	case p.ClientID != "" || len(p.Sealed) > 0 || p.Scopes != nil || p.GroupsClaim != "" || len(p.Factors) > 0:
		return fsm.InvalidField("client_id", "a directory has no client, secret, scopes or claims of its own")
	}

	credential, ok := tx.Credentials.Find(p.Credential)
	if !ok {
		return fsm.InvalidField("credential", "no credential %q; create it with bcm credential create", p.Credential)
	}

	p.Credential = credential.ID
	for _, url := range p.URLs {
		other := credential.Directory
		other.URL = url
		if err := other.Check(); err != nil {
			return err
		}
	}

	return nil
}

// checkProviderRights returns an error if a provider can give a group with more rights than the author has.
func checkProviderRights(tx *fsm.Tx, p *fsm.Provider) error {
	for g := range tx.Groups.All() {
		names := g.MappedBy(p)
		if len(names) > 0 && CheckGroupRank(tx, g) != nil {
			return fsm.Errorf(fsm.Denied, "user %s may not change provider %s: its group %q gives group %s, "+
				"which has more rights than %[1]s", tx.AuthorUser().Name, p.Name, names[0], g.Name)
		}
	}

	return nil
}

// putChangedProvider stores a provider whose answers the author may have changed.
func putChangedProvider(tx *fsm.Tx, p fsm.Provider) {
	p.ChangedIndex, p.Controls = tx.Index, addControls(tx, p.Controls, "")
	fsm.Put(tx, tx.Providers, &p)
}

// providersWith returns the providers that use a credential.
func providersWith(tx *fsm.Tx, credential string) []*fsm.Provider {
	return slices.DeleteFunc(slices.Collect(tx.Providers.All()), func(p *fsm.Provider) bool {
		return p.Credential != credential
	})
}

// RemoveProvider removes a provider without users.
type RemoveProvider struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RemoveProvider) Apply(tx *fsm.Tx) (string, error) {
	p, err := fsm.FindEditable(tx, tx.Providers, "provider", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if err := checkProviderRights(tx, p); err != nil {
		return "", err
	}
	if n := tx.Users.Count("provider", p.ID); n > 0 {
		return "", fsm.Errorf(fsm.Conflict, "provider %s has %s; remove them first, or disable the provider; "+
			"see bcm user list --provider %s", p.Name, fsm.Plural(n, "user"), advice.Quote(p.Name))
	}

	fsm.Drop(tx, tx.Providers, p.ID)

	// A later provider of the same name must not inherit the groups.
	for _, old := range slices.Collect(tx.Groups.All()) {
		if p.Type() == fsm.OIDCProvider && len(old.MappedBy(p)) > 0 {
			g := *old
			g.Claims = slices.DeleteFunc(slices.Clone(g.Claims), func(claim string) bool {
				return strings.HasPrefix(claim, p.Name+"=")
			})
			fsm.Put(tx, tx.Groups, &g)
		}
	}

	return p.ID, nil
}

// ReportProvider records how the confirmation of a provider's users has ended.
type ReportProvider struct {
	ID    string `cbor:"id"`
	Error string `cbor:"error,omitempty"`
	Held  int    `cbor:"held,omitempty"`

	Refusal fsm.Opt[string] `cbor:"refusal,omitempty" since:"14"` // of a login; is recorded instead of the rest
}

// MaxProviderError bounds the error of a provider.
const MaxProviderError = 1000

// Apply implements [fsm.Command].
func (c *ReportProvider) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Providers.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("provider", c.ID)
	}

	p := *old
	if c.Refusal != nil {
		p.Refusal = fsm.Truncate(*c.Refusal, MaxProviderError)
		fsm.Put(tx, tx.Providers, &p)

		return p.ID, nil
	}

	p.ProviderStatus = fsm.ProviderStatus{Error: fsm.Truncate(c.Error, MaxProviderError), Held: c.Held}
	if p.Error != "" || p.Held > 0 {
		p.TroubleFrom = cmp.Or(old.TroubleFrom, tx.At)
	}

	fsm.Put(tx, tx.Providers, &p)

	return p.ID, nil
}

// checkClaims returns an error for claims that name no provider of OpenID Connect.
func checkClaims(tx *fsm.Tx, claims []string) error {
	if len(claims) > fsm.MaxExternalGroups {
		return fsm.InvalidField("claims", "at most %d", fsm.MaxExternalGroups)
	}

	for _, claim := range claims {
		name, group, _ := strings.Cut(claim, "=")
		p, ok := tx.Providers.Named(name)

		switch {
		case !fsm.IsExternalName(group):
			return fsm.InvalidField("claims", "%q is not of the form PROVIDER=GROUP", claim)
		case !ok:
			return fsm.InvalidField("claims", "no provider %q; add it first", name)
		case p.Type() != fsm.OIDCProvider:
			return fsm.InvalidField("claims", "provider %s is a directory; name its groups as external groups", name)
		}
	}

	return nil
}
