package admission

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

type connFrom struct {
	net.Conn
	ip string
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.ip)} }

// call makes a handshake whose turn takes the server some time. It returns how long the client should stay away.
func call(l *Limiter, ip string, work time.Duration) time.Duration {
	near, far := net.Pipe()
	defer near.Close()

	server := tls.Server(connFrom{far, ip}, &tls.Config{
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if l.Admit(hello) == nil {
				time.Sleep(work)
			}
			return nil, io.EOF
		},
	})
	go func() { _ = server.Handshake() }()

	client := &tls.Config{ServerName: "manager", CurvePreferences: []tls.CurveID{tls.CurveP256}}
	return WaitAfter(Explain(tls.Client(near, client).Handshake()))
}

func TestCrowdIsAdmittedAtFullSpeed(t *testing.T) {
	const crowd, ideal = 1500, 15 * time.Second

	for _, addresses := range []int{1, 250} {
		synctest.Test(t, func(t *testing.T) {
			var l Limiter
			var clients sync.WaitGroup

			begin, work := time.Now(), ideal*time.Duration(maxTurns())/crowd
			for i := range crowd {
				clients.Go(func() {
					for wait := time.Nanosecond; wait > 0; wait = call(&l, fmt.Sprint("192.0.2.", i%addresses), work) {
						time.Sleep(wait)
					}
				})
			}

			clients.Wait()
			notices, _ := l.TurnedAway()
			took := time.Since(begin)
			if took > ideal*5/4 || notices == 0 || notices > 4*crowd {
				t.Errorf("%d addresses: took %v with %d notices, want about %v with few",
					addresses, took, notices, ideal)
			}
		})
	}
}

func TestOneAddressKeepsNoOtherOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		var stalled sync.WaitGroup
		var turnedAway atomic.Bool

		for range 2*maxQueued + maxTurns() {
			stalled.Go(func() { turnedAway.CompareAndSwap(false, call(&l, "192.0.2.1", time.Minute) > 0) })
		}

		synctest.Wait()
		begin := time.Now()
		wait := call(&l, "2001:db8::7", 0)
		took := time.Since(begin)
		if wait > 0 || took > 3*maxTurn || !turnedAway.Load() {
			t.Errorf("the other address waited %v, and should return in %v; want the next turn", took, wait)
		}

		stalled.Wait()
	})
}

func TestOtherErrorsAreNoNotice(t *testing.T) {
	for _, err := range []error{nil, io.EOF, tls.RecordHeaderError{RecordHeader: [5]byte([]byte("HTTP/"))}} {
		got := Explain(err)
		if !errors.Is(got, err) || WaitAfter(got) != 0 {
			t.Errorf("got %v, want %v", got, err)
		}
	}
}
