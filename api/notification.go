package api

import (
	"net/mail"
	"strings"
	"time"

	"bcm/api/alerts"
	"bcm/api/listing"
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
	Meta
	Receiver  string     `json:"receiver" doc:"Name of the receiver"`
	Type      string     `json:"type" doc:"alert, resolved or report"`
	Status    string     `json:"status" doc:"queued, delivered, failed, or withdrawn if the problem was solved before anybody was told"`
	Subject   string     `json:"subject"`
	Attempts  int        `json:"attempts" doc:"Number of failed attempts to deliver it"`
	Error     string     `json:"error" doc:"Why the last attempt failed"`
	RetryAt   *time.Time `json:"retry_at" doc:"Time of the next attempt; null if none is planned"`
	ArrivedAt *time.Time `json:"arrived_at" doc:"When it was delivered; null if it was not"`
}

func notificationMeta(n *alerting.Notification) *fsm.Meta { return &n.Meta }

// notificationNoun defines the notifications that were queued for receivers.
func notificationNoun() noun[alerting.Notification, Notification] {
	return noun[alerting.Notification, Notification]{
		name: "notifications", right: access.ClusterRead, id: "listNotifications", says: "List the notifications of the last weeks with their delivery",
		table: func(v *fsm.View) fsm.Table[alerting.Notification] { return v.Notifications },
		meta:  notificationMeta,
		show:  showNotification,
		sort:  "-created_at",
		filters: []listing.Filter[alerting.Notification]{
			{Name: "status", Says: "Status of the delivery", Known: words(alerting.NotificationStatuses()),
				Has: func(n *alerting.Notification, key string) bool { return string(n.Status) == key }},
			{Name: "receiver", Says: "Id or name of the receiver", Index: "receiver", Has: func(n *alerting.Notification, key string) bool { return n.Receiver == key },
				Key: func(v *fsm.View, value string) (string, error) {
					if r, ok := v.Receivers.Find(value); ok {
						return r.ID, nil
					}
					return "", invalid("receiver", "no receiver %q", value)
				}},
		},
		orders: []listing.Order[alerting.Notification]{listing.ByCreation("created", notificationMeta)},
	}
}

func showNotification(_ *API, v *fsm.View, n *alerting.Notification) Notification {
	out := Notification{Meta: metaOf(&n.Meta), Receiver: n.Receiver, Type: string(n.Type), Status: string(n.Status), Subject: notify.Subject(n),
		Attempts: n.Failures, Error: n.Error}
	if r, ok := v.Receivers.Get(n.Receiver); ok {
		out.Receiver = r.Name
	}
	switch n.Status {
	case alerting.NotificationQueued:
		out.RetryAt = moment(n.RetryAt)
	case alerting.NotificationDelivered:
		out.ArrivedAt = moment(n.EndedAt)
	case alerting.NotificationFailed, alerting.NotificationWithdrawn:
	}
	return out
}

// MailServer is the SMTP server that sends the e-mails of the cluster.
type MailServer struct {
	Address  string `json:"address" doc:"host:port; empty if no mail server is set" example:"mail.example.org:587"`
	Security string `json:"security,omitempty" doc:"starttls, tls or none; default tls for port 465, otherwise starttls"`
	User     string `json:"user,omitempty"`
	From     string `json:"from" doc:"Sender of the e-mails, with or without a name" example:"bcm@example.org"`
	CA       string `json:"ca,omitempty" doc:"PEM certificate of the authority that signed the server's certificate; empty for the authorities of the system"`

	Warnings []string `json:"warnings,omitempty" readOnly:"true" doc:"Problems that the test has found, after a change"`
}

// MailServerInput sets the mail server.
type MailServerInput struct {
	MailServer
	Password *string `json:"password,omitempty" doc:"Absent to keep the current password"`
}

// mailServerArea defines the mail server.
func mailServerArea() area {
	untested := param{Name: "untested", Kind: "boolean", Says: "Save the mail server without connecting to it first"}
	return area{
		get("/v1/mail-server", access.ClusterRead, "getMailServer", "Get the mail server", read(getMailServer)),
		put("/v1/mail-server", access.ClusterWrite, "setMailServer", "Set the mail server, after connecting to it", take(setMailServer)).with(untested),
		del("/v1/mail-server", access.ClusterWrite, "removeMailServer", "Remove the mail server", do(removeMailServer)),
		get("/v1/alert-types", access.Self, "listAlertTypes", "List the types of alerts", read(listAlertTypes)),
		put("/v1/alerts/{alert}/silence", access.BackupsRun, "silenceAlert", "Stop notifications about an alert", take(silenceAlert)),
		del("/v1/alerts/{alert}/silence", access.BackupsRun, "endSilence", "Start notifications about an alert again", do(endSilence)),
	}
}

func getMailServer(c *call) (MailServer, error) {
	s, _ := c.view.MailServer()
	return MailServer{Address: s.Address, Security: string(s.Security), User: s.User, From: s.From, CA: string(s.CA)}, nil
}

func setMailServer(c *call, in *MailServerInput) (MailServer, error) {
	if in.Address == "" {
		return MailServer{}, invalid("address", "is required, such as mail.example.org:587")
	}
	from, err := senderOf(c.view, in.From)
	if err != nil {
		return MailServer{}, err
	}
	in.From = from
	if in.Security == "" {
		in.Security = string(notify.DefaultSecurity(in.Address))
	}
	server, err := notify.MailServerOf(c.view, c.Open)
	if err != nil {
		return MailServer{}, err
	}
	server.MailServer = receiver.MailServer{Address: in.Address, Security: receiver.Security(in.Security), User: in.User, From: in.From, CA: []byte(in.CA)}
	assign(&server.Password, in.Password)
	untested, err := c.yes("untested")
	if err != nil {
		return MailServer{}, err
	}

	var warnings []string
	if !untested {
		if warnings, err = c.prober().MailServer(c.ctx(), server); err != nil {
			return MailServer{}, invalid("address", "%v", err)
		}
	}
	server.Sealed = c.sealed(alerting.MailServerSetting, server.Password)
	if _, err := c.apply(&notifycmd.SetMailServer{Server: server.MailServer}); err != nil {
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

		return "", invalid("from", "%q is not an e-mail address, such as %s", text, forms)
	case sender.Name == "":
		return sender.Address, nil
	case v.Version() < senderNamesSince:
		return "", invalid("from", "can have a name only after all managers are upgraded; use %s", sender.Address)
	}

	return strings.TrimSpace(text), nil
}

// prober returns what tests receivers and the mail server on the managers.
func (c *call) prober() probe.Prober {
	remote, _ := c.Cluster.(probe.Remote)

	return probe.Prober{
		View:   c.view,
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
	Name    string `json:"name" doc:"As in the kind of an alert and in the alerts of a receiver" example:"node_offline"`
	Meaning string `json:"meaning"`
	Remedy  string `json:"remedy"`
}

func listAlertTypes(*call) (AlertTypes, error) {
	var items []AlertType
	for _, t := range alerttype.All() {
		items = append(items, AlertType{Name: t.Name, Meaning: t.Meaning, Remedy: t.Remedy})
	}

	return AlertTypes{Items: items, Total: len(items)}, nil
}

func removeMailServer(c *call) error {
	_, err := c.apply(&notifycmd.SetMailServer{})
	return err
}

// SilenceInput says how long nobody is told about an alert.
type SilenceInput struct {
	Until  *time.Time `json:"until,omitempty" doc:"Absent until the problem is solved"`
	Reason string     `json:"reason,omitempty"`
}

func silenceAlert(c *call, in *SilenceInput) (alerts.Alert, error) {
	cmd := &notifycmd.SilenceAlert{Alert: c.param("alert"), Reason: in.Reason}
	if in.Until != nil {
		cmd.Until = fsm.At(*in.Until)
	}
	if _, err := currentAlert(c, cmd.Alert); err != nil {
		return alerts.Alert{}, err
	}
	if _, err := c.apply(cmd); err != nil {
		return alerts.Alert{}, err
	}
	return currentAlert(c, cmd.Alert)
}

func endSilence(c *call) error {
	id := c.param("alert")
	if known, ok := c.view.KnownAlerts.Get(id); !ok || known.Silence == nil {
		return fsm.Errorf(fsm.NotFound, "alert %q is not silenced", id)
	}
	_, err := c.apply(&notifycmd.SilenceAlert{Alert: id, End: true})
	return err
}

// currentAlert returns an alert that the user may see.
func currentAlert(c *call, id string) (alerts.Alert, error) {
	all, err := listAlerts(c)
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
func (a *API) CurrentAlerts(v *fsm.View) ([]notify.Alert, error) {
	all, err := alerts.Of(alerts.Input{View: v, Now: a.Now(), Manager: a.Name, ACME: a.ACME, Status: a.Cluster.Status,
		Results: a.metrics.Results.Read, Access: access.Access{Rights: []access.Right{access.All}}, Sees: func(any) bool { return true }})
	if err != nil {
		return nil, err
	}
	out := make([]notify.Alert, 0, len(all.Items))
	for _, one := range all.Items {
		alert := notify.Alert{ID: one.ID, Kind: one.Kind, Severity: receiver.Severity(one.Severity), Text: one.Text}
		alert.Outage = one.Outage()
		if one.Since != nil {
			alert.Since = fsm.At(*one.Since)
		}
		out = append(out, alert)
	}
	return out, nil
}
