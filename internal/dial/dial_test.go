package dial

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// network is the situation of a host, whose addresses are single digits.
type network struct {
	answer   string        // of the name server; or dead, or deleted
	delay    time.Duration // of the answer
	refuses  string
	silent   string
	deadline time.Duration // of the caller
	restart  bool          // of the caller, before it connects
}

// step is one connection.
type step struct {
	network
	want string // the address, or a part of the error
	took time.Duration
}

func (s network) resolve(ctx context.Context, _ string) (ips []netip.Addr, _ error) {
	time.Sleep(s.delay)
	switch s.answer {
	case "dead":
		<-ctx.Done()
		return nil, &net.DNSError{Err: "timeout", IsTimeout: true}
	case "deleted":
		return nil, &net.DNSError{Err: "no such host", IsNotFound: true}
	}

	for _, digit := range s.answer {
		ips = append(ips, netip.MustParseAddr("::"+string(digit)))
	}
	return ips, nil
}

type connTo struct {
	net.Conn
	digit string
}

func (s network) connect(ctx context.Context, ip netip.Addr) (net.Conn, error) {
	digit := strings.TrimPrefix(ip.String(), "::")
	switch {
	case strings.Contains(s.refuses, digit):
		return nil, syscall.ECONNREFUSED
	case strings.Contains(s.silent, digit):
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return connTo{digit: digit}, nil
}

func TestNameServersInTrouble(t *testing.T) {
	const second = time.Second
	contact := step{network{answer: "1"}, "1", 0}

	for name, steps := range map[string][]step{
		"slower than the timeout": {{network{answer: "1", delay: 8 * second}, "1", 8 * second}},
		"slower than the caller": {
			{network{answer: "1", delay: 4 * second, deadline: second}, "no name server", second},
			{network{answer: "1", delay: 4 * second, deadline: second}, "1", second / 3},
		},
		"dead from the start": {
			{network{answer: "dead"}, "time", lookupTimeout},
			{network{answer: "dead"}, "no name server", patience},
			contact,
		},
		"dead later": {
			contact,
			{network{answer: "dead"}, "1", patience},
			{network{answer: "dead", restart: true}, "1", patience},
			{network{answer: "dead", refuses: "1"}, "refused", patience},
		},
		"moved": {
			contact,
			{network{answer: "2"}, "2", 0},
			{network{answer: "dead", restart: true}, "2", patience},
		},
		"moved to a closed port": {
			contact,
			{network{answer: "2", refuses: "2"}, "refused", 0},
			{network{answer: "dead", refuses: "2"}, "1", patience},
		},
		"moved and slow": {
			contact,
			{network{answer: "2", delay: 3 * second, refuses: "1"}, "2", 3 * second},
			{network{answer: "3", delay: 3 * second}, "2", patience},
			{network{answer: "3", delay: 3 * second}, "3", patience},
		},
		"several addresses": {
			{network{answer: "123", silent: "1", refuses: "2"}, "3", nextAddressDelay},
			{network{answer: "123", silent: "1"}, "3", 0},
			{network{answer: "dead", restart: true, refuses: "13"}, "2", patience},
		},
		"deleted": {
			{network{answer: "deleted"}, "no such host", 0},
			contact,
			{network{answer: "deleted"}, "1", 0},
			{network{answer: "deleted", refuses: "1"}, "no such host", 0},
		},
		"unverified": {
			contact,
			{network{answer: "dead"}, "1", patience},
			{network{answer: "deleted"}, "no such host", 0},
			{network{answer: "deleted", delay: second, restart: true}, "no such host", second},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := Dialer{Timeout: 3 * second, Unverified: name == "unverified"}
				dir := t.TempDir()

				var b *book
				for i, s := range steps {
					if b == nil || s.restart {
						b = newBook(nil)
						b.remember(dir, hclog.NewNullLogger())
					}
					b.resolve = s.resolve

					began := time.Now()
					ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(s.deadline, time.Hour))
					conn, err := d.dialHost(ctx, b, "host", s.connect)
					cancel()

					right := conn == connTo{digit: s.want} || err != nil && strings.Contains(err.Error(), s.want)
					took := time.Since(began)
					if !right || took != s.took {
						t.Errorf("step %d: got %v, %v after %v, want %s after %v", i, conn, err, took, s.want, s.took)
					}

					<-b.lookups["host"].done
					b.flush()
				}
			})
		})
	}
}

func TestMovedWaitsForLateAnswers(t *testing.T) {
	for answer, want := range map[string]bool{"1": false, "21": false, "2": true, "dead": false} {
		synctest.Test(t, func(t *testing.T) {
			b := newBook(network{answer: answer, delay: 4 * time.Second}.resolve)
			b.setWorked("host", netip.IPv6Loopback())
			l := b.lookUp("host")

			if got := b.moved(t.Context()); got != want {
				t.Errorf("answer %s: got %v, want %v", answer, got, want)
			}
			<-l.done
		})
	}
}

func TestDamagedFileIsReplaced(t *testing.T) {
	for _, content := range []string{"", "null", "[", `{"host":{"answer":["x"]}}`, `{"host":{"answer":[""]}}`} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			os.WriteFile(filepath.Join(dir, fileName), []byte(content), 0o600)

			for i, answer := range []string{"deleted", "1", "deleted"} {
				b := newBook(network{answer: answer}.resolve)
				b.remember(dir, hclog.NewNullLogger())
				if ips, err := b.lookUp("host").addresses(t.Context(), false); len(ips) != min(i, 1) {
					t.Errorf("file %q, process %d: got %v, %v", content, i, ips, err)
				}
				b.flush()
			}
		})
	}
}

func TestControlSeesRememberedAddresses(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	defer func(b *book) { system = b }(system)
	system = newBook(func(context.Context, string) ([]netip.Addr, error) { return nil, new(net.DNSError) })
	system.setWorked("host", netip.MustParseAddr("127.0.0.1"))
	address := strings.Replace(listener.Addr().String(), "127.0.0.1", "host", 1)

	for _, want := range []error{nil, os.ErrPermission} {
		d := Dialer{Control: func(string, string, syscall.RawConn) error { return want }}
		conn, err := d.DialContext(t.Context(), "tcp", address)
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		if err == nil {
			conn.Close()
		}
	}
}
