package notificationapi

import (
	"net/mail"
	"strings"
	"time"

	"bcm/api/alerts"
	"bcm/api/clusterapi"
	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/alerting"
	"bcm/fsm/command/notifycmd"
	"bcm/fsm/receiver"
	"bcm/notify"
	"bcm/notify/alerttype"
	"bcm/notify/probe"
)

// Notification is a message to a receiver.
type Notification struct {
	rest.Meta

	// Name of the receiver
	Receiver string `json:"receiver"`

	// alert, resolved or report
	Type string `json:"type"`

	// queued, delivered, failed, or withdrawn if the problem was solved before anybody was told
	Status string `json:"status"`

	Subject string `json:"subject"`

	// Number of failed attempts to deliver it
	Attempts int `json:"attempts"`

	// Why the last attempt failed
	Error string `json:"error"`

	// Time of the next attempt; null if none is planned
	RetryAt *time.Time `json:"retry_at"`

	// When it was delivered; null if it was not
	ArrivedAt *time.Time `json:"arrived_at"`
}

func notificationMeta(n *alerting.Notification) *fsm.Meta { return &n.Meta }

// NotificationNoun defines the notifications that were queued for receivers.
func NotificationNoun() rest.Noun[alerting.Notification, Notification] {
	return rest.Noun[alerting.Notification, Notification]{
		Name:        "notifications",
		Right:       access.ClusterRead,
		OperationID: "listNotifications",
		Summary:     "List the notifications of the last weeks with their delivery",
		Table:       func(v *fsm.View) fsm.Table[alerting.Notification] { return v.Notifications },
		Meta:        notificationMeta,
		Show:        showNotification,
		Sort:        "-created_at",
		Filters: []listing.Filter[alerting.Notification]{
			{
				Name:    "status",
				Summary: "Status of the delivery",
				Known:   rest.Strings(alerting.NotificationStatuses()),
				Has:     func(n *alerting.Notification, key string) bool { return string(n.Status) == key },
			},
			{
				Name:    "receiver",
				Summary: "Id or name of the receiver",
				Index:   "receiver",
				Has:     func(n *alerting.Notification, key string) bool { return n.Receiver == key },
				Key: func(v *fsm.View, value string) (string, error) {
					if r, ok := v.Receivers.Find(value); ok {
						return r.ID, nil
					}
					return "", rest.Invalid("receiver", "no receiver %q", value)
				},
			},
		},
		Orders: []listing.Order[alerting.Notification]{listing.ByCreation("created", notificationMeta)},
	}
}

func showNotification(_ *rest.API, v *fsm.View, n *alerting.Notification) Notification {
	out := Notification{
		Meta:     rest.MetaOf(&n.Meta),
		Receiver: n.Receiver,
		Type:     string(n.Type),
		Status:   string(n.Status),
		Subject:  notify.Subject(n),
		Attempts: n.Failures,
		Error:    n.Error,
	}
	if r, ok := v.Receivers.Get(n.Receiver); ok {
		out.Receiver = r.Name
	}

	switch n.Status {
	case alerting.NotificationQueued:
		out.RetryAt = model.Moment(n.RetryAt)
	case alerting.NotificationDelivered:
		out.ArrivedAt = model.Moment(n.EndedAt)
	case alerting.NotificationFailed, alerting.NotificationWithdrawn:
	}

	return out
}

// MailServer is the SMTP server that sends the e-mails of the cluster.
type MailServer struct {
	// host:port; empty if no mail server is set
	Address string `json:"address" example:"mail.example.org:587"`

	// starttls, tls or none; default tls for port 465, otherwise starttls
	Security string `json:"security,omitempty"`

	User string `json:"user,omitempty"`

	// Sender of the e-mails, with or without a name
	From string `json:"from" example:"bcm@example.org"`

	// PEM certificate of the authority that signed the server's certificate; empty for the
	// authorities of the system
	CA string `json:"ca,omitempty"`

	// Problems that the test has found, after a change
	Warnings []string `json:"warnings,omitempty" readOnly:"true"`
}

// MailServerInput sets the mail server.
type MailServerInput struct {
	MailServer

	// Absent to keep the current password
	Password *string `json:"password,omitempty"`
}

// MailServerArea defines the mail server.
func MailServerArea() rest.Area {
	untested := rest.Param{
		Name:    "untested",
		Kind:    "boolean",
		Summary: "Save the mail server without connecting to it first",
	}

	return rest.Area{
		rest.Get("/v1/mail-server", access.ClusterRead, "getMailServer", "Get the mail server",
			rest.Handle(getMailServer)),
		rest.Put("/v1/mail-server", access.ClusterWrite, "setMailServer",
			"Set the mail server, after connecting to it", rest.HandleJSON(setMailServer)).With(
			untested),
		rest.Delete("/v1/mail-server", access.ClusterWrite, "removeMailServer",
			"Remove the mail server", rest.NoContent(removeMailServer)),
		rest.Get("/v1/alert-types", access.Self, "listAlertTypes", "List the types of alerts",
			rest.Handle(listAlertTypes)),
		rest.Put("/v1/alerts/{alert}/silence", access.BackupsRun, "silenceAlert",
			"Stop notifications about an alert", rest.HandleJSON(silenceAlert)),
		rest.Delete("/v1/alerts/{alert}/silence", access.BackupsRun, "endSilence",
			"Start notifications about an alert again", rest.NoContent(endSilence)),
	}
}

func getMailServer(c *rest.Call) (MailServer, error) {
	s, _ := c.View.MailServer()
	return MailServer{
		Address:  s.Address,
		Security: string(s.Security),
		User:     s.User,
		From:     s.From,
		CA:       string(s.CA),
	}, nil
}

func setMailServer(c *rest.Call, in *MailServerInput) (MailServer, error) {
	if in.Address == "" {
		return MailServer{}, rest.Invalid("address", "is required, such as mail.example.org:587")
	}

	from, err := senderOf(c.View, in.From)
	if err != nil {
		return MailServer{}, err
	}

	in.From = from
	if in.Security == "" {
		in.Security = string(notify.DefaultSecurity(in.Address))
	}

	server, err := notify.MailServerOf(c.View, c.Open)
	if err != nil {
		return MailServer{}, err
	}

	server.MailServer = receiver.MailServer{
		Address:  in.Address,
		Security: receiver.Security(in.Security),
		User:     in.User,
		From:     in.From,
		CA:       []byte(in.CA),
	}

	assign(&server.Password, in.Password)
	untested, err := c.BoolParam("untested")
	if err != nil {
		return MailServer{}, err
	}

	var warnings []string
	if !untested {
		if warnings, err = prober(c).MailServer(c.Context(), server); err != nil {
			return MailServer{}, rest.Invalid("address", "%v", err)
		}
	}

	server.Sealed = c.Seal(alerting.MailServerSetting, server.Password)
	if _, err := c.Apply(&notifycmd.SetMailServer{Server: server.MailServer}); err != nil {
		return MailServer{}, err
	}

	out, err := getMailServer(c)
	out.Warnings = warnings

	return out, err
}

// senderNamesSince is the version of the stored formats from which the sender may have a name.
const senderNamesSince = 7

// senderOf checks the sender of e-mails, and returns it as it is stored.
func senderOf(v *fsm.View, text string) (string, error) {
	sender, err := mail.ParseAddress(text)
	if err == nil {
		_, err = notify.Target{To: []string{sender.Address}}.Place()
	}

	switch {
	case err != nil:
		const forms = "bcm@example.org or Backups <bcm@example.org>"

		return "", rest.Invalid("from", "%q is not an e-mail address, such as %s", text, forms)
	case sender.Name == "":
		return sender.Address, nil
	case v.Version() < senderNamesSince:
		return "", rest.Invalid("from", "can have a name only after all managers are upgraded; use %s", sender.Address)
	}

	return strings.TrimSpace(text), nil
}

// prober returns what tests receivers and the mail server on the managers.
func prober(c *rest.Call) probe.Prober {
	remote, _ := c.Cluster.(probe.Remote)

	return probe.Prober{
		View:   c.View,
		Self:   c.Name,
		Leader: c.Cluster.Leadership().LeaderName,
		Send:   probe.Send(c.Notify),
		Remote: remote,
	}
}

// AlertTypes lists all types of alerts.
type AlertTypes struct {
	Items []AlertType `json:"items"`
	Total int         `json:"total"`
}

// AlertType is a type of alert.
type AlertType struct {
	// As in the kind of an alert and in the alerts of a receiver
	Name string `json:"name" example:"node_offline"`

	Meaning string `json:"meaning"`
	Remedy  string `json:"remedy"`
}

func listAlertTypes(*rest.Call) (AlertTypes, error) {
	var items []AlertType
	for _, t := range alerttype.All() {
		items = append(items, AlertType{
			Name:    t.Name,
			Meaning: t.Meaning,
			Remedy:  t.Remedy,
		})
	}

	return AlertTypes{Items: items, Total: len(items)}, nil
}

func removeMailServer(c *rest.Call) error {
	_, err := c.Apply(&notifycmd.SetMailServer{})
	return err
}

// SilenceInput says how long nobody is told about an alert.
type SilenceInput struct {
	// Absent until the problem is solved
	Until *time.Time `json:"until,omitempty"`

	Reason string `json:"reason,omitempty"`
}

func silenceAlert(c *rest.Call, in *SilenceInput) (alerts.Alert, error) {
	cmd := &notifycmd.SilenceAlert{Alert: c.PathParam("alert"), Reason: in.Reason}
	if in.Until != nil {
		cmd.Until = fsm.At(*in.Until)
	}
	if _, err := currentAlert(c, cmd.Alert); err != nil {
		return alerts.Alert{}, err
	}
	if _, err := c.Apply(cmd); err != nil {
		return alerts.Alert{}, err
	}

	return currentAlert(c, cmd.Alert)
}

func endSilence(c *rest.Call) error {
	id := c.PathParam("alert")
	known, ok := c.View.KnownAlerts.Get(id)
	if !ok || known.Silence == nil {
		return fsm.Errorf(fsm.NotFound, "alert %q is not silenced", id)
	}

	_, err := c.Apply(&notifycmd.SilenceAlert{Alert: id, End: true})
	return err
}

// currentAlert returns an alert that the user may see.
func currentAlert(c *rest.Call, id string) (alerts.Alert, error) {
	all, err := clusterapi.ListAlerts(c)
	if err != nil {
		return alerts.Alert{}, err
	}

	for _, a := range all.Items {
		if a.ID == id {
			return a, nil
		}
	}

	return alerts.Alert{}, fsm.Errorf(fsm.NotFound, "no alert %q; GET /v1/alerts lists the current ones", id)
}

// CurrentAlerts returns all current alerts, for notifications.
func CurrentAlerts(a *rest.API, v *fsm.View) ([]notify.Alert, error) {
	all, err := alerts.Of(alerts.Input{
		View:    v,
		Now:     a.Now(),
		Manager: a.Name,
		ACME:    a.ACME,
		Status:  a.Cluster.Status,
		Results: a.Metrics.Results.Read,
		Access:  access.Access{Rights: []access.Right{access.All}},
		Sees:    func(any) bool { return true },
	})
	if err != nil {
		return nil, err
	}

	out := make([]notify.Alert, 0, len(all.Items))
	for _, one := range all.Items {
		alert := notify.Alert{
			ID:       one.ID,
			Kind:     one.Kind,
			Severity: receiver.Severity(one.Severity),
			Text:     one.Text,
		}

		alert.Outage = one.Outage()
		if one.Since != nil {
			alert.Since = fsm.At(*one.Since)
		}

		out = append(out, alert)
	}

	return out, nil
}
