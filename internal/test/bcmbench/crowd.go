package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/bcmbench/benchgrid"
)

// crowdPhases are what all agents of a grid do at once, in this order.
var crowdPhases = []string{"join at once", "return after kill -9 of all managers", "back up in one window"}

// crowdCost describes one phase.
type crowdCost struct {
	seconds, slowestCall, elections float64
	nodesShare                      float64 // of the CPU time, in percent
	memory                          float64 // MiB
	term                            float64 // at the end
}

// measureCrowd compares a crowd of simulated agents with a tenth of it. All come from one address.
func (b *bench) measureCrowd(ctx context.Context) error {
	few, many := make([][]crowdCost, b.rounds), make([][]crowdCost, b.rounds)
	for round := range b.rounds {
		var err error
		if few[round], err = b.runCrowd(ctx, max(b.clients/10, 1), false); err != nil {
			return err
		}
		if many[round], err = b.runCrowd(ctx, b.clients, true); err != nil {
			return err
		}
	}

	for i, phase := range crowdPhases {
		seconds := func(c []crowdCost) float64 { return c[i].seconds }
		b.add(fmt.Sprintf("%d agents %s", b.clients, phase), "s", column(many, seconds)...)
		if i < len(few[0]) {
			b.addRatio("  compared with a tenth of them", column(many, seconds), column(few, seconds))
		}

		b.add("  elections", "", column(many, func(c []crowdCost) float64 { return c[i].elections })...)
		b.add("  slowest call of the API", "s",
			column(many, func(c []crowdCost) float64 { return c[i].slowestCall })...)
		b.add("  most memory of a manager", "MiB",
			column(many, func(c []crowdCost) float64 { return c[i].memory })...)
		b.add("  the agents' share of the CPU time", "%",
			column(many, func(c []crowdCost) float64 { return c[i].nodesShare })...)
	}

	return nil
}

// runCrowd returns the costs of the phases in a new grid.
func (b *bench) runCrowd(ctx context.Context, agents int, backsUp bool) (costs []crowdCost, _ error) {
	g, err := b.startSimulated(ctx, 0, 1)
	if err != nil {
		return nil, err
	}

	watch := func(phase func() (begin time.Time, _ error)) {
		if err == nil {
			var cost crowdCost
			cost, err = watchCrowd(ctx, g, phase)
			fmt.Fprintf(os.Stderr, "%d agents %s: %+.3v\n", agents, crowdPhases[len(costs)], cost)
			costs = append(costs, cost)
		}
	}

	err = addIdleSchedule(ctx, g.Grid)
	watch(func() (time.Time, error) {
		err := g.Enrol(ctx, agents, scheduleName)
		return g.LaunchedAt, err
	})

	killed := time.Now()
	if err == nil {
		_, err = g.RestartAll(ctx)
	}
	watch(func() (time.Time, error) { return killed, g.AwaitContact(ctx) })
	if err == nil {
		costs[1].elections = costs[1].term - costs[0].term - 1 // a restart needs one
	}

	if backsUp {
		watch(func() (time.Time, error) { return backUpCrowd(ctx, g, agents) })
	}

	return costs, cmp.Or(err, g.Stop())
}

// backUpCrowd fails unless all backups succeed in their first attempt.
func backUpCrowd(ctx context.Context, g *benchgrid.SimulatedGrid, agents int) (time.Time, error) {
	slot, err := awaitSlot(ctx, g)
	if err != nil {
		return slot, err
	}

	all, err := g.AwaitBackups(ctx, agents)
	for _, backup := range all {
		if backup.Attempt > 1 {
			return slot, fmt.Errorf("backup %s needed %d attempts", backup.ID, backup.Attempt)
		}
	}

	return slot, err
}

// watchCrowd runs a phase, and meanwhile reads and writes at each manager in turn.
func watchCrowd(
	ctx context.Context, g *benchgrid.SimulatedGrid, phase func() (begin time.Time, _ error),
) (cost crowdCost, _ error) {
	before, beforeErr := readCrowd(ctx, g)
	watching, stop := context.WithCancel(ctx)
	watched := make(chan error)

	go func() {
		var err error
		for i := 0; err == nil; i++ { // even the shortest phase gets a call
			begin, m := time.Now(), g.Managers[i%len(g.Managers)]
			if i%2 == 0 {
				err = g.AwaitWrite(ctx, []*benchgrid.Manager{m})
			} else {
				err = m.Call(ctx, http.MethodGet, "/v1/nodes?limit=20", nil, nil)
			}

			cost.slowestCall = max(cost.slowestCall, time.Since(begin).Seconds())
			if backoff.Sleep(watching, 200*time.Millisecond) != nil {
				break
			}
		}

		watched <- err
	}()

	begin, err := phase()
	cost.seconds = time.Since(begin).Seconds()
	stop()
	err = cmp.Or(err, beforeErr, <-watched)

	after, afterErr := readCrowd(ctx, g)
	nodes, managers := after.nodes-before.nodes, after.managers-before.managers
	cost.nodesShare = 100 * float64(nodes) / float64(max(nodes+managers, 1))
	cost.elections, cost.term = after.Term-before.Term, after.Term
	cost.memory = after.memory

	return cost, cmp.Or(err, afterErr)
}

// crowdReading has the counters of a grid.
type crowdReading struct {
	Term            float64
	memory          float64
	nodes, managers time.Duration // of CPU time
}

func readCrowd(ctx context.Context, g *benchgrid.SimulatedGrid) (r crowdReading, _ error) {
	var errs [4]error
	errs[0] = g.Call(ctx, http.MethodGet, "/v1/cluster", nil, &r)
	r.nodes, errs[1] = g.NodesCPU()
	r.managers, errs[2] = g.CPU()
	r.memory, errs[3] = peakMemory(g.Grid)

	return r, cmp.Or(errs[:]...)
}
