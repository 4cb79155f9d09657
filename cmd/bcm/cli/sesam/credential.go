package sesam

import (
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func credentials(a *command.App) *cobra.Command {
	var filter client.ListCredentialsParams
	return usage.Group("credential", "Manage the LDAP and AD credentials for logins and SEP sesam servers",
		command.List(a, command.Listing[client.Credential]{
			Noun:    "credentials",
			Request: command.Query(command.API.ListCredentials, &filter),
			Columns: credentialColumns,
			ID:      func(c client.Credential) string { return c.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Type, "type", "filter by type", directoryTypes()...),
				command.YesNoFilter(&filter.Enabled, "enabled", "true: only enabled credentials; false: only others"),
			},
		}),
		command.Show(a, command.Object[client.Credential]{
			Noun:    "credential",
			Request: command.ByRef(command.API.GetCredential),
			Fields:  credentialFields,
		}),
		credentialCreate(a), credentialUpdate(a),
		command.Remove(a, command.Removal{
			Noun:    "credential",
			Request: command.ByRef(command.API.RemoveCredential),
			Short:   "Remove a credential from the cluster and its SEP sesam servers",
		}),
	)
}

func directoryTypes() []string {
	var names []string
	for _, t := range fsm.DirectoryTypes() {
		names = append(names, string(t))
	}
	return names
}

func credentialColumns(*command.App) []format.Column[client.Credential] {
	return []format.Column[client.Credential]{
		{Title: "name", Cell: func(c client.Credential) string { return c.Name }},
		{Title: "type", Cell: func(c client.Credential) string { return c.Type }},
		{
			Title:      "rank",
			Cell:       func(c client.Credential) string { return format.Count(c.Rank) },
			AlignRight: true,
		},
		{Title: "url", Cell: func(c client.Credential) string { return c.Url }},
		{Title: "enabled", Cell: func(c client.Credential) string { return format.YesNo(c.Enabled) }},
		{Title: "servers", Cell: func(c client.Credential) string { return strings.Join(c.Servers, " ") }},
		{Title: "waiting", Cell: func(c client.Credential) string { return strings.Join(c.Waiting, " ") }},
	}
}

func credentialFields(a *command.App, c client.Credential) []format.Field {
	secret := "none"
	if c.HasSecret {
		secret = "stored, but never shown"
	}

	return []format.Field{
		{"Name", c.Name},
		{"ID", c.Id},
		{"Type", c.Type},
		{"URL", c.Url},
		{"Domain", c.Domain},
		{"User base", c.UserBase},
		{"Base", c.Base},
		{"Manager", c.Manager},
		{"Secret", secret},
		{"Rank", format.Count(c.Rank)},
		{"Enabled", format.YesNo(c.Enabled)},
		{"Servers", strings.Join(c.Servers, "\n")},
		{"Waiting for the secret", strings.Join(c.Waiting, "\n")},
		{"Changed", a.Time(c.UpdatedAt)},
	}
}

// credentialFlags has the flags that describe a credential.
type credentialFlags struct {
	kind, url, domain, userBase, base, manager, secretFile string
	rank                                                   int
	servers                                                []string
	askSecret, enabled                                     bool
}

func (options *credentialFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&options.kind, "type", "LDAP", "LDAP or AD")
	f.StringVar(&options.url, "url", "", "URL of the directory, such as ldaps://host:636")
	f.StringVar(&options.domain, "domain", "", "domain (AD)")
	f.StringVar(&options.userBase, "user-base", "", "base DN of the users (LDAP)")
	f.StringVar(&options.base, "base", "", "base DN of the groups; the root for AD")
	f.StringVar(&options.manager, "manager", "", "DN to bind as; the secret is its password")
	f.IntVar(&options.rank, "rank", 0, "servers query directories in ascending rank")
	f.StringSliceVar(&options.servers, "server", nil,
		"server that gets the credential; may be repeated; * for all managed servers")
	f.BoolVar(&options.enabled, "enabled", true, "let users of the directory log in")
	f.BoolVar(&options.askSecret, "secret", false, "ask for the secret")
	f.StringVar(&options.secretFile, "secret-file", "",
		`file with the secret in its first line; "-" for standard input`)
	command.FlagValues(cmd, "type", directoryTypes())
	command.FlagNoun(cmd, "manager", "directory entry")
}

func (options *credentialFlags) body(a *command.App, cmd *cobra.Command, name string) (client.CredentialChange, error) {
	body := client.CredentialChange{
		Type:     command.Given(cmd, "type", options.kind),
		Url:      command.Given(cmd, "url", options.url),
		Domain:   command.Given(cmd, "domain", options.domain),
		UserBase: command.Given(cmd, "user-base", options.userBase),
		Base:     command.Given(cmd, "base", options.base),
		Manager:  command.Given(cmd, "manager", options.manager),
		Rank:     command.Given(cmd, "rank", int64(options.rank)),
		Servers:  command.GivenList(cmd, "server", options.servers),
		Enabled:  command.Given(cmd, "enabled", options.enabled),
	}

	if options.askSecret || options.secretFile != "" {
		secret, err := a.Password(cmd, options.secretFile, "Secret of "+format.Line(name)+": ", true)
		if err != nil {
			return body, err
		}
		body.Secret = &secret
	}

	return body, nil
}

func credentialCreate(a *command.App) *cobra.Command {
	var options credentialFlags
	var output command.Output
	cmd := &cobra.Command{
		Use:   "create NAME --url URL",
		Short: "Create a credential; only the servers given with --server get it",
		Example: `  bcm credential create ldap --url ldaps://ldap.example.org:636 ` +
			`--user-base ou=people,dc=example,dc=org \
    --base ou=groups,dc=example,dc=org --manager cn=bcm,dc=example,dc=org --secret --server '*'`,
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			given, err := options.body(a, cmd, args[0])
			if err != nil {
				return err
			}

			body := client.CredentialInput{
				Name:     args[0],
				Type:     options.kind,
				Url:      options.url,
				Domain:   given.Domain,
				UserBase: given.UserBase,
				Base:     given.Base,
				Manager:  given.Manager,
				Rank:     given.Rank,
				Servers:  given.Servers,
				Enabled:  given.Enabled,
				Secret:   given.Secret,
			}

			data, err := command.Read(a.API().CreateCredential(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			return output.Write(cmd, data, "credential %s is created", args[0])
		},
	}

	options.flags(cmd)
	output.Flags(cmd)
	return cmd
}

func credentialUpdate(a *command.App) *cobra.Command {
	var options credentialFlags
	var output command.Output
	var name string
	cmd := &cobra.Command{
		Use:   "update CREDENTIAL",
		Short: "Change a credential",
		Long:  "Change a credential. New servers replace the present ones; --server= removes it from all.",
		Args:  usage.Args("CREDENTIAL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := options.body(a, cmd, args[0])
			if err != nil {
				return err
			}

			body.Name = command.Given(cmd, "name", name)
			return command.Update(a, cmd, command.API.UpdateCredential, "credential", args[0], body, &output)
		},
	}

	options.flags(cmd)
	cmd.Flags().StringVar(&name, "name", "", "new name")
	output.Flags(cmd)

	return cmd
}
