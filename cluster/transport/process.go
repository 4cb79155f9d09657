package transport

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"bcm/pki"
)

// A copy of a manager's directory has its key, so certificates can't tell the two apart. Before a manager listens
// to a new process of another one, it calls that manager back. If a different process answers, the new one is
// refused. Silence refuses nobody, so a manager can restart and move.

const (
	// processTag precedes the id of the caller's process in its list of protocols, where older programs ignore it.
	processTag = "bcm-process="

	callBackTimeout = 1500 * time.Millisecond
	questionTimeout = 2 * callBackTimeout
	answerGrace     = 250 * time.Millisecond // for further managers, after one has found no other process
	maxProcessBytes = 16 << 10
)

// Process is one run of a manager.
type Process struct {
	Node    string `json:"node"`
	ID      string `json:"id"`
	Key     []byte `json:"key"` // digest; a rebuilt manager has another one, and is no copy
	Host    string `json:"host,omitempty"`
	Dir     string `json:"dir,omitempty"`
	Address string `json:"address,omitempty"` // as another manager sees it
}

// NewProcess describes a new run of the manager with that identity and data directory.
func NewProcess(self *pki.Holder, dir string) Process {
	host, _ := os.Hostname() // only for people
	key := pki.KeyDigest(self.Certificate().RawSubjectPublicKeyInfo)
	return Process{
		Node: self.Identity().ID,
		ID:   pki.NewID(),
		Key:  key,
		Host: host,
		Dir:  dir,
	}
}

// Location tells people where the process runs.
func (p Process) Location() string {
	if p.Host == "" {
		return p.Address
	}
	return fmt.Sprintf("%s (%s, %s)", p.Host, p.Address, p.Dir)
}

// checkAgainst returns a [SecondProcessError] if running is another process with the same key.
func (p Process) checkAgainst(running Process) error {
	if running.ID == p.ID || !slices.Equal(running.Key, p.Key) {
		return nil
	}
	return &SecondProcessError{running}
}

// SecondProcessError refuses a process, because its manager runs already.
type SecondProcessError struct{ First Process }

func (e *SecondProcessError) Error() string {
	return "the manager runs already at " + e.First.Location()
}

// CheckSole asks the managers at some addresses whether another process runs as this manager. It returns a
// [SecondProcessError] or nil. The other process learns of this one.
func (p Process) CheckSole(ctx context.Context, self *pki.Holder, network Network, addresses []string) error {
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()

	answers := make(chan Process, len(addresses))
	for _, address := range addresses {
		go func() {
			var running Process
			if raw, err := network.OrSystem().Dial(ctx, address); err == nil {
				running, err = p.ask(ctx, tls.Client(raw, self.TimelessClientTLS(ALPNProcess, "")))
				if err == nil && running.ID != p.ID {
					time.AfterFunc(answerGrace, cancel) // a dead manager must not delay a start
				}
			}

			answers <- running
		}()
	}

	for range addresses {
		if err := p.checkAgainst(<-answers); err != nil {
			return err
		}
	}

	return nil
}

// ask returns the process that runs as p's manager according to the peer, and closes the connection.
func (p Process) ask(ctx context.Context, conn net.Conn) (Process, error) {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	if err := json.NewEncoder(conn).Encode(p); err != nil {
		return Process{}, err
	}

	return readProcess(conn)
}

func readProcess(conn net.Conn) (p Process, err error) {
	err = json.NewDecoder(io.LimitReader(conn, maxProcessBytes)).Decode(&p)
	if p.Address == "" {
		p.Address = hostOf(conn.RemoteAddr())
	}

	return p, err
}

// AnswerProcess serves a connection of [ALPNProcess].
func (p *Port) AnswerProcess(ctx context.Context, conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(questionTimeout)); err != nil {
		return err
	}

	asking, err := readProcess(conn)
	if err != nil {
		return err
	}

	running := p.cfg.Process
	if asking.Node != running.Node {
		running = p.callBack(ctx, asking)
	} else if asking.checkAgainst(running) != nil {
		p.cfg.OnSecondProcess(asking)
	}

	return json.NewEncoder(conn).Encode(running)
}

// callBack returns the process that answers at the addresses of the caller's manager, or the zero value.
func (p *Port) callBack(ctx context.Context, caller Process) (running Process) {
	ctx, cancel := context.WithTimeout(ctx, callBackTimeout)
	defer cancel()

	if conn, err := p.Dial(ctx, caller.Node, ALPNProcess); err == nil {
		running, _ = caller.ask(ctx, conn)
	}

	return running
}

// actsAsManager reports whether the peer has connected to take part in the raft group.
func (c *trackedConn) actsAsManager() bool {
	return !c.dialled && (c.alpn == ALPNRaft || c.alpn == ALPNRPC)
}

// admitProcess refuses the second process of a manager. When it admits a new one, it disconnects the previous one.
func (p *Port) admitProcess(c *trackedConn) error {
	p.mu.Lock()
	known := p.processes[c.peer.ID] == c.process
	p.mu.Unlock()

	if known || !c.actsAsManager() || c.peer.ID == p.cfg.Process.Node { // commands on this host use its identity
		return nil
	}

	key := pki.KeyDigest(c.cert.RawSubjectPublicKeyInfo)
	caller := Process{
		Node:    c.peer.ID,
		ID:      c.process,
		Key:     key,
		Address: hostOf(c.RemoteAddr()),
	}
	if err := caller.checkAgainst(p.callBack(context.Background(), caller)); err != nil {
		return err
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.processes[caller.Node] = caller.ID
	for other := range p.conns {
		if other.actsAsManager() && other.peer.ID == caller.Node && other.process != caller.ID {
			other.Conn.Close()
		}
	}

	return nil
}
