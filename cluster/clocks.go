package cluster

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"bcm/cluster/clock"
	"bcm/cluster/rpc"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/pki"
)

const (
	shareClocksEvery  = time.Second
	askSilentEvery    = 5 // rounds between the questions to a manager whose calls fail
	clockWarningEvery = 10 * time.Minute
)

// ReadClocks returns a handler for the calls of agents that records their clocks.
func (n *Node) ReadClocks(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		peer, err := rpc.PeerOf(r)
		reading, ok := clock.Parse(peer.ID, r.Header.Get(clock.Header))
		if ok && err == nil {
			n.RecordClock(reading)
		}

		next.ServeHTTP(w, r)
	})
}

// RecordClock records what a node says about its clock, and tells the other managers.
func (n *Node) RecordClock(r clock.Reading) {
	if n.state.Now().Nodes.Has(r.Node) {
		n.witnesses.Record(r, true)
	}
}

// WrongClocks returns how far the clocks that disagree with the others are ahead, by node id. The
// map must not be modified.
func (n *Node) WrongClocks() map[string]time.Duration {
	return n.witnesses.Verdict(n.state.Now()).Wrong
}

// shareClocks exchanges readings with the other managers until ctx ends.
func (n *Node) shareClocks(ctx context.Context) {
	var warnedAt time.Time
	for round := 0; ctx.Err() == nil; round++ {
		n.exchangeClocks(ctx, round%askSilentEvery == 0)

		offset, wrong := n.WrongClocks()[n.cfg.ID]
		if wrong && time.Since(warnedAt) > clockWarningEvery {
			warnedAt = time.Now()
			n.log.Warn("this host's clock differs from those of the other nodes; set it, for example with NTP",
				"ahead_by", offset.Round(time.Second))
		}

		_ = backoff.Sleep(ctx, shareClocksEvery)
	}
}

// exchangeClocks exchanges readings with each other manager once. If insist is true, it also asks
// those whose calls fail, as they do when the clocks differ by more than a certificate lives.
func (n *Node) exchangeClocks(ctx context.Context, insist bool) {
	ctx, cancel := context.WithTimeout(ctx, clock.ExchangeTimeout)
	defer cancel()

	news := n.witnesses.News()
	var calls sync.WaitGroup
	for id := range n.addressBook.Others(n.state.Now()) {
		calls.Go(func() {
			var theirs clock.Reading
			err := n.calls.clocks.Post(ctx, id, pathClocks, news, &theirs)
			if err != nil && insist {
				theirs, err = n.askClock(ctx, id)
				n.foreign.Store(id, errors.Is(err, pki.ErrOtherCluster))
			}

			if err == nil {
				n.foreign.Delete(id)
				n.witnesses.Record(theirs, false)
			}
		})
	}

	calls.Wait()
}

func (n *Node) handleClocks(_ context.Context, _ rpc.Peer, news []clock.Reading) (clock.Reading, error) {
	for _, r := range news {
		if r.Node != n.cfg.ID {
			n.witnesses.Record(r, false)
		}
	}

	return n.witnesses.Own(), nil
}

func (n *Node) askClock(ctx context.Context, id string) (clock.Reading, error) {
	conn, err := n.port.Dial(ctx, id, transport.ALPNClock)
	if err != nil {
		return clock.Reading{}, err
	}
	defer conn.Close()

	return clock.Exchange(conn, id, n.witnesses.Own())
}

// answerClock exchanges readings with a node whose certificate may not be valid now.
func (n *Node) answerClock(_ context.Context, conn net.Conn) error {
	peer, _, err := peerKey(conn)
	if err != nil {
		return err
	}

	theirs, err := clock.Exchange(conn, peer.ID, n.witnesses.Own())
	if err == nil {
		n.RecordClock(theirs)
	}

	return err
}

// describeClock adds to a member what the exchange of readings has shown.
func (n *Node) describeClock(m *Member) {
	if offset, wrong := n.WrongClocks()[m.ID]; wrong {
		m.Clock = fsm.ClockFault(offset)
	}

	foreign, _ := n.foreign.Load(m.ID)
	m.OtherCluster = foreign == true
}
