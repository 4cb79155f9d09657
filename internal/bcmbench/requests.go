package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/load"
	"bcm/internal/bcmbench/report"
	"bcm/internal/bcmbench/rival"
)

// measureWrites measures durable, authenticated writes over HTTPS.
func (b *bench) measureWrites(ctx context.Context) (err error) {
	g, err := b.gridWithLoadObjects(ctx)
	if err != nil {
		return err
	}

	e := b.startEtcd(ctx)
	defer func() { err = errors.Join(err, e.Stop()) }()

	write := func(client, call int) string {
		return g.RawRequest(
			http.MethodPatch,
			fmt.Sprintf("/v1/clients/load-%d", client%load.Objects),
			fmt.Sprintf(`{"labels":{"call":"%d"}}`, call),
		)
	}

	return b.measureLoads(ctx, g, e, []*load.Load{
		{
			Name:        "writes, 1 client",
			Clients:     1,
			Request:     write,
			EtcdRequest: e.Put,
			LatencyGoal: report.Goal{Max: 1},
		},
		{
			Name:        "writes, 64 clients",
			Clients:     64,
			Request:     write,
			EtcdRequest: e.Put,
			RateGoal:    report.Goal{Min: 1.6},
		},
		{
			Name:        "writes through a follower, 64 clients",
			Clients:     64,
			Follower:    true,
			Request:     write,
			EtcdRequest: e.Put,
			RateGoal:    report.Goal{Min: 1.2},
		},
		{
			Name:    "writes, 256 clients",
			Clients: 256,
			Request: write,
		},
		{
			Name:     "writes through a follower, 256 clients",
			Clients:  256,
			Follower: true,
			Request:  write,
		},
	})
}

// measureReads measures authenticated reads over HTTPS from the leader.
func (b *bench) measureReads(ctx context.Context) (err error) {
	g, err := b.gridWithLoadObjects(ctx)
	if err != nil {
		return err
	}

	e := b.startEtcd(ctx)
	defer func() { err = errors.Join(err, e.Stop()) }()

	read := func(query string) func(int, int) string {
		return func(client, _ int) string {
			return g.RawRequest(http.MethodGet, fmt.Sprintf("/v1/clients/load-%d%s", client%load.Objects, query), "")
		}
	}

	return b.measureLoads(ctx, g, e, []*load.Load{
		{
			Name:        "linearizable reads, 64 clients",
			Clients:     64,
			Request:     read("?consistent"),
			EtcdRequest: e.Get,
			RateGoal:    report.Goal{Min: 2.2},
		},
		{
			Name:        "local reads, 64 clients",
			Clients:     64,
			Request:     read(""),
			EtcdRequest: e.GetLocal,
			RateGoal:    report.Goal{Min: 2.5},
		},
	})
}

// startEtcd starts an etcd cluster for comparison. If that fails, it notes the reason in the
// report and returns nil.
func (b *bench) startEtcd(ctx context.Context) *rival.Etcd {
	var err error
	if b.etcd == "" {
		b.etcd, err = rival.BuildEtcd(ctx)
	}

	var e *rival.Etcd
	if err == nil {
		e, err = rival.StartEtcd(ctx, b.etcd)
	}
	if err != nil {
		b.report.Note("SKIPPED the comparison with etcd: " + err.Error())
	}

	return e
}

// gridWithLoadObjects returns the shared grid with the objects that the load uses.
func (b *bench) gridWithLoadObjects(ctx context.Context) (*benchgrid.Grid, error) {
	g, err := b.sharedGrid(ctx)
	if err != nil {
		return nil, err
	}

	leader, err := g.Leader(ctx, true)
	if err != nil {
		return nil, err
	}

	var list struct{ Total int }
	err = leader.Call(ctx, http.MethodGet, "/v1/clients", nil, &list)
	if err != nil || list.Total > 0 {
		return g, err
	}

	for i := range load.Objects {
		err := leader.Call(ctx, http.MethodPost, "/v1/clients", map[string]any{"name": fmt.Sprintf("load-%d", i)}, nil)
		if err != nil {
			return nil, err
		}
	}

	return g, nil
}

// measureLoads runs interleaved rounds of all loads, each followed by the same load on etcd.
func (b *bench) measureLoads(ctx context.Context, g *benchgrid.Grid, e *rival.Etcd, loads []*load.Load) error {
	rivals := make([]*load.Load, len(loads))
	for i, l := range loads {
		rivals[i] = &load.Load{
			Name:     "  etcd",
			Clients:  l.Clients,
			Follower: l.Follower,
			Request:  l.EtcdRequest,
		}
	}

	for range b.rounds {
		for i, l := range loads {
			if err := l.Round(ctx, g, b.roundLength); err != nil {
				return fmt.Errorf("%s: %w", l.Name, err)
			}
			if e == nil || l.EtcdRequest == nil {
				continue
			}
			if err := rivals[i].Round(ctx, e, b.roundLength); err != nil {
				return fmt.Errorf("%s at etcd: %w", l.Name, err)
			}
		}
	}

	for i, l := range loads {
		l.AddTo(&b.report)
		l.Compare(&b.report, rivals[i])
	}

	return nil
}
