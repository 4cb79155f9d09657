package receiver

import (
	"slices"
	"strings"

	"bcm/fsm/errcode"
)

// Type says how a receiver gets notifications.
type Type string

// The types of receivers.
const (
	Email   Type = "email"
	Webhook Type = "webhook"
	Chat    Type = "chat"
)

// Types returns the types of receivers.
func Types() []Type { return []Type{Email, Webhook, Chat} }

// Severity says how urgent an alert is.
type Severity string

// The severities of alerts.
const (
	Critical Severity = "critical"
	Warning  Severity = "warning"
	Notice   Severity = "notice" // a hint: nothing is wrong, but something could be better
)

// Severities returns the severities of alerts, the most severe one first.
func Severities() []Severity { return []Severity{Critical, Warning, Notice} }

// Rank returns the place of a severity in [Severities]: 0 is the most severe.
func (s Severity) Rank() int { return slices.Index(Severities(), s) }

// Rule says which alerts a receiver gets, and when.
type Rule struct {
	Severity Severity `cbor:"severity"`         // of the least severe alerts that it gets
	Alerts   []string `cbor:"alerts,omitempty"` // kinds of alerts; none means all
	Days     []int    `cbor:"days,omitempty"`   // days of the week, 0 for Sunday; none means all
	From     int      `cbor:"from,omitempty"`   // minute of the day
	To       int      `cbor:"to,omitempty"`     // minute of the day; the same as From means the whole day
	Report   int      `cbor:"report"`           // minute of the day of the daily report; -1 for none
	Zone     string   `cbor:"zone"`             // time zone of these times
}

// MinutesOfDay is the number of minutes of a day.
const MinutesOfDay = 24 * 60

// Check returns an error if a rule is invalid.
func (r *Rule) Check() error {
	if !slices.Contains(Severities(), r.Severity) {
		return errcode.NotOneOf("severity", r.Severity, Severities())
	}

	isForbidden := func(c rune) bool { return c != '_' && (c < 'a' || c > 'z') }
	for _, kind := range r.Alerts {
		if kind == "" || strings.ContainsFunc(kind, isForbidden) {
			return errcode.InvalidField("alerts", "%q is not a type of alert, such as backup_failed", kind)
		}
	}

	if slices.ContainsFunc(r.Days, func(day int) bool { return day < 0 || day > 6 }) {
		return errcode.InvalidField("days", "must lie between 0 for Sunday and 6 for Saturday")
	}
	if min(r.From, r.To) < 0 || max(r.From, r.To) > MinutesOfDay {
		return errcode.InvalidField("hours", "must lie between 00:00 and 24:00")
	}
	if r.Report < -1 || r.Report >= MinutesOfDay {
		return errcode.InvalidField("report", "must lie between 00:00 and 23:59")
	}

	return nil
}

// MailServer is the SMTP server that sends e-mails for the cluster.
type MailServer struct {
	Address  string   `cbor:"address"` // host:port; "" if there is none
	Security Security `cbor:"security"`
	User     string   `cbor:"user,omitempty"`
	Sealed   []byte   `cbor:"sealed,omitempty"` // the password
	From     string   `cbor:"from"`
	CA       []byte   `cbor:"ca,omitempty"` // PEM; without it, the system's authorities count
}

// Security says how a connection to a mail server is encrypted.
type Security string

// The ways to encrypt a connection to a mail server.
const (
	StartTLS    Security = "starttls"
	ImplicitTLS Security = "tls"
	NoTLS       Security = "none"
)

// Securities returns the ways to encrypt a connection to a mail server.
func Securities() []Security { return []Security{StartTLS, ImplicitTLS, NoTLS} }
