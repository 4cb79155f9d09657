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
	"bcm/internal/test/bcmbench/benchgrid"
)

// Number of servers that fail while users are created, and of users per round.
const (
	faultyServers      = 10 // half of them are killed, the others return errors
	usersPerFaultRound = 20
)

// measureRecovery creates and removes users while servers are killed or fail at random and the
// leader is killed. It measures how long after the last fault the servers are synchronised.
func (s *syncTest) measureRecovery(ctx context.Context) error {
	chosen := s.Servers[:min(faultyServers, len(s.Servers))]
	dying := chosen[:len(chosen)/2]
	failing := chosen[len(chosen)/2:]
	for i, one := range failing {
		when := []string{"before", "after"}[i%2]
		faults := fields{"latency": serverLatency, "error_rate": 0.2, "disconnect_rate": 0.1, "when": when}
		if err := setFaults(ctx, faults, one); err != nil {
			return err
		}
	}

	killing, stopKilling := context.WithCancel(ctx)
	defer stopKilling()

	var wg sync.WaitGroup
	errs := make([]error, len(dying))
	kills := make([]int, len(dying))
	for i, one := range dying {
		wg.Go(func() { kills[i], errs[i] = killRepeatedly(killing, one, s.bench.roundLength) })
	}

	err := s.changeUsers(ctx)
	stopKilling()
	wg.Wait()

	if err := errors.Join(append(errs, err)...); err != nil {
		return err
	}

	begin := time.Now()
	if err := setFaults(ctx, fields{"latency": serverLatency}, s.Servers...); err != nil {
		return err
	}
	if err := s.awaitSync(ctx); err != nil {
		return err
	}

	total := 0
	for _, n := range kills {
		total += n
	}

	s.bench.note("servers: %d were killed %d times in total, %d failed at random, the leader was killed once",
		len(dying), total, len(failing))
	s.bench.add("all servers are right again after the last fault", "s", time.Since(begin).Seconds())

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
			leader, err := s.Leader(ctx)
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

	_, err := s.Leader(ctx)
	return err
}

// killRepeatedly kills and restarts a server, with random pauses up to maxPause, until ctx ends. When it
// returns, the server responds.
func killRepeatedly(ctx context.Context, s *benchgrid.Server, maxPause time.Duration) (kills int, err error) {
	lasting := context.WithoutCancel(ctx)
	for ; backoff.Sleep(ctx, rand.N(maxPause)) == nil; kills++ {
		if err := s.Kill(lasting); err != nil {
			return kills, err
		}

		_ = backoff.Sleep(ctx, rand.N(maxPause)) // shorter if ctx ends
		if err := s.Start(); err != nil {
			return kills, err
		}
	}

	return kills, s.AwaitReady(lasting, func() error {
		return s.Call(lasting, http.MethodGet, "/sesamsim/v1/status", nil, nil)
	})
}
