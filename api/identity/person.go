package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/text/unicode/norm"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Person is what a provider says about somebody.
type Person struct {
	Subject  string // never changes
	Name     string
	FullName string
	Email    string
	Groups   []Group

	// Left says why the person may not log in, "" if they may.
	Left string
	// Absent says that the provider has only found nothing, as it also does if bcm may not read enough.
	Absent bool

	// Only of OpenID Connect:
	Methods      []string // of the login: the claims amr and acr
	GroupsInInfo bool     // the ID token lacks the groups

	// Only of directories:
	dn, uid string
}

// Group is a group of a provider.
type Group struct {
	Name string
	DN   string // only in directories

	onlyForMail bool // a distribution group of Active Directory
}

// is reports whether an administrator means the group by a name. Directories ignore case, spaces between the
// parts of a DN, and how accents are stored.
func (g Group) is(name string) bool {
	if g.DN == "" {
		return g.Name == name
	}

	name = norm.NFC.String(name)
	if !strings.Contains(name, "=") {
		return strings.EqualFold(norm.NFC.String(g.Name), name)
	}

	wanted, wantedErr := ldap.ParseDN(name)
	own, ownErr := ldap.ParseDN(norm.NFC.String(g.DN))

	return wantedErr == nil && ownErr == nil && wanted.EqualFold(own)
}

// GroupsIn returns the sorted ids of the cluster's groups that a provider gives the person.
func (p *Person) GroupsIn(v *fsm.View, provider *fsm.Provider) (ids []string) {
	isMember := func(name string) bool {
		return slices.ContainsFunc(p.Groups, func(g Group) bool { return g.is(name) })
	}

	for g := range v.Groups.All() {
		if slices.ContainsFunc(g.MappedBy(provider), isMember) {
			ids = append(ids, g.ID)
		}
	}

	slices.Sort(ids)

	return ids
}

// GroupNames returns the names that the provider has for the person's groups.
func (p *Person) GroupNames() (names []string) {
	for _, g := range p.Groups {
		names = append(names, g.Name)
	}
	return names
}

// Follow returns the command that makes a user like the person. It suspends one without groups.
func (p *Person) Follow(v *fsm.View, provider *fsm.Provider) *command.FollowProvider {
	cmd := &command.FollowProvider{
		ProviderAnswer: command.ProviderAnswer{Provider: provider.ID, ReadAt: v.Index},
		Subject:        p.Subject,
		Name:           p.Name,
		FullName:       strings.ToValidUTF8(p.FullName, "\uFFFD"),
		Email:          strings.ToValidUTF8(p.Email, "\uFFFD"),
		Groups:         p.GroupsIn(v, provider),
		Suspend:        p.Left,
	}
	if cmd.Suspend == "" && len(cmd.Groups) == 0 {
		cmd.Suspend = "provider " + provider.Name + " has them in no group that gives rights here"
	}

	return cmd
}

// tlsConfig returns how to verify the servers of a provider.
func tlsConfig(p *fsm.Provider) *tls.Config {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if p.CA != "" {
		cfg.RootCAs = x509.NewCertPool()
		cfg.RootCAs.AppendCertsFromPEM([]byte(p.CA))
	}

	return cfg
}

// explainTLS adds the remedy to an error about a server's certificate.
func explainTLS(err error) error {
	switch text := err.Error(); { // the libraries wrap only the texts
	case strings.Contains(text, "unknown authority"):
		return fmt.Errorf("%w; give the certificate of its CA: bcm provider update NAME --provider-ca FILE", err)
	case strings.Contains(text, "negative serial"), strings.Contains(text, "legacy Common Name"):
		return fmt.Errorf("%w; the certificate is outdated, as is the one that Samba makes itself; "+
			"give the server one of your CA, with its name as an alternative name", err)
	case strings.Contains(text, "certificate is valid for"), strings.Contains(text, "IP SANs"):
		return fmt.Errorf("%w; use a name from the certificate in the URL", err)
	}

	return err
}

// ErrWrongPassword says that a directory has refused a user's password.
var ErrWrongPassword = errors.New("the directory refuses the password")
