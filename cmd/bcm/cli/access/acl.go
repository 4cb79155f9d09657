package access

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func acls(a *command.App) *cobra.Command {
	var filter client.ListACLsParams
	return usage.Group("acl", "Manage access lists of clients, tasks, schedules and repositories",
		command.List(a, command.Listing[client.ACL]{
			Noun:    "access lists",
			Request: command.Query(command.API.ListACLs, &filter),
			Columns: aclColumns,
			ID:      func(l client.ACL) string { return l.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Kind, "kind", "filter by kind of object", fsm.ACLNouns()...),
			},
		}),
		command.Show(a, command.Object[client.ACL]{
			Noun:    "object",
			Short:   "Show the access list of an object",
			Request: getACL,
			Fields:  aclFields,
		}),
		aclSet(a),
		command.Remove(a, command.Removal{
			Noun:     "object",
			Request:  removeACL,
			Short:    "Remove an access list: every user with the right may then use the object",
			Question: "let every user with the right use %s",
			Done:     "no longer restricted",
		}),
	)
}

// getACL requests the access list of an object. ref has the form clients/web-1.
func getACL(ctx context.Context, api command.API, ref string, _ ...command.Editor) (command.Response, error) {
	kind, object, _ := strings.Cut(ref, "/")
	return api.GetACL(ctx, kind, object, nil)
}

func removeACL(ctx context.Context, api command.API, ref string, _ ...command.Editor) (command.Response, error) {
	kind, object, _ := strings.Cut(ref, "/")
	return api.RemoveACL(ctx, kind, object, nil)
}

func aclColumns(*command.App) []format.Column[client.ACL] {
	return []format.Column[client.ACL]{
		{Title: "object", Cell: func(l client.ACL) string { return l.Kind + "/" + l.Object }},
		{Title: "users", Cell: func(l client.ACL) string { return strings.Join(l.Users, " ") }},
		{Title: "groups", Cell: func(l client.ACL) string { return strings.Join(l.Groups, ", ") }},
	}
}

func aclFields(a *command.App, l client.ACL) []format.Field {
	return []format.Field{
		{"Object", l.Kind + "/" + l.Object},
		{"Users", strings.Join(l.Users, "\n")},
		{"Groups", strings.Join(l.Groups, "\n")},
		{"Changed", a.Time(l.UpdatedAt)},
	}
}

const stillSeenOnServers = "on SEP sesam servers, operators and administrators still see it. " +
	"On a managed server, the list only grants access, and replaces the server's own list with its denials"

func aclSet(a *command.App) *cobra.Command {
	var users, groups []string
	var r command.Output
	cmd := &cobra.Command{
		Use:   "set OBJECT",
		Short: "Restrict an object to some users and groups",
		Long: `Restrict an object to some users and groups: clients/NAME, tasks/NAME, schedules/NAME or
repositories/NAME. They still need a group that grants them the right. Groups of rank 80
and above always keep access. The new list replaces the previous one.`,
		Example: "  bcm acl set clients/web-1 --user ada --group 'Restore users'",
		Args:    usage.Args("OBJECT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.ACLInput{
				Users:  new(append([]string{}, users...)),
				Groups: new(append([]string{}, groups...)),
			}

			kind, object, _ := strings.Cut(args[0], "/")
			list, data, err := command.Decode[client.ACL](a.API(cmd).PutACL(cmd.Context(), kind, object, nil, body))
			if err != nil {
				return err
			}
			if format.Value(list.OnServers) {
				return r.Write(cmd, data, "the access list of %s is set; %s", args[0], stillSeenOnServers)
			}

			return r.Write(cmd, data, "%s is restricted to its access list", args[0])
		},
	}

	f := cmd.Flags()
	f.StringSliceVar(&users, "user", nil, "allow this user; may be repeated")
	f.StringSliceVar(&groups, "group", nil, "allow this group; may be repeated")
	r.Flags(cmd)

	return cmd
}
