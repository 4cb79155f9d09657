package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func audit(a *command.App) *cobra.Command {
	return usage.Group("audit", "Show who did what, and check the audit trail",
		command.List(a, command.Listing[client.Event]{
			Noun:    "events",
			Short:   "List the audit trail",
			Path:    command.Path("events"),
			Columns: eventColumns,
			ID:      func(e client.Event) string { return e.Id },
			Note:    printAuditCoverage,
			Filters: []command.Filter{
				{
					Name: "by",
					Usage: "filter by who did it, such as user:ada, node:ID, " +
						"or plan:NAME for an automatic action of the leader",
				},
				{Name: "action", Usage: "filter by action, such as user.create"},
				{Name: "kind", Usage: "filter by kind of object, such as users"},
				{Name: "object", Usage: "filter by the ID of the object"},
				{Name: "result", Usage: "filter by result: ok, or the error code"},
				{
					Name:  "from",
					Usage: "at or after this time: 2026-01-31, RFC 3339, or an age such as 24h or 7d",
					Time:  true,
				},
				{
					Name:  "to",
					Usage: "before this time",
					Time:  true,
				},
			},
		}),
		auditVerify(a),
	)
}

// printAuditCoverage prints how far back the audit trail goes, because older events are deleted.
// Managers of older versions don't support this.
func printAuditCoverage(cmd *cobra.Command, g *command.Grid) {
	type part struct {
		Since *time.Time `json:"since"`
		Full  bool       `json:"full"`
	}

	reach, _, err := command.Decode[struct{ People, Grid part }](g.Call(cmd.Context(), "GET",
		command.Path("events", "reach"), nil, nil))
	if err != nil {
		return
	}

	printCoverage := func(who string, r part) {
		if r.Since == nil {
			return
		}

		full := ""
		if r.Full {
			full = " (the limit is reached; older events are deleted)"
		}

		fmt.Fprintf(cmd.ErrOrStderr(), "the trail covers %s since %s%s\n",
			who, r.Since.UTC().Format(time.RFC3339), full)
	}

	printCoverage("people", reach.People)
	printCoverage("nodes and plans", reach.Grid)
}

func eventColumns(*command.App) []format.Column[client.Event] {
	return []format.Column[client.Event]{
		{Title: "time", Cell: func(e client.Event) string { return e.CreatedAt.UTC().Format(time.RFC3339) }},
		{Title: "by", Cell: func(e client.Event) string { return e.Actor }},
		{Title: "action", Cell: func(e client.Event) string { return e.Action }},
		{Title: "object", Cell: func(e client.Event) string { return cmp.Or(e.Object.Name, e.Object.Id) }},
		{
			Title:    "result",
			Cell:     func(e client.Event) string { return e.Result },
			IsStatus: true,
		},
		{Title: "detail", Cell: func(e client.Event) string { return e.Detail }},
	}
}

func auditVerify(a *command.App) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Check the audit trail for manipulation",
		Long: `Check that no event of the audit trail was changed, inserted or removed. Each event
includes a hash of itself and the one before. The exit code is 3 if a hash doesn't match.`,
		Args: usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			found, data, err := command.Decode[client.Verified](a.Send(cmd, "GET",
				command.Path("events", "verify"), nil))
			if err != nil {
				return err
			}

			if asJSON {
				if err := format.JSON(cmd.OutOrStdout(), json.RawMessage(data)); err != nil {
					return err
				}
			}

			if broken := format.Value(found.Broken); broken != "" {
				return usage.Unmetf(
					"the audit trail is broken at event %s: this event or the one before it was "+
						"changed, inserted or removed",
					format.Line(broken))
			}

			if !asJSON {
				fmt.Fprintf(cmd.OutOrStdout(), "%s events, all intact\n", format.Count(found.Events))
			}

			return nil
		},
	}

	command.JSONFlag(cmd, &asJSON)
	return cmd
}
