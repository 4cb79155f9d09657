package access

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func groups(a *command.App) *cobra.Command {
	var filter client.ListGroupsParams
	return usage.Group("group", "Manage groups of users and their rights",
		command.List(a, command.Listing[client.Group]{
			Noun:    "groups",
			Request: command.Query(command.API.ListGroups, &filter),
			Columns: groupColumns,
			ID:      func(g client.Group) string { return g.Id },
			Filters: []command.Filter{
				command.YesNoFilter(&filter.Enabled, "enabled", "true: only enabled groups; false: only disabled ones"),
				command.YesNoFilter(&filter.Predefined, "predefined",
					"true: only predefined groups; false: only others"),
				command.OriginFilter(&filter.Origin),
				command.YesNoFilter(&filter.Differs, "differs", "true: only groups that differ on a SEP sesam server"),
			},
		}),
		command.Show(a, command.Object[client.Group]{
			Noun:    "group",
			Request: command.ByRef(command.API.GetGroup),
			Fields:  groupFields,
		}),
		groupCreate(a), groupUpdate(a),
		command.Act(a, command.Action{
			Use:     "enable GROUP",
			Short:   "Let a group give its rights again",
			Request: command.SendByRef(command.API.UpdateGroup, client.GroupChange{Enabled: new(true)}),
			Done:    "enabled",
		}),
		command.Act(a, command.Action{
			Use:     "disable GROUP",
			Short:   "Take a group's rights and access from its members, until it is enabled",
			Request: command.SendByRef(command.API.UpdateGroup, client.GroupChange{Enabled: new(false)}),
			Done:    "disabled",
		}),
		command.Remove(a, command.Removal{
			Noun:    "group",
			Request: command.ByRef(command.API.RemoveGroup),
			Short:   "Remove a group without members",
		}),
	)
}

func groupColumns(*command.App) []format.Column[client.Group] {
	return []format.Column[client.Group]{
		{Title: "name", Cell: func(g client.Group) string { return g.Name }},
		{
			Title:      "rank",
			Cell:       func(g client.Group) string { return format.Count(g.Rank) },
			AlignRight: true,
		},
		{Title: "rights", Cell: func(g client.Group) string { return rightsSummary(g.Rights) }},
		{
			Title:      "members",
			Cell:       func(g client.Group) string { return format.Count(g.Members) },
			AlignRight: true,
		},
		{Title: "predefined", Cell: func(g client.Group) string { return format.YesNo(g.Predefined) }},
		{
			Title: "origin",
			Cell:  func(g client.Group) string { return format.Origin(originsText(g.Origin, g.Origins), g.Stale) },
		},
		{Title: "state", Cell: func(g client.Group) string { return format.Enabled(g.Enabled) }},
		{Title: "description", Cell: func(g client.Group) string { return g.Description }},
		{Title: "differs", Cell: func(g client.Group) string { return format.YesNo(g.Differs) }},
	}
}

// rightsSummary lists up to three rights, and otherwise returns their number.
func rightsSummary(rights []string) string {
	switch {
	case len(rights) == 1 && rights[0] == string(fsm.AllRights):
		return "all"
	case len(rights) > 3:
		return strconv.Itoa(len(rights))
	}

	return strings.Join(rights, " ")
}

// rightsText lists all rights.
func rightsText(rights []string, separator string) string {
	words := slices.Clone(rights)
	if i := slices.Index(words, string(fsm.AllRights)); i >= 0 {
		words[i] = "all"
	}
	return strings.Join(words, separator)
}

func groupFields(a *command.App, g client.Group) []format.Field {
	return append([]format.Field{
		{"Name", g.Name},
		{"ID", g.Id},
		{"State", format.Enabled(g.Enabled)},
		{"Description", g.Description},
		{"Rank", format.Count(g.Rank)},
		{"Rights", rightsText(g.Rights, "\n")},
		{"Members", format.Count(g.Members)},
		{"Predefined", format.YesNo(g.Predefined)},
		{"External groups", strings.Join(g.External, "\n")},
		{"Claims", strings.Join(g.Claims, "\n")},
		{"Limit", limitText(g.AllClients, g.Clients, g.ClientLabels, g.Download)},
		{"Needs second factor", format.YesNo(g.RequireFactor)},
		{"Origin", format.Origin(g.Origin, g.Stale)},
		{"Exists on", strings.Join(g.Origins, ", ")},
		{"Changed", a.Time(g.UpdatedAt)},
	}, accountFields(g.Accounts)...)
}

// groupFlags are the flags of "group create" and "group update".
type groupFlags struct {
	name, description        string
	rights, external, claims []string
	rank                     int
	requireFactor            bool
	limit                    limitFlags
}

func (g *groupFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&g.description, "description", "", "what the group is for")
	f.StringSliceVar(&g.rights, "right", nil, "right of its members, such as backups:run; may be repeated")
	f.StringArrayVar(&g.external, "external", nil,
		"LDAP or AD group whose members get this one, also on SEP sesam servers; may be repeated; '' for none")
	f.StringArrayVar(&g.claims, "claim", nil,
		"PROVIDER=GROUP of OpenID Connect whose members get this one; may be repeated; '' for none")
	f.BoolVar(&g.requireFactor, "require-factor", false,
		"members need a second factor to log in; a provider of OpenID Connect must report it")
	g.limit.flags(cmd)
	f.IntVar(&g.rank, "rank", 0, "0 to 100; users can't manage users of a higher rank")

	rights := []string{string(fsm.AllRights)}
	for _, r := range fsm.Rights() {
		rights = append(rights, string(r))
	}

	command.FlagValues(cmd, "right", rights)
}

func (g *groupFlags) body(cmd *cobra.Command) (client.GroupChange, error) {
	names := func(flag string, given []string) *[]string {
		isEmpty := func(name string) bool { return name == "" }
		return command.Given(cmd, flag, slices.DeleteFunc(append([]string{}, given...), isEmpty))
	}

	body, err := g.limit.change(cmd)
	body.Description = command.Given(cmd, "description", g.description)
	body.Rights = command.GivenList(cmd, "right", g.rights)
	body.Rank = command.Given(cmd, "rank", int64(g.rank))
	body.External, body.Claims = names("external", g.external), names("claim", g.claims)
	body.RequireFactor = command.Given(cmd, "require-factor", g.requireFactor)

	return body, err
}

func groupCreate(a *command.App) *cobra.Command {
	var g groupFlags
	var r command.Output
	var disabled bool
	cmd := &cobra.Command{
		Use:     "create NAME",
		Short:   "Create a group",
		Example: "  bcm group create 'Night shift' --right backups:read,backups:run --rank 30",
		Args:    usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			given, err := g.body(cmd)
			if err != nil {
				return err
			}

			body := client.GroupInput{
				Name:        args[0],
				Description: given.Description,
				Rights:      new(append([]string{}, g.rights...)),
				Rank:        given.Rank,
				External:    given.External,
				Enabled:     command.Given(cmd, "disabled", !disabled),

				Claims:        given.Claims,
				RequireFactor: given.RequireFactor,
				AllClients:    given.AllClients,
				Clients:       given.Clients,
				ClientLabels:  given.ClientLabels,
				Download:      given.Download,
			}

			data, err := command.Read(a.API().CreateGroup(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "group %s is created", args[0])
		},
	}

	g.flags(cmd)
	cmd.Flags().BoolVar(&disabled, "disabled", false, "the group gives no rights until it is enabled")
	r.Flags(cmd)
	return cmd
}

func groupUpdate(a *command.App) *cobra.Command {
	var g groupFlags
	var r command.Output
	cmd := &cobra.Command{
		Use:   "update GROUP",
		Short: "Change a group",
		Long: `Change a group. Each list that you give replaces the present one. A predefined group keeps its
rights, and can't be limited to some clients.`,
		Example: "  bcm group update Operators --external 'CN=Backup,OU=Groups,DC=example,DC=org' " +
			"--external backup-ops\n  bcm group update Helpdesk --client web-1 --client-label team=shop --no-download",
		Args: usage.Args("GROUP"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body, err := g.body(cmd)
			if err != nil {
				return err
			}

			body.Name = command.Given(cmd, "name", g.name)
			return command.Update(a, cmd, command.API.UpdateGroup, "group", args[0], body, &r)
		},
	}

	g.flags(cmd)
	cmd.Flags().StringVar(&g.name, "name", "", "new name")
	r.Flags(cmd)

	return cmd
}
