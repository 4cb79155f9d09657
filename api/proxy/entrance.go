package proxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"bcm/api/ratelimit"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
	"bcm/internal/splice"
)

// EntranceConfig is what a manager needs to open the entrances of servers.
type EntranceConfig struct {
	ID     string                                                    // of the manager's node
	Listen func(ctx context.Context, port int) (net.Listener, error) // opens a port
	// Shared is the port where the TLS server name (SNI) selects the server; nil if there is none.
	Shared net.Listener
	// Retry is the pause before the next attempt to open a port, and between two login checks.
	Retry time.Duration
}

const (
	updatesPerSecond = 20               // limits how often the listeners are updated
	reportTimeout    = 15 * time.Second // to report closed ports to the cluster
	acceptPause      = time.Second      // after an error, which is probably a lack of file descriptors
)

// endpoint is where TCP connections for a server arrive: at a port of its own, or with a name at
// the shared port.
type endpoint struct {
	server     string // id
	kind       string
	listenPort int    // the manager's port; 0 for a name
	targetPort int    // port of the server's host; 0 for the registered one
	name       string // the TLS server name
}

// listener is an endpoint with its connections.
type listener struct {
	relay func(net.Conn)
	abort func()       // ends the connections
	port  net.Listener // nil for a name, and while the port is closed
}

// closePort refuses new connections, and keeps the open ones.
func (e *listener) closePort() {
	if e.port != nil {
		e.port.Close()
		e.port = nil
	}
}

func (e *listener) close() {
	e.abort()
	e.closePort()
}

// listeners are the open listeners of one manager.
type listeners struct {
	*Proxy
	cfg     EntranceConfig
	log     hclog.Logger
	running sync.WaitGroup // listeners, connections and login checks

	checking map[checkedRoute]context.CancelFunc // used only by the goroutine of Entrances
	checked  chan struct{}                       // signals a new result of a login check

	mu   sync.Mutex
	open map[endpoint]*listener // nil after closeAll
}

// Entrances opens the ports that the state lists for SEP sesam servers, and relays the
// connections that arrive there, until ctx ends. Each change of the state opens and closes
// ports. If a port can't be opened, Entrances reports that to the cluster and tries again, and
// the other ports work meanwhile.
//
// Followers relay connections, too: raw TCP connections have no authenticated user and can't be
// redirected to the leader.
func (p *Proxy) Entrances(ctx context.Context, cfg EntranceConfig) error {
	l := &listeners{
		Proxy: p,
		cfg:   cfg,
		log:   p.Log.Named("entrance"),
		open:  make(map[endpoint]*listener),

		checking: make(map[checkedRoute]context.CancelFunc),
		checked:  make(chan struct{}, 1),
	}
	defer l.closeAll()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if cfg.Shared != nil {
		l.running.Go(func() { l.accept(ctx, cfg.Shared, func(conn net.Conn) { l.relayByName(ctx, conn) }) })
	}

	pace := rate.NewLimiter(updatesPerSecond, 1)
	for pace.Wait(ctx) == nil {
		v, closed, err := l.update(ctx)
		if err != nil {
			return err
		}

		l.updateLoginChecks(ctx, v)
		l.forgetDisabled(v)

		var retry <-chan time.Time
		if !l.report(ctx, v, closed) || len(closed) > 0 {
			retry = time.After(cfg.Retry)
		}

		select {
		case <-v.Stale():
		case <-l.checked:
		case <-retry:
		case <-ctx.Done():
		}
	}

	return nil
}

// closeAll closes all listeners and waits for the connections to end.
func (l *listeners) closeAll() {
	if l.cfg.Shared != nil {
		_ = l.cfg.Shared.Close()
	}

	l.mu.Lock()
	for _, entry := range l.open {
		entry.close()
	}

	l.open = nil
	l.mu.Unlock()
	l.running.Wait()
}

// wantedEndpoints returns the endpoints that should be open according to the state.
func wantedEndpoints(v *fsm.View) map[endpoint]bool {
	all := make(map[endpoint]bool)
	for s := range v.Servers.All() {
		if !admitsClients(s) {
			continue
		}

		if s.SNI != "" {
			all[endpoint{
				server: s.ID,
				kind:   KindSNI,
				name:   s.SNI,
			}] = true
		}

		for _, port := range s.Entrances {
			all[endpoint{
				server:     s.ID,
				kind:       KindOf(port),
				listenPort: port.Listen,
				targetPort: port.To,
			}] = true
		}
	}

	return all
}

// update makes the listeners match the newest state here. Closing a listener also closes its
// connections. update returns the state, and the ports that could not be opened with the reason.
func (l *listeners) update(ctx context.Context) (v *fsm.View, closed map[int]string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.open == nil {
		return nil, nil, net.ErrClosed
	}

	v, err = l.Cluster.View(ctx, fsm.Local())
	if err != nil { // read under the lock, so that no older state is applied after a newer one
		return nil, nil, err
	}

	wanted := wantedEndpoints(v)
	for o, entry := range l.open {
		if !wanted[o] {
			entry.close()
			delete(l.open, o)
		}
	}

	closed = make(map[int]string)
	for o := range wanted {
		entry := l.open[o]
		if entry == nil {
			ctx, abort := context.WithCancel(ctx)
			entry = &listener{relay: func(conn net.Conn) { l.relay(ctx, o, conn) }, abort: abort}
			l.open[o] = entry
		}

		if IsDraining(v, l.cfg.ID) { // a closed port sends clients and load balancers to another manager
			entry.closePort()
		} else if err := l.openPort(ctx, o, entry); err != nil {
			closed[o.listenPort] = whyClosed(err)
		}
	}

	return v, closed, nil
}

// openPort opens the port of an endpoint, if it has one of its own that is closed.
func (l *listeners) openPort(ctx context.Context, o endpoint, entry *listener) error {
	if o.listenPort == 0 || entry.port != nil {
		return nil
	}

	port, err := l.cfg.Listen(ctx, o.listenPort)
	if err != nil {
		return err
	}

	entry.port = port
	l.running.Go(func() { l.accept(ctx, port, entry.relay) })
	l.log.Info("port opened for the clients of a SEP sesam server", "server", o.server, "port",
		o.listenPort, "to", o.targetPort)

	return nil
}

// forgetDisabled keeps a later logout from contacting a disabled server.
func (l *listeners) forgetDisabled(v *fsm.View) {
	for s := range v.Servers.All() {
		if s.Disabled && l.Servers != nil {
			l.Servers.Forget(s.ID)
		}
	}
}

// whyClosed returns the text for an alert about why a port can't be opened.
func whyClosed(err error) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return "another program listens at it"
	case errors.Is(err, syscall.EACCES):
		return "the manager may not open it; the system keeps ports below 1024 for root"
	default:
		return err.Error()
	}
}

// report tells the cluster which ports could not be opened and what the login checks have found, unless
// the state has it already. It returns false if the report failed.
func (l *listeners) report(ctx context.Context, v *fsm.View, closed map[int]string) bool {
	n, ok := v.Nodes.Get(l.cfg.ID)
	if !ok {
		return false
	}

	checks := l.loginChecksToReport(v, n)
	if maps.Equal(n.FailedEntrances, closed) && maps.Equal(n.LoginChecks, checks) {
		return true
	}

	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()

	_, err := l.Cluster.Apply(ctx, "node:"+n.ID,
		&command.ReportEntrances{ID: n.ID, Closed: closed, LoginChecks: checks})
	if err != nil {
		l.log.Debug("closed ports not reported", "ports", closed, "error", err)
	}

	return err == nil
}

// accept passes connections to relay until the listener is closed.
func (l *listeners) accept(ctx context.Context, port net.Listener, relay func(net.Conn)) {
	for {
		conn, err := port.Accept()
		switch {
		case err == nil:
			splice.ResetOnClose(conn) // a refusal must not look like an empty answer
			l.running.Go(func() {
				defer conn.Close()
				defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
				relay(conn)
			})
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		default:
			l.log.Warn("connection not accepted", "at", port.Addr(), "error", err)
			_ = backoff.Sleep(ctx, acceptPause) // if ctx has ended, the next attempt returns
		}
	}
}

// relayByName relays a connection of the shared port to the server that its TLS handshake
// names.
func (l *listeners) relayByName(ctx context.Context, conn net.Conn) {
	network := ratelimit.Network(hostOf(conn.RemoteAddr()))
	connCtx, leave := l.pending.enter(ctx, network)
	stop := context.AfterFunc(connCtx, func() { _ = conn.Close() })
	entry, replay, err := l.requestedListener(ctx, connCtx, conn)
	stillOpen := stop()
	leave()

	switch {
	case !stillOpen:
		l.metrics.countConnection(KindSNI, "", resultRefused)
	case err != nil:
		l.log.Debug("connection names no known server", "from", network, "error", err)
		l.metrics.countConnection(KindSNI, "", resultUnknown)
	default:
		entry.relay(replay)
	}
}

// requestedListener returns the listener for the server name that a client requests. If the name is
// unknown, it waits for the newest state: the client may have learned the name from a manager
// that is ahead of this one. The listeners that it opens end with ctx, not with connCtx, which
// is the context of this connection.
func (l *listeners) requestedListener(
	ctx, connCtx context.Context,
	conn net.Conn,
) (entry *listener, replay net.Conn, err error) {
	name, replay, err := serverName(conn)
	if err != nil {
		return entry, nil, err
	}

	entry, ok := l.listenerNamed(name)
	if ok {
		return entry, replay, nil
	}
	if _, err := l.Cluster.View(connCtx, fsm.Linearizable()); err != nil {
		return entry, nil, err
	}
	if _, _, err := l.update(ctx); err != nil {
		return entry, nil, err
	}
	if entry, ok = l.listenerNamed(name); !ok {
		err = fmt.Errorf("no server is called %q", name)
	}

	return entry, replay, err
}

// listenerNamed returns the listener for a TLS server name.
func (l *listeners) listenerNamed(name string) (*listener, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for o, entry := range l.open {
		if o.name == name && name != "" {
			return entry, true
		}
	}

	return nil, false
}
