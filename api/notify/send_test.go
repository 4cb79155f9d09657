package notify

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/internal/test/testenv"
)

// mailbox is an SMTP server that keeps what it gets.
type mailbox struct {
	address string
	ca      []byte
	got     chan *mail.Message
	open    bool // it needs no login
}

const (
	mailUser     = "bcm"
	mailPassword = "a secret"
)

// newMailbox starts an SMTP server with a certificate of its own authority.
func newMailbox(t *testing.T, security fsm.MailSecurity) *mailbox {
	t.Helper()
	web := httptest.NewUnstartedServer(nil) // it makes a certificate for loopback addresses
	web.StartTLS()
	certificate := web.TLS.Certificates[0]
	web.Close()

	m := &mailbox{
		got: make(chan *mail.Message, 10),
		ca:  pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]}),
	}

	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) {
		return &mailSession{box: m}, nil
	}))
	server.ErrorLog = discard{}
	server.TLSConfig = &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	m.address = l.Addr().String()
	switch security {
	case fsm.ImplicitTLS:
		l = tls.NewListener(l, server.TLSConfig)
	case fsm.NoTLS:
		server.TLSConfig, m.open = nil, true
	case fsm.StartTLS:
	}

	ended := make(chan error, 1)
	go func() { ended <- server.Serve(l) }()
	t.Cleanup(func() {
		_ = server.Close()
		<-ended
	})

	return m
}

type discard struct{}

func (discard) Printf(string, ...any) {}
func (discard) Println(...any)        {}

type mailSession struct {
	box    *mailbox
	logged bool
}

func (s *mailSession) AuthMechanisms() []string { return []string{"CRAM-MD5", sasl.Plain} } // only PLAIN works

func (s *mailSession) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if user != mailUser || password != mailPassword {
			return errors.New("wrong user or password")
		}
		s.logged = true
		return nil
	}), nil
}

func (s *mailSession) Mail(string, *smtp.MailOptions) error {
	if !s.logged && !s.box.open {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (s *mailSession) Rcpt(string, *smtp.RcptOptions) error { return nil }

func (s *mailSession) Data(r io.Reader) error {
	m, err := mail.ReadMessage(r)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(m.Body)
	if err != nil {
		return err
	}

	m.Body = strings.NewReader(string(body))
	s.box.got <- m
	return nil
}

func (s *mailSession) Reset()        {}
func (s *mailSession) Logout() error { return nil }

func TestMail(t *testing.T) {
	for _, security := range fsm.MailSecurityModes() {
		t.Run(string(security), func(t *testing.T) {
			box := newMailbox(t, security)
			good := MailServer{
				MailServer: fsm.MailServer{
					Address:  box.address,
					Security: security,
					User:     mailUser,
					From:     "bcm@example.org",
					CA:       box.ca,
				},
				Password: mailPassword,
			}
			if security == fsm.NoTLS {
				good.User = ""
			}

			m := TestMessage("n1", "grid", time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC))
			err := Send(
				t.Context(),
				Target{Type: fsm.EmailReceiver, To: []string{"ops@example.org", "boss@example.org"}, Mail: good},
				m,
			)
			if err != nil {
				t.Fatal(err)
			}

			got := <-box.got
			for header, want := range map[string]string{
				"Subject":        m.Subject,
				"From":           "<bcm@example.org>",
				"To":             "<ops@example.org>, <boss@example.org>",
				"Message-Id":     "<n1@grid.bcm>",
				"Date":           "Sun, 01 Mar 2026 12:00:00 +0000",
				"Auto-Submitted": "auto-generated",
			} {
				if is := got.Header.Get(header); is != want {
					t.Errorf("%s: %q, want %q", header, is, want)
				}
			}

			kind, parameters, err := mime.ParseMediaType(got.Header.Get("Content-Type"))
			if err != nil || kind != "multipart/alternative" {
				t.Fatalf("got %s, %v, want no error and kind multipart/alternative", kind, err)
			}

			parts := multipart.NewReader(got.Body, parameters["boundary"])
			for _, kind := range []string{"text/plain", "text/html"} { // the last part is the preferred one
				part, err := parts.NextPart()
				if err != nil {
					t.Fatal(err)
				}

				body, err := io.ReadAll(part)
				switch {
				case err != nil:
					t.Errorf("got %v, want no error", err)
				case !strings.HasPrefix(part.Header.Get("Content-Type"), kind):
					t.Errorf("Content-Type = %q, want it to begin with %q", part.Header.Get("Content-Type"), kind)
				case !strings.Contains(string(body), "tests a receiver"):
					t.Errorf("body = %q, want it to contain %q", string(body), "tests a receiver")
				}
			}

			if err := good.Check(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestWrongMailServer(t *testing.T) {
	box := newMailbox(t, fsm.StartTLS)
	closed := newMailbox(t, fsm.NoTLS)
	good := MailServer{
		MailServer: fsm.MailServer{
			Address:  box.address,
			Security: fsm.StartTLS,
			User:     mailUser,
			From:     "bcm@example.org",
			CA:       box.ca,
		},
		Password: mailPassword,
	}

	for name, c := range map[string]struct {
		change func(s *MailServer)
		want   string
	}{
		"no server":         {func(s *MailServer) { s.Address = "" }, "no mail server is set"},
		"no port":           {func(s *MailServer) { s.Address = "localhost" }, "must have the form host:port"},
		"port in words":     {func(s *MailServer) { s.Address = "localhost:smtp" }, "must be a number"},
		"wrong password":    {func(s *MailServer) { s.Password = "other" }, "mail server " + box.address},
		"unknown CA":        {func(s *MailServer) { s.CA = nil }, "is not trusted"},
		"CA is no PEM":      {func(s *MailServer) { s.CA = []byte("x") }, "not a PEM certificate"},
		"readable password": {func(s *MailServer) { s.Security = fsm.NoTLS }, "choose starttls or tls"},
		"server lacks TLS":  {func(s *MailServer) { s.Address = closed.address }, "--security none"},
		"no implicit TLS":   {func(s *MailServer) { s.Security = fsm.ImplicitTLS }, "--security starttls"},
	} {
		bad := good
		c.change(&bad)
		err := bad.Check(t.Context())
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error and %q in the error", name, err, c.want)
		}
	}
}

func TestWebhook(t *testing.T) {
	const key = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	verifier, err := standardwebhooks.NewWebhook(key)
	if err != nil {
		t.Fatal(err)
	}

	var got webhookBody
	status := http.StatusNoContent
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err = errors.Join(err, verifier.Verify(body, r.Header), json.Unmarshal(body, &got)); err != nil {
			t.Error(err)
		}

		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
	}))
	defer hook.Close()

	m := Message{
		ID:      "n1",
		Cluster: "grid",
		Type:    "alert",
		Subject: "s",
		Text:    "t",
		At:      time.Now(),
		Alerts: []fsm.NotifiedAlert{{
			ID:       "a",
			Severity: fsm.SeverityCritical,
			Text:     "x",
			Since:    table.At(time.Now()),
		}},
	}

	target := Target{Type: fsm.WebhookReceiver, URL: hook.URL, Key: key}
	err = Send(t.Context(), target, m)
	switch {
	case err != nil:
		t.Errorf("got %v, want no error", err)
	case got.Type != "alert":
		t.Errorf("got.Type = %q, want alert", got.Type)
	case len(got.Data.Alerts) != 1:
		t.Errorf("got.Data.Alerts = %+v, want a length of 1", got.Data.Alerts)
	case got.Data.Alerts[0].Since == nil:
		t.Error("got.Data.Alerts[0].Since is nil, want a value")
	}

	for _, status = range []int{http.StatusFound, http.StatusForbidden, http.StatusBadGateway} {
		err := Send(t.Context(), target, m)
		if err == nil || !strings.Contains(err.Error(), http.StatusText(status)) {
			t.Errorf("%d: got %v, want an error and %q in the error", status, err, http.StatusText(status))
		}
	}
}

// Errors of receivers are shown in lists, and their URLs contain secrets.
func TestErrorsHaveNoSecrets(t *testing.T) {
	closed := "http://" + testenv.ReserveAddress(t)
	for kind, url := range map[fsm.ReceiverType]string{
		fsm.WebhookReceiver: closed + "/secret?token=secret",
		fsm.ChatReceiver:    "generic+" + closed + "/secret?token=secret",
	} {
		err := Send(t.Context(), Target{Type: kind, URL: url, Key: NewKey()}, TestMessage("n1", "grid", time.Now()))
		switch {
		case err == nil:
			t.Errorf("%s: got no error, want one", kind)
		case strings.Contains(err.Error(), "secret"):
			t.Errorf("%s: err = %q, want it without secret", kind, err.Error())
		case !strings.Contains(err.Error(), "refused"):
			t.Errorf("%s: err = %q, want it to contain refused", kind, err.Error())
		}
	}

	for url, want := range map[string]string{
		"telegram://secret@telegram": "telegram: invalid telegram token",
		"slack://hook:secret":        "failed to parse URL",
		"nonsense://secret":          "unknown service",
	} {
		err := Send(t.Context(), Target{Type: fsm.ChatReceiver, URL: url}, Message{})
		switch {
		case err == nil:
			t.Errorf("%s: got no error, want one", url)
		case strings.Contains(err.Error(), "secret"):
			t.Errorf("%s: err = %q, want it without secret", url, err.Error())
		case !strings.Contains(err.Error(), want):
			t.Errorf("%s: err = %q, want it to contain %q", url, err.Error(), want)
		}
	}
}

func TestChat(t *testing.T) {
	got := make(chan string, 1)
	service := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		got <- string(body)
	}))
	defer service.Close()

	url := "generic+" + service.URL + "/hook"
	err := Send(t.Context(), Target{Type: fsm.ChatReceiver, URL: url}, TestMessage("n1", "grid", time.Now()))
	if err != nil {
		t.Fatal(err)
	}
	if body := <-got; !strings.Contains(body, "tests a receiver") {
		t.Errorf("got %q, want %q in it", body, "tests a receiver")
	}
	if err := Send(t.Context(), Target{Type: fsm.ChatReceiver, URL: "nonsense://x"}, Message{}); err == nil {
		t.Error("an unknown service was accepted")
	}
}

// The check runs on the resolved address, so it needs no connection.
func TestAddressesOfReceivers(t *testing.T) {
	for to, ok := range map[string]bool{"127.0.0.1:80": true, "10.1.2.3:443": true, "169.254.1.1:80": false} {
		if err := dialer().Control("tcp", to, nil); (err == nil) != ok {
			t.Errorf("%s: %v", to, err)
		}
	}
}

func TestAdviceAboutMailServer(t *testing.T) {
	otherName := x509.HostnameError{Certificate: new(x509.Certificate), Host: "relay"}

	for want, err := range map[string]error{
		"--security tls": &net.OpError{Op: "read", Err: os.ErrDeadlineExceeded},
		"another name":   &tls.CertificateVerificationError{Err: otherName},
	} {
		if got := new(MailServer).explainDialError(err); !strings.Contains(got.Error(), want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}

func TestRefusalsOfWebhooks(t *testing.T) {
	for _, c := range []struct {
		status int
		header http.Header
		pause  time.Duration
		text   string
	}{
		{429, http.Header{"Retry-After": {"120"}}, 2 * time.Minute, ""},
		{503, http.Header{"Retry-After": {"-1"}}, 0, ""},
		{410, nil, time.Hour, "remove the receiver"},
		{308, http.Header{"Location": {"https://other/secret"}}, 0, "https://other/…"},
		{400, nil, 0, "--chat slack://"},
	} {
		got := refusalOf(&http.Response{
			StatusCode: c.status,
			Header:     c.header,
			Body:       http.NoBody,
			Request:    httptest.NewRequestWithContext(t.Context(), http.MethodPost, "https://hooks.slack.com/x", nil),
		})
		if got.retryAfter != c.pause || !strings.Contains(got.text, c.text) {
			t.Errorf("%d: got %q and %v, want %q and %v", c.status, got.text, got.retryAfter, c.text, c.pause)
		}
	}
}

func TestWebhookWithLimitGetsEachAlertOnce(t *testing.T) {
	ids := make(chan string, 1000)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body webhookBody
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 20_000)).Decode(&body); err != nil {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		}

		for _, a := range body.Data.Alerts {
			ids <- a.ID
		}
	}))
	defer hook.Close()

	alerts := make([]fsm.NotifiedAlert, 500)
	for i := range alerts {
		alerts[i] = fsm.NotifiedAlert{ID: strconv.Itoa(i), Severity: fsm.SeverityCritical, Text: "a backup failed"}
	}

	m := Message{ID: "n1", Type: "alert"}.withAlerts(alerts)
	if err := Send(t.Context(), Target{Type: fsm.WebhookReceiver, URL: hook.URL, Key: NewKey()}, m); err != nil {
		t.Fatal(err)
	}

	if len(ids) != len(alerts) {
		t.Fatalf("got %d alerts, want %d", len(ids), len(alerts))
	}

	for _, want := range alerts {
		if got := <-ids; got != want.ID {
			t.Fatalf("got the alert %s, want %s", got, want.ID)
		}
	}
}
