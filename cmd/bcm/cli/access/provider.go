package access

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/textfile"
)

func providers(a *command.App) *cobra.Command {
	return usage.Group("provider", "Manage the directories and OpenID Connect providers whose users can log in",
		command.List(a, command.Listing[client.Provider]{
			Noun:    "providers",
			Request: command.Query(command.API.ListProviders, nil),
			Columns: providerColumns,
			ID:      func(p client.Provider) string { return p.Id },
		}),
		command.Show(a, command.Object[client.Provider]{
			Noun:    "provider",
			Request: command.ByRef(command.API.GetProvider),
			Fields:  providerFields,
		}),
		providerAdd(a), providerUpdate(a), providerTest(a), providerSync(a),
		command.Act(a, command.Action{
			Use:     "enable PROVIDER",
			Short:   "Let the users of a provider log in again",
			Request: command.SendByRef(command.API.UpdateProvider, client.ProviderChange{Enabled: new(true)}),
			Done:    "enabled",
		}),
		command.Act(a, command.Action{
			Use:     "disable PROVIDER",
			Short:   "Refuse the logins and API tokens of a provider's users, and end their sessions",
			Request: command.SendByRef(command.API.UpdateProvider, client.ProviderChange{Enabled: new(false)}),
			Done:    "disabled",
		}),
		command.Remove(a, command.Removal{
			Noun:    "provider",
			Request: command.ByRef(command.API.RemoveProvider),
			Short:   "Remove a provider without users",
		}),
	)
}

func providerState(p client.Provider) string {
	switch {
	case p.Enabled && p.Error != "":
		return "failing"
	case p.Enabled && p.Held > 0:
		return "waiting"
	}

	return format.Enabled(p.Enabled)
}

func providerColumns(*command.App) []format.Column[client.Provider] {
	return []format.Column[client.Provider]{
		{Title: "name", Cell: func(p client.Provider) string { return p.Name }},
		{Title: "type", Cell: func(p client.Provider) string { return p.Type }},
		{Title: "source", Cell: func(p client.Provider) string { return cmp.Or(p.Issuer, p.Credential) }},
		{Title: "users", Cell: func(p client.Provider) string { return format.Count(p.Users) }, AlignRight: true},
		{Title: "state", Cell: providerState, IsStatus: true},
	}
}

func mappingsText(p client.Provider) string {
	var lines []string
	for _, m := range p.Mappings {
		lines = append(lines, m.From+" gives "+m.Group)
	}

	return strings.Join(lines, "\n")
}

func providerFields(a *command.App, p client.Provider) []format.Field {
	held := ""
	if p.Held > 0 {
		held = format.Plural(p.Held, "user") + "; see bcm provider sync " + advice.Quote(p.Name) + " --dry-run"
	}

	return nonEmpty([]format.Field{
		{"Name", p.Name}, {"ID", p.Id}, {"Type", p.Type}, {"State", providerState(p)},
		{"Error", p.Error}, {"May have left", held},
		{"Credential", p.Credential}, {"Further servers", strings.Join(p.Urls, "\n")},
		{"Issuer", p.Issuer}, {"Client ID", p.ClientId}, {"Scopes", strings.Join(p.Scopes, " ")},
		{"Redirect URIs", strings.Join(p.RedirectUris, "\n")},
		{"Groups claim", p.GroupsClaim}, {"Name from", p.NameField}, {"ID from", format.Value(p.IdField)},
		{"Second factors", strings.Join(format.Value(p.Factors), ", ")},
		{"Groups", cmp.Or(mappingsText(p), "none, so nobody can log in")},
		{"Users", format.Count(p.Users)}, {"Changed", a.Time(p.UpdatedAt)},
	})
}

// providerFlags are the flags of "provider add" and "provider update".
type providerFlags struct {
	credential, issuer, clientID, groupsClaim, nameField, idField, caFile, secretFile string
	urls, scopes, factors                                                             []string
	askSecret                                                                         bool
}

func (p *providerFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&p.credential, "credential", "", "credential of an LDAP or AD directory")
	f.StringSliceVar(&p.urls, "url", nil, "further server of the directory; may be repeated")
	f.StringVar(&p.issuer, "issuer", "", "URL of an OpenID Connect provider")
	f.StringVar(&p.clientID, "client-id", "", "ID that bcm has at that provider")
	f.BoolVar(&p.askSecret, "secret", false, "ask for the secret of that client, or of the directory for a new --url")
	f.StringVar(&p.secretFile, "secret-file", "", `file with the secret in its first line; "-" for standard input`)
	f.StringSliceVar(&p.scopes, "scope", nil, "scope to ask for, instead of the usual ones; may be repeated")
	f.StringVar(&p.groupsClaim, "groups-claim", "", "claim with the groups (default: groups)")
	f.StringVar(&p.nameField, "name-field", "", "attribute or claim with a user's name, if not the usual one")
	f.StringVar(&p.idField, "id-field", "", "attribute with a user's lasting id, if not objectGUID or entryUUID")
	f.StringSliceVar(&p.factors, "factor", nil,
		`value of the claim amr or acr that proves a second factor, instead of the usual ones; "any" checks nothing`)
	f.StringVar(&p.caFile, "provider-ca", "", "file with the CA of the provider's servers")
}

func (p *providerFlags) body(a *command.App, cmd *cobra.Command) (client.ProviderChange, error) {
	body := client.ProviderChange{
		Credential:  command.Given(cmd, "credential", p.credential),
		Urls:        command.GivenList(cmd, "url", p.urls),
		Issuer:      command.Given(cmd, "issuer", p.issuer),
		ClientId:    command.Given(cmd, "client-id", p.clientID),
		Scopes:      command.GivenList(cmd, "scope", p.scopes),
		GroupsClaim: command.Given(cmd, "groups-claim", p.groupsClaim),
		NameField:   command.Given(cmd, "name-field", p.nameField),
		IdField:     command.Given(cmd, "id-field", p.idField),
		Factors:     command.GivenList(cmd, "factor", p.factors),
		Ca:          command.Given(cmd, "provider-ca", ""),
	}

	if p.caFile != "" {
		ca, err := textfile.ReadPEM(p.caFile)
		if err != nil {
			return body, fmt.Errorf("reading the provider's CA: %w", err)
		}
		body.Ca = new(string(ca))
	}

	if !p.askSecret && p.secretFile == "" {
		return body, nil
	}

	secret, err := a.Password(cmd, p.secretFile, "Secret: ", false)
	body.Secret = &secret

	return body, err
}

func providerAdd(a *command.App) *cobra.Command {
	var p providerFlags
	var r command.Output
	cmd := &cobra.Command{
		Use:   "add NAME",
		Short: "Add a directory, or a provider of OpenID Connect",
		Long: `Add a directory, or a provider of OpenID Connect. Its users can log in if one of their groups
gives a group of the cluster: see --external and --claim of bcm group update. External groups
that are already set for SEP sesam servers then give rights in the cluster, too.`,
		Example: "  bcm provider add corp --credential ldap --provider-ca corp.pem\n" +
			"  bcm provider add entra --issuer https://login.example.org/v2.0 --client-id 6731de76 --secret",
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			given, err := p.body(a, cmd)
			if err != nil {
				return err
			}

			body := client.ProviderInput{Name: args[0]}
			data, err := json.Marshal(given)
			if err = cmp.Or(err, json.Unmarshal(data, &body)); err != nil {
				return err
			}

			made, data, err := command.Decode[client.Provider](a.API().CreateProvider(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			for line := range strings.Lines(mappingsText(made)) {
				fmt.Fprintln(cmd.ErrOrStderr(), format.Line(strings.TrimSpace(line)))
			}

			return r.Write(cmd, data, "provider %s is added; check it with bcm provider test", args[0])
		},
	}

	p.flags(cmd)
	r.Flags(cmd)

	return cmd
}

func providerUpdate(a *command.App) *cobra.Command {
	var p providerFlags
	var r command.Output
	cmd := &cobra.Command{
		Use:   "update PROVIDER",
		Short: "Change a provider",
		Args:  usage.Args("PROVIDER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := p.body(a, cmd)
			if err != nil {
				return err
			}

			return command.Update(a, cmd, command.API.UpdateProvider, "provider", args[0], body, &r)
		},
	}

	p.flags(cmd)
	r.Flags(cmd)

	return cmd
}
