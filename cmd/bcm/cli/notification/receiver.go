package notification

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/alerttype"
	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func receivers(a *command.App) *cobra.Command {
	var filter client.ListReceiversParams
	return usage.Group("receiver", "Manage who is told about alerts",
		command.List(a, command.Listing[client.Receiver]{
			Noun:    "receivers",
			Request: command.Query(command.API.ListReceivers, &filter),
			Columns: receiverColumns,
			ID:      func(r client.Receiver) string { return r.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Type, "type", "filter by type", "email", "webhook", "chat"),
			},
		}),
		command.Show(a, command.Object[client.Receiver]{
			Noun:    "receiver",
			Request: command.ByRef(command.API.GetReceiver),
			Fields:  receiverFields,
		}),
		receiverCreate(a), receiverUpdate(a), receiverTest(a),
		command.Remove(a, command.Removal{
			Noun:    "receiver",
			Request: command.ByRef(command.API.RemoveReceiver),
			Short:   "Remove a receiver",
		}),
	)
}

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
		{"Monthly report", format.YesNo(format.Value(r.MonthlyReport))},
		{"Time zone", r.Zone},
		{"Changed", a.Time(r.UpdatedAt)},
	}
}

// receiverFlags has the flags that describe a receiver.
type receiverFlags struct {
	email, alerts, weekdays                      []string
	webhook, chat, severity, hours, report, zone string
	enabled, untested, monthly                   bool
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
	f.BoolVar(&d.monthly, "monthly-report", false, "send the report of each month; e-mails have it as HTML and CSV")
	f.BoolVar(&d.enabled, "enabled", true, "send notifications")
	f.BoolVar(&d.untested, "untested", false, "save the receiver without sending a test message first")
	command.FlagValues(cmd, "severity", []string{"critical", "warning", "notice"})
	command.FlagValues(cmd, "alert", alerttype.Completions())
	cmd.MarkFlagsMutuallyExclusive("email", "webhook", "chat")
}

func (d *receiverFlags) body(cmd *cobra.Command) client.ReceiverChange {
	return client.ReceiverChange{
		To:       command.GivenList(cmd, "email", d.email),
		Url:      cmp.Or(command.Given(cmd, "chat", d.chat), command.Given(cmd, "webhook", d.webhook)),
		Severity: command.Given(cmd, "severity", d.severity),
		Alerts:   command.GivenList(cmd, "alert", d.alerts),
		Weekdays: command.GivenList(cmd, "weekday", d.weekdays),
		Hours:    command.Given(cmd, "hours", d.hours),
		ReportAt: command.Given(cmd, "report-at", d.report),
		Zone:     command.Given(cmd, "zone", d.zone),
		Enabled:  command.Given(cmd, "enabled", d.enabled),

		MonthlyReport: command.Given(cmd, "monthly-report", d.monthly),
	}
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
			given := d.body(cmd)
			body := client.ReceiverInput{
				Name:     args[0],
				To:       given.To,
				Url:      given.Url,
				Severity: given.Severity,
				Alerts:   given.Alerts,
				Weekdays: given.Weekdays,
				Hours:    given.Hours,
				ReportAt: given.ReportAt,
				Zone:     given.Zone,
				Enabled:  given.Enabled,

				MonthlyReport: given.MonthlyReport,
			}

			for _, kind := range []string{"email", "webhook", "chat"} {
				if cmd.Flags().Changed(kind) {
					body.Type = kind
				}
			}

			if body.Type == "" {
				return usage.Errorf("say where to send notifications: --email, --webhook or --chat")
			}

			query := &client.CreateReceiverParams{Untested: command.Optional(d.untested)}
			r, data, err := command.Decode[client.Receiver](a.API().CreateReceiver(cmd.Context(), query, body))
			if err != nil {
				return err
			}

			printWarnings(cmd, r.Warnings)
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
			body.Name = command.Given(cmd, "name", name)
			if err := command.CheckChange(cmd, body); err != nil {
				return err
			}

			query := &client.UpdateReceiverParams{Untested: command.Optional(d.untested)}
			r, data, err := command.Decode[client.Receiver](
				a.API().UpdateReceiver(cmd.Context(), args[0], query, body))
			if err != nil {
				return err
			}

			printWarnings(cmd, r.Warnings)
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
			if _, err := command.Read(a.API().TestReceiver(cmd.Context(), args[0], nil)); err != nil {
				return err
			}
			cmd.Printf("a test message is sent to %s\n", args[0])
			return nil
		},
	}
}

func notifications(a *command.App) *cobra.Command {
	var filter client.ListNotificationsParams
	return usage.Group("notification", "Show the notifications that were sent",
		command.List(a, command.Listing[client.Notification]{
			Noun:    "notifications",
			Request: command.Query(command.API.ListNotifications, &filter),
			ID:      func(n client.Notification) string { return n.Id },
			Filters: []command.Filter{
				command.TextFilter(&filter.Receiver, "receiver", "filter by receiver"),
				command.TextFilter(&filter.Status, "status", "filter by delivery",
					"queued", "delivered", "failed", "withdrawn"),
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
