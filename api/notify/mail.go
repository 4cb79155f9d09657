package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/textproto"
	"slices"
	"strings"
	"time"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// confirmTimeout is how long a server may take to accept a message that it has received. Giving up
// earlier causes duplicates (RFC 5321, 4.5.3.2.6).
const confirmTimeout = 10 * time.Minute

// errUnconfirmed means that the server has the whole message, and may or may not deliver it.
var errUnconfirmed = errors.New("it received the message, but did not confirm it")

// Answers of mail servers with a special meaning (RFC 5321, 4.5.3.1.9 and 4.5.3.1.10).
const (
	tooManyRecipients = 452
	messageTooLarge   = 552
)

// recipientsError names the addresses or chats that did not get a message. All others got it.
type recipientsError struct {
	addresses []string
	reasons   []error  // one for each address
	postponed []string // addresses that the server may accept in another transaction
}

// Error returns the first few reasons.
func (e *recipientsError) Error() string {
	var reasons []string
	for _, reason := range e.reasons {
		reasons = append(reasons, reason.Error())
	}

	reasons = slices.Compact(reasons)

	return strings.Join(reasons[:min(len(reasons), 3)], "; ")
}

func (e *recipientsError) add(reason error, addresses ...string) {
	for _, address := range addresses {
		e.addresses = append(e.addresses, address)
		e.reasons = append(e.reasons, reason)
	}
}

func (e *recipientsError) orNil() error {
	if len(e.addresses) == 0 {
		return nil
	}

	return e
}

// send sends an e-mail to every address that the server accepts. If anybody got it, the error is
// nil or a [recipientsError].
func (s *MailServer) send(ctx context.Context, to []string, m Message) error {
	err := s.sendTogether(ctx, to, m)
	refused, ok := errors.AsType[*recipientsError](err)
	if !ok || len(refused.postponed) == 0 || len(refused.addresses) == len(to) {
		return err
	}

	// The server takes only some recipients at a time.
	var failed recipientsError
	for i, address := range refused.addresses {
		if !slices.Contains(refused.postponed, address) {
			failed.add(refused.reasons[i], address)
		}
	}

	err = s.send(ctx, refused.postponed, m)
	if rest, ok := errors.AsType[*recipientsError](err); ok {
		failed.addresses = append(failed.addresses, rest.addresses...)
		failed.reasons = append(failed.reasons, rest.reasons...)
	} else if err != nil {
		failed.add(err, refused.postponed...)
	}

	return failed.orNil()
}

// sendTogether sends one e-mail to all addresses, or else one to each.
func (s *MailServer) sendTogether(ctx context.Context, to []string, m Message) error {
	senderAccepted, err := s.sendTransaction(ctx, to, m)
	settled := err == nil || errors.Is(err, errUnconfirmed) || errors.As(err, new(*recipientsError))
	if settled || !senderAccepted || len(to) == 1 {
		return err
	}

	// Some servers hang up, or refuse the whole message, because of one address.
	var failed recipientsError
	for i, address := range to {
		senderAccepted, err := s.sendTransaction(ctx, []string{address}, m)
		if !senderAccepted {
			failed.add(err, to[i:]...)
			break
		}

		if err != nil {
			failed.add(err, address)
		}
	}

	return failed.orNil()
}

// sendTransaction sends one e-mail, and shortens it until the server accepts its size.
// senderAccepted reports whether the server accepted the sender, so that an error may be due to a
// recipient.
func (s *MailServer) sendTransaction(ctx context.Context, to []string, m Message) (senderAccepted bool, err error) {
	err = s.withSession(ctx, func(c *smtp.Client) error {
		if err := s.beginTransaction(c, to); err != nil {
			return err
		}

		senderAccepted = true

		return s.submit(c, to, m)
	})

	answer, ok := errors.AsType[*textproto.Error](err)
	if !ok || answer.Code != messageTooLarge {
		return senderAccepted, err
	}
	if len(m.Files) > 0 {
		m.Files, m.Text = nil, m.Text+"\nThe mail server refused the size of the attachments; run bcm report.\n"
		return s.sendTransaction(ctx, to, m)
	}
	if short, ok := m.withHalfText(); ok {
		return s.sendTransaction(ctx, to, short)
	}

	return senderAccepted, err
}

// beginTransaction starts a transaction by naming the sender.
func (s *MailServer) beginTransaction(c *smtp.Client, to []string) error {
	from := s.senderAddress()
	c.SkipSMTPUTF8(isASCII(from + strings.Join(to, ""))) // later hops may lack the extension

	if err := c.Mail("<" + from + ">"); err != nil {
		return fmt.Errorf("sender %s: %w", from, err)
	}

	return nil
}

// submit names the recipients, and sends the message to those that the server accepts.
func (s *MailServer) submit(c *smtp.Client, to []string, m Message) error {
	var refused recipientsError
	var accepted []string

	for _, address := range to {
		if err := c.UpdateDeadline(sendTimeout); err != nil {
			return err
		}

		err := c.Rcpt("<" + address + ">")
		if err == nil {
			accepted = append(accepted, address)
			continue
		}

		err = fmt.Errorf("recipient %s: %w", address, err)
		answer, ok := errors.AsType[*textproto.Error](err)
		if !ok {
			return err
		}

		refused.add(err, address)

		if answer.Code == tooManyRecipients {
			refused.postponed = append(refused.postponed, address)
		}
		if answer.Code >= 500 { // tell the others here, since their rule may filter out the alert about it
			m.Text += "\n\nThe mail server refused to deliver this message to " + address + "."
		}
	}

	if len(accepted) == 0 {
		return refused.orNil()
	}

	msg, err := s.compose(accepted, m)
	if err != nil {
		return err
	}
	if err := writeData(c, msg); err != nil {
		return err
	}

	return refused.orNil()
}

// writeData sends the content of an e-mail and waits until the server accepts it.
func writeData(c *smtp.Client, msg *mail.Msg) error {
	data, err := c.Data()
	if err != nil {
		return err
	}
	if err := c.UpdateDeadline(confirmTimeout); err != nil {
		return err
	}
	if _, err := msg.WriteTo(data); err != nil {
		return err
	}

	err = data.Close()
	if err != nil && !errors.As(err, new(*textproto.Error)) {
		return errUnconfirmed
	}

	return err
}

// compose returns a message as an e-mail in plain text and HTML.
func (s *MailServer) compose(to []string, m Message) (*mail.Msg, error) {
	msg := mail.NewMsg()
	if err := msg.From(s.From); err != nil {
		return nil, fmt.Errorf("the sender of e-mails, %q: %w", s.From, err)
	}
	if err := msg.To(to...); err != nil {
		return nil, err
	}

	msg.Subject(m.Subject)
	msg.SetDateWithValue(m.At)
	msg.SetMessageIDWithValue(m.ID + "@" + m.Cluster + ".bcm") // lets mail programs detect duplicates
	msg.SetGenHeader("Auto-Submitted", "auto-generated")       // no automatic replies
	msg.SetBodyString(mail.TypeTextPlain, m.Text)

	for _, f := range m.Files {
		msg.AttachReadSeeker(f.Name, bytes.NewReader(f.Data),
			mail.WithFileContentType(mail.ContentType(f.Type+"; charset=utf-8")))
	}

	return msg, msg.AddAlternativeHTMLTemplate(mailTemplate, mailContentOf(m))
}
