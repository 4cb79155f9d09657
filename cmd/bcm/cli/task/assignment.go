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
	"bcm/cmd/bcm/cli/usage"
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
			},
		}),
	)
}

func assignmentColumns(a *command.App) []format.Column[client.Assignment] {
	return []format.Column[client.Assignment]{
		{Title: "client", Cell: func(s client.Assignment) string { return s.Client }},
		{Title: "managers", Cell: func(s client.Assignment) string { return strings.Join(s.Managers, ",") }},
		{Title: "storages", Cell: func(s client.Assignment) string { return strings.Join(s.Storages, ",") }},
		{Title: "server", Cell: func(s client.Assignment) string { return s.Server }},
		{
			Title:      "complete",
			Cell:       func(s client.Assignment) string { return fmt.Sprintf("%d/%d", s.Complete, s.Copies) },
			AlignRight: true,
		},
		{Title: "changed", Cell: func(s client.Assignment) string { return a.Ago(s.UpdatedAt) }},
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
				a.API(cmd).ExplainAssignment(cmd.Context(), nil, body))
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

// clientAssign returns the command that selects the SEP sesam server for a client's own
// requests.
func clientAssign(a *command.App) *cobra.Command {
	var r command.Output
	var none bool
	cmd := &cobra.Command{
		Use:   "assign CLIENT SERVER",
		Short: "Choose the SEP sesam server for a client's own requests",
		Long: `Choose the SEP sesam server that receives the requests a client sends to
https://MANAGER:7443/sesam/-/CLIENT/. By default that is the only server with a client
of this name; --none restores the default.`,
		Example: "  bcm client assign web-1 sesam-2\n  bcm client assign web-1 --none",
		Args: func(cmd *cobra.Command, args []string) error {
			if none {
				return usage.Args("CLIENT")(cmd, args)
			}
			return usage.Args("CLIENT", "SERVER")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			server := strings.Join(args[1:], "")
			body := client.ServerAssignment{Server: server}
			data, err := command.Read(a.API(cmd).AssignServer(cmd.Context(), args[0], nil, body))
			if err != nil {
				return err
			}

			return r.Write(cmd, data, "requests of client %s go to %s",
				args[0], cmp.Or(server, "the server that has a client of this name"))
		},
	}

	cmd.Flags().BoolVar(&none, "none", false, "restore the default: the server that has a client of this name")
	r.Flags(cmd)
	return cmd
}

func verdictColumns() []format.Column[client.Verdict] {
	return []format.Column[client.Verdict]{
		{Title: "node", Cell: func(v client.Verdict) string { return v.Node }},
		{Title: "role", Cell: func(v client.Verdict) string { return v.Role }},
		{Title: "chosen as", Cell: func(v client.Verdict) string { return v.As }},
		{Title: "reason", Cell: func(v client.Verdict) string { return v.Detail }},
	}
}
