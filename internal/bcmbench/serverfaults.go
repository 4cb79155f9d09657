package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
)

// Number of servers that fail while users are created, and of users per round.
const (
	faultyServers      = 10 // half of them are killed, the others return errors
	usersPerFaultRound = 20
	faultyMaxDowntime  = 3 * time.Second
)

// measureRecovery creates and removes users while servers are killed or fail at random and the
// leader is killed. It measures how long after the last fault the servers are synchronised.
func (s *syncTest) measureRecovery(ctx context.Context, _ *benchgrid.Server) error {
	random := rand.New(rand.NewPCG(s.bench.seed, 1)) //nolint:gosec // not security-relevant
	var chosen []*benchgrid.Server
	for _, i := range random.Perm(len(s.Servers))[:min(faultyServers, len(s.Servers))] {
		chosen = append(chosen, s.Servers[i])
	}

	dying := chosen[:len(chosen)/2]
	failing := chosen[len(chosen)/2:]
	for i, one := range failing {
		when := []string{"before", "after"}[i%2]
		err := s.setFaults(
			[]*benchgrid.Server{one},
			map[string]any{"latency": "20ms", "error_rate": 0.2, "disconnect_rate": 0.1, "when": when},
		)
		if err != nil {
			return err
		}
	}

	killing, stopKilling := context.WithCancel(ctx)
	defer stopKilling()

	var wg sync.WaitGroup
	errs := make([]error, len(dying))
	kills := make([]int, len(dying))
	for i, one := range dying {
		wg.Go(func() { kills[i], errs[i] = killRepeatedly(killing, one, random.Uint64()) })
	}

	err := s.changeUsers(ctx)
	stopKilling()
	wg.Wait()

	if err := errors.Join(append(errs, err)...); err != nil {
		return err
	}

	begin := time.Now()
	if err := s.setFaults(s.Servers, map[string]any{"latency": "20ms"}); err != nil {
		return err
	}
	if err := s.awaitSync(ctx); err != nil {
		return err
	}

	total := 0
	for _, n := range kills {
		total += n
	}

	s.bench.report.Note(fmt.Sprintf(
		"servers: %d were killed %d times in total, %d failed at random, the leader was killed once",
		len(dying), total, len(failing)))
	s.bench.report.Add("synchronised after the last fault", "s", report.Goal{}, time.Since(begin).Seconds())

	return nil
}

// changeUsers creates users, removes some, and kills the leader halfway.
func (s *syncTest) changeUsers(ctx context.Context) error {
	for i := range s.bench.rounds * usersPerFaultRound {
		name := fmt.Sprint("stormy-", i)
		if err := s.addUser(ctx, name, "Operators"); err != nil {
			return err
		}

		if i%4 == 3 {
			if err := s.Call(ctx, http.MethodDelete, "/v1/users/"+name, nil, nil); err != nil {
				return err
			}
			delete(s.users, name)
		}

		if i == s.bench.rounds*usersPerFaultRound/2 {
			leader, err := s.Leader(ctx, true)
			if err != nil {
				return err
			}
			if err := errors.Join(leader.Kill(ctx), leader.Start()); err != nil {
				return err
			}
		}

		if err := backoff.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}

	_, err := s.Leader(ctx, true)
	return err
}

// killRepeatedly kills and restarts a server at random until ctx ends. When it returns, the
// server is running.
func killRepeatedly(ctx context.Context, s *benchgrid.Server, seed uint64) (kills int, err error) {
	random := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // not security-relevant
	for err == nil && backoff.Sleep(ctx, time.Duration(random.Int64N(int64(faultyMaxDowntime)))) == nil {
		err = s.Kill(context.WithoutCancel(ctx))
		_ = backoff.Sleep(ctx, time.Duration(random.Int64N(int64(faultyMaxDowntime)))) // shorter if ctx ends
		err = errors.Join(err, s.Start())
		kills++
	}

	return kills, errors.Join(err, awaitServer(s))
}

// awaitServer waits until a server responds.
func awaitServer(s *benchgrid.Server) error {
	return process.RetryUntilSuccess(context.Background(), process.StartTimeout, func() error {
		return s.Call(http.MethodGet, "/sesamsim/v1/status", nil, nil)
	})
}
