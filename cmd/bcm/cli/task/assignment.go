package task

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/sesam"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

func assignments(a *command.App) *cobra.Command {
	var filter client.ListAssignmentsParams
	return usage.Group("assignment", "Show which nodes back up and store each client's data",
		command.List(a, command.Listing[client.Assignment]{
			Noun:    "assignments",
			Request: command.Query(command.API.ListAssignments, &filter),
			Columns: assignmentColumns,
			ID:      func(s client.Assignment) string { return s.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Client, "client", "filter by client"),
				command.TextFilter(&filter.Node, "node", "filter by a node that takes part"),
				command.OriginFilter(&filter.Origin),
			},
		}),
	)
}

func assignmentColumns(a *command.App) []format.Column[client.Assignment] {
	return []format.Column[client.Assignment]{
		{Title: "client", Cell: func(s client.Assignment) string { return format.Qualified(s.Origin, s.Client) }},
		{Title: "managers", Cell: func(s client.Assignment) string { return strings.Join(s.Managers, ",") }},
		{Title: "storages", Cell: func(s client.Assignment) string { return strings.Join(s.Storages, ",") }},
		{Title: "server", Cell: func(s client.Assignment) string { return s.Server }},
		{
			Title: "complete",
			Cell: func(s client.Assignment) string {
				if s.Origin != nil {
					return ""
				}
				return fmt.Sprintf("%d/%d", s.Complete, s.Copies)
			},
			AlignRight: true,
		},
		{Title: "changed", Cell: func(s client.Assignment) string { return a.Ago(s.UpdatedAt) }},
		{Title: "move", Cell: func(s client.Assignment) string { return format.Short(moveText(s.Move), 70) }},
	}
}

func clientExplain(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "explain CLIENT",
		Short: "Explain which nodes are chosen for a client's data",
		Long: `Explain for each node why it would or wouldn't be chosen for a client's data if the
decision were made now. Roles that a node doesn't have are only shown with --json.`,
		Args: usage.Args("CLIENT"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.ExplainInput{Client: args[0]}
			e, data, err := command.Decode[client.PlacementExplanation](
				a.API().ExplainAssignment(cmd.Context(), nil, body))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			var rows []client.Verdict
			for _, v := range e.Nodes {
				if v.Reason != "role" {
					rows = append(rows, v)
				}
			}

			return command.Table(a, cmd, verdictColumns(), rows)
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func moveText(m *client.ClientMove) string {
	if m == nil {
		return ""
	}
	return m.From + " → " + m.To + ", " + sesam.MoveText(*m)
}

// MoveCommand returns "bcm server move", which is "bcm client assign" with --move.
func MoveCommand(a *command.App) *cobra.Command {
	cmd := clientAssign(a, true)
	cmd.Use, cmd.Short = "move CLIENT SERVER", "Move a client to another SEP sesam server"
	cmd.Long = `Copy a client with its tasks, schedules and access lists to another SEP sesam server, also
from a dead one. Each old task stops after a full backup has succeeded on the new server; its
savesets stay. The command shows its plan and asks first. Run it again to continue after a
failure. It exits with 3 if the client can't move, or with --wait hasn't.

To move only the requests that a client sends through the managers, see "bcm client assign".`
	cmd.Example = "  bcm server move erp sesam-2 --pool DISK=DISK2 --wait"

	return cmd
}

func clientAssign(a *command.App, moves bool) *cobra.Command {
	var r command.Output
	var f sesam.MoveFlags
	var none, move bool
	cmd := &cobra.Command{
		Use:   "assign CLIENT SERVER",
		Short: "Choose the SEP sesam server that gets the requests of a client",
		Long: `Choose the server that receives the requests a client sends to
https://MANAGER:7443/sesam/-/CLIENT/. By default that is the only server that backs up a
client of this name; --none restores the default.

With --move, this is "bcm server move": the server also backs up the client from now on.`,
		Args: func(cmd *cobra.Command, args []string) error {
			names := []string{"CLIENT", "SERVER"}
			if none {
				names = names[:1]
			}

			return cmp.Or(usage.ExclusiveFlags(cmd, "none", "move"), usage.Args(names...)(cmd, args),
				f.Check(cmd, "move", move, "wait"))
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if move && !none {
				return f.Move(a, cmd, client.MoveInput{Client: &args[0], To: args[1]}, r)
			}
			return route(a, cmd, args[0], strings.Join(args[1:], ""), r)
		},
	}

	cmd.Flags().BoolVar(&none, "none", false, "restore the default: the server that has a client of this name")
	cmd.Flags().BoolVar(&move, "move", moves, "let the server back up the client from now on")
	f.Add(cmd, "the client has moved")
	r.Flags(cmd)

	return cmd
}

func route(a *command.App, cmd *cobra.Command, name, server string, r command.Output) error {
	assign := command.SendByRef(command.API.AssignServer, client.ServerAssignment{Server: server})
	assign = withServerNames(fsm.ServerClient, assign)
	routed, data, err := command.Decode[client.Assignment](assign(cmd.Context(), a.API(), name))
	if err != nil {
		return err
	}
	if routed.Warning != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s; only --move creates it there\n", format.Line(*routed.Warning))
	}

	return r.Write(cmd, data, "requests of client %s go to %s",
		name, cmp.Or(server, "the server that has a client of this name"))
}

func verdictColumns() []format.Column[client.Verdict] {
	return []format.Column[client.Verdict]{
		{Title: "node", Cell: func(v client.Verdict) string { return v.Node }},
		{Title: "role", Cell: func(v client.Verdict) string { return v.Role }},
		{Title: "chosen as", Cell: func(v client.Verdict) string { return v.As }},
		{Title: "reason", Cell: func(v client.Verdict) string { return v.Detail }},
	}
}
