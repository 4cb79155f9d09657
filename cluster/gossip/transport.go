package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"

	"bcm/cluster/transport"
)

const (
	maxPacketBytes = 65536
	packetBuffer   = 2 << 20 // size of the receive buffer in bytes
	portTries      = 20      // attempts to find a port that is free for both TCP and UDP
)

// wire carries memberlist's packets and streams over a [transport.Network].
type wire struct {
	id      string // of this member
	network transport.Network
	ln      net.Listener
	udp     net.PacketConn
	ip      net.IP
	port    int
	peers   *peerAddresses
	log     hclog.Logger

	packets chan *memberlist.Packet
	streams chan net.Conn
	open    context.Context // ends with Shutdown
	close   context.CancelFunc
	once    sync.Once
	tasks   sync.WaitGroup
}

func newWire(cfg Config, log hclog.Logger) (*wire, error) {
	ln, udp, err := listenTCPAndUDP(cfg.Network, cfg.Bind)
	if err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}

	g := &wire{
		id:      cfg.ID,
		network: cfg.Network,
		ln:      ln,
		udp:     udp,
		peers:   newPeerAddresses(cfg.CurrentView),
		log:     log,
		packets: make(chan *memberlist.Packet),
		streams: make(chan net.Conn),
	}
	if g.ip, g.port, err = resolveAdvertised(cfg.Advertise, ln.Addr()); err != nil {
		return nil, errors.Join(fmt.Errorf("gossip: %w", err), ln.Close(), udp.Close())
	}

	if c, ok := udp.(interface{ SetReadBuffer(int) error }); ok {
		if err := c.SetReadBuffer(packetBuffer); err != nil {
			log.Debug("cannot enlarge the receive buffer", "error", err)
		}
	}

	g.open, g.close = context.WithCancel(context.Background())
	g.tasks.Add(2)
	go g.readPackets()
	go g.acceptStreams()

	return g, nil
}

// listenTCPAndUDP listens for TCP and UDP on the same port. With port 0, it tries again if the
// chosen port is taken for one of the two.
func listenTCPAndUDP(n transport.Network, addr string) (net.Listener, net.PacketConn, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, nil, err
	}

	for try := 1; ; try++ {
		ln, err := n.Listen(addr)
		if err != nil {
			return nil, nil, err
		}

		_, got, err := net.SplitHostPort(ln.Addr().String())
		if err != nil {
			return nil, nil, errors.Join(err, ln.Close())
		}

		udp, err := n.ListenPacket(net.JoinHostPort(host, got))
		if err == nil {
			return ln, udp, nil
		}

		ln.Close()
		if port != "0" || try == portTries {
			return nil, nil, err
		}
	}
}

func (g *wire) readPackets() {
	defer g.tasks.Done()

	buf := make([]byte, maxPacketBytes)
	for {
		n, from, err := g.udp.ReadFrom(buf)
		if err != nil {
			if g.shouldStop(err) {
				return
			}
			continue
		}

		p := &memberlist.Packet{
			Buf:       append([]byte(nil), buf[:n]...),
			From:      from,
			Timestamp: time.Now(),
		}

		select {
		case g.packets <- p:
		case <-g.open.Done():
			return
		}
	}
}

func (g *wire) acceptStreams() {
	defer g.tasks.Done()
	for {
		conn, err := g.ln.Accept()
		if err != nil {
			if g.shouldStop(err) {
				return
			}
			continue
		}

		select {
		case g.streams <- conn:
		case <-g.open.Done():
			conn.Close()
			return
		}
	}
}

// shouldStop reports whether the listener was closed. After other errors it waits a little first.
func (g *wire) shouldStop(err error) bool {
	if errors.Is(err, net.ErrClosed) {
		return true
	}

	g.log.Debug("cannot read gossip", "error", err)
	select {
	case <-g.open.Done():
		return true
	case <-time.After(100 * time.Millisecond):
		return false
	}
}

// FinalAdvertiseAddr implements [memberlist.Transport].
func (g *wire) FinalAdvertiseAddr(string, int) (net.IP, int, error) { return g.ip, g.port, nil }

// WriteTo implements [memberlist.Transport].
func (g *wire) WriteTo(b []byte, addr string) (time.Time, error) {
	to, err := net.ResolveUDPAddr("udp", addr)
	if err != nil {
		return time.Time{}, err
	}

	_, err = g.udp.WriteTo(b, to)
	return time.Now(), err
}

// WriteToAddress implements [memberlist.NodeAwareTransport].
func (g *wire) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	return g.WriteTo(b, g.peers.dialAddress(addr))
}

// PacketCh implements [memberlist.Transport].
func (g *wire) PacketCh() <-chan *memberlist.Packet { return g.packets }

// DialTimeout implements [memberlist.Transport].
func (g *wire) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(g.open, timeout)
	defer cancel()
	return g.network.Dial(ctx, addr)
}

// DialAddressTimeout implements [memberlist.NodeAwareTransport].
func (g *wire) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if addr.Name != "" && addr.Name == g.id {
		return g.dialSelf()
	}

	return g.DialTimeout(g.peers.dialAddress(addr), timeout)
}

// dialSelf needs no network, in which a member may not reach its own advertised address.
func (g *wire) dialSelf() (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case g.streams <- far:
		return near, nil
	case <-g.open.Done():
		return nil, net.ErrClosed
	}
}

// StreamCh implements [memberlist.Transport].
func (g *wire) StreamCh() <-chan net.Conn { return g.streams }

// Shutdown implements [memberlist.Transport].
func (g *wire) Shutdown() error {
	var err error
	g.once.Do(func() {
		g.close()
		err = errors.Join(g.ln.Close(), g.udp.Close())
		g.tasks.Wait()
	})

	return err
}
