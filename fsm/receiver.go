package fsm

import (
	"slices"
	"strings"

	"bcm/fsm/table"
)

// ReceiverType says how a receiver gets notifications.
type ReceiverType string

// The types of receivers.
const (
	EmailReceiver   ReceiverType = "email"
	WebhookReceiver ReceiverType = "webhook"
	ChatReceiver    ReceiverType = "chat"
)

// ReceiverTypes returns the types of receivers.
func ReceiverTypes() []ReceiverType {
	return []ReceiverType{EmailReceiver, WebhookReceiver, ChatReceiver}
}

// Severity says how urgent an alert is.
type Severity string

// The severities of alerts.
const (
	SeverityCritical Severity = "critical"
	SeverityWarning  Severity = "warning"
	SeverityNotice   Severity = "notice" // a hint: nothing is wrong, but something could be better
)

// Severities returns the severities of alerts, the most severe one first.
func Severities() []Severity { return []Severity{SeverityCritical, SeverityWarning, SeverityNotice} }

// Rank returns the place of a severity in [Severities]: 0 is the most severe.
func (s Severity) Rank() int { return slices.Index(Severities(), s) }

// ReceiverRule says which alerts a receiver gets, and when.
type ReceiverRule struct {
	Severity Severity `cbor:"severity"`         // of the least severe alerts that it gets
	Alerts   []string `cbor:"alerts,omitempty"` // kinds of alerts; none means all
	Days     []int    `cbor:"days,omitempty"`   // days of the week, 0 for Sunday; none means all
	From     int      `cbor:"from,omitempty"`   // minute of the day
	To       int      `cbor:"to,omitempty"`     // minute of the day; the same as From means the whole day
	Report   int      `cbor:"report"`           // minute of the day of the daily report; -1 for none
	Zone     string   `cbor:"zone"`             // time zone of these times

	Monthly bool `cbor:"monthly,omitempty" since:"10"` // it gets the report of each month
}

// MinutesOfDay is the number of minutes of a day.
const MinutesOfDay = 24 * 60

// Check returns an error if a rule is invalid.
func (r *ReceiverRule) Check() error {
	if !slices.Contains(Severities(), r.Severity) {
		return NotOneOf("severity", r.Severity, Severities())
	}

	isForbidden := func(c rune) bool { return c != '_' && (c < 'a' || c > 'z') }
	for _, kind := range r.Alerts {
		if kind == "" || strings.ContainsFunc(kind, isForbidden) {
			return InvalidField("alerts", "%q is not a type of alert, such as backup_failed", kind)
		}
	}

	if slices.ContainsFunc(r.Days, func(day int) bool { return day < 0 || day > 6 }) {
		return InvalidField("days", "must lie between 0 for Sunday and 6 for Saturday")
	}
	if min(r.From, r.To) < 0 || max(r.From, r.To) > MinutesOfDay {
		return InvalidField("hours", "must lie between 00:00 and 24:00")
	}
	if r.Report < -1 || r.Report >= MinutesOfDay {
		return InvalidField("report", "must lie between 00:00 and 23:59")
	}

	return nil
}

// MailServer is the SMTP server that sends e-mails for the cluster.
type MailServer struct {
	Address  string       `cbor:"address"` // host:port; "" if there is none
	Security MailSecurity `cbor:"security"`
	User     string       `cbor:"user,omitempty"`
	Sealed   []byte       `cbor:"sealed,omitempty"` // the password
	From     string       `cbor:"from"`
	CA       []byte       `cbor:"ca,omitempty"` // PEM; without it, the system's authorities count
}

// MailSecurity says how a connection to a mail server is encrypted.
type MailSecurity string

// The ways to encrypt a connection to a mail server.
const (
	StartTLS    MailSecurity = "starttls"
	ImplicitTLS MailSecurity = "tls"
	NoTLS       MailSecurity = "none"
)

// MailSecurityModes returns the ways to encrypt a connection to a mail server.
func MailSecurityModes() []MailSecurity { return []MailSecurity{StartTLS, ImplicitTLS, NoTLS} }

// Receiver gets notifications by e-mail, through a webhook or through a chat service.
type Receiver struct {
	table.Meta
	Name        string       `cbor:"name"`
	Enabled     bool         `cbor:"enabled"`
	Type        ReceiverType `cbor:"type"`
	To          []string     `cbor:"to,omitempty"`     // e-mail addresses
	RedactedURL string       `cbor:"place,omitempty"`  // the URL without its secrets
	Sealed      []byte       `cbor:"sealed,omitempty"` // the URL, sealed under "receiver/ID"
	Key         []byte       `cbor:"key,omitempty"`    // signs the messages to a webhook; sealed like the URL
	Rule        ReceiverRule `cbor:"rule"`

	ReportedAt table.Time `cbor:"reported_at,omitempty"` // when the last daily report was queued
	// when the last monthly report was queued, or when it was asked for
	MonthlyAt table.Time `cbor:"monthly_at,omitempty" since:"10"`
}

// ReceiverSchema describes the table and its indexes.
var ReceiverSchema = table.Define(table.Schema[Receiver]{
	Name:  "receivers",
	Since: 4,
	Meta:  func(r *Receiver) *table.Meta { return &r.Meta },
	Label: func(r *Receiver) *string { return &r.Name },
	Texts: func(r *Receiver, emit func(string)) {
		emit(r.RedactedURL)
		for _, to := range r.To {
			emit(to)
		}
	},
})

// NewTable returns an empty table for these rows.
func (*Receiver) NewTable() table.Any { return table.New(ReceiverSchema) }

// Check returns an error for a receiver whose settings are invalid or don't fit its type.
func (r *Receiver) Check() error {
	if err := CheckName(r.Name); err != nil {
		return err
	}

	switch {
	case !slices.Contains(ReceiverTypes(), r.Type):
		return NotOneOf("type", r.Type, ReceiverTypes())
	case r.Type == EmailReceiver && (len(r.To) == 0 || len(r.To) > 100):
		return InvalidField("to", "name 1 to 100 e-mail addresses")
	case r.Type != EmailReceiver && len(r.To) > 0:
		return InvalidField("to", "only receivers of type email have addresses")
	case r.Type != EmailReceiver && len(r.Sealed) == 0:
		return InvalidField("url", "is required for a receiver of type %s", r.Type)
	}

	return r.Rule.Check()
}

// MailServerSetting is the name of the setting that holds the mail server, and the context for
// which its password is sealed.
const MailServerSetting = "mail.server"
