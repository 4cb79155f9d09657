package fsm

import (
	"bcm/fsm/alerting"
	"bcm/fsm/receiver"
)

// UnresolvedAlerts returns the alerts of a notification whose problems have not been solved.
func (t *Tables) UnresolvedAlerts(n *alerting.Notification) (current []alerting.NotifiedAlert) {
	for _, a := range n.Alerts {
		if _, ok := t.KnownAlerts.Get(a.ID); ok {
			current = append(current, a)
		}
	}

	return current
}

// MailServer returns the mail server, and false if none is set.
func (t *Tables) MailServer() (m receiver.MailServer, ok bool) {
	t.readSetting(alerting.MailServerSetting, &m)
	return m, m.Address != ""
}
