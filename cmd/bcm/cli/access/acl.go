package access

import (
	"context"
	"fmt"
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
			Noun:      "object",
			Request:   removeACL,
			Short:     "Remove an access list: every user with the right may then use the object",
			Question:  "let every user with the right use %s",
			Done:      "no longer restricted",
			Leftovers: keptOnServers,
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
	fields := []format.Field{
		{"Object", l.Kind + "/" + l.Object},
		{"Users", strings.Join(l.Users, "\n")},
		{"Groups", strings.Join(l.Groups, "\n")},
		{"Changed", a.Time(l.UpdatedAt)},
	}
	if l.Covers != nil {
		fields = append(fields, format.Field{"Covers", strings.Join(*l.Covers, "\n")})
	}
	for _, s := range format.Value(l.Servers) {
		fields = append(fields, format.Field{"On " + s.Server, strings.Join(effectOn(s), "\n")})
	}

	return fields
}

// effectOn describes who can use the object of a list on a server.
func effectOn(s client.ACLServer) (lines []string) {
	add := func(label string, names ...string) {
		if text := strings.Join(names, ", "); text != "" {
			lines = append(lines, format.Line(label+": "+text))
		}
	}

	add("not written", format.Value(s.NotWritten))
	add("gain access", s.Gain...)
	add("still see it", s.StillSee...)
	add("on the list, but need a group with a role there, such as BACKUP or RESTORE", s.WithoutRole...)
	add("on the list, but denied there", s.Denied...)
	add("its own entries", s.Kept...)

	return lines
}

// keptOnServers names the entries that stay on servers when a list is removed.
func keptOnServers(cmd *cobra.Command, g *command.Grid, ref string) string {
	list, _, err := command.Decode[client.ACL](getACL(cmd.Context(), g.API, ref))
	if err != nil {
		return "" // the removal reports its own error
	}

	var parts []string
	for _, s := range format.Value(list.Servers) {
		if len(s.Kept) > 0 {
			parts = append(parts, s.Server+" keeps: "+strings.Join(s.Kept, ", "))
		}
	}

	return strings.Join(parts, "; ")
}

func reportACL(cmd *cobra.Command, r command.Output, list client.ACL, data []byte) error {
	object, servers := list.Kind+"/"+list.Object, format.Value(list.Servers)
	switch {
	case !format.Value(list.OnServers):
		return r.Write(cmd, data, "%s is restricted to its access list", object)
	case len(servers) == 0:
		return r.Write(cmd, data, "the access list of %s is set; "+
			"on SEP sesam servers, operators and administrators still see it", object)
	}

	err := r.Write(cmd, data, "the access list of %s is set", object)
	if err != nil || r.JSON || r.Quiet {
		return err
	}

	for _, s := range servers {
		fmt.Fprintf(cmd.OutOrStdout(), "on %s:\n  %s\n", s.Server, strings.Join(effectOn(s), "\n  "))
	}

	return nil
}

func aclSet(a *command.App) *cobra.Command {
	var users, groups []string
	var r command.Output
	cmd := &cobra.Command{
		Use:   "set OBJECT",
		Short: "Restrict an object to some users and groups",
		Long: `Restrict an object to some users and groups: clients/NAME, tasks/NAME, schedules/NAME or
repositories/NAME. They still need a group that grants them the right. Groups of rank 80
and above always keep access. The new list replaces the previous one.

clients/SERVER/NAME means the client of one SEP sesam server, and clients/cluster/NAME that of the
grid. A bare name means all that have it now. A managed server gets grants, and keeps its own entries.
Grants keep nobody out there, so the command names the accounts that still see the object.`,
		Example: "  bcm acl set clients/web-1 --user ada --group 'Restore users'",
		Args:    usage.Args("OBJECT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.ACLInput{
				Users:  new(append([]string{}, users...)),
				Groups: new(append([]string{}, groups...)),
			}

			kind, object, _ := strings.Cut(args[0], "/")
			list, data, err := command.Decode[client.ACL](a.API().PutACL(cmd.Context(), kind, object, nil, body))
			if err != nil {
				return err
			}

			return reportACL(cmd, r, list, data)
		},
	}

	f := cmd.Flags()
	f.StringSliceVar(&users, "user", nil, "allow this user; may be repeated")
	f.StringSliceVar(&groups, "group", nil, "allow this group; may be repeated")
	r.Flags(cmd)

	return cmd
}
