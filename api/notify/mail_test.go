package notify

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"bcm/fsm"
)

// oddServer is an SMTP server with faults.
type oddServer struct {
	answers     map[string]string // by command; "." is the end of the data
	hangUpAfter string            // a command
	poison      string            // a recipient for which the whole message is refused
	scan        time.Duration     // only in a bubble
	maxTo       int               // recipients of one message; 0 for any number
	maxSize     int               // bytes of one message; 0 for any size

	mu   sync.Mutex
	got  []string // recipients
	text string   // of the last message
}

func (s *oddServer) serve(conn net.Conn) {
	defer conn.Close()
	c := textproto.NewConn(conn)
	var to []string

	for line, answer := "connect", "220 ready"; c.PrintfLine("%s", answer) == nil && line != s.hangUpAfter; {
		if line == "DATA" {
			line, answer = ".", s.receive(c, to)
			continue
		}

		var err error
		if line, err = c.ReadLine(); err != nil {
			return
		}

		answer = cmp.Or(s.answers[line], "250 ok")

		switch verb, rest, _ := strings.Cut(line, " "); {
		case verb == "DATA":
			answer = "354 go on"
		case verb == "EHLO" && strings.Contains(rest, "."):
			answer = "250-hello\r\n250 SMTPUTF8"
		case verb == "EHLO", verb == "HELO", strings.HasSuffix(line, "SMTPUTF8"):
			answer = "504 refused"
		case verb == "RCPT" && s.maxTo > 0 && len(to) == s.maxTo:
			answer = "452 too many recipients"
		case verb == "RCPT" && answer[0] == '2':
			to = append(to, strings.Trim(rest, "TO:<>"))
		}
	}
}

func (s *oddServer) receive(c *textproto.Conn, to []string) (answer string) {
	text, err := c.ReadDotBytes()
	if err != nil || slices.Contains(to, s.poison) {
		return "554 refused"
	}
	if s.maxSize > 0 && len(text) > s.maxSize {
		return "552 too large"
	}

	time.Sleep(s.scan)

	s.mu.Lock()
	defer s.mu.Unlock()

	s.got, s.text = append(s.got, to...), string(text)

	return "250 queued"
}

func (s *oddServer) start(t *testing.T) MailServer {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	var running sync.WaitGroup
	running.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			s.serve(conn)
		}
	})

	t.Cleanup(func() {
		_ = l.Close()
		running.Wait()
	})

	server := fsm.MailServer{Address: l.Addr().String(), Security: fsm.NoTLS, From: "bcm@example.org"}

	return MailServer{MailServer: server}
}

func TestReachableAddressesGetMailOnce(t *testing.T) {
	const second = "RCPT TO:<b@x>"
	gone := map[string]string{second: "550 unknown"}

	for name, c := range map[string]struct {
		server *oddServer
		want   string // who gets it, and who is reported as refused
		note   string
	}{
		"deleted mailbox":  {&oddServer{answers: gone}, "[a@x c@x] [b@x]", "this message to b@x"},
		"full mailbox":     {&oddServer{answers: map[string]string{second: "452 full"}}, "[a@x c@x] [b@x]", ""},
		"hangs up early":   {&oddServer{answers: gone, hangUpAfter: second}, "[a@x c@x] [b@x]", ""},
		"refuses the data": {&oddServer{poison: "b@x"}, "[a@x c@x] [b@x]", ""},
		"hangs up late":    {&oddServer{hangUpAfter: "."}, "[a@x b@x c@x] []", ""},
		"one at a time":    {&oddServer{maxTo: 1, answers: gone}, "[a@x c@x] [b@x]", ""},
		"small messages":   {&oddServer{maxSize: 10_000}, "[a@x b@x c@x] []", "more; see the console"},
		"knows no RSET":    {&oddServer{answers: map[string]string{"RSET": "502 no"}}, "[a@x b@x c@x] []", ""},
	} {
		t.Run(name, func(t *testing.T) {
			target := Target{Type: fsm.EmailReceiver, To: []string{"a@x", "b@x", "c@x"}, Mail: c.server.start(t)}
			refused := new(recipientsError)
			m := TestMessage("n1", "grid", time.Now())
			m.Text = strings.Repeat("- critical: a backup failed\n", 100)

			err := Send(t.Context(), target, m)
			if err != nil && !errors.As(err, &refused) {
				t.Fatal(err)
			}

			c.server.mu.Lock()
			defer c.server.mu.Unlock()

			if got := fmt.Sprint(c.server.got, refused.addresses); got != c.want {
				t.Errorf("got %s (%v), want %s", got, err, c.want)
			}
			if !strings.Contains(c.server.text, c.note) {
				t.Errorf("got %q, want %q in it", c.server.text, c.note)
			}
		})
	}
}

func TestSlowVirusScanner(t *testing.T) {
	for scan, want := range map[time.Duration]error{9 * time.Minute: nil, 11 * time.Minute: errUnconfirmed} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			var running sync.WaitGroup
			running.Go(func() { (&oddServer{scan: scan}).serve(far) })
			defer running.Wait()
			defer near.Close()

			c, err := smtp.NewClient(near, "mail")
			if err != nil {
				t.Fatal(err)
			}
			s := MailServer{MailServer: fsm.MailServer{From: "bcm@example.org"}}
			if err := s.submit(c, []string{"a@x"}, TestMessage("n1", "grid", time.Now())); !errors.Is(err, want) {
				t.Errorf("after %v: got %v, want %v", scan, err, want)
			}
		})
	}
}
