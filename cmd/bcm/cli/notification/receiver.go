package notification

import (
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/notify"
)

func receivers(a *command.App) *cobra.Command {
	return usage.Group("receiver", "Manage who is told about alerts",
		command.List(a, command.Listing[client.Receiver]{
			Noun:    "receivers",
			Path:    command.Path("receivers"),
			Columns: receiverColumns,
			ID:      func(r client.Receiver) string { return r.Id },
			Filters: []command.Filter{{
				Name:   "type",
				Usage:  "filter by type",
				Values: []string{"email", "webhook", "chat"},
			}},
		}),
		command.Show(a, command.Object[client.Receiver]{
			Noun:   "receiver",
			Path:   receiverPath,
			Fields: receiverFields,
		}),
		receiverCreate(a), receiverUpdate(a), receiverTest(a),
		command.Remove(a, command.Removal{
			Noun:  "receiver",
			Path:  receiverPath,
			Short: "Remove a receiver",
		}),
	)
}

func receiverPath(ref string) string { return command.Path("receivers", ref) }

// destination returns where the notifications of a receiver go.
func destination(r client.Receiver) string { return strings.Join(append(r.To, r.Url), " ") }

func receiverColumns(*command.App) []format.Column[client.Receiver] {
	return []format.Column[client.Receiver]{
		{Title: "name", Cell: func(r client.Receiver) string { return r.Name }},
		{Title: "type", Cell: func(r client.Receiver) string { return r.Type }},
		{Title: "sent to", Cell: func(r client.Receiver) string { return strings.TrimSpace(destination(r)) }},
		{Title: "severity", Cell: func(r client.Receiver) string { return r.Severity }},
		{Title: "hours", Cell: func(r client.Receiver) string { return r.Hours }},
		{Title: "report", Cell: func(r client.Receiver) string { return r.ReportAt }},
		{Title: "enabled", Cell: func(r client.Receiver) string { return format.YesNo(r.Enabled) }},
	}
}

func receiverFields(a *command.App, r client.Receiver) []format.Field {
	return []format.Field{
		{"Name", r.Name},
		{"ID", r.Id},
		{"Type", r.Type},
		{"Sent to", strings.TrimSpace(strings.Join(append(r.To, r.Url), "\n"))},
		{"Enabled", format.YesNo(r.Enabled)},
		{"Severity", r.Severity + " and above"},
		{"Types of alerts", strings.Join(r.Alerts, " ")},
		{"Days", strings.Join(r.Weekdays, " ")},
		{"Hours", r.Hours},
		{"Daily report", r.ReportAt},
		{"Time zone", r.Zone},
		{"Changed", a.Time(r.UpdatedAt)},
	}
}

// receiverFlags has the flags that describe a receiver.
type receiverFlags struct {
	email, alerts, weekdays                      []string
	webhook, chat, severity, hours, report, zone string
	enabled, untested                            bool
}

func (d *receiverFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&d.email, "email", nil, "e-mail address; may be repeated")
	f.StringVar(&d.webhook, "webhook", "", "URL that gets signed messages")
	f.StringVar(&d.chat, "chat", "",
		"chat service as a URL of the shoutrrr library, such as slack://hook:TOKEN@webhook")
	f.StringVar(&d.severity, "severity", "warning", "least severe alerts to send: critical, warning or notice")
	f.StringSliceVar(&d.alerts, "alert", nil,
		"type of alert to send, such as backup_failed; may be repeated (default all)")
	f.StringSliceVar(&d.weekdays, "weekday", nil,
		"day on which to send, such as mon; may be repeated (default every day)")
	f.StringVar(&d.hours, "hours", "", "time of day for notifications, such as 08:00-18:00 (default the whole day)")
	f.StringVar(&d.report, "report-at", "", "time of the daily report, such as 07:00 (default none)")
	f.StringVar(&d.zone, "zone", "UTC", "time zone of these times and of those in messages, such as Europe/Berlin")
	f.BoolVar(&d.enabled, "enabled", true, "send notifications")
	f.BoolVar(&d.untested, "untested", false, "save the receiver without sending a test message first")
	command.FlagValues(cmd, "severity", []string{"critical", "warning", "notice"})
	command.FlagValues(cmd, "alert", notify.AlertTypeCompletions())
	cmd.MarkFlagsMutuallyExclusive("email", "webhook", "chat")
}

func (d *receiverFlags) body(cmd *cobra.Command) command.Changes {
	body := make(command.Changes)
	body.AddFlag(cmd, "email", "to", append([]string{}, d.email...))
	body.AddFlag(cmd, "webhook", "url", d.webhook)
	body.AddFlag(cmd, "chat", "url", d.chat)
	body.AddFlag(cmd, "severity", "severity", d.severity)
	body.AddFlag(cmd, "alert", "alerts", append([]string{}, d.alerts...))
	body.AddFlag(cmd, "weekday", "weekdays", append([]string{}, d.weekdays...))
	body.AddFlag(cmd, "hours", "hours", d.hours)
	body.AddFlag(cmd, "report-at", "report_at", d.report)
	body.AddFlag(cmd, "zone", "zone", d.zone)
	body.AddFlag(cmd, "enabled", "enabled", d.enabled)

	return body
}

func receiverCreate(a *command.App) *cobra.Command {
	var d receiverFlags
	var o command.Output
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a receiver, after sending it a test message",
		Example: `  bcm receiver create ops --email ops@example.org --report-at 07:00 --zone Europe/Berlin
  bcm receiver create on-call --chat ntfy://ntfy.sh/my-topic --severity critical`,
		Args: usage.Args("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := d.body(cmd)
			body["name"] = args[0]
			for flag, kind := range map[string]string{"email": "email", "webhook": "webhook", "chat": "chat"} {
				if cmd.Flags().Changed(flag) {
					body["type"] = kind
				}
			}

			if body["type"] == nil {
				return usage.Errorf("say where to send notifications: --email, --webhook or --chat")
			}

			path := command.Path("receivers")
			r, data, err := command.Decode[client.Receiver](sendTested(a, cmd, "POST", path, body, d.untested))
			if err != nil {
				return err
			}

			if key := format.Value(r.Key); key != "" {
				return o.Write(cmd, data,
					"receiver %s is created; check its messages with the key %s, which is shown only once",
					args[0], key)
			}

			return o.Write(cmd, data, "receiver %s is created", args[0])
		},
	}

	d.flags(cmd)
	o.Flags(cmd)
	return cmd
}

func receiverUpdate(a *command.App) *cobra.Command {
	var d receiverFlags
	var o command.Output
	var name string
	cmd := &cobra.Command{
		Use:   "update RECEIVER",
		Short: "Change a receiver, after sending a test message to a new address",
		Args:  usage.Args("RECEIVER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			body := d.body(cmd)
			body.AddFlag(cmd, "name", "name", name)
			if err := body.Check(cmd); err != nil {
				return err
			}

			data, err := sendTested(a, cmd, "PATCH", receiverPath(args[0]), body, d.untested)
			if err != nil {
				return err
			}

			return o.Write(cmd, data, "receiver %s is changed", args[0])
		},
	}

	d.flags(cmd)
	cmd.Flags().StringVar(&name, "name", "", "new name")
	o.Flags(cmd)

	return cmd
}

func receiverTest(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:   "test RECEIVER",
		Short: "Send a test message to a receiver",
		Args:  usage.Args("RECEIVER"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := a.Send(cmd, "POST", command.Path("receivers", args[0], "test"), nil); err != nil {
				return err
			}
			cmd.Printf("a test message is sent to %s\n", args[0])
			return nil
		},
	}
}

func notifications(a *command.App) *cobra.Command {
	return usage.Group("notification", "Show the notifications that were sent",
		command.List(a, command.Listing[client.Notification]{
			Noun: "notifications",
			Path: command.Path("notifications"),
			ID:   func(n client.Notification) string { return n.Id },
			Filters: []command.Filter{
				{Name: "receiver", Usage: "filter by receiver"},
				{
					Name:   "status",
					Usage:  "filter by delivery",
					Values: []string{"queued", "delivered", "failed", "withdrawn"},
				},
			},
			Columns: func(a *command.App) []format.Column[client.Notification] {
				return []format.Column[client.Notification]{
					{Title: "created", Cell: func(n client.Notification) string { return a.Ago(n.CreatedAt) }},
					{
						Title:    "status",
						Cell:     func(n client.Notification) string { return n.Status },
						IsStatus: true,
					},
					{Title: "receiver", Cell: func(n client.Notification) string { return n.Receiver }},
					{Title: "subject", Cell: func(n client.Notification) string { return n.Subject }},
					{Title: "error", Cell: func(n client.Notification) string { return n.Error }},
				}
			},
		}))
}
