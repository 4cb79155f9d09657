package e2e

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"mime"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/wneessen/go-mail"

	"bcm/internal/test/testenv"
)

// mailServer is an Exim server that requires TLS and a login, and delivers all e-mails to one
// maildir. The test starts Exim for each connection, as inetd does, so it needs no fixed port and
// no privileges.
type mailServer struct {
	t        *testing.T
	program  string
	dir      string
	address  string
	as       *syscall.SysProcAttr
	listener net.Listener
	sessions sync.WaitGroup
}

const (
	mailUser     = "bcm"
	mailPassword = "only the cluster knows it"
)

// mailConfig is Exim's configuration for a directory and a user.
const mailConfig = `exim_user = %[2]d
exim_group = %[3]d
never_users =
keep_environment =
primary_hostname = mail.example.org
spool_directory = %[1]s/spool
log_file_path = %[1]s/%%slog
tls_advertise_hosts = *
tls_certificate = %[1]s/certificate.pem
tls_privatekey = %[1]s/key.pem
auth_advertise_hosts = ${if eq{$tls_in_cipher}{}{}{*}}
acl_smtp_rcpt = recipient
deliver_drop_privilege = true

begin acl
recipient:
  accept authenticated = *
  deny message = log in first

begin authenticators
plain:
  driver = plaintext
  public_name = PLAIN
  server_prompts = :
  server_condition = ${if and{{eq{$auth2}{%[4]s}}{eq{$auth3}{%[5]s}}}}
  server_set_id = $auth2

begin routers
everybody:
  driver = accept
  transport = maildir

begin transports
maildir:
  driver = appendfile
  directory = %[1]s/mail
  maildir_format = true
  user = %[2]d
  group = %[3]d
`

// newMailServer starts a mail server, or skips the test if Exim is not installed.
func newMailServer(t *testing.T) *mailServer {
	t.Helper()
	program, err := exec.LookPath("/usr/sbin/exim4")
	if err != nil {
		t.Skip("SKIPPED: exim4 was not found; install exim4-daemon-light to run this test")
	}

	dir, err := os.MkdirTemp("/tmp", "bcm-mail-") // not below TMPDIR, which the user of Exim may be unable to enter
	check(t, err)
	t.Cleanup(func() { check(t, os.RemoveAll(dir)) })
	s := &mailServer{
		t:       t,
		program: program,
		dir:     dir,
		address: testenv.ReserveAddress(t),
	}

	user, group := os.Getuid(), os.Getgid()
	if user == 0 { // Exim refuses to deliver as root
		const nobody = 65534
		user, group = nobody, nobody
		s.as = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}

	check(t, os.Chmod(dir, 0o755))
	check(t, os.Chown(dir, user, group))
	web := httptest.NewUnstartedServer(nil) // it has a certificate for loopback addresses
	web.StartTLS()
	certificate := web.TLS.Certificates[0]
	web.Close()
	key, err := x509.MarshalPKCS8PrivateKey(certificate.PrivateKey)
	check(t, err)

	for name, text := range map[string]string{
		"config": fmt.Sprintf(mailConfig, dir, user, group, mailUser, mailPassword),
		"certificate.pem": string(pem.EncodeToMemory(&pem.Block{
			Type:  "CERTIFICATE",
			Bytes: certificate.Certificate[0],
		})),
		"key.pem":  string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		"password": mailPassword + "\n",
	} {
		path := filepath.Join(dir, name)
		check(t, os.WriteFile(path, []byte(text), 0o600))
		check(t, os.Chown(path, user, group))
	}

	s.start()
	t.Cleanup(s.stop)
	return s
}

// start accepts connections, always at the same address.
func (s *mailServer) start() {
	s.t.Helper()
	listener := testenv.Listen(s.t, s.address)
	s.listener = listener
	s.sessions.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return // stopped
			}
			s.sessions.Go(func() { s.serve(conn) })
		}
	})
}

// serve runs Exim for one connection.
func (s *mailServer) serve(conn net.Conn) {
	defer conn.Close()

	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		s.t.Errorf("a connection is of type %T", conn)
		return
	}

	file, err := tcp.File()
	if err != nil {
		s.t.Error(err)
		return
	}
	defer file.Close()

	cmd := exec.Command(s.program, "-C", filepath.Join(s.dir, "config"), "-odi", "-bs")
	cmd.Stdin = file
	cmd.Stdout = file
	cmd.SysProcAttr = s.as
	if err := cmd.Run(); err != nil {
		s.t.Errorf("exim4: %v\n%s", err, s.log())
	}
}

// stop refuses connections, and waits for those that are open.
func (s *mailServer) stop() {
	if s.listener != nil {
		s.listener.Close()
		s.listener = nil
	}
	s.sessions.Wait()
}

// log returns the log of the server.
func (s *mailServer) log() string {
	var all strings.Builder
	for _, name := range []string{"mainlog", "rejectlog", "paniclog"} {
		data, err := os.ReadFile(filepath.Join(s.dir, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			s.t.Error(err)
		}
		all.Write(data)
	}

	return all.String()
}

// receivedMail is an e-mail as it arrived.
type receivedMail struct {
	*mail.Msg
	text, html string
}

// takeMail waits for one e-mail, removes it from the maildir and returns it.
func (s *mailServer) takeMail(g *testGrid) (l receivedMail) {
	g.t.Helper()
	inbox := filepath.Join(s.dir, "mail", "new")
	g.eventually("an e-mail arrives", func() error {
		all, err := os.ReadDir(inbox)
		if err != nil || len(all) == 0 {
			return fmt.Errorf("there is none (%v); the log of the mail server:\n%s", err, s.log())
		}
		if len(all) > 1 {
			g.t.Errorf("%d e-mails arrived, want 1", len(all))
		}

		path := filepath.Join(inbox, all[0].Name())
		if l.Msg, err = mail.EMLToMsgFromFile(path); err != nil {
			g.t.Fatal(err)
		}

		return os.Remove(path)
	})

	for _, part := range l.GetParts() {
		content, err := part.GetContent()
		check(g.t, err)

		switch part.GetContentType() {
		case mail.TypeTextPlain:
			l.text = strings.ReplaceAll(string(content), "\r\n", "\n")
		case mail.TypeTextHTML:
			l.html = string(content)
		default:
			g.t.Errorf("the e-mail has a part of type %s", part.GetContentType())
		}
	}

	return l
}

// subject returns the subject line.
func (l receivedMail) subject() string {
	encoded := strings.Join(l.GetGenHeader(mail.HeaderSubject), "\n")
	text, err := new(mime.WordDecoder).DecodeHeader(encoded)
	if err != nil {
		return encoded
	}

	return text
}
