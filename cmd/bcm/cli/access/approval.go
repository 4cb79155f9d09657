package access

import (
	"cmp"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func approvals(a *command.App) *cobra.Command {
	return usage.Group("approval", "Grant or deny destructive changes that other users requested",
		command.List(a, command.Listing[client.Approval]{
			Noun:    "approvals",
			Path:    command.Path("approvals"),
			Columns: approvalColumns,
			ID:      func(p client.Approval) string { return p.Id },
			Filters: []command.Filter{
				{
					Name:   "status",
					Usage:  "filter by status",
					Values: []string{"pending", "granted", "denied", "expired"},
				},
				{Name: "by", Usage: "filter by the user who requested the change, such as user:ada"},
			},
		}),
		command.Show(a, command.Object[client.Approval]{
			Noun:   "approval",
			Path:   approvalPath,
			Fields: approvalFields,
		}),
		approvalDecision(a, "grant", "Grant a change that another user requested; it is made immediately",
			"granted; the change was made"),
		approvalDecision(a, "deny", "Deny a requested change, or withdraw your own request", "denied"),
	)
}

func approvalPath(ref string) string { return command.Path("approvals", ref) }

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
		{Title: "reason", Cell: func(p client.Approval) string { return p.Reason }},
	}
}

func approvalFields(a *command.App, p client.Approval) []format.Field {
	return []format.Field{
		{"ID", p.Id},
		{"Status", p.Status},
		{"Action", p.Action},
		{"Object", cmp.Or(p.Object.Name, p.Object.Id)},
		{"Reason", p.Reason},
		{"Requested by", p.By},
		{"Requested", a.Time(p.CreatedAt)},
		{"Expires", a.Time(p.ExpiresAt)},
		{"Decided by", p.DecidedBy},
		{"Decided", a.Time(format.Value(p.DecidedAt))},
	}
}

func approvalDecision(a *command.App, verb, short, done string) *cobra.Command {
	var r command.Output
	cmd := &cobra.Command{
		Use:   verb + " APPROVAL",
		Short: short,
		Args:  usage.Args("APPROVAL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := a.Send(cmd, "POST", command.Path("approvals", args[0], verb), nil)
			if err != nil {
				return err
			}
			return r.Write(cmd, data, "approval %s is %s", args[0], done)
		},
	}

	r.Flags(cmd)
	return cmd
}
