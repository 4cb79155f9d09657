package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/backoff"
	"bcm/pki"
)

// Protocols of the members' port, negotiated by ALPN.
const (
	ALPNRaft  = "bcm-raft/1"  // raft's messages, between managers
	ALPNRPC   = "bcm-rpc/1"   // HTTP between managers
	ALPNAgent = "bcm-agent/1" // HTTP calls of agents

	ALPNTunnel = "bcm-tunnel/1" // streams to SEP sesam servers, opened by managers through a node that has connected
	ALPNRenew  = "bcm-renew/1"  // HTTP for nodes with an expired certificate, only to renew it

	ALPNMembership = "bcm-standing/1" // tells a manager whether it is still a member
	ALPNClock      = "bcm-clock/1"    // compares the clocks of two nodes, whatever the dates of their certificates
	ALPNProcess    = "bcm-process/1"  // tells a manager whether it runs elsewhere too
)

const handshakeTimeout = 5 * time.Second

// Config configures a [Port]. All functions are required.
type Config struct {
	Identity *pki.Holder // certificate and key of the member
	Network  Network
	Process  Process

	// CheckAdmission returns an error if a peer may not use a protocol. Its certificate is verified
	// already.
	CheckAdmission func(peer pki.Identity, cert *x509.Certificate, alpn string) error
	WasRemoved     func(id string) bool // reports whether a node was removed from the grid
	AwaitsRemoval  func(id string) bool // reports whether raft still calls this removed manager
	IsLoading      func() bool          // reports whether the member still replays its log

	Addresses func(id string) []string // returns where a manager may be reached, the most likely address first
	OnReached func(id, address string) // is called with the address at which a manager has answered

	OnSecondProcess func(Process)     // is called with another process of this manager
	OnDistrust      func(host string) // is called when an agent rejects this manager's certificate
}

// Port is the TCP port of a member. It passes each connection to the listener of its
// protocol, and closes those that the peer may not have.
type Port struct {
	cfg             Config
	ln              net.Listener
	removalNoticeAt atomic.Pointer[time.Time] // see [Port.RemovalNoticeAt]
	log             hclog.Logger
	listeners       map[string]*protocolListener
	limiters        limiters

	// mu guards conns, handshakes, processes, and the peer, cert and alpn of each connection. CloseDisallowed
	// calls the functions of cfg while it holds the lock, so they must not call the port.
	mu         sync.Mutex
	conns      map[*trackedConn]struct{}
	handshakes map[string]int    // handshakes in progress by address; "" counts all of them
	processes  map[string]string // id of the admitted process, by manager

	// Close closes done before it closes the connections, and track checks done after it has added
	// one. So no connection stays open, however the two interleave.
	done  chan struct{}
	tasks sync.WaitGroup // handshakes of accepted connections
}

// NewPort returns a port that accepts connections from ln once [Port.Serve] is called.
func NewPort(cfg Config, ln net.Listener, log hclog.Logger) *Port {
	p := &Port{
		cfg:        cfg,
		ln:         ln,
		log:        log,
		listeners:  map[string]*protocolListener{},
		conns:      map[*trackedConn]struct{}{},
		handshakes: map[string]int{},
		processes:  map[string]string{},
		done:       make(chan struct{}),
	}

	all := []string{ALPNRaft, ALPNRPC, ALPNAgent, ALPNTunnel, ALPNRenew, ALPNMembership, ALPNClock, ALPNProcess}
	for _, alpn := range all {
		p.listeners[alpn] = &protocolListener{
			conns: make(chan net.Conn),
			done:  make(chan struct{}),
			addr:  ln.Addr(),
		}
	}

	return p
}

func (p *Port) serverTLS() *tls.Config {
	config := p.cfg.Identity.ServerTLS(ALPNRaft, ALPNRPC, ALPNAgent, ALPNTunnel, ALPNMembership)
	timeless := map[string]*tls.Config{ // accept certificates that are not valid now
		ALPNRenew:   p.cfg.Identity.RenewalTLS(ALPNRenew),
		ALPNClock:   p.cfg.Identity.RenewalTLS(ALPNClock),
		ALPNProcess: p.cfg.Identity.RenewalTLS(ALPNProcess),
	}

	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if err := p.admit(hello); err != nil {
			return nil, err
		}

		for _, alpn := range hello.SupportedProtos {
			if special := timeless[alpn]; special != nil {
				return special, nil
			}

			id, tagged := strings.CutPrefix(alpn, processTag)
			c, ok := hello.Conn.(*trackedConn)
			if ok && tagged {
				c.process = id
			}
		}

		return nil, nil // nil keeps the configuration above
	}

	return config
}

// Serve accepts connections until the port is closed, and then returns nil. Otherwise it
// returns the reason why it cannot accept any more.
func (p *Port) Serve() error {
	config := p.serverTLS()
	retry := backoff.New(5*time.Millisecond, time.Second)
	for {
		raw, err := p.ln.Accept()
		select {
		case <-p.done:
			if err == nil {
				raw.Close()
			}
			return nil
		default:
		}

		if errors.Is(err, net.ErrClosed) {
			return err
		}

		if err != nil { // e.g. too many open files, which is temporary
			p.log.Warn("cannot accept connections; trying again", "error", err)
			select {
			case <-time.After(retry.Next()):
			case <-p.done:
			}

			continue
		}

		retry.Reset()
		p.receive(raw, config)
		runtime.Gosched() // a crowd waits in the kernel, and not ahead of raft
	}
}

// Listener returns the listener for connections that have negotiated a protocol. It is closed with
// the port.
func (p *Port) Listener(alpn string) net.Listener { return p.listeners[alpn] }

// receive performs the handshake and passes the connection to the listener of its protocol.
func (p *Port) receive(raw net.Conn, config *tls.Config) {
	ip := hostOf(raw.RemoteAddr())
	if !p.beginHandshake(ip) {
		p.log.Warn("connection refused: too many handshakes in progress", "from", ip)
		_ = p.limiters.arriving.TurnAway(raw) // without a notice, the node would call all other managers at once
		return
	}

	p.tasks.Add(1)
	go func() {
		defer p.tasks.Done()

		tracked := p.track(raw, false)
		conn := tls.Server(tracked, config)
		alpn, err := p.handshake(context.Background(), conn)
		p.endHandshake(ip)

		if err == nil {
			err = p.admitProcess(tracked)
		} else if isRejectedByAgent(conn, err) {
			p.cfg.OnDistrust(ip)
		}

		if err != nil {
			p.log.Debug("connection refused", "from", raw.RemoteAddr(), "error", err)
			p.sendRemovalNotice(conn, alpn)
			conn.Close()
			return
		}

		p.listeners[alpn].put(conn)
	}()
}

// isRejectedByAgent reports whether an agent has aborted a handshake, as it does at a manager of another cluster.
func isRejectedByAgent(conn *tls.Conn, err error) bool {
	alpn := conn.ConnectionState().NegotiatedProtocol
	failed, ok := errors.AsType[*net.OpError](err)
	return ok && failed.Op == "remote error" && (alpn == ALPNAgent || alpn == ALPNRenew)
}

// handshake completes the TLS handshake and returns the negotiated protocol.
func (p *Port) handshake(ctx context.Context, conn *tls.Conn) (alpn string, err error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()

	if err := conn.HandshakeContext(ctx); err != nil {
		return "", err
	}

	state := conn.ConnectionState()
	peer, err := pki.PeerOf(state)
	if err != nil {
		return "", err
	}

	raw, ok := conn.NetConn().(*trackedConn)
	if !ok {
		return "", fmt.Errorf("connection of type %T", conn.NetConn())
	}

	p.mu.Lock()
	raw.peer = peer
	raw.cert = state.PeerCertificates[0]
	raw.alpn = state.NegotiatedProtocol
	p.mu.Unlock()

	return raw.alpn, p.check(raw)
}

// check returns an error if a connection is not allowed, or no longer allowed.
func (p *Port) check(c *trackedConn) error {
	if !p.cfg.Identity.HasRootOf(c.cert) {
		return pki.ErrFormerCA
	}
	if c.dialled && c.alpn == ALPNRaft && p.cfg.AwaitsRemoval(c.peer.ID) {
		return nil
	}
	return p.cfg.CheckAdmission(c.peer, c.cert, c.alpn)
}

// CloseDisallowed closes the connections that are no longer allowed. Of the many agents, it looks up only those
// that may have changed.
func (p *Port) CloseDisallowed(mayHaveChanged func(node string) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		if c.cert == nil || c.alpn == ALPNAgent && !mayHaveChanged(c.peer.ID) && p.cfg.Identity.HasRootOf(c.cert) {
			continue
		}

		if err := p.check(c); err != nil {
			p.log.Info("connection closed", "peer", c.peer.ID, "reason", err)
			c.Conn.Close() // the reader notices, and closes the rest
		}
	}
}

// CloseRaft closes raft's outgoing connections, and so ends the calls that raft is
// waiting for.
func (p *Port) CloseRaft() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		if c.dialled && c.alpn == ALPNRaft {
			c.Conn.Close()
		}
	}
}

// Close closes the listener and all connections.
func (p *Port) Close() error {
	close(p.done)
	err := p.ln.Close()

	for _, q := range p.listeners {
		_ = q.Close() // never fails
	}

	p.mu.Lock()
	for c := range p.conns {
		c.Conn.Close()
	}

	p.mu.Unlock()
	p.tasks.Wait()
	return err
}

// trackedConn is a connection that the port can still close later.
type trackedConn struct {
	net.Conn
	port    *Port
	dialled bool // by this member
	peer    pki.Identity
	cert    *x509.Certificate // nil until the handshake is complete
	alpn    string
	process string // of a calling manager
}

func (p *Port) track(raw net.Conn, dialled bool) *trackedConn {
	c := &trackedConn{
		Conn:    raw,
		port:    p,
		dialled: dialled,
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.conns[c] = struct{}{}
	select {
	case <-p.done: // the port was closed in the meantime
		raw.Close()
	default:
	}

	return c
}

func (c *trackedConn) Close() error {
	c.port.mu.Lock()
	delete(c.port.conns, c)
	c.port.mu.Unlock()
	return c.Conn.Close()
}

func hostOf(addr net.Addr) string {
	host, _, err := net.SplitHostPort(addr.String())
	if err != nil {
		return addr.String()
	}
	return host
}
