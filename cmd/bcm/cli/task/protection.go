package task

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func protection(a *command.App) *cobra.Command {
	return usage.Group("protection", "Show how well the clients are protected", protectionList(a))
}

// protectionList returns "protection list", which exits with 3 while a client needs attention, so
// that scripts can test for it.
func protectionList(a *command.App) *cobra.Command {
	var filter client.ListProtectionParams
	return command.List(a, command.Listing[client.ClientProtection]{
		Noun:    "clients",
		Request: command.Query(command.API.ListProtection, &filter),
		Columns: protectionColumns,
		ID:      func(p client.ClientProtection) string { return p.Id },
		Short:   "List the clients by their protection, worst first; exits with 3 if any needs attention",
		Filters: []command.Filter{
			command.TextFilter(&filter.Status, "status", "filter by status",
				"unprotected", "overdue", "at_risk", "unscheduled", "new", "retired", "protected"),
			command.LabelFilter(&filter.Label),
			command.OriginFilter(&filter.Origin),
		},
		CheckState: func(rows []client.ClientProtection) error {
			problems := 0
			for _, p := range rows {
				if !slices.Contains([]string{"protected", "retired", "new"}, p.Status) {
					problems++
				}
			}

			switch problems {
			case 0:
				return nil
			case 1:
				return usage.Unmetf("1 client needs attention")
			}

			return usage.Unmetf("%s need attention", format.Plural(problems, "client"))
		},
	})
}

func protectionColumns(a *command.App) []format.Column[client.ClientProtection] {
	ago := func(at *time.Time) string {
		if at == nil {
			return ""
		}
		return a.Ago(*at)
	}

	return []format.Column[client.ClientProtection]{
		{Title: "client", Cell: func(p client.ClientProtection) string { return format.Qualified(p.Origin, p.Client) }},
		{
			Title:    "status",
			Cell:     func(p client.ClientProtection) string { return p.Status },
			IsStatus: true,
		},
		{
			Title: "backup",
			Cell:  func(p client.ClientProtection) string { return ago(cmp.Or(p.NewestBackupAt, p.BackedUpAt)) },
		},
		{
			Title: "copies",
			Cell: func(p client.ClientProtection) string {
				if p.CopiesWanted == 0 {
					return "on server"
				}
				return fmt.Sprintf("%d/%d", p.Copies, p.CopiesWanted)
			},
		},
		{Title: "restore tested", Cell: func(p client.ClientProtection) string { return ago(p.DrilledAt) }},
		{Title: "problem", Cell: protectionProblem},
	}
}

// protectionProblem says what is wrong with a client. It names a failed backup even while older ones
// still protect the client.
func protectionProblem(p client.ClientProtection) string {
	if p.Reason != "" || p.Failure == nil {
		return p.Reason
	}

	return fmt.Sprintf("The last backup of %s failed: %s", p.Failure.Task, p.Failure.Error)
}
