package proxy

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
	"bcm/fsm/traffic"
)

const (
	// connectionIdleTimeout is how long a TCP connection may be silent in both directions. The system's
	// keepalive detects dead peers sooner.
	connectionIdleTimeout = time.Hour

	// drainIdleTimeout ends unused connections to a server's API during a drain. It doesn't apply to data
	// ports, where a backup may wait for a tape, or a control connection for the end of its data.
	drainIdleTimeout = 2 * time.Minute
)

// transfers are the open requests and connections of this manager.
type transfers struct {
	mu        sync.Mutex
	open      map[*transfer]traffic.Route
	isWatched bool // a check is scheduled; a timer for each request would cost too much
}

// transfer is an open request or connection.
type transfer struct {
	proxy  *Proxy
	since  time.Time
	abort  context.CancelCauseFunc
	ctx    context.Context //nolint:containedctx // lives as long as the transfer
	silent atomic.Int64    // checks since data last moved
}

// beginTransfer counts a transfer until its end is called, or returns why it is refused. The returned context
// ends when the transfer must be aborted.
func (p *Proxy) beginTransfer(ctx context.Context, route traffic.Route) (context.Context, *transfer, error) {
	ctx, abort := context.WithCancelCause(ctx)
	t := &transfer{
		proxy: p,
		since: p.Now(),
		ctx:   ctx,
		abort: abort,
	}

	p.transfers.mu.Lock()
	p.transfers.open[t] = route
	if !p.transfers.isWatched {
		p.transfers.isWatched = true
		time.AfterFunc(recheckInterval, p.transfers.checkAll)
	}
	p.transfers.mu.Unlock()

	// The state is read after the transfer is counted, so a drain either refuses it or waits for it.
	v, err := p.Cluster.View(ctx, fsm.Local())
	if err == nil {
		err = cmp.Or(checkEnabled(v, route.Server), p.checkDrain(v, route))
	}
	if err != nil {
		t.end()
		return nil, nil, err
	}

	return ctx, t, nil
}

func (t *transfer) end() {
	t.abort(nil)

	all := &t.proxy.transfers
	all.mu.Lock()
	defer all.mu.Unlock()

	delete(all.open, t)
}

// moved notes that data has passed. t may be nil.
func (t *transfer) moved() {
	if t != nil {
		t.silent.Store(0)
	}
}

// connected notes whether the connection to the server leads through a tunnel.
func (t *transfer) connected(server net.Conn) {
	node, _ := server.RemoteAddr().(traffic.TunnelAddr) // empty for a direct connection

	all := &t.proxy.transfers
	all.mu.Lock()
	defer all.mu.Unlock()

	if route, ok := all.open[t]; ok {
		route.Tunnel = string(node)
		all.open[t] = route
	}
}

// checkAll checks the open transfers, and schedules the next check if there are any.
func (all *transfers) checkAll() {
	all.mu.Lock()
	open := maps.Clone(all.open)
	if all.isWatched = len(open) > 0; all.isWatched {
		time.AfterFunc(recheckInterval, all.checkAll)
	}
	all.mu.Unlock()

	for t, route := range open {
		t.check(route)
	}
}

// check aborts the transfer if it must end.
func (t *transfer) check(route traffic.Route) {
	v, err := t.proxy.Cluster.View(t.ctx, fsm.Local())
	if err != nil || t.ctx.Err() != nil {
		return
	}

	silence := time.Duration(t.silent.Add(1)) * recheckInterval
	if err := t.proxy.checkOpen(v, route, silence); err != nil {
		t.proxy.Log.Info("transfer aborted", "server", v.NodeName(route.Server), "way", route.Way,
			"silent", silence.Round(time.Second), "reason", err)
		t.abort(err)
	}
}

// checkOpen returns why an open transfer must end.
func (p *Proxy) checkOpen(v *fsm.View, route traffic.Route, silence time.Duration) error {
	if err := checkEnabled(v, route.Server); err != nil {
		return err
	}

	isTCP := route.Way == KindData || route.Way == KindPort || route.Way == KindSNI
	switch {
	case isTCP && silence > connectionIdleTimeout:
		return fsm.Errorf(fsm.Unavailable, "the connection is unused")
	case route.Way != KindData && silence > drainIdleTimeout:
		return p.checkDrain(v, route)
	}

	return nil
}

// Traffic counts the open transfers. v is the current state.
func (p *Proxy) Traffic(v *fsm.View) traffic.Report {
	groups := make(map[traffic.Route]traffic.Group)

	p.transfers.mu.Lock()
	for t, route := range p.transfers.open {
		g, since := groups[route], table.At(t.since)
		groups[route] = traffic.Group{Route: route, Count: g.Count + 1, Since: min(cmp.Or(g.Since, since), since)}
	}
	p.transfers.mu.Unlock()

	return traffic.Report{AsOf: v.At, Groups: slices.SortedFunc(maps.Values(groups), func(a, b traffic.Group) int {
		return cmp.Or(cmp.Compare(a.Server, b.Server), cmp.Compare(a.Way, b.Way), cmp.Compare(a.Tunnel, b.Tunnel))
	})}
}
