package daemon

import (
	"net/url"

	"bcm/fsm"
	"bcm/internal/dial"
)

// lookUpAhead looks up the hosts that a manager needs once it leads, because the name servers may
// fail together with the leader.
func lookUpAhead(v *fsm.View) {
	var urls []string
	for s := range v.Servers.All() {
		urls = append(urls, s.Address)
	}

	for p := range v.Providers.All() {
		urls = append(append(urls, p.Issuer), p.URLs...)
		if c, ok := v.Credentials.Get(p.Credential); ok {
			urls = append(urls, c.Directory.URL)
		}
	}

	for r := range v.Receivers.All() {
		if r.Type == fsm.WebhookReceiver { // the host of a chat is sealed
			urls = append(urls, r.RedactedURL)
		}
	}

	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			dial.Prepare(u.Hostname())
		}
	}

	mail, _ := v.MailServer()
	dial.Prepare(mail.Address)
}
