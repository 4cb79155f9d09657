package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
)

// syncTimeout is how long the servers may take to be synchronised.
const syncTimeout = 5 * time.Minute

// groupSize is the number of users per group in the test of a new server.
const groupSize = 5

// measureServers measures how fast changes of the cluster reach its SEP sesam servers, with a
// latency of 20 ms, and checks that they all arrive despite faults.
func (b *bench) measureServers(ctx context.Context) (err error) {
	g, err := benchgrid.Start(ctx, b.bcm, benchgrid.Shape{Managers: 3, Servers: b.servers})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.Stop()) }()

	s := &syncTest{
		Grid:  g,
		bench: b,
		users: make(map[string]string),
	}

	last := g.Servers[len(g.Servers)-1]
	begin := time.Now()
	if err := s.manage(ctx, g.Servers[:len(g.Servers)-1]...); err != nil {
		return err
	}

	b.report.Add(fmt.Sprintf("%d servers taken over and synchronised", len(g.Servers)-1), "s",
		report.Goal{}, time.Since(begin).Seconds())
	if err := s.setFaults(g.Servers, map[string]any{"latency": "20ms"}); err != nil {
		return err
	}

	for _, measure := range []func(context.Context, *benchgrid.Server) error{
		s.measureOneUser,
		s.measureNewServer,
		s.measureRecovery,
	} {
		if err := measure(ctx, last); err != nil {
			return err
		}
	}

	return s.verify(ctx)
}

// syncTest is a grid whose servers are kept synchronised.
type syncTest struct {
	*benchgrid.Grid
	bench *bench
	users map[string]string // expected users and their group
}

// manage makes the cluster manage SEP sesam servers and waits until they are synchronised.
func (s *syncTest) manage(ctx context.Context, servers ...*benchgrid.Server) error {
	for _, server := range servers {
		// a new server becomes known after a moment
		err := process.RetryUntilSuccess(ctx, process.StartTimeout, func() error {
			return s.Call(ctx, http.MethodPatch, "/v1/nodes/"+server.Name,
				map[string]any{"cluster_mode": "managed", "take_over": true}, nil)
		})
		if err != nil {
			return err
		}
	}

	return s.awaitSync(ctx)
}

// awaitSync waits until no managed server has differences, and all lack only the password of the first
// administrator, which is older than they are.
func (s *syncTest) awaitSync(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	for {
		var status struct {
			Items []struct {
				Node, Status, Error string
				Waiting             int `json:"waiting_passwords"`
			}
		}

		err := s.Call(ctx, http.MethodGet, "/v1/sync?cluster_mode=managed&limit=1000", nil, &status)
		for _, server := range status.Items {
			if server.Status != "waiting" || server.Waiting > 1 {
				err = fmt.Errorf("%s is %s, %d passwords wait: %s",
					server.Node, server.Status, server.Waiting, server.Error)
			}
		}

		if err == nil {
			return nil
		}
		if backoff.Sleep(ctx, 20*time.Millisecond) != nil {
			return fmt.Errorf("not synchronised in time: %w", err)
		}
	}
}

// addUser creates a user in the cluster.
func (s *syncTest) addUser(ctx context.Context, name, group string) error {
	err := s.Call(ctx, http.MethodPost, "/v1/users",
		map[string]any{"name": name, "password": syncUserPassword, "groups": []string{group}}, nil)
	s.users[name] = group
	return err
}

const syncUserPassword = "Correct-horse-7-battery"

// measureOneUser measures how long it takes until a new user is on all servers.
func (s *syncTest) measureOneUser(ctx context.Context, _ *benchgrid.Server) error {
	var took []float64
	for i := range s.bench.rounds {
		begin := time.Now()
		if err := s.addUser(ctx, fmt.Sprint("one-", i), "Operators"); err != nil {
			return err
		}
		if err := s.awaitSync(ctx); err != nil {
			return err
		}

		took = append(took, time.Since(begin).Seconds())
	}

	s.bench.report.Add(fmt.Sprintf("one user on %d servers, latency 20 ms", len(s.Servers)-1), "s",
		report.Goal{Max: 2}, took...)
	return nil
}

// measureNewServer measures how long it takes until a new server has all users and groups of the
// cluster.
func (s *syncTest) measureNewServer(ctx context.Context, fresh *benchgrid.Server) error {
	for _, server := range s.Servers { // exclude the other servers from the measurement
		if server != fresh {
			err := s.Call(ctx, http.MethodPatch, "/v1/nodes/"+server.Name,
				map[string]any{"cluster_mode": "standalone"}, nil)
			if err != nil {
				return err
			}
		}
	}

	for i := range s.bench.users / groupSize {
		err := s.Call(ctx, http.MethodPost, "/v1/groups", map[string]any{"name": fmt.Sprint("group-", i)}, nil)
		if err != nil {
			return err
		}
	}

	for i := range s.bench.users {
		if err := s.addUser(ctx, fmt.Sprint("many-", i), fmt.Sprint("group-", i/groupSize)); err != nil {
			return err
		}
	}

	begin := time.Now()
	if err := s.manage(ctx, fresh); err != nil {
		return err
	}

	s.bench.report.Add(
		fmt.Sprintf("%d users and %d groups on a new server", s.bench.users, s.bench.users/groupSize),
		"s",
		report.Goal{Max: 30},
		time.Since(begin).Seconds(),
	)

	begin = time.Now()
	if err := s.manage(ctx, s.Servers...); err != nil {
		return err
	}

	s.bench.report.Add(fmt.Sprintf("  and on the %d others together", len(s.Servers)-1), "s",
		report.Goal{}, time.Since(begin).Seconds())
	return nil
}

// setFaults configures the faults of simulated servers.
func (s *syncTest) setFaults(servers []*benchgrid.Server, faults map[string]any) error {
	for _, server := range servers {
		if err := server.Call(http.MethodPut, "/sesamsim/v1/faults", faults, nil); err != nil {
			return err
		}
	}

	return nil
}

// verify checks that each server has every user exactly once, in the right group.
func (s *syncTest) verify(ctx context.Context) error {
	wrong := 0
	for _, server := range s.Servers {
		var users []struct {
			Name   string
			Groups []struct{ Name string }
		}
		if err := server.Call(http.MethodGet, "/sep/api/v2/users", nil, &users); err != nil {
			return err
		}

		seen := make(map[string]int)
		for _, u := range users {
			var groups []string
			for _, g := range u.Groups {
				groups = append(groups, g.Name)
			}

			if want := groupNameOnServer(s.users[u.Name]); slices.Equal(groups, []string{want}) {
				seen[u.Name]++
			}
		}

		for name := range s.users {
			if seen[name] != 1 {
				wrong++
			}
		}
	}

	s.bench.report.Add(
		"users missing, duplicated or different on a server, of "+strconv.Itoa(len(s.users)*len(s.Servers)),
		"", report.Goal{Zero: true}, float64(wrong))

	if wrong > 0 {
		return fmt.Errorf("%d users are missing, duplicated or different", wrong)
	}

	return ctx.Err()
}

// groupNameOnServer returns the servers' name of a group of the cluster.
func groupNameOnServer(name string) string {
	if name == "Operators" {
		return "OPERATOR"
	}
	return name
}
