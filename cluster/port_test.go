package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"bcm/cluster/rpc"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// connects reports whether a member accepts a connection and leaves it open while nothing is sent.
//
// If the test expects a refusal, connects waits longer for it, because the machine may be busy.
func connects(t *testing.T, addr string, config *tls.Config, expected bool) bool {
	t.Helper()
	raw, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()

	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(t.Context()); err != nil {
		return false
	}

	patience := 4 * time.Second
	if expected {
		patience = 500 * time.Millisecond
	}
	if err := conn.SetDeadline(time.Now().Add(patience)); err != nil {
		t.Fatal(err)
	}

	_, err = conn.Read(make([]byte, 1))
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// The members' port checks who may use which protocol.
func TestPortAdmits(t *testing.T) {
	w := newTestCluster(t)
	n, _ := w.startSingle(t)
	manager, agent := pki.NewID(), pki.NewID()
	managerHolder := w.admit(t, n, manager, fsm.RoleManager)
	agentHolder := w.admit(t, n, agent, fsm.RoleStorage)
	near, idle := pki.NewID(), pki.NewID()
	nearHolder := w.admit(t, n, near, fsm.RoleSesam)
	idleHolder := w.admit(t, n, idle, fsm.RoleSesam)

	_, err := n.Apply(t.Context(), "user:admin", &command.AddServer{
		ID:          "v1",
		Name:        "sesam-1",
		Address:     "https://sesam-1:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: strings.Repeat("0", 64),
		Via:         near,
	})
	if err != nil {
		t.Fatal(err)
	}

	uncertain, _ := w.holder(t, pki.Agent, pki.NewID(), fsm.RoleSesam) // has a certificate, but never joined
	foreign := newTestCluster(t)                                       // another authority, but the same cluster ID
	if foreign.ca, err = pki.NewCA(w.id, time.Now()); err != nil {
		t.Fatal(err)
	}

	foreign.id = w.id
	stranger, _ := foreign.holder(t, pki.Manager, manager, fsm.RoleManager)
	noRole, _ := w.holder(t, pki.Manager, pki.NewID(), fsm.RoleStorage)
	tests := []struct {
		name string
		h    *pki.Holder
		alpn string
		want bool
	}{
		{"manager", managerHolder, transport.ALPNRaft, true},
		{"manager", managerHolder, transport.ALPNRPC, true},
		{"agent", agentHolder, transport.ALPNAgent, true},
		{"agent", agentHolder, transport.ALPNRaft, false},
		{"agent", agentHolder, transport.ALPNRPC, false},
		{"node with a server", nearHolder, transport.ALPNTunnel, true},
		{"node with the role, but without a server", idleHolder, transport.ALPNTunnel, false},
		{"node of another role", agentHolder, transport.ALPNTunnel, false},
		{"manager without a server", managerHolder, transport.ALPNTunnel, false},
		{"node that never joined", uncertain, transport.ALPNTunnel, false},
		{"manager without the role", noRole, transport.ALPNRaft, false},
		{"manager of another authority", stranger, transport.ALPNRaft, false},
		{"manager", managerHolder, "bcm-raft/2", false},
		{"manager", managerHolder, "h2", false},
		{"manager", managerHolder, "", false},
	}

	for _, tt := range tests {
		config := tt.h.ClientTLS(tt.alpn, n.cfg.ID)
		config.VerifyConnection = nil // the test is about the server's side
		if got := connects(t, n.Address(), config, tt.want); got != tt.want {
			t.Errorf("%s with %q: admitted %v, want %v", tt.name, tt.alpn, got, tt.want)
		}
	}

	bare := &tls.Config{InsecureSkipVerify: true, NextProtos: []string{transport.ALPNRaft}}
	if connects(t, n.Address(), bare, false) {
		t.Error("a client without a certificate was admitted")
	}
}

// A removed node is refused, and its open connections are closed.
func TestRemovedNodeIsRefused(t *testing.T) {
	for role, alpn := range map[string]string{
		fsm.RoleStorage: transport.ALPNAgent,
		fsm.RoleManager: transport.ALPNRaft,
	} {
		t.Run(role, func(t *testing.T) {
			w := newTestCluster(t)
			n, _ := w.startSingle(t)
			id := pki.NewID()
			h := w.admit(t, n, id, role)

			raw, err := net.Dial("tcp", n.Address())
			if err != nil {
				t.Fatal(err)
			}
			defer raw.Close()

			open := tls.Client(raw, h.ClientTLS(alpn, n.cfg.ID))
			if err := open.Handshake(); err != nil {
				t.Fatal(err)
			}
			_, err = n.Apply(context.Background(), "user:admin", &command.RemoveNode{ID: id, Force: true})
			if err != nil {
				t.Fatal(err)
			}
			if err := open.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
				t.Fatal(err)
			}
			if _, err := open.Read(make([]byte, 1)); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Error("its connection stayed open")
			}
			if connects(t, n.Address(), h.ClientTLS(alpn, n.cfg.ID), false) {
				t.Error("it was admitted again")
			}
		})
	}
}

// A node that is still part of the grid can't connect with a revoked certificate.
func TestRevokedCertificateIsRefused(t *testing.T) {
	w := newTestCluster(t)
	n, _ := w.startSingle(t)
	id := pki.NewID()
	holder := w.admit(t, n, id, fsm.RoleStorage)

	for c := range n.state.Now().Certificates.By("node", id) {
		if _, err := n.Apply(t.Context(), "user:admin", &command.RevokeCertificate{ID: c.ID}); err != nil {
			t.Fatal(err)
		}
	}

	if connects(t, n.Address(), holder.ClientTLS(transport.ALPNAgent, n.cfg.ID), false) {
		t.Error("the node was admitted")
	}
}

// Calls that change the state are only answered for managers that the state contains.
func TestUnknownManagerMayNotForward(t *testing.T) {
	w := newTestCluster(t)
	n, _ := w.startSingle(t)
	h, _ := w.holder(t, pki.Manager, pki.NewID(), fsm.RoleManager) // has a certificate, but never joined
	client := &http.Client{
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			d := tls.Dialer{Config: h.ClientTLS(transport.ALPNRPC, n.cfg.ID)}
			return d.DialContext(ctx, "tcp", n.Address())
		}},
	}
	defer client.CloseIdleConnections()

	c := &rpc.Client{HTTP: client}
	e, err := machine.NewEntry(context.Background(), "system:test", &command.PutSetting{
		Name:  "k",
		Value: []byte("v"),
	})
	if err != nil {
		t.Fatal(err)
	}

	for path, in := range map[string]any{
		pathEntries:  [][]byte{table.MustEncode(e)},
		pathTransfer: memberRequest{n.cfg.ID},
		pathRemove:   memberRequest{n.cfg.ID},
	} {
		if err := c.Post(context.Background(), "m", path, in, &emptyBody{}); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s: %v", path, err)
		}
	}

	err = c.Send(context.Background(), "m", pathRestore, strings.NewReader("x"), &emptyBody{})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("%s: %v", pathRestore, err)
	}

	// The leader changes other rows by itself, so the state as a whole can't be compared.
	v := n.state.Now()
	if _, stored := v.Settings.Get("k"); stored {
		t.Error("the refused command has stored its setting")
	}
	if _, kept := v.Nodes.Get(n.cfg.ID); !kept {
		t.Error("the refused call has removed the manager")
	}
}
