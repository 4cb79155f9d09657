package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	netmail "net/mail"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"bcm/fsm"
)

// MailServer is an SMTP server with the account that may send e-mails there.
type MailServer struct {
	fsm.MailServer
	Password string
}

// senderAddress returns the address of the sender without its name.
func (s *MailServer) senderAddress() string {
	sender, err := netmail.ParseAddress(s.From)
	if err != nil {
		return s.From
	}

	return sender.Address
}

// DefaultSecurity returns the usual encryption for the port of a mail server.
func DefaultSecurity(address string) fsm.MailSecurity {
	if strings.HasSuffix(address, ":465") {
		return fsm.ImplicitTLS
	}

	return fsm.StartTLS
}

// client returns a client for the server that has not connected yet. Its connection is closed when
// ctx ends.
func (s *MailServer) client(ctx context.Context) (*mail.Client, error) {
	if s.Address == "" {
		return nil, errors.New("no mail server is set: set one with bcm mail-server set")
	}

	host, port, err := net.SplitHostPort(s.Address)
	if err != nil {
		return nil, fmt.Errorf("the address of the mail server must have the form host:port: %w", err)
	}

	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("the port of the mail server must be a number: %q", port)
	}
	if s.User != "" && s.Security == fsm.NoTLS {
		return nil, errors.New("a mail server with a user needs an encrypted connection, " +
			"because others could read the password: choose starttls or tls")
	}

	options := []mail.Option{
		mail.WithTimeout(sendTimeout),
		mail.WithPort(int(number)),
		mail.WithTLSPolicy(mail.TLSMandatory),
	}

	switch s.Security {
	case fsm.ImplicitTLS:
		options = append(options, mail.WithSSL())
	case fsm.NoTLS:
		options = append(options, mail.WithTLSPolicy(mail.NoTLS))
	case fsm.StartTLS:
	}

	trust := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12}
	if len(s.CA) > 0 {
		trust.RootCAs = x509.NewCertPool()
		if !trust.RootCAs.AppendCertsFromPEM(s.CA) {
			return nil, errors.New("the mail server's certificate authority is not a PEM certificate")
		}
	}

	hostname, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("the name of this host: %w", err)
	}

	options = append(options,
		mail.WithTLSConfig(trust),
		mail.WithHELO(heloName(hostname, s.senderAddress())),
		mail.WithDialContextFunc(s.dialFunc(ctx, trust)),
	)

	if s.User != "" {
		// Servers often announce stronger mechanisms that can't work with their accounts. The
		// connection is encrypted, so the plain ones are safe.
		mechanisms := mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin)
		options = append(options, mechanisms, mail.WithUsername(s.User), mail.WithPassword(s.Password))
	}

	return mail.NewClient(host, options...)
}

// dialFunc returns a function that opens connections, which are closed when session ends.
func (s *MailServer) dialFunc(session context.Context, trust *tls.Config) mail.DialContextFunc {
	return func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := dialer().DialContext(ctx, "tcp", s.Address)
		if err != nil {
			return nil, err
		}

		context.AfterFunc(session, func() { _ = conn.Close() })

		if s.Security == fsm.ImplicitTLS {
			return tls.Client(conn, trust), nil
		}

		return conn, nil
	}
}

// heloName returns the name for the greeting. Many servers demand a fully qualified one, so a
// short host name gets the domain of the sender.
func heloName(hostname, from string) string {
	hostname = strings.ReplaceAll(hostname, "_", "-") // not allowed in a greeting
	_, domain, _ := strings.Cut(from, "@")
	if strings.Contains(hostname, ".") || domain == "" || domain[0] == '[' || !isASCII(domain) {
		return hostname
	}

	return hostname + "." + domain
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII })
}

// quitTimeout bounds the wait for the answer to QUIT.
const quitTimeout = 10 * time.Second

// withSession connects to the server, logs in, calls use and disconnects.
func (s *MailServer) withSession(ctx context.Context, use func(*smtp.Client) error) error {
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()

	client, err := s.client(ctx)
	if err != nil {
		return err
	}

	c, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil {
		return s.explainDialError(cmp.Or(ctx.Err(), err))
	}

	err = use(c)
	if c.UpdateDeadline(quitTimeout) == nil {
		_ = c.Quit() //nolint:errcheck // an accepted message stays accepted
	}
	if err != nil {
		return fmt.Errorf("mail server %s: %w", s.Address, err)
	}

	return nil
}

// Check connects to the server, logs in, and asks whether it takes e-mails from the sender to some
// addresses. It sends nothing.
func (s *MailServer) Check(ctx context.Context, to ...string) error {
	return s.withSession(ctx, func(c *smtp.Client) error {
		if err := s.beginTransaction(c, to); err != nil {
			return err
		}

		for _, address := range to {
			if err := c.Rcpt("<" + address + ">"); err != nil {
				return fmt.Errorf("recipient %s: %w", address, err)
			}
		}

		return nil
	})
}

// explainDialError says what to do about a failed connection to the mail server.
func (s *MailServer) explainDialError(err error) error {
	network, ok := errors.AsType[*net.OpError](err)
	silent := ok && network.Op == "read" && network.Timeout()

	var advice string
	switch {
	case errors.As(err, new(x509.HostnameError)):
		advice = " has a certificate for another name. Use that name in its address"
	case errors.As(err, new(x509.CertificateInvalidError)):
		advice = " has an invalid or expired certificate. Replace it there"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		advice = " has a certificate that is not trusted. If your own authority signed it, set that with --ca"
	case errors.As(err, new(tls.RecordHeaderError)):
		advice = " does not begin with TLS on this port. Use --security starttls"
	case strings.Contains(err.Error(), "does not support STARTTLS"):
		advice = " offers no encryption on this port. Use another port, or --security none"
	case errors.Is(err, io.EOF):
		advice = " has closed the connection. Check that this is its port for SMTP"
	case silent && s.Security != fsm.ImplicitTLS:
		advice = " does not answer. If this port begins with TLS, as 465 does, use --security tls"
	}

	return fmt.Errorf("mail server %s%s: %w", s.Address, advice, err)
}
