package transport

import (
	"crypto/tls"
	"slices"
	"time"

	"bcm/internal/admission"
)

// Limits of the handshakes that run, wait for their turn, or have not sent anything yet.
const (
	maxHandshakes      = 4096
	maxHandshakesPerIP = 1024
)

// limiters keep a crowd of arriving nodes from delaying the managers and the nodes that work.
type limiters struct{ managers, urgent, arriving, joining admission.Limiter }

func (p *Port) admit(hello *tls.ClientHelloInfo) error {
	for _, alpn := range hello.SupportedProtos {
		switch alpn {
		case ALPNRaft, ALPNRPC, ALPNMembership, ALPNProcess:
			return p.limiters.managers.Admit(hello)
		case ALPNTunnel, admission.Urgent:
			return p.limiters.urgent.Admit(hello)
		}
	}

	if slices.Contains(hello.SupportedProtos, ALPNAgent) && p.cfg.IsLoading() {
		return p.limiters.arriving.TurnAway(hello.Conn)
	}

	return p.limiters.arriving.Admit(hello)
}

// AdmitJoin lets a handshake on the port of the API wait for its turn, if it is that of a joining node.
func (p *Port) AdmitJoin(hello *tls.ClientHelloInfo) error {
	if slices.Contains(hello.SupportedProtos, admission.Joining) {
		return p.limiters.joining.Admit(hello)
	}
	return nil
}

// TurnedAway returns how often nodes were told to return later, and when the last one should.
func (p *Port) TurnedAway() (count uint64, until time.Time) {
	for _, limiter := range []*admission.Limiter{&p.limiters.urgent, &p.limiters.arriving, &p.limiters.joining} {
		more, later := limiter.TurnedAway()
		if count += more; later.After(until) {
			until = later
		}
	}

	return count, until
}

// beginHandshake counts a handshake. It returns false if too many are in progress.
func (p *Port) beginHandshake(ip string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.handshakes[""] >= maxHandshakes || p.handshakes[ip] >= maxHandshakesPerIP {
		return false
	}

	p.handshakes[""]++
	p.handshakes[ip]++
	return true
}

func (p *Port) endHandshake(ip string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handshakes[""]--

	if p.handshakes[ip]--; p.handshakes[ip] == 0 {
		delete(p.handshakes, ip)
	}
}
