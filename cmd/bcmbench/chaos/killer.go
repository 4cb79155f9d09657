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
	grid  *benchgrid.Grid
	dice  *rand.Rand
	limit int // see [Options.Kills]

	mu     sync.Mutex
	down   map[*process.Process]bool
	deaths map[int]time.Time // time of death by pid
	kills  map[string]int    // by kind of member
	errs   []error
}

func newKiller(g *benchgrid.Grid, seed uint64) *killer {
	return &killer{
		grid:   g,
		dice:   rand.New(rand.NewPCG(seed, 0)),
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

var kinds = []string{leaderKind, agentKind, storageKind}

// run kills members until ctx ends or the limit is reached, then waits until all are running again.
func (k *killer) run(ctx context.Context) error {
	ctx, restartAll := context.WithCancel(ctx)

	var away sync.WaitGroup
	for backoff.Sleep(ctx, minPause+k.upTo(maxPause-minPause)) == nil {
		if k.limit > 0 && k.checkKills(k.limit) == nil {
			break
		}

		what := kinds[k.dice.IntN(len(kinds))]
		least, most := time.Duration(0), shortDowntime
		if what != leaderKind && k.dice.IntN(5) == 0 {
			least, most = shortDowntime, longDowntime
		}

		absence := least + k.upTo(most-least)
		if p := k.victim(ctx, what); p != nil {
			away.Go(func() { k.killAndRestart(ctx, p, what, absence) })
		}
	}

	restartAll()
	away.Wait()
	return errors.Join(k.errs...)
}

func (k *killer) upTo(d time.Duration) time.Duration {
	return time.Duration(k.dice.Int64N(int64(d)))
}

// victim chooses a running member and marks it as down.
func (k *killer) victim(ctx context.Context, what string) *process.Process {
	var all []*process.Process
	switch what {
	case leaderKind:
		if m, _ := k.grid.Leads(ctx); m != nil {
			all = append(all, m.Process)
		}
	case agentKind:
		all = k.with(grid.RoleBackupManager)
	default:
		all = k.with(grid.RoleStorage)
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	chosen := k.dice.IntN(max(len(all), 1))
	if len(all) == 0 || k.down[all[chosen]] {
		return nil
	}

	k.down[all[chosen]] = true
	return all[chosen]
}

// killAndRestart kills a member and restarts it after a while.
func (k *killer) killAndRestart(ctx context.Context, p *process.Process, what string, away time.Duration) {
	pid := p.PID
	err := p.Kill(context.WithoutCancel(ctx))
	died := time.Now()

	k.mu.Lock()
	k.kills[what]++
	k.mu.Unlock()

	_ = backoff.Sleep(ctx, away) // shorter if ctx ends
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
	for _, kind := range kinds {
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

// with returns the processes of the nodes that have a role.
func (k *killer) with(role string) (all []*process.Process) {
	for _, n := range k.grid.Nodes {
		if n.Role == role {
			all = append(all, n.Process)
		}
	}

	return all
}
