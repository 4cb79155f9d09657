package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/alerttype"
	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/duration"
)

func alerts(a *command.App) *cobra.Command {
	return usage.Group("alert", "Show the current problems of the grid", alertList(a),
		alertSilence(a), alertUnsilence(a))
}

// alertPage is the list of alerts with raw rows.
type alertPage struct {
	command.Page
	IdleSilences []client.IdleSilence `json:"idle_silences"`
}

// alertList returns "alert list", which exits with 3 while there is a warning or a critical
// alert, so that scripts can test for it. Notices don't count. It has no filters and no
// limit because the API always returns all alerts.
func alertList(a *command.App) *cobra.Command {
	l := command.Listing[client.Alert]{
		Noun:       "alerts",
		Columns:    alertColumns,
		ID:         func(w client.Alert) string { return w.Object.Id },
		CheckState: command.CheckAlerts,
	}

	var o command.Output
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List alerts, the most harmful first; exits with 3 if there are any except notices",
		Args:  usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := o.Check(cmd); err != nil {
				return err
			}

			all, _, err := command.Decode[alertPage](a.API().ListAlerts(cmd.Context(), nil))
			if err != nil {
				return err
			}

			err = l.Print(a, cmd, o, all.Page)
			for _, s := range all.IdleSilences {
				cmd.PrintErrf("%s of %s has ended, and stays silenced until %s\n",
					format.Line(s.Kind), format.Line(alertObject(client.Alert{Object: s.Object})),
					a.Time(format.Value(s.Silence.Until)))
			}

			return err
		},
	}

	command.JSONFlag(cmd, &o.JSON)
	command.CSVFlag(cmd, &o.CSV)
	cmd.Flags().BoolVarP(&o.Quiet, "quiet", "q", false, "print only the IDs of the affected objects")

	return cmd
}

// alertObject returns the object of an alert as the list shows it, such as nodes/storage-2.
func alertObject(w client.Alert) string {
	return strings.TrimSuffix(w.Object.Kind+"/"+w.Object.Name, "/")
}

// alertID returns the id of a current or silenced alert, given its type and its object: as the list shows it,
// or by name or id.
func alertID(a *command.App, cmd *cobra.Command, kind, object string) (string, error) {
	page, _, err := command.Decode[client.Alerts](a.API().ListAlerts(cmd.Context(), nil))
	if err != nil {
		return "", err
	}

	for _, s := range format.Value(page.IdleSilences) {
		page.Items = append(page.Items, client.Alert{Id: s.Id, Kind: s.Kind, Object: s.Object})
	}

	for _, w := range page.Items {
		if w.Kind == kind && slices.Contains([]string{alertObject(w), w.Object.Name, w.Object.Id}, object) {
			return w.Id, nil
		}
	}

	if err := alerttype.Check([]string{kind}, nil); err != nil {
		return "", err
	}

	return "", fmt.Errorf("there is no alert %s of %s; bcm alert list shows the current ones",
		format.Line(kind), format.Line(object))
}

// completeAlertType completes the first argument of a command with the types of alerts.
func completeAlertType(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}

	return alerttype.Completions(), cobra.ShellCompDirectiveNoFileComp
}

func alertSilence(a *command.App) *cobra.Command {
	var length, reason string
	cmd := &cobra.Command{
		Use:     "silence TYPE OBJECT",
		Short:   "Send no notifications about an alert",
		Example: "  bcm alert silence node_offline storage-2 --for 8h --reason 'new disk arrives at noon'",
		Args:    usage.Args("TYPE", "OBJECT"),

		ValidArgsFunction: completeAlertType,
		RunE: func(cmd *cobra.Command, args []string) error {
			body := client.SilenceInput{Reason: &reason}
			until := "its problem is solved"
			if length != "" {
				d, err := duration.Parse(length)
				if err != nil || d <= 0 {
					return usage.Errorf("--for %q: write a duration such as 8h or 2d", length)
				}

				end := a.Now().Add(d)
				body.Until = new(end.UTC().Truncate(time.Second))
				until = a.Time(end)
			}

			id, err := alertID(a, cmd, args[0], args[1])
			if err != nil {
				return err
			}
			if _, err := command.Read(a.API().SilenceAlert(cmd.Context(), id, nil, body)); err != nil {
				return err
			}

			cmd.Printf("nobody is told about %s of %s until %s\n", args[0], args[1], until)
			return nil
		},
	}

	cmd.Flags().StringVar(&length, "for", "", "how long, such as 8h or 2d (default until the problem is solved)")
	cmd.Flags().StringVar(&reason, "reason", "", "why, for others who see the alert")
	return cmd
}

func alertUnsilence(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "unsilence TYPE OBJECT",
		Short: "Send notifications about an alert again",
		Args:  usage.Args("TYPE", "OBJECT"),

		ValidArgsFunction: completeAlertType,
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := alertID(a, cmd, args[0], args[1])
			if err != nil {
				return err
			}
			if _, err := command.Read(a.API().EndSilence(cmd.Context(), id, nil)); err != nil {
				return err
			}

			cmd.Printf("notifications about %s of %s are sent again\n", args[0], args[1])
			return nil
		},
	}
}

func alertColumns(a *command.App) []format.Column[client.Alert] {
	return []format.Column[client.Alert]{
		{
			Title:    "severity",
			Cell:     func(w client.Alert) string { return w.Severity },
			IsStatus: true,
		},
		{Title: "kind", Cell: func(w client.Alert) string { return w.Kind }},
		{Title: "object", Cell: alertObject},
		{
			Title: "since",
			Cell: func(w client.Alert) string {
				if w.Since == nil {
					return "" // unknown
				}
				return a.Ago(*w.Since)
			},
		},
		{
			Title: "text",
			Cell: func(w client.Alert) string {
				if w.Silence != nil {
					return "(silenced) " + w.Text
				}
				if w.CausedBy != nil {
					return "↳ " + w.Harm // the cause above it has the next step
				}
				return w.Text
			},
		},
	}
}
