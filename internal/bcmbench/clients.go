package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/report"
)

const (
	clientsSettleTime = 20 * time.Second // until the managers have handled the first reports of new nodes
	clientsRoundTime  = 15 * time.Second // length of a round
)

// measureClients measures what idle clients with an agent cost the managers. Each client has a
// scheduled task. One grid grows from 100 clients to 10,000. The first measurement, without
// clients, is subtracted from the others.
func (b *bench) measureClients(ctx context.Context) (err error) {
	c, err := benchgrid.StartSimulated(ctx, b.bcm, benchgrid.Simulation{
		Slots: 1,
		Speed: scaleSpeed,
		Size:  scaleSize,
	})
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Stop()) }()

	base, err := b.measureIdleManagers(ctx, c)
	if err != nil {
		return err
	}

	b.report.Add("memory of a manager without clients", "MiB", report.Goal{}, base.memory...)
	b.report.Add("  CPU", "ms/s", report.Goal{}, base.cpu...)

	for _, n := range []int{100, 1000, 3000, 10_000} {
		n = min(n, b.clients)
		if err := c.Enrol(ctx, n); err != nil {
			return fmt.Errorf("with %d clients: %w", n, err)
		}

		u, err := b.measureIdleManagers(ctx, c)
		if err != nil {
			return fmt.Errorf("with %d clients: %w", n, err)
		}

		var cpuPerClient []float64
		for _, cpu := range u.cpu {
			cpuPerClient = append(cpuPerClient, float64(len(c.Managers))*(cpu-report.Median(base.cpu))/float64(n))
		}

		b.report.Add(fmt.Sprintf("memory of a manager, %d idle clients", n), "MiB", report.Goal{}, u.memory...)
		b.report.Add("  traffic", "KiB/s", report.Goal{}, u.traffic...)
		b.report.Add("  CPU", "ms/s", report.Goal{}, u.cpu...)
		b.report.Add("  CPU of all managers for each client", "ms/s", report.Goal{Max: 0.1}, cpuPerClient...)

		if n == b.clients {
			break
		}
	}

	return nil
}

// managerUsage is what a manager uses on average, by round.
type managerUsage struct {
	cpu     []float64 // milliseconds a second
	memory  []float64 // MiB
	traffic []float64 // KiB a second, in both directions
}

// measureIdleManagers measures the managers of a grid in which nothing happens.
func (b *bench) measureIdleManagers(ctx context.Context, c *benchgrid.SimulatedGrid) (u managerUsage, err error) {
	if err := backoff.Sleep(ctx, clientsSettleTime); err != nil {
		return u, err
	}

	for range b.rounds {
		cpu, traffic, _, err := totalUsage(c.Managers)
		if err != nil {
			return u, err
		}

		began := time.Now()
		if err := backoff.Sleep(ctx, clientsRoundTime); err != nil {
			return u, err
		}

		cpuAfter, trafficAfter, memory, err := totalUsage(c.Managers)
		if err != nil {
			return u, err
		}

		managerSeconds := time.Since(began).Seconds() * float64(len(c.Managers))
		u.cpu = append(u.cpu, 1000*(cpuAfter-cpu).Seconds()/managerSeconds)
		u.traffic = append(u.traffic, float64(trafficAfter-traffic)/1024/managerSeconds)
		u.memory = append(u.memory, memory/float64(len(c.Managers)))
	}

	return u, nil
}

// totalUsage returns what managers have used since their start, and their present memory in MiB.
// All are sums.
func totalUsage(managers []*benchgrid.Manager) (cpu time.Duration, traffic int64, memory float64, err error) {
	for _, m := range managers {
		used, err := m.CPU()
		if err != nil {
			return 0, 0, 0, err
		}

		moved, err := m.Traffic()
		if err != nil {
			return 0, 0, 0, err
		}

		size, err := m.Resident()
		if err != nil {
			return 0, 0, 0, err
		}

		cpu += used
		traffic += moved
		memory += size
	}

	return cpu, traffic, memory, nil
}
