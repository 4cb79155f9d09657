package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"bcm/backoff"
	"bcm/cmd/bcmbench/benchgrid"
	"bcm/cmd/bcmbench/process"
	"bcm/fsm/grid"
)

// killer kills members of a grid and restarts them.
type killer struct {
	grid     *benchgrid.Grid
	random   *rand.Rand
	maxKills int // see [Options.Kills]

	mu     sync.Mutex
	down   map[*process.Process]bool
	deaths map[int]time.Time // time of death by pid
	kills  map[string]int    // by kind of member
	errs   []error
}

func newKiller(g *benchgrid.Grid, seed uint64) *killer {
	return &killer{
		grid:   g,
		random: rand.New(rand.NewPCG(seed, 0)),
		down:   make(map[*process.Process]bool),
		deaths: make(map[int]time.Time),
		kills:  make(map[string]int),
	}
}

// Intervals of the killer. Most members are restarted soon; some nodes stay down until the grid
// considers them lost.
const (
	minPause      = time.Second
	maxPause      = 2 * time.Second
	shortDowntime = 2 * time.Second
	longDowntime  = 20 * time.Second
)

// Kinds of members to kill.
const (
	leaderKind  = "leader"
	agentKind   = "backup manager"
	storageKind = "storage"
)

var memberKinds = []string{leaderKind, agentKind, storageKind}

// run kills members until ctx ends or the limit is reached, then waits until all are running again.
func (k *killer) run(ctx context.Context) error {
	ctx, restartAll := context.WithCancel(ctx)

	var restarts sync.WaitGroup
	for backoff.Sleep(ctx, minPause+k.randomDuration(maxPause-minPause)) == nil {
		if k.maxKills > 0 && k.checkKills(k.maxKills) == nil {
			break
		}

		kind := memberKinds[k.random.IntN(len(memberKinds))]
		shortest, longest := time.Duration(0), shortDowntime
		if kind != leaderKind && k.random.IntN(5) == 0 {
			shortest, longest = shortDowntime, longDowntime
		}

		downtime := shortest + k.randomDuration(longest-shortest)
		if p := k.chooseVictim(ctx, kind); p != nil {
			restarts.Go(func() { k.killAndRestart(ctx, p, kind, downtime) })
		}
	}

	restartAll()
	restarts.Wait()
	return errors.Join(k.errs...)
}

func (k *killer) randomDuration(d time.Duration) time.Duration {
	return time.Duration(k.random.Int64N(int64(d)))
}

// chooseVictim chooses a running member and marks it as down.
func (k *killer) chooseVictim(ctx context.Context, kind string) *process.Process {
	var all []*process.Process
	switch kind {
	case leaderKind:
		if m, _ := k.grid.CurrentLeader(ctx); m != nil {
			all = append(all, m.Process)
		}
	case agentKind:
		all = k.processesWithRole(grid.RoleBackupManager)
	default:
		all = k.processesWithRole(grid.RoleStorage)
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	chosen := k.random.IntN(max(len(all), 1))
	if len(all) == 0 || k.down[all[chosen]] {
		return nil
	}

	k.down[all[chosen]] = true
	return all[chosen]
}

// killAndRestart kills a member and restarts it after a while.
func (k *killer) killAndRestart(ctx context.Context, p *process.Process, kind string, downtime time.Duration) {
	pid := p.PID
	err := p.Kill(context.WithoutCancel(ctx))
	died := time.Now()

	k.mu.Lock()
	k.kills[kind]++
	k.mu.Unlock()

	_ = backoff.Sleep(ctx, downtime) // shorter if ctx ends
	err = errors.Join(err, p.Start())
	k.mu.Lock()
	defer k.mu.Unlock()

	delete(k.down, p)
	k.deaths[pid] = died
	if err != nil {
		k.errs = append(k.errs, err)
	}
}

// checkKills returns an error until there were enough kills, and one of each kind of member.
func (k *killer) checkKills(want int) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	total := 0
	for _, kind := range memberKinds {
		if k.kills[kind] == 0 {
			return fmt.Errorf("no %s was killed", kind)
		}
		total += k.kills[kind]
	}

	if total < want {
		return fmt.Errorf("%d of %d kills were made", total, want)
	}

	return nil
}

// processesWithRole returns the processes of the nodes that have a role.
func (k *killer) processesWithRole(role string) (all []*process.Process) {
	for _, n := range k.grid.Nodes {
		if n.Role == role {
			all = append(all, n.Process)
		}
	}

	return all
}
