package agentclient

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/internal/admission"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// answerOnce returns a manager that answers a handshake with some bytes, and the protocols that it was offered.
func answerOnce(t *testing.T, answer string) (fsm.Peer, <-chan []string) {
	t.Helper()
	l, offered := testenv.Listen(t, testenv.ReserveAddress(t)), make(chan []string, 1)
	config := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		offered <- hello.SupportedProtos
		_, _ = io.WriteString(hello.Conn, answer)

		return nil, hello.Conn.Close()
	}}

	go func() {
		if conn, err := l.Accept(); err == nil {
			_ = tls.Server(conn, config).Handshake()
		}
	}()

	return fsm.Peer{ID: "busy", Address: l.Addr().String()}, offered
}

func TestOnlyClientsStayAwayFromBusyManagers(t *testing.T) {
	for _, isClient := range []bool{false, true} {
		g := newGrid(t, "m1")
		busy, offered := answerOnce(t, "BUSY\x28")
		c := New(g.identity(t, pki.Agent, "n1"), []fsm.Peer{busy}, nil)
		c.Add(g.peers()...)

		var want time.Duration
		if isClient {
			c.SetWait(fsm.ClientPollTimeout)
			want = 20 * time.Second
		}

		_, err := c.Orders(t.Context(), "n1", 0)
		isUrgent := slices.Contains(<-offered, admission.Urgent)
		if admission.WaitAfter(err).Truncate(time.Second) != want || isUrgent == isClient {
			t.Errorf("client %t: got %v, urgent %t; want a wait of %v", isClient, err, isUrgent, want)
		}

		soon, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		_ = c.Progress(soon, "n1", nil)
		cancel()

		if asked := g.managers[0].count() > 0; asked == isClient {
			t.Errorf("client %t: asked the other manager: %t", isClient, asked)
		}
	}
}

func TestEarlyCloseIsNoRemoval(t *testing.T) {
	closing, _ := answerOnce(t, "")
	c := New(newGrid(t).identity(t, pki.Agent, "n1"), []fsm.Peer{closing}, nil)

	if _, err := c.Orders(t.Context(), "n1", 0); !errors.Is(err, errNoHandshake) {
		t.Errorf("got %v, want %v", err, errNoHandshake)
	}
}
