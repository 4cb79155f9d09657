package notify

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"syscall"
	"time"

	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/internal/dialcheck"
)

// Target is where a message goes, with all secrets.
type Target struct {
	Type fsm.ReceiverType
	To   []string   // e-mail addresses, or some of the chats in the URL
	Mail MailServer // sends the e-mails
	URL  string     // of a webhook or chat service
	Key  string     // signs the messages to a webhook
}

// recipients returns the e-mail addresses or the chats that get a message independently of each
// other.
func (t Target) recipients() []string {
	if t.Type != fsm.ChatReceiver {
		return t.To
	}

	u, err := url.Parse(t.URL)
	if err != nil {
		return nil
	}

	return chatsOf(u)
}

// sendTimeout bounds a request to a webhook or chat service, and each step before the content of an
// e-mail.
const sendTimeout = 30 * time.Second

// Send delivers a message.
func Send(ctx context.Context, t Target, m Message) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout+confirmTimeout)
	defer cancel()
	switch t.Type {
	case fsm.EmailReceiver:
		return t.Mail.send(ctx, t.To, m)
	case fsm.WebhookReceiver:
		return sendWebhook(ctx, t.URL, t.Key, m)
	case fsm.ChatReceiver:
		return sendChat(ctx, t.URL, t.To, m)
	}

	return fmt.Errorf("unknown type of receiver %q", t.Type)
}

// client sends to webhooks and chat services. Its errors don't contain the URL, because URLs of
// receivers contain secrets and errors are shown in lists.
type client struct{ http.Client }

// Do sends a request.
func (c *client) Do(r *http.Request) (*http.Response, error) {
	answer, err := c.Client.Do(r)
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		const advice = "add the authority to the system's trust store on every manager, and restart them"

		return nil, fmt.Errorf("%w; %s", withoutURL(err), advice)
	}

	return answer, withoutURL(err)
}

// withoutURL removes the URL from an error of the packages net/http and net/url.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}

// dialer returns a dialer that refuses the addresses that [checkAddress] forbids.
func dialer() dial.Dialer {
	return dial.Dialer{Control: checkAddress, Unverified: true}
}

// httpClient returns a client for webhooks and chat services; trust may be nil. It follows no
// redirects: most would lose the message, and the others could send it to any host.
func httpClient(trust *tls.Config) *client {
	return &client{http.Client{
		Timeout: sendTimeout,
		Transport: &http.Transport{
			Proxy:             http.ProxyFromEnvironment,
			DialContext:       dialer().DialContext,
			TLSClientConfig:   trust,
			DisableKeepAlives: true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// checkAddress refuses connections to addresses that [dialcheck.Address] forbids.
func checkAddress(_, to string, _ syscall.RawConn) error {
	_, err := dialcheck.Address(to)
	return err
}
