package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

// measureServerUsers measures how fast a new user, and a disabled one, reach all managed servers.
func (b *bench) measureServerUsers(ctx context.Context) error {
	s, err := b.startSyncTest(ctx)
	if err != nil {
		return err
	}
	if err := s.manage(ctx, s.Servers...); err != nil {
		return err
	}
	if err := setFaults(ctx, fields{"latency": serverLatency}, s.Servers...); err != nil {
		return err
	}

	var created, disabled []float64
	for i := range b.rounds {
		name := fmt.Sprint("one-", i)
		creation, err := s.timeChange(ctx, name, true, func() error { return s.addUser(ctx, name, "Operators") })
		if err != nil {
			return err
		}

		withdrawal, err := s.timeChange(ctx, name, false, func() error {
			return s.Call(ctx, http.MethodPatch, "/v1/users/"+name, fields{"enabled": false}, nil)
		})
		if err != nil {
			return err
		}

		created, disabled = append(created, creation), append(disabled, withdrawal)
	}

	b.add(fmt.Sprintf("a new user exists on %d servers", b.servers), "s", created...)
	b.add(fmt.Sprintf("a user is disabled on %d servers", b.servers), "s", disabled...)
	return nil
}

// timeChange returns the seconds until the last server has stored a change of a user. It asks the servers afterwards
// for the time of that change, because polling them would take the cores from the grid.
func (s *syncTest) timeChange(ctx context.Context, user string, enabled bool, change func() error) (float64, error) {
	begin := time.Now()
	if err := change(); err != nil {
		return 0, err
	}

	var longest time.Duration
	for _, server := range s.Servers {
		err := process.Retry(ctx, time.Minute, time.Second, func() error {
			at, err := changedAt(ctx, server, user, enabled)
			longest = max(longest, at.Sub(begin))
			return err
		})
		if err != nil {
			return 0, err
		}
	}

	return longest.Seconds(), s.awaitSync(ctx)
}

// changedAt returns when a server last changed an account. It fails unless the account is in the wanted state.
func changedAt(ctx context.Context, server *benchgrid.Server, user string, enabled bool) (time.Time, error) {
	var account struct {
		Enabled bool
		Mtime   int64
	}

	err := server.Call(ctx, http.MethodGet, "/sesamsim/v1/api/users/"+user, nil, &account)
	if err == nil && (account.Mtime == 0 || account.Enabled != enabled) {
		err = fmt.Errorf("the change of %s has not reached %s", user, server.Name)
	}

	return time.UnixMilli(account.Mtime), err
}
