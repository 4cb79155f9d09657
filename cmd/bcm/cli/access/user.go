package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func users(a *command.App) *cobra.Command {
	var filter client.ListUsersParams
	return usage.Group("user", "Manage users",
		command.List(a, command.Listing[client.User]{
			Noun:    "users",
			Request: command.Query(command.API.ListUsers, &filter),
			Columns: userColumns,
			ID:      func(u client.User) string { return u.Id },
			Filters: []command.Filter{
				command.YesNoFilter(&filter.Enabled, "enabled", "true: only enabled users; false: only disabled ones"),
				command.TextFilter(&filter.Group, "group", "filter by group"),
				command.OriginFilter(&filter.Origin),
				command.YesNoFilter(&filter.Differs, "differs", "true: only users who differ on a SEP sesam server"),
				command.TextFilter(&filter.Provider, "provider", "filter by provider"),
				command.YesNoFilter(&filter.Suspended, "suspended", "true: only users who have left their provider"),
				command.TextFilter(&filter.Sync, "sync", "filter by sync status with managed SEP sesam servers",
					"in-step", "waiting", "drift", "unreachable", "partial", "reserved", "standalone"),
			},
		}),
		command.Show(a, command.Object[client.User]{
			Noun:    "user",
			Request: command.ByRef(command.API.GetUser),
			Fields:  userFields,
		}),
		namePending(a, userCreate(a)), namePending(a, userUpdate(a)), namePending(a, userPasswd(a)),
		userImport(a), userExplain(a),
		namePending(a, userSwitch(a, "enable", "Let a user log in again")),
		namePending(a, userSwitch(a, "disable", "Lock out a user, end their sessions and revoke their tokens")),
		userRemove(a),
	)
}

func userColumns(a *command.App) []format.Column[client.User] {
	return []format.Column[client.User]{
		{Title: "name", Cell: func(u client.User) string { return u.Name }},
		{Title: "full name", Cell: func(u client.User) string { return u.FullName }},
		{Title: "groups", Cell: func(u client.User) string { return strings.Join(u.Groups, ", ") }},
		{
			Title:    "state",
			Cell:     userState,
			IsStatus: true,
		},
		{
			Title: "origin",
			Cell: func(u client.User) string {
				return cmp.Or(format.Value(u.Provider), format.Origin(originsText(u.Origin, u.Origins), u.Stale))
			},
		},
		{Title: "changed", Cell: func(u client.User) string { return a.Ago(u.UpdatedAt) }},
		{Title: "accounts", Cell: func(u client.User) string { return accountsSummary(u.Accounts) }},
	}
}

func userState(u client.User) string {
	if u.Enabled && u.Suspended != nil {
		return "suspended"
	}
	return format.Enabled(u.Enabled)
}

func userFields(a *command.App, u client.User) []format.Field {
	login := nonEmpty([]format.Field{
		{"Provider", format.Value(u.Provider)},
		{"ID there", format.Value(u.Subject)},
		{"Suspended, because", format.Value(u.Suspended)},
		{"Last confirmed", a.Time(format.Value(u.ConfirmedAt))},
		{"Created tokens for", strings.Join(format.Value(u.TokensFor), ", ")},
	})
	if u.Factors != nil {
		login = append(login, format.Field{"Second factors", format.Count(*u.Factors)})
	}

	return slices.Concat([]format.Field{
		{"Name", u.Name},
		{"ID", u.Id},
		{"Full name", u.FullName},
		{"Email", u.Email},
		{"Groups", strings.Join(u.Groups, ", ")},
		{"State", userState(u)},
		{"Origin", format.Origin(u.Origin, u.Stale)},
		{"Exists on", strings.Join(u.Origins, ", ")},
		{"Servers", serversText(u.Servers)},
		{"Sync", syncText(u)},
		{"Created", a.Time(u.CreatedAt)},
		{"Changed", a.Time(u.UpdatedAt)},
	}, login, accountFields(u.Accounts))
}

// syncText returns the sync status of a user, and the servers that still lack the password.
func syncText(u client.User) string {
	waiting := strings.Join(format.Value(u.Waiting), ", ")
	switch {
	case waiting == "" && u.Pending != nil:
		return u.Sync + ": " + pendingText(u, *u.Pending)
	case waiting == "" || u.Sync != "waiting":
		return u.Sync
	case u.WaitingUntil == nil:
		return "the password is missing on " + waiting + "; log in as the user, or set it again (bcm user update " +
			advice.Quote(u.Name) + " --password)"
	}

	return u.Sync + " for " + waiting + " to get the newest password"
}

// userFlags has the flags that describe a user.
type userFlags struct {
	fullName, email, passwordFile string
	groups, servers               []string
}

func (p *userFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&p.fullName, "full-name", "", "full name of the user")
	f.StringVar(&p.email, "email", "", "email address")
	f.StringSliceVarP(&p.groups, "group", "g", nil, "group of the user; may be repeated")
	f.StringArrayVar(&p.servers, "server", nil,
		"SEP sesam server of the user, as SERVER or SERVER=GROUP,GROUP; may be repeated; '*' for all, '' for none")
	command.PasswordFlag(cmd, &p.passwordFile)
}

func userCreate(a *command.App) *cobra.Command {
	var p userFlags
	var r command.Output
	var disabled bool
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a user; asks for the password",
		Long: `Create a user; asks for the password. The user's groups give the rights: Auditors may only look,
Operators run and restore backups, and Superusers may do everything. "bcm group list" shows all groups.`,
		Example: "  bcm user create ada --group Operators\n  bcm user create ci -g 'Backup users' " +
			"--password-file - < secret",
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			servers, err := parseServers(cmd, p.servers)
			if err != nil {
				return err
			}

			password, err := a.Password(cmd, p.passwordFile, "Password of "+format.Line(args[0])+": ", true)
			if err != nil {
				return err
			}

			body := client.UserInput{
				Name:     args[0],
				Password: password,
				Servers:  servers,
				Enabled:  new(!disabled),
				Groups:   new(append([]string{}, p.groups...)),
				FullName: command.Given(cmd, "full-name", p.fullName),
				Email:    command.Given(cmd, "email", p.email),
			}

			data, err := command.Read(a.API().CreateUser(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "user %s is created", args[0])
		},
	}

	p.flags(cmd)
	cmd.Flags().BoolVar(&disabled, "disabled", false, "create the user disabled")
	r.Flags(cmd)

	return cmd
}

func userUpdate(a *command.App) *cobra.Command {
	var p userFlags
	var r command.Output
	var newPassword bool
	var name, provider, subject string
	cmd := &cobra.Command{
		Use:   "update USER",
		Short: "Change a user",
		Long: `Change a user. New groups replace the present ones, also in all accounts on SEP sesam servers.
New servers replace the present ones too, and the accounts on other servers are disabled.`,
		Example: "  bcm user update ada --server sesam-1 --server sesam-2=RESTORE",
		Args:    usage.Args("USER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			servers, err := parseServers(cmd, p.servers)
			if err != nil {
				return err
			}

			body := client.UserChange{
				Name:     command.Given(cmd, "name", name),
				Servers:  servers,
				FullName: command.Given(cmd, "full-name", p.fullName),
				Email:    command.Given(cmd, "email", p.email),
				Groups:   command.GivenList(cmd, "group", p.groups),
				Provider: command.Given(cmd, "provider", provider),
				Subject:  command.Given(cmd, "subject", subject),
			}

			if newPassword || p.passwordFile != "" {
				password, err := a.Password(cmd, p.passwordFile, "New password of "+format.Line(args[0])+": ", true)
				if err != nil {
					return err
				}
				body.Password = &password
			}

			return command.Update(a, cmd, command.API.UpdateUser, "user", args[0], body, &r)
		},
	}

	p.flags(cmd)
	cmd.Flags().StringVar(&name, "name", "", "new name, also for the accounts on SEP sesam servers")
	cmd.Flags().StringVar(&provider, "provider", "", "hand the account to this provider; '' makes it local again")
	cmd.Flags().StringVar(&subject, "subject", "", "ID that the user has at that provider")
	cmd.Flags().BoolVar(&newPassword, "password", false, "ask for a new password; the user's sessions end")
	r.Flags(cmd)

	return cmd
}

// originsText returns the origins of a row: the cluster or, for a row that only servers have, the
// servers. Of more than three origins it names only the first.
func originsText(origin string, all []string) string {
	const maxListed = 3
	if slices.Contains(all, fsm.OriginCluster) || len(all) < 2 {
		return origin
	}
	if len(all) > maxListed {
		return fmt.Sprintf("%s and %d more", all[0], len(all)-1)
	}

	return strings.Join(all, ", ")
}
