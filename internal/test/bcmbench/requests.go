package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
	"bcm/internal/test/bcmbench/rival"
)

// Numbers of clients. Each one writes and reads an object of its own.
const (
	usualClients = 64
	manyClients  = 256
)

// comparison is a load on bcm, and how it compares with the same load on etcd.
type comparison struct {
	name        string
	clients     int
	follower    bool
	request     func(client, call int) string
	etcdRequest func(e *rival.Etcd, client, call int) string
	plainEtcd   bool // without TLS and token

	own, etcd *load // etcd is nil if it isn't installed
}

// comparisons returns the loads. It begins with writes, which create the keys that etcd's clients read later.
func comparisons(g *benchgrid.Grid) []*comparison {
	write := func(client, call int) string {
		return g.RawRequest(http.MethodPatch, fmt.Sprint("/v1/clients/load-", client),
			fmt.Sprintf(`{"labels":{"call":"%d"}}`, call))
	}
	read := func(query string) func(int, int) string {
		return func(client, _ int) string {
			return g.RawRequest(http.MethodGet, fmt.Sprint("/v1/clients/load-", client, query), "")
		}
	}

	return []*comparison{
		{
			name:        "writes at the leader",
			clients:     usualClients,
			request:     write,
			etcdRequest: (*rival.Etcd).Put,
		},
		{
			name:        "writes through a follower",
			clients:     usualClients,
			follower:    true,
			request:     write,
			etcdRequest: (*rival.Etcd).Put,
		},
		{
			name:        "linearizable reads",
			clients:     usualClients,
			request:     read("?consistent"),
			etcdRequest: (*rival.Etcd).Get,
		},
		{
			name:        "local reads",
			clients:     usualClients,
			request:     read(""),
			etcdRequest: (*rival.Etcd).GetLocal,
		},
		{
			name:        "256 writers",
			clients:     manyClients,
			request:     write,
			etcdRequest: (*rival.Etcd).Put,
			plainEtcd:   true,
		},
	}
}

// measureRequests measures durable writes and reads with TLS and a token, in turns with etcd.
func (b *bench) measureRequests(ctx context.Context) error {
	g, err := b.startGrid(ctx, benchgrid.Shape{Managers: 3})
	if err != nil {
		return err
	}

	err = process.ForEachParallel(manyClients, func(i int) error {
		return g.Call(ctx, http.MethodPost, "/v1/clients", fields{"name": fmt.Sprint("load-", i)}, nil)
	})
	if err != nil {
		return err
	}

	secure, plain, err := b.startEtcds(ctx)
	if err != nil {
		return err
	}

	all := comparisons(g)
	var loads []*load
	for _, c := range all {
		loads = append(loads, c.prepare(g, secure, plain)...)
	}

	if err := b.runLoads(ctx, loads...); err != nil {
		return err
	}

	for _, c := range all {
		c.addTo(&b.report)
	}

	for _, c := range all {
		if err := b.profileLeader(ctx, g, c.own); err != nil {
			return fmt.Errorf("profile of %s: %w", c.name, err)
		}
	}

	return nil
}

// startEtcds starts a cluster with TLS and a token, and a plain one. Both are nil without etcd.
func (b *bench) startEtcds(ctx context.Context) (secure, plain *rival.Etcd, err error) {
	binary := b.findRival(ctx, "etcd")
	if binary == "" {
		return nil, nil, nil
	}

	start := func(secure bool) (*rival.Etcd, error) {
		dir, err := b.tempDir("")
		if err != nil {
			return nil, err
		}

		e, err := rival.StartEtcd(ctx, binary, dir, secure)
		if err == nil {
			b.atEnd(e.Stop)
		}

		return e, err
	}

	if secure, err = start(true); err == nil {
		plain, err = start(false)
	}

	return secure, plain, err
}

// prepare creates the loads of the comparison and returns them.
func (c *comparison) prepare(g *benchgrid.Grid, secure, plain *rival.Etcd) []*load {
	c.own = &load{
		name:     c.name,
		system:   g,
		ordinary: true,
		clients:  c.clients,
		follower: c.follower,
		request:  c.request,
	}

	e, name := secure, "etcd"
	if c.plainEtcd {
		e, name = plain, "plain etcd"
	}
	if e == nil {
		return []*load{c.own}
	}

	c.etcd = &load{
		name:     c.name + ", " + name,
		system:   e,
		ordinary: true,
		clients:  c.clients,
		follower: c.follower,
		request:  func(client, call int) string { return c.etcdRequest(e, client, call) },
	}

	return []*load{c.own, c.etcd}
}

// addTo adds the results to a report.
func (c *comparison) addTo(r *report) {
	add := func(l *load) {
		r.add(l.name, "/s", l.rates...)
		r.add("  99th percentile", "ms", l.p99s...)
		r.add("  CPU of all members for a request", "µs", l.cpu...)
	}

	add(c.own)
	if c.etcd != nil {
		add(c.etcd)
		r.addRatio("  rate, bcm / etcd", c.own.rates, c.etcd.rates)
		r.addRatio("  99th percentile, bcm / etcd", c.own.p99s, c.etcd.p99s)
	}
}

// profileLeader writes a CPU profile of the leader under a load, if the flag asks for profiles. That
// takes a round of its own, because profiling slows the leader down.
func (b *bench) profileLeader(ctx context.Context, g *benchgrid.Grid, l *load) error {
	if b.profiles == "" {
		return nil
	}

	leader, err := g.Leader(ctx)
	if err != nil {
		return err
	}

	conns, err := l.connect(ctx)
	for _, conn := range conns {
		defer conn.Close()
	}

	if err != nil {
		return err
	}

	loaded := make(chan error)
	go func() {
		_, errs := l.send(conns, time.Now().Add(b.roundLength))
		loaded <- errors.Join(errs...)
	}()

	profile, err := leader.Download(ctx, "/v1/cluster/profile",
		url.Values{"of": {"cpu"}, "for": {b.roundLength.String()}})
	if err := errors.Join(err, <-loaded, os.MkdirAll(b.profiles, 0o755)); err != nil {
		return err
	}

	return os.WriteFile(filepath.Join(b.profiles, strings.ReplaceAll(l.name, " ", "-")+".pprof"), profile, 0o644)
}
