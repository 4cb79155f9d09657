package notificationapi

import (
	"slices"

	"bcm/api/alerttype"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/notify"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Receiver gets notifications about alerts.
type Receiver struct {
	rest.Meta
	Name    string `json:"name"`
	Enabled bool   `json:"enabled"`

	// email, webhook or chat
	Type string `json:"type"`

	// E-mail addresses
	To []string `json:"to"`

	// URL of the webhook or chat service without its secrets; empty for e-mail
	URL string `json:"url"`

	// Key that signs the messages to a webhook (standardwebhooks.com); only shown when the receiver
	// is created
	Key string `json:"key,omitempty"`

	ReceiverRule

	// Problems that the test has found; only shown after a change
	Warnings []string `json:"warnings,omitempty"`
}

// ReceiverInput creates a receiver.
type ReceiverInput struct {
	Name string `json:"name"`

	// Default true
	Enabled *bool `json:"enabled,omitempty"`

	// email, webhook or chat
	Type string `json:"type"`

	// E-mail addresses; they need a mail server (PUT /v1/mail-server)
	To []string `json:"to,omitempty"`

	// Webhook, or chat service as a URL of the shoutrrr library, such as slack://hook:TOKEN@webhook
	URL string `json:"url,omitempty" example:"https://hooks.example.org/bcm"`

	// Least severe alerts that it gets: critical, warning (default) or notice
	Severity string `json:"severity,omitempty"`

	// Types of alerts that it gets, such as backup_failed; default all
	Alerts []string `json:"alerts,omitempty"`

	// mon, tue, wed, thu, fri, sat or sun; default every day
	Weekdays []string `json:"weekdays,omitempty"`

	// Time of day for notifications; default the whole day
	Hours string `json:"hours,omitempty" example:"08:00-18:00"`

	// Time of the daily report; default none
	ReportAt string `json:"report_at,omitempty" example:"07:00"`

	// Whether it gets the report of each month, on the first day of the next
	MonthlyReport bool `json:"monthly_report,omitempty"`

	// IANA time zone, such as Europe/Berlin; default UTC
	Zone string `json:"zone,omitempty"`
}

// ReceiverChange changes a receiver. Absent fields stay as they are.
type ReceiverChange struct {
	Name     *string   `json:"name,omitempty"`
	Enabled  *bool     `json:"enabled,omitempty"`
	To       *[]string `json:"to,omitempty"`
	URL      *string   `json:"url,omitempty"`
	Severity *string   `json:"severity,omitempty"`

	// An empty list means all
	Alerts *[]string `json:"alerts,omitempty"`

	// An empty list means every day
	Weekdays *[]string `json:"weekdays,omitempty"`

	// Empty for the whole day
	Hours *string `json:"hours,omitempty"`

	// Empty for no report
	ReportAt *string `json:"report_at,omitempty"`

	MonthlyReport *bool `json:"monthly_report,omitempty"`

	Zone *string `json:"zone,omitempty"`
}

func receiverTable(v *fsm.View) table.Table[fsm.Receiver] { return v.Receivers }
func receiverMeta(r *fsm.Receiver) *table.Meta            { return &r.Meta }
func receiverID(r *fsm.Receiver) string                   { return r.ID }

// ReceiverNoun defines the receivers of notifications.
func ReceiverNoun() rest.Noun[fsm.Receiver, Receiver] {
	untested := rest.Param{
		Name:    "untested",
		Kind:    "boolean",
		Summary: "Save the receiver without sending a test message first",
	}

	return rest.Noun[fsm.Receiver, Receiver]{
		Name:        "receivers",
		Right:       fsm.ClusterRead,
		OperationID: "listReceivers",
		Summary:     "List the receivers of notifications",
		Table:       receiverTable,
		Meta:        receiverMeta,
		Show:        showReceiver,
		DefaultSort: "name",
		Filters: []listing.Filter[fsm.Receiver]{
			{
				Name:          "type",
				Summary:       "Type of receiver",
				AllowedValues: rest.Strings(fsm.ReceiverTypes()),
				Has:           func(r *fsm.Receiver, key string) bool { return string(r.Type) == key },
			},
			listing.Bool("enabled", "Only enabled or only disabled receivers", func(r *fsm.Receiver) bool {
				return r.Enabled
			}),
		},
		Orders: []listing.Order[fsm.Receiver]{
			listing.ByName("name", func(r *fsm.Receiver) string { return r.Name }),
			listing.ByCreation("", receiverMeta),
			listing.ByChange(receiverMeta),
		},
		Routes: []rest.Route{
			rest.Post("/v1/receivers", fsm.ClusterWrite, "createReceiver",
				"Create a receiver, after sending it a test message",
				rest.Create("/v1/receivers/", createReceiver), untested),
			rest.Get("/v1/receivers/{receiver}", fsm.ClusterRead, "getReceiver", "Get a receiver",
				rest.Handle(getReceiver)),
			rest.Patch("/v1/receivers/{receiver}", fsm.ClusterWrite, "updateReceiver",
				"Update a receiver, after sending a test message to a new address", rest.HandleJSON(updateReceiver)).
				With(untested),
			rest.Delete("/v1/receivers/{receiver}", fsm.ClusterWrite, "removeReceiver",
				"Delete a receiver", rest.NoContent(removeReceiver)),
			rest.Post("/v1/receivers/{receiver}/test", fsm.ClusterWrite, "testReceiver",
				"Send a test message to a receiver", rest.NoContent(testReceiver)),
		},
	}
}

func showReceiver(_ *rest.API, _ *fsm.View, r *fsm.Receiver) Receiver {
	return Receiver{
		Meta:         rest.MetaOf(&r.Meta),
		Name:         r.Name,
		Enabled:      r.Enabled,
		Type:         string(r.Type),
		To:           model.List(r.To),
		URL:          r.RedactedURL,
		ReceiverRule: showReceiverRule(&r.Rule),
	}
}

func getReceiver(c *rest.Call) (Receiver, error) {
	r, err := rest.Find(c.View.Receivers, "receiver", c.PathParam("receiver"))
	if err != nil {
		return Receiver{}, err
	}
	return showReceiver(c.API, c.View, r), nil
}

func createReceiver(c *rest.Call, in *ReceiverInput) (Receiver, error) {
	rule := ReceiverRule{
		Severity: in.Severity,
		Alerts:   in.Alerts,
		Weekdays: in.Weekdays,
		Hours:    in.Hours,
		ReportAt: in.ReportAt,
		Zone:     in.Zone,

		MonthlyReport: in.MonthlyReport,
	}
	if rule.Severity == "" {
		rule.Severity = string(fsm.SeverityWarning)
	}
	if rule.Zone == "" {
		rule.Zone = "UTC"
	}

	in.To = notify.ParseAddresses(in.To)
	cmd := &command.PutReceiver{
		ID:      pki.NewID(),
		New:     true,
		Name:    in.Name,
		Enabled: in.Enabled == nil || *in.Enabled,
		Type:    fsm.ReceiverType(in.Type),
		To:      in.To,
	}

	target := notify.Target{
		Type: cmd.Type,
		To:   in.To,
		URL:  in.URL,
	}
	if cmd.Type == fsm.WebhookReceiver {
		target.Key = notify.NewKey()
	}

	created, err := putReceiver(c, cmd, rule, target, true)
	created.Key = target.Key
	return created, err
}

func updateReceiver(c *rest.Call, in *ReceiverChange) (Receiver, error) {
	id, _, err := rest.ChangeTarget(c, c.View.Receivers, "receiver", receiverID)
	if err != nil {
		return Receiver{}, err
	}

	old, err := rest.Find(c.View.Receivers, "receiver", id)
	if err != nil {
		return Receiver{}, err
	}

	to, err := notify.TargetOf(c.View, old, c.Open)
	if err != nil {
		return Receiver{}, err
	}

	cmd := &command.PutReceiver{
		ID:      id,
		IfIndex: c.MergesWith(&old.Meta),
		Name:    old.Name,
		Enabled: old.Enabled,
		Type:    old.Type,
	}

	rule := showReceiverRule(&old.Rule)
	setIfPresent(&cmd.Name, in.Name)
	setIfPresent(&cmd.Enabled, in.Enabled)
	setIfPresent(&to.To, in.To)
	setIfPresent(&to.URL, in.URL)
	setIfPresent(&rule.Severity, in.Severity)
	setIfPresent(&rule.Alerts, in.Alerts)
	setIfPresent(&rule.Weekdays, in.Weekdays)
	setIfPresent(&rule.Hours, in.Hours)
	setIfPresent(&rule.ReportAt, in.ReportAt)
	setIfPresent(&rule.MonthlyReport, in.MonthlyReport)
	setIfPresent(&rule.Zone, in.Zone)
	to.To = notify.ParseAddresses(to.To)
	cmd.To = to.To

	return putReceiver(c, cmd, rule, to, in.URL != nil || !slices.Equal(to.To, old.To))
}

// setIfPresent sets a field if a change has a value for it.
func setIfPresent[T any](to, from *T) {
	if from != nil {
		*to = *from
	}
}

// putReceiver checks and saves a receiver. If it is to be tested, it is saved only after a test
// message has been delivered.
func putReceiver(
	c *rest.Call,
	cmd *command.PutReceiver,
	rule ReceiverRule,
	to notify.Target,
	test bool,
) (Receiver, error) {
	var stored []string
	if old, ok := c.View.Receivers.Get(cmd.ID); ok {
		stored = old.Rule.Alerts
	}

	err := alerttype.Check(rule.Alerts, stored)
	if err != nil {
		return Receiver{}, rest.Invalid("alerts", "%v", err)
	}

	if cmd.Rule, err = rule.toStored(); err != nil {
		return Receiver{}, err
	}
	if cmd.Place, err = to.RedactedURL(); err != nil {
		return Receiver{}, err
	}

	if test && to.Type == fsm.ChatReceiver && to.URL != "" {
		if err := notify.CheckChatURL(to.URL); err != nil {
			return Receiver{}, err
		}
	}

	cmd.Sealed = c.Seal("receiver/"+cmd.ID, to.URL)
	cmd.Key = c.Seal("receiver/"+cmd.ID, to.Key)
	untested, err := c.BoolParam("untested")
	if err != nil {
		return Receiver{}, err
	}

	var warnings []string
	if test && !untested {
		if warnings, err = sendTest(c, to); err != nil {
			return Receiver{}, err
		}
	}

	r, err := rest.ApplyAndGet(c, cmd, "receiver", receiverTable)
	if err != nil {
		return Receiver{}, err
	}

	out := showReceiver(c.API, c.View, r)
	out.Warnings = warnings

	return out, nil
}

// sendTest sends a test message from the leader.
func sendTest(c *rest.Call, to notify.Target) (warnings []string, err error) {
	if to.Type == fsm.EmailReceiver && to.Mail.Address == "" {
		server, err := notify.MailServerOf(c.View, c.Open)
		if err != nil {
			return nil, err
		}
		if server.Address == "" {
			return nil, fsm.Errorf(fsm.Conflict, "no mail server is set; set one first (bcm mail-server set)")
		}

		to.Mail = server
	}

	message := notify.TestMessage(pki.NewID(), string(c.View.Setting(fsm.ClusterID)), c.Now())
	warnings, err = newProber(c).Receiver(c.Context(), to, message)
	if err == nil {
		return warnings, nil
	}

	field := "url"
	if to.Type == fsm.EmailReceiver {
		field = "to"
	}

	return nil, rest.Invalid(field, "the test message was not delivered: %v", err)
}

func testReceiver(c *rest.Call) error {
	r, err := rest.Find(c.View.Receivers, "receiver", c.PathParam("receiver"))
	if err != nil {
		return err
	}

	to, err := notify.TargetOf(c.View, r, c.Open)
	if err != nil {
		return err
	}

	_, err = sendTest(c, to)

	return err
}

func removeReceiver(c *rest.Call) error {
	id, index, err := rest.ChangeTarget(c, c.View.Receivers, "receiver", receiverID)
	if err != nil {
		return err
	}

	_, err = c.Apply(&command.RemoveReceiver{ID: id, IfIndex: index})
	return err
}

// newProber returns a prober, which tests receivers and the mail server from the managers.
func newProber(c *rest.Call) notify.Prober {
	remote, _ := c.Cluster.(notify.RemoteProbe)

	return notify.Prober{
		View:   c.View,
		Self:   c.Name,
		Leader: c.Cluster.Leadership().LeaderName,
		Send:   notify.SendProbe(c.Notify),
		Remote: remote,
	}
}
