package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"bcm/internal/dial"
	"bcm/pki"
)

// nextAddressDelay is the delay after which [Port.Dial] also tries the next address of a manager,
// since an address that is no longer in use may never answer.
const nextAddressDelay = 300 * time.Millisecond

var errNoAddress = errors.New("its address is not known yet")

// dialResult is the result of connecting to one address.
type dialResult struct {
	conn    *tls.Conn
	address string
	err     error
}

// Dial connects to the manager with an id, at the first of its addresses that answers. It
// verifies the identity of the peer.
func (p *Port) Dial(ctx context.Context, id, alpn string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()

	addrs := p.cfg.Addresses(id)
	if len(addrs) == 0 {
		return nil, fmt.Errorf("member %s: %w", id, errNoAddress)
	}

	attempts := make(chan dialResult, len(addrs))
	next := time.NewTimer(0)
	defer next.Stop()

	begun, ended := 0, 0
	var failure error
	for {
		select {
		case <-next.C:
			if begun < len(addrs) {
				addr := addrs[begun]
				begun++
				go func() {
					conn, err := p.dialAt(ctx, addr, id, alpn)
					attempts <- dialResult{conn, addr, err}
				}()

				next.Reset(nextAddressDelay)
			}
		case a := <-attempts:
			ended++
			if a.err == nil {
				go closeAll(attempts, begun-ended)
				p.cfg.OnReached(id, a.address)
				if alpn == ALPNRPC {
					return &noticeConn{Conn: a.conn, port: p}, nil
				}

				return a.conn, nil
			}

			if !errors.Is(failure, pki.ErrOtherCluster) { // that says more than the silence of another address
				failure = a.err
			}
			if ended == len(addrs) {
				return nil, failure
			}
			if begun == ended {
				next.Reset(0)
			}
		}
	}
}

// closeAll closes the connections of the n remaining attempts.
func closeAll(attempts <-chan dialResult, n int) {
	for range n {
		if a := <-attempts; a.err == nil {
			a.conn.Close()
		}
	}
}

// dialAt connects to an address. The member with that id must answer there; "" accepts any
// manager.
func (p *Port) dialAt(ctx context.Context, addr, id, alpn string) (*tls.Conn, error) {
	raw, err := p.cfg.Network.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}

	config := p.cfg.Identity.ClientTLS(alpn, id)
	if alpn == ALPNClock || alpn == ALPNProcess {
		config = p.cfg.Identity.TimelessClientTLS(alpn, id)
	}

	config.NextProtos = append(config.NextProtos, processTag+p.cfg.Process.ID)
	conn := tls.Client(p.track(raw, true), config)
	if _, err = p.handshake(ctx, conn); err != nil {
		conn.Close()
		return nil, err
	}

	return conn, nil
}

// Identify returns the id of the manager that answers at an address.
func (p *Port) Identify(ctx context.Context, addr string) (id string, err error) {
	conn, err := p.dialAt(ctx, addr, "", ALPNRPC)
	if err != nil {
		return "", err
	}
	defer conn.Close()

	peer, err := pki.PeerOf(conn.ConnectionState())
	return peer.ID, err
}

// IsManagerAt reports whether the manager with an id runs at an address. It only performs the TLS
// handshake and sends no request.
func IsManagerAt(ctx context.Context, self *pki.Holder, id, addr string) bool {
	raw, err := dial.Context(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	defer raw.Close()

	return tls.Client(raw, self.ClientTLS(ALPNRaft, id)).HandshakeContext(ctx) == nil
}
