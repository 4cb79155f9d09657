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
	var filter client.ListEventsParams
	return usage.Group("audit", "Show who did what, and check the audit trail",
		command.List(a, command.Listing[client.Event]{
			Noun:    "events",
			Short:   "List the audit trail",
			Request: command.Query(command.API.ListEvents, &filter),
			Columns: eventColumns,
			ID:      func(e client.Event) string { return e.Id },
			Note:    printAuditCoverage,
			Filters: []command.Filter{
				command.RoutineFilter(&filter.Routine),
				command.TextFilter(&filter.By, "by",
					"filter by who did it, such as user:ada, node:ID, "+
						"or plan:NAME for an automatic action of the leader"),
				command.TextFilter(&filter.Action, "action", "filter by action, such as user.create"),
				command.TextFilter(&filter.Kind, "kind", "filter by kind of object, such as users"),
				command.TextFilter(&filter.Object, "object", "filter by the ID of the object"),
				command.TextFilter(&filter.Result, "result", "filter by result: ok, or the error code"),
				command.TimeFilter(&filter.From, "from",
					"at or after this time: 2026-01-31, RFC 3339, or an age such as 24h or 7d"),
				command.TimeFilter(&filter.To, "to", "before this time"),
			},
		}),
		auditVerify(a),
	)
}

// printAuditCoverage prints how far back the audit trail goes, because older events are deleted.
func printAuditCoverage(cmd *cobra.Command, g *command.Grid) {
	reach, _, err := command.Decode[client.AuditReach](g.API.GetAuditReach(cmd.Context(), nil))
	if err != nil {
		return
	}

	printCoverage := func(who string, r client.TrailReach) {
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
		{Title: "from", Cell: callerText},
		{Title: "detail", Cell: func(e client.Event) string { return e.Detail }},
	}
}

// callerText returns the address of a request, and warns of a token that somebody else may hold.
func callerText(e client.Event) string {
	if creator := format.Value(e.TokenCreator); creator != "" {
		return format.Value(e.Address) + " (token by " + creator + ")"
	}
	return format.Value(e.Address)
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
			found, data, err := command.Decode[client.Verified](a.API().VerifyEvents(cmd.Context(), nil))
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
