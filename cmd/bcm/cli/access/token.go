package access

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/duration"
)

// token is a join token, or a [client.APIToken], which has a user instead of roles and uses.
type token struct {
	client.JoinToken
	User string `json:"user"`

	Rights       []string          `json:"rights"`
	AllClients   bool              `json:"all_clients"`
	Clients      []string          `json:"clients"`
	ClientLabels map[string]string `json:"client_labels"`
	Download     bool              `json:"download"`
}

func tokens(a *command.App) *cobra.Command {
	return usage.Group("token", "Manage join tokens for nodes, and API tokens for programs",
		tokenCreate(a), tokenList(a), tokenRevoke(a))
}

// byKind returns a request about API tokens if the flag --api is set, and otherwise about join tokens.
func byKind(isAPI *bool, apiTokens, joinTokens command.Request) command.Request {
	return func(ctx context.Context, api command.API, ref string, edit ...command.Editor) (command.Response, error) {
		if *isAPI {
			return apiTokens(ctx, api, ref, edit...)
		}
		return joinTokens(ctx, api, ref, edit...)
	}
}

func apiFlag(cmd *cobra.Command, api *bool) {
	cmd.Flags().BoolVar(api, "api", false, "API token of a user instead of a join token")
}

func tokenList(a *command.App) *cobra.Command {
	var api bool
	cmd := command.List(a, command.Listing[token]{
		Noun:  "tokens",
		Short: "List join tokens, or with --api, API tokens",
		Request: byKind(&api,
			command.Query(command.API.ListAPITokens, nil), command.Query(command.API.ListJoinTokens, nil)),
		Columns: tokenColumns,
		ID:      func(t token) string { return t.Id },
		Filters: []command.Filter{ // sent by name, so that the managers refuse those of the other kind
			command.TextFilter(nil, "role", "filter by role", fsm.Roles()...),
			command.TextFilter(nil, "user", "filter by user (with --api)"),
			command.YesNoFilter(nil, "revoked", "true: only revoked tokens; false: only others"),
		},
	})

	apiFlag(cmd, &api)
	return cmd
}

func tokenColumns(a *command.App) []format.Column[token] {
	return []format.Column[token]{
		{Title: "id", Cell: func(t token) string { return t.Id }},
		{Title: "name", Cell: func(t token) string { return t.Name }},
		{Title: "for", Cell: token.purposeText},
		{Title: "used", Cell: token.usesText},
		{
			Title:    "state",
			Cell:     func(t token) string { return t.state(a.Now()) },
			IsStatus: true,
		},
		{Title: "expires", Cell: func(t token) string { return a.Ago(t.ExpiresAt) }},
		{Title: "created", Cell: func(t token) string { return a.Ago(t.CreatedAt) }},
		{Title: "created by", Cell: func(t token) string { return format.Value(t.Creator) }},
		{Title: "last use", Cell: func(t token) string { return t.lastUseText(a) }},
	}
}

func (t token) purposeText() string {
	limit := strings.TrimSpace(strings.Join(t.Rights, ",") + " " +
		limitText(t.AllClients, t.Clients, t.ClientLabels, t.Download))
	if limit != "" {
		return t.User + ": " + limit
	}

	return cmp.Or(t.User, strings.Join(t.Roles, ","))
}

// lastUseText doesn't say "never", because a token may be older than the recording of uses.
func (t token) lastUseText(a *command.App) string {
	if t.LastUsedAt == nil {
		return ""
	}
	return a.Ago(*t.LastUsedAt)
}

func (t token) usesText() string {
	if format.Value(t.Lasting) {
		return fmt.Sprint(t.Used)
	}
	if t.Uses == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d", t.Used, t.Uses)
}

func (t token) state(now time.Time) string {
	switch {
	case t.Revoked:
		return "revoked"
	case !t.ExpiresAt.IsZero() && !now.Before(t.ExpiresAt):
		return "expired"
	case t.Uses > 0 && t.Used >= t.Uses:
		return "used up"
	}

	return "valid"
}

func tokenCreate(a *command.App) *cobra.Command {
	var r command.Output
	var name, user, ttl string
	var roles, rights []string
	var limit limitFlags
	var uses int
	var api, lasting bool

	cmd := &cobra.Command{
		Use:   "create --roles ROLES",
		Short: "Create a join token for nodes, or with --api, an API token",
		Long: `Create a token. It is shown only once, because the cluster stores only its hash.

By default this is a join token, which lets nodes join with the given roles. The output is
the line to paste on the new host, which installs bcm; in a pipe, it is the command that runs the
node in the foreground. With --api it is an API token, which gives a program the rights of a user;
pass it in BCM_TOKEN or an Authorization header. Everybody can create a token for themselves
that has fewer rights or clients.`,
		Example: `  bcm token create --roles backup-manager,backup-storage --uses 10 --ttl 1h
  bcm token create --roles backup-storage --lasting --quiet > agent.secret
  bcm token create --api --name nightly-report --ttl 90d
  bcm token create --api --right backups:run,backups:read --client web-1`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var lifetime *string
			if cmd.Flags().Changed("ttl") {
				d, err := duration.Parse(ttl)
				if err != nil {
					return usage.Errorf("--ttl %q: write a duration as 90m, 24h or 7d", ttl)
				}
				lifetime = new(d.String())
			}

			if api {
				given, err := limit.change(cmd)
				if err != nil {
					return err
				}

				return createAPIToken(a, cmd, client.APITokenInput{
					Name: command.Given(cmd, "name", name),
					Ttl:  lifetime,
					User: command.Given(cmd, "user", user),

					Rights:       command.GivenList(cmd, "right", rights),
					AllClients:   given.AllClients,
					Clients:      given.Clients,
					ClientLabels: given.ClientLabels,
					Download:     given.Download,
				}, &r)
			}

			body := client.JoinTokenInput{
				Name:  command.Given(cmd, "name", name),
				Roles: roles,
				Ttl:   cmp.Or(lifetime, new(time.Hour.String())),
				Uses:  new(int64(uses)),
			}
			if lasting {
				body.Lasting = &lasting
				body.Ttl, body.Uses = lifetime, command.Given(cmd, "uses", int64(uses))
			}

			return createJoinToken(a, cmd, body, &r)
		},
	}

	f := cmd.Flags()
	f.StringSliceVar(&roles, "roles", nil, "roles for the nodes that join")
	f.IntVar(&uses, "uses", 1, "number of nodes that may join")
	f.BoolVar(&lasting, "lasting", false, "create a secret, which admits any number of new nodes until it is revoked")
	f.StringVar(&ttl, "ttl", "1h", "how long the token is valid; with --api, unlimited by default")
	f.StringVar(&name, "name", "", "name that describes the purpose")
	f.StringVar(&user, "user", "", "user whose rights the token has, with --api (default: you)")
	f.StringSliceVar(&rights, "right", nil, "with --api: the token has only this right; may be repeated")
	limit.flags(cmd)
	apiFlag(cmd, &api)
	command.FlagValues(cmd, "roles", fsm.Roles())
	r.Flags(cmd)

	return cmd
}

func createJoinToken(a *command.App, cmd *cobra.Command, body client.JoinTokenInput, r *command.Output) error {
	for _, flag := range []string{"user", "right", "client", "client-label", "all-clients", "no-download"} {
		if cmd.Flags().Changed(flag) {
			return usage.Errorf("%s: --%s needs --api", cmd.CommandPath(), flag)
		}
	}

	if err := usage.RequireFlags(cmd, "roles"); err != nil {
		return err
	}

	m, data, err := command.Decode[client.MadeJoinToken](a.API().CreateJoinToken(cmd.Context(), nil, body))
	if err != nil {
		return err
	}
	if r.JSON || r.Quiet {
		return printToken(cmd, r, data, m.Token)
	}

	valid := "until it is revoked"
	if body.Lasting == nil {
		valid = fmt.Sprintf("for %s until %s", format.Plural(*body.Uses, "node"), a.Time(m.ExpiresAt))
	}

	// The manual promises a pipe the command of bcm, to which a script can add flags.
	line := format.Value(m.InstallCommand)
	if line != "" && a.IsTerminal(cmd.OutOrStdout()) {
		fmt.Fprintf(cmd.ErrOrStderr(), "valid %s; run this as root on the new host:\n", valid)
		fmt.Fprintln(cmd.OutOrStdout(), format.Clean(line))
		fmt.Fprintf(cmd.ErrOrStderr(), "or this, to run the node in the foreground:\n%s\n", format.Line(m.Command))

		return nil
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "valid %s; run this on the new host:\n", valid)
	fmt.Fprintln(cmd.OutOrStdout(), format.Line(cmp.Or(m.Command, m.Token)))

	if m.ServiceCommand != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "or this, if bcm was installed from a package:\n%s\n",
			format.Line(m.ServiceCommand))
	}

	return nil
}

func createAPIToken(a *command.App, cmd *cobra.Command, body client.APITokenInput, r *command.Output) error {
	for _, flag := range []string{"roles", "uses", "lasting"} {
		if cmd.Flags().Changed(flag) {
			return usage.Errorf("%s: --%s is for join tokens; leave out --api", cmd.CommandPath(), flag)
		}
	}

	if body.Rights != nil && len(*body.Rights) == 0 {
		return usage.Errorf("%s: --right names no right; leave it out for all of them", cmd.CommandPath())
	}

	m, data, err := command.Decode[client.MadeAPIToken](a.API().CreateAPIToken(cmd.Context(), nil, body))
	if err != nil {
		return err
	}
	if r.JSON || r.Quiet {
		return printToken(cmd, r, data, m.Token)
	}

	end := "without expiry"
	if m.ExpiresAt != nil {
		end = "until " + a.Time(*m.ExpiresAt)
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "valid %s; store it safely, it is not shown again:\n", end)
	fmt.Fprintln(cmd.OutOrStdout(), format.Line(m.Token))
	return nil
}

// printToken prints a new token for programs.
func printToken(cmd *cobra.Command, r *command.Output, data []byte, token string) error {
	if r.JSON {
		return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
	}

	fmt.Fprintln(cmd.OutOrStdout(), format.Line(token))
	return nil
}

// revokeAnyToken revokes a join token, or else an API token.
func revokeAnyToken(ctx context.Context, api command.API, id string, edit ...command.Editor) (command.Response, error) {
	res, err := api.RevokeJoinToken(ctx, id, nil, edit...)
	if !slices.Contains([]fsm.Code{fsm.NotFound, fsm.Denied}, fsm.CodeOf(err)) {
		return res, err
	}

	res, second := api.RevokeAPIToken(ctx, id, nil, edit...)
	if fsm.CodeOf(second) == fsm.NotFound {
		return nil, err
	}

	return res, second
}

func tokenRevoke(a *command.App) *cobra.Command {
	var api bool
	cmd := command.Remove(a, command.Removal{
		Noun:     "token",
		Use:      "revoke",
		Short:    "Revoke a token; nodes that joined with it stay",
		Question: "revoke token %s",
		Done:     "revoked",
		Request:  byKind(&api, command.ByRef(command.API.RevokeAPIToken), revokeAnyToken),
	})

	apiFlag(cmd, &api)
	cmd.ValidArgsFunction = func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if api {
			return a.Suggest(cmd, "api token", prefix)
		}

		return a.Suggest(cmd, "token", prefix)
	}

	return cmd
}
