package notify

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
)

// Message is a notification, rendered for delivery to a receiver.
type Message struct {
	ID      string // of the notification; the same if it is delivered again
	Cluster string // id of the cluster
	Type    string // alert, resolved, report or test
	Subject string
	Text    string
	Alerts  []fsm.NotifiedAlert
	At      time.Time
	Files   []File // only e-mails have them
}

// TestMessage returns the message that tests a receiver.
func TestMessage(id, cluster string, now time.Time) Message {
	return Message{
		ID:      id,
		Cluster: cluster,
		Type:    "test",
		At:      now,
		Subject: "bcm: test message",
		Text:    "This message tests a receiver of the backup cluster. Alerts will arrive in the same way.",
	}
}

// messageOf returns the message of a notification; false if all its alerts have ended before
// anybody was told.
func messageOf(v *fsm.View, r *fsm.Receiver, n *fsm.Notification) (Message, bool) {
	current := *n
	if n.Type == fsm.AlertNotification {
		if current.Alerts = v.UnresolvedAlerts(n); len(current.Alerts) == 0 {
			return Message{}, false
		}
	}

	return render(v, current, zoneOf(&r.Rule)), true
}

// render returns a notification as a message, with its times in a time zone.
func render(v *fsm.View, n fsm.Notification, zone *time.Location) Message {
	m := Message{
		ID:      n.ID,
		Cluster: string(v.Setting(fsm.ClusterID)),
		Type:    string(n.Type),
		At:      n.CreatedAt.Time().In(zone),
	}

	if n.Type == fsm.ReportNotification {
		m.Subject = Subject(&n)
		_, m.Text, _ = strings.Cut(inZone(n.Report, zone), "\n\n")

		return m
	}

	alerts := slices.Clone(n.Alerts)
	for i := range alerts {
		alerts[i].Text = inZone(alerts[i].Text, zone)
	}

	return m.withAlerts(alerts)
}

// withAlerts returns the message with the subject and the text for some alerts.
func (m Message) withAlerts(alerts []fsm.NotifiedAlert) Message {
	n := &fsm.Notification{Type: fsm.NotificationType(m.Type), Alerts: alerts}
	m.Alerts = alerts
	m.Subject, m.Text = Subject(n), formatAlertList(alerts)

	if n.Type == fsm.ResolvedNotification {
		m.Text = "These problems are solved:\n\n" + m.Text
	}

	return m
}

// timeLayout is the form of times in the texts of alerts and reports, and utcTime matches them.
const timeLayout = "2006-01-02 15:04 MST"

var utcTime = regexp.MustCompile(`\b\d{4}-\d\d-\d\d \d\d:\d\d UTC\b`)

// inZone converts the times in a text to a time zone.
func inZone(text string, zone *time.Location) string {
	return utcTime.ReplaceAllStringFunc(text, func(found string) string {
		at, err := time.Parse(timeLayout, found)
		if err != nil {
			return found
		}

		return at.In(zone).Format(timeLayout)
	})
}

// Subject returns the subject line of a notification.
func Subject(n *fsm.Notification) string {
	switch n.Type {
	case fsm.ReportNotification:
		subject, _, _ := strings.Cut(n.Report, "\n")
		return subject
	case fsm.ResolvedNotification:
		return "bcm: solved: " + summary(n.Alerts)
	case fsm.AlertNotification:
	}

	worst := slices.MinFunc(n.Alerts, func(a, b fsm.NotifiedAlert) int {
		return cmp.Compare(a.Severity.Rank(), b.Severity.Rank())
	})

	return fmt.Sprintf("bcm: %s: %s", worst.Severity, summary(n.Alerts))
}

// maxSummary is the maximum length of a summary in characters.
const maxSummary = 120

// summary returns the first sentence of the first alert, which states the problem, and how many
// more there are.
func summary(alerts []fsm.NotifiedAlert) string {
	first := firstSentence(alerts[0].Text)
	if runes := []rune(first); len(runes) > maxSummary {
		first = string(runes[:maxSummary-1]) + "…"
	}
	if more := len(alerts) - 1; more > countConsequences(alerts) {
		first += fmt.Sprintf(" (and %d more)", more)
	} else if more > 0 {
		first += " (with " + fsm.Plural(more, "consequence") + ")"
	}

	return first
}

// maxConsequences is the number of consequences that a text lists under one cause. More would push other
// causes out of a short message.
const maxConsequences = 10

// formatAlertList returns the alerts as a list, with consequences under their cause.
func formatAlertList(alerts []fsm.NotifiedAlert) string {
	var b strings.Builder
	for len(alerts) > 0 {
		fmt.Fprintf(&b, "- %s: %s\n", alerts[0].Severity, alerts[0].Text)
		n := countConsequences(alerts)
		if n > 0 {
			b.WriteString("  Consequences:\n")
		}

		for _, a := range alerts[1 : 1+min(n, maxConsequences)] {
			fmt.Fprintf(&b, "  - %s: %s\n", a.Severity, firstSentence(a.Text)) // the cause has the next step
		}

		if n > maxConsequences {
			fmt.Fprintf(&b, "  - and %d more; see bcm alert list\n", n-maxConsequences)
		}

		alerts = alerts[1+n:]
	}

	return b.String()
}

// countConsequences returns how many alerts follow the first one as its consequences.
func countConsequences(alerts []fsm.NotifiedAlert) (n int) {
	for _, a := range alerts[1:] {
		if a.CausedBy == "" || a.CausedBy != alerts[0].ID {
			break
		}

		n++
	}

	return n
}

func firstSentence(text string) string {
	first, _, _ := strings.Cut(text, ". ")
	first, _, _ = strings.Cut(first, "\n")

	return first
}
