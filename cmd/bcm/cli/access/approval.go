package access

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func approvals(a *command.App) *cobra.Command {
	var filter client.ListApprovalsParams
	return usage.Group("approval", "Grant or deny destructive changes that other users requested",
		command.List(a, command.Listing[client.Approval]{
			Noun:    "approvals",
			Request: command.Query(command.API.ListApprovals, &filter),
			Columns: approvalColumns,
			ID:      func(p client.Approval) string { return p.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Status, "status", "filter by status",
					"pending", "granted", "denied", "expired"),
				command.TextFilter(&filter.By, "by", "filter by the user who requested the change, such as user:ada"),
			},
		}),
		command.Show(a, command.Object[client.Approval]{
			Noun:    "approval",
			Request: command.ByRef(command.API.GetApproval),
			Fields:  approvalFields,
		}),
		command.Act(a, command.Action{
			Use:     "grant APPROVAL",
			Short:   "Grant a change that another user requested; it is made immediately",
			Request: command.ByRef(command.API.GrantApproval),
			Done:    "granted; the change was made",
		}),
		command.Act(a, command.Action{
			Use:     "deny APPROVAL",
			Short:   "Deny a requested change, or withdraw your own request",
			Request: command.ByRef(command.API.DenyApproval),
			Done:    "denied",
		}),
	)
}

func approvalColumns(a *command.App) []format.Column[client.Approval] {
	return []format.Column[client.Approval]{
		{Title: "id", Cell: func(p client.Approval) string { return p.Id }},
		{Title: "requested by", Cell: func(p client.Approval) string { return p.By }},
		{Title: "action", Cell: func(p client.Approval) string { return p.Action }},
		{Title: "object", Cell: func(p client.Approval) string { return cmp.Or(p.Object.Name, p.Object.Id) }},
		{
			Title:    "status",
			Cell:     func(p client.Approval) string { return p.Status },
			IsStatus: true,
		},
		{Title: "requested", Cell: func(p client.Approval) string { return a.Ago(p.CreatedAt) }},
		{Title: "reason", Cell: command.ApprovalReason},
	}
}

func approvalFields(a *command.App, p client.Approval) []format.Field {
	return []format.Field{
		{"ID", p.Id},
		{"Status", p.Status},
		{"Action", p.Action},
		{"Object", cmp.Or(p.Object.Name, p.Object.Id)},
		{"Reason", command.ApprovalReason(p)},
		{"Changes", describeChanges(p)},
		{"Backups", describeBackups(a, format.Value(p.Backups))},
		{"Requested by", p.By},
		{"Requested", a.Time(p.CreatedAt)},
		{"Expires", a.Time(p.ExpiresAt)},
		{"Decided by", p.DecidedBy},
		{"Decided", a.Time(format.Value(p.DecidedAt))},
	}
}

// describeChanges returns a line for each value that a request changes.
func describeChanges(p client.Approval) string {
	var lines []string
	for _, c := range format.Value(p.Changes) {
		lines = append(lines, fmt.Sprintf("%s: %s → %s", c.Field, cmp.Or(c.Old, "none"), cmp.Or(c.New, "none")))
	}

	return strings.TrimSpace(strings.Join(append(lines, format.Value(p.Detail)), "\n"))
}

func describeBackups(a *command.App, all []client.AffectedBackup) string {
	const maxLines = 20

	var lines []string
	for _, b := range all[:min(len(all), maxLines)] {
		lines = append(lines, fmt.Sprintf("%s of %s, %s", b.Id, cmp.Or(b.Task, b.Client), a.Time(b.Date)))
	}
	if len(all) > maxLines {
		lines = append(lines, "and more; see --json")
	}

	return strings.Join(lines, "\n")
}
