package tunnel

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/libp2p/go-yamux/v5"

	"bcm/fsm"
	"bcm/internal/backoff"
	"bcm/internal/splice"
)

// Waits between connections to the same manager.
const (
	minRetry    = 50 * time.Millisecond
	maxRetry    = 3 * time.Second
	callTimeout = 5 * time.Second
)

// OpenerConfig configures an [Opener].
type OpenerConfig struct {
	// DialManager connects to a manager. The returned connection is authenticated and used only by
	// the tunnel.
	DialManager func(ctx context.Context, manager fsm.Peer) (net.Conn, error)
	// DialServer connects to a port of a server. It refuses servers that aren't in the node's
	// orders.
	DialServer func(ctx context.Context, server string, port uint16) (net.Conn, error)
	Log        hclog.Logger
}

// Opener keeps tunnels open to the managers that need one. Its methods are safe for concurrent
// use.
type Opener struct {
	cfg   OpenerConfig
	ctx   context.Context // ends with Close; tunnels outlive the calls that request them
	stop  context.CancelFunc
	tasks sync.WaitGroup

	mu      sync.Mutex
	targets map[fsm.Peer]*managerTunnel
}

// managerTunnel is the connection to one manager.
type managerTunnel struct {
	wanted bool
	wake   chan struct{} // signals a change of wanted
}

// NewOpener returns an Opener without tunnels.
func NewOpener(cfg OpenerConfig) *Opener {
	ctx, stop := context.WithCancel(context.Background())
	return &Opener{
		cfg:     cfg,
		ctx:     ctx,
		stop:    stop,
		targets: make(map[fsm.Peer]*managerTunnel),
	}
}

// Keep sets the managers that need a tunnel. An open tunnel that is no longer needed is closed
// by the manager, which knows whether it is in use.
func (o *Opener) Keep(managers []fsm.Peer) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.ctx.Err() != nil {
		return
	}

	for _, m := range managers {
		if o.targets[m] == nil {
			l := &managerTunnel{wanted: true, wake: make(chan struct{}, 1)}
			o.targets[m] = l
			o.tasks.Go(func() { o.keepOpen(m, l) })
		}
	}

	for m, l := range o.targets {
		if wanted := slices.Contains(managers, m); wanted != l.wanted {
			l.wanted = wanted
			select {
			case l.wake <- struct{}{}:
			default:
			}
		}
	}
}

// Close closes all tunnels and their streams.
func (o *Opener) Close() {
	o.mu.Lock()
	o.stop()
	o.mu.Unlock()
	o.tasks.Wait()
}

// keepOpen keeps a tunnel open to a manager while it is wanted.
func (o *Opener) keepOpen(m fsm.Peer, l *managerTunnel) {
	pauses := backoff.New(minRetry, maxRetry)
	for o.stillWanted(m, l) {
		startedAt := time.Now()
		err := o.serveTunnel(m)
		if time.Since(startedAt) > maxRetry {
			pauses.Reset()
		}
		if o.ctx.Err() == nil {
			o.cfg.Log.Debug("no tunnel to a manager", "manager", m.ID, "reason", err)
		}

		t := time.NewTimer(pauses.Next())
		select {
		case <-t.C:
		case <-l.wake:
		case <-o.ctx.Done():
		}

		t.Stop()
	}
}

// stillWanted reports whether the tunnel is still wanted, and removes its target if not.
func (o *Opener) stillWanted(m fsm.Peer, l *managerTunnel) bool {
	o.mu.Lock()
	defer o.mu.Unlock()

	if l.wanted && o.ctx.Err() == nil {
		return true
	}

	delete(o.targets, m)
	return false
}

// serveTunnel opens a tunnel and serves it until it ends. It returns the reason.
func (o *Opener) serveTunnel(m fsm.Peer) error {
	ctx, cancel := context.WithTimeout(o.ctx, callTimeout)
	defer cancel()

	raw, err := o.cfg.DialManager(ctx, m)
	if err != nil {
		return err
	}

	session, err := yamux.Server(raw, yamuxConfig(o.cfg.Log), nil)
	if err != nil {
		return errors.Join(err, raw.Close())
	}
	defer context.AfterFunc(o.ctx, func() { closeSession(session) })()

	o.cfg.Log.Info("tunnel opened", "manager", m.ID)
	defer closeSession(session) // closes the streams; the next tunnel doesn't wait for them

	for {
		s, err := session.AcceptStream()
		if err != nil {
			return err
		}
		o.tasks.Go(func() { o.serve(s) })
	}
}

// serve connects a stream with the server that it requests.
func (o *Opener) serve(s *yamux.Stream) {
	if err := s.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		_ = s.Reset()
		return
	}

	to, err := o.dialRequested(s)
	if err != nil {
		o.cfg.Log.Debug("could not connect a stream", "reason", err)
		_ = writeMessage(s, reply{Refused: err.Error()})
		_ = s.Close() // delivers the reply first
		return
	}

	err = errors.Join(writeMessage(s, reply{}), s.SetDeadline(time.Time{}))
	if err != nil {
		splice.ResetOnClose(to)
		to.Close()
		_ = s.Reset()
		return
	}

	splice.Join(o.ctx, splice.End{Conn: resetOnClose{s}}, splice.End{Conn: to})
}

// dialRequested opens the connection that the stream requests.
func (o *Opener) dialRequested(s *yamux.Stream) (net.Conn, error) {
	var want request
	if err := readMessage(s, &want); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(o.ctx, requestTimeout)
	defer cancel()

	return o.cfg.DialServer(ctx, want.Server, want.Port)
}

// resetOnClose is a stream whose Close also ends it for the manager.
type resetOnClose struct{ *yamux.Stream }

func (w resetOnClose) Close() error { return w.Reset() }
