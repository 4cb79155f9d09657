package access

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// token is either a [client.JoinToken], which has roles and uses, or a [client.APIToken],
// which has a user.
type token struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	Roles     []string  `json:"roles"`
	Uses      int       `json:"uses"`
	Used      int       `json:"used"`
	User      string    `json:"user"`
	Revoked   bool      `json:"revoked"`
	ExpiresAt time.Time `json:"expires_at"`
	CreatedAt time.Time `json:"created_at"`
}

func tokens(a *command.App) *cobra.Command {
	return usage.Group("token", "Manage join tokens for nodes, and API tokens for programs",
		tokenCreate(a), tokenList(a), tokenRevoke(a))
}

// tokenPath returns the API path of API tokens or join tokens.
func tokenPath(api bool) string {
	if api {
		return command.Path("api-tokens")
	}
	return command.Path("join-tokens")
}

func apiFlag(cmd *cobra.Command, api *bool) {
	cmd.Flags().BoolVar(api, "api", false, "API token of a user instead of a join token")
}

func tokenList(a *command.App) *cobra.Command {
	var api bool
	cmd := command.List(a, command.Listing[token]{
		Noun:        "tokens",
		Short:       "List join tokens, or with --api, API tokens",
		DynamicPath: func() string { return tokenPath(api) },
		Columns:     tokenColumns,
		ID:          func(t token) string { return t.ID },
		Filters: []command.Filter{
			{
				Name:   "role",
				Usage:  "filter by role",
				Values: fsm.Roles(),
			},
			{Name: "user", Usage: "filter by user (with --api)"},
			{
				Name:  "revoked",
				Usage: "true: only revoked tokens; false: only others",
				YesNo: true,
			},
		},
	})

	apiFlag(cmd, &api)
	return cmd
}

func tokenColumns(a *command.App) []format.Column[token] {
	return []format.Column[token]{
		{Title: "id", Cell: func(t token) string { return t.ID }},
		{Title: "name", Cell: func(t token) string { return t.Name }},
		{Title: "for", Cell: func(t token) string { return cmp.Or(t.User, strings.Join(t.Roles, ",")) }},
		{Title: "used", Cell: token.usesText},
		{
			Title:    "state",
			Cell:     func(t token) string { return t.state(a.Now()) },
			IsStatus: true,
		},
		{Title: "expires", Cell: func(t token) string { return a.Ago(t.ExpiresAt) }},
		{Title: "created", Cell: func(t token) string { return a.Ago(t.CreatedAt) }},
	}
}

func (t token) usesText() string {
	if t.Uses == 0 {
		return ""
	}
	return strconv.Itoa(t.Used) + " of " + strconv.Itoa(t.Uses)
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
	var roles []string
	var uses int
	var api bool

	cmd := &cobra.Command{
		Use:   "create --roles ROLES",
		Short: "Create a join token for nodes, or with --api, an API token",
		Long: `Create a token. It is shown only once, because the cluster stores only its hash.

By default this is a join token, which lets nodes join with the given roles. The output is
the command to run on the new host: one that runs the node in the foreground, and one for the
installed service. With --api it is an API token, which gives a program the rights of a user;
pass it in BCM_TOKEN or an Authorization header.`,
		Example: `  bcm token create --roles backup-manager,backup-storage --uses 10 --ttl 1h
  bcm token create --api --name nightly-report --ttl 90d`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			body := make(command.Changes)
			body.AddFlag(cmd, "name", "name", name)
			if cmd.Flags().Changed("ttl") {
				d, err := usage.Duration(ttl)
				if err != nil {
					return usage.Errorf("--ttl %q: write a duration as 90m, 24h or 7d", ttl)
				}
				body["ttl"] = d.String()
			}

			if api {
				return createAPIToken(a, cmd, body, user, &r)
			}

			return createJoinToken(a, cmd, body, roles, uses, &r)
		},
	}

	f := cmd.Flags()
	f.StringSliceVar(&roles, "roles", nil, "roles for the nodes that join")
	f.IntVar(&uses, "uses", 1, "number of nodes that may join")
	f.StringVar(&ttl, "ttl", "1h", "how long the token is valid; with --api, unlimited by default")
	f.StringVar(&name, "name", "", "name that describes the purpose")
	f.StringVar(&user, "user", "", "user whose rights the token has, with --api (default: you)")
	apiFlag(cmd, &api)
	command.FlagValues(cmd, "roles", fsm.Roles())
	r.Flags(cmd)

	return cmd
}

// createdToken is a new token: a [client.MadeJoinToken], or a [client.MadeAPIToken], which has no
// command.
type createdToken struct {
	ID        string    `json:"id"`
	Token     string    `json:"token"`
	Command   string    `json:"command"`
	Service   string    `json:"service_command"`
	ExpiresAt time.Time `json:"expires_at"`
}

func createJoinToken(
	a *command.App,
	cmd *cobra.Command,
	body command.Changes,
	roles []string,
	uses int,
	r *command.Output,
) error {
	if cmd.Flags().Changed("user") {
		return usage.Errorf("%s: --user needs --api", cmd.CommandPath())
	}
	if err := usage.RequireFlags(cmd, "roles"); err != nil {
		return err
	}

	body["roles"], body["uses"] = roles, uses
	if body["ttl"] == nil {
		body["ttl"] = "1h0m0s"
	}

	m, err := createToken(a, cmd, false, body, r)
	if m == nil || err != nil {
		return err
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "valid for %s until %s; run this on the new host:\n",
		format.Plural(uses, "node"), a.Time(m.ExpiresAt))
	fmt.Fprintln(cmd.OutOrStdout(), format.Line(cmp.Or(m.Command, m.Token)))

	if m.Service != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "or this, if bcm was installed from a package:\n%s\n", format.Line(m.Service))
	}

	return nil
}

func createAPIToken(a *command.App, cmd *cobra.Command, body command.Changes, user string, r *command.Output) error {
	for _, flag := range []string{"roles", "uses"} {
		if cmd.Flags().Changed(flag) {
			return usage.Errorf("%s: --%s is for join tokens; leave out --api", cmd.CommandPath(), flag)
		}
	}

	body.AddFlag(cmd, "user", "user", user)
	m, err := createToken(a, cmd, true, body, r)
	if m == nil || err != nil {
		return err
	}

	end := "without expiry"
	if !m.ExpiresAt.IsZero() {
		end = "until " + a.Time(m.ExpiresAt)
	}

	fmt.Fprintf(cmd.ErrOrStderr(), "valid %s; store it safely, it is not shown again:\n", end)
	fmt.Fprintln(cmd.OutOrStdout(), format.Line(m.Token))
	return nil
}

// createToken creates a token. It returns nil if it has already printed the result, with
// --json or -q.
func createToken(
	a *command.App,
	cmd *cobra.Command,
	api bool,
	body command.Changes,
	r *command.Output,
) (*createdToken, error) {
	data, err := a.Send(cmd, "POST", tokenPath(api), body)
	if err != nil {
		return nil, err
	}
	if r.JSON {
		return nil, format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
	}

	m := new(createdToken)
	if err := command.Unmarshal(data, m); err != nil {
		return nil, err
	}

	if r.Quiet {
		fmt.Fprintln(cmd.OutOrStdout(), format.Line(m.Token))
		return nil, nil
	}

	return m, nil
}

func tokenRevoke(a *command.App) *cobra.Command {
	var api bool
	cmd := command.Remove(a, command.Removal{
		Noun:     "token",
		Use:      "revoke",
		Short:    "Revoke a token; nodes that joined with it stay",
		Question: "revoke token %s",
		Done:     "revoked",
		Path:     func(ref string) string { return tokenPath(api) + "/" + command.Path(ref)[len("/v1/"):] },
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
