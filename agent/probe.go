package agent

import (
	"context"
	"crypto/tls"
	"io"
	"maps"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/internal/dial"
	"bcm/pki"
)

const (
	probeTimeout = 8 * time.Second
	probePause   = 2 * time.Second // between two probes of a storage, however often managers ask
)

// Prober tries the addresses of storages for the managers, which count a copy only if another node
// can connect to its storage.
type Prober struct {
	Dial   func(ctx context.Context, storage fsm.Peer) error
	Report func(ctx context.Context, p fsm.AddressProbe) error

	nextAt map[fsm.Peer]time.Time // earliest time of the next probe; only pollOrders uses it
}

// DialStorage connects to a storage, and checks that each side accepts the other's certificate.
func DialStorage(ctx context.Context, identity *pki.Holder, storage fsm.Peer) error {
	conn, err := dial.TLS(ctx, storage.Address, identity.ClientTLS("http/1.1", storage.ID))
	if err != nil {
		return err
	}
	defer conn.Close()

	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()

	// In TLS 1.3, a client learns only by reading whether the server has refused its certificate.
	_ = conn.(*tls.Conn).CloseWrite() // the read says why it fails
	_, err = io.Copy(io.Discard, conn)

	return err
}

// probeStorages starts the probes that managers have asked for. Each reports by itself, so that an
// address that doesn't answer delays no other.
func (a *Agent) probeStorages(ctx context.Context, running *sync.WaitGroup, storages []fsm.Peer) {
	p := a.cfg.Prober
	if p == nil || len(storages) == 0 {
		return
	}

	now := time.Now()
	maps.DeleteFunc(p.nextAt, func(_ fsm.Peer, at time.Time) bool { return !now.Before(at) })
	if p.nextAt == nil {
		p.nextAt = make(map[fsm.Peer]time.Time)
	}

	for _, storage := range storages {
		if _, recent := p.nextAt[storage]; !recent {
			p.nextAt[storage] = now.Add(probePause)
			running.Go(func() { a.probe(ctx, storage) })
		}
	}
}

func (a *Agent) probe(ctx context.Context, storage fsm.Peer) {
	dialCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()

	result := fsm.AddressProbe{Storage: storage.ID, Address: storage.Address}
	err := a.cfg.Prober.Dial(dialCtx, storage)
	if err != nil && dialCtx.Err() != nil {
		result.Error = "no answer within " + probeTimeout.String()
	} else if err != nil {
		result.Error = err.Error()
	}

	if ctx.Err() != nil {
		return
	}
	if err := a.cfg.Prober.Report(ctx, result); err != nil {
		a.log.Debug("could not report a probe", "storage", storage.ID, "error", err)
	}
}
