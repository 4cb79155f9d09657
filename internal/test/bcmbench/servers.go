package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

// syncTimeout is how long the servers may take to be synchronised.
const syncTimeout = 20 * time.Minute

const serverLatency = "20ms"

// groupSize is the number of users per group in the test of a new server.
const groupSize = 5

// measureServers measures how fast changes of the cluster reach its SEP sesam servers, and checks
// that they all arrive despite faults.
func (b *bench) measureServers(ctx context.Context) error {
	s, err := b.startSyncTest(ctx)
	if err != nil {
		return err
	}

	fresh, others := s.Servers[0], s.Servers[1:]
	if err := s.manage(ctx, others...); err != nil {
		return err
	}
	if err := setFaults(ctx, fields{"latency": serverLatency}, s.Servers...); err != nil {
		return err
	}
	if err := s.measureNewServer(ctx, fresh, others); err != nil {
		return err
	}
	if err := s.measureRecovery(ctx); err != nil {
		return err
	}

	return s.verify(ctx)
}

// syncTest is a grid whose servers are kept synchronised.
type syncTest struct {
	*benchgrid.Grid
	bench *bench
	users map[string]string // expected users and their group
}

func (b *bench) startSyncTest(ctx context.Context) (*syncTest, error) {
	g, err := b.startGrid(ctx, benchgrid.Shape{Managers: 3, Servers: b.servers})
	if err != nil {
		return nil, err
	}
	if len(g.Servers) != b.servers {
		return nil, fmt.Errorf("the grid has %d of %d servers; is sesamsim beside bcm?", len(g.Servers), b.servers)
	}

	return &syncTest{Grid: g, bench: b, users: make(map[string]string)}, nil
}

// manage makes the cluster manage SEP sesam servers and waits until they are synchronised.
func (s *syncTest) manage(ctx context.Context, servers ...*benchgrid.Server) error {
	for _, server := range servers {
		// a new server becomes known after a moment
		err := process.Await(ctx, func() error {
			return s.Call(ctx, http.MethodPatch, "/v1/nodes/"+server.Name,
				fields{"cluster_mode": "managed", "take_over": true}, nil)
		})
		if err != nil {
			return err
		}
	}

	return s.awaitSync(ctx)
}

// awaitSync waits until no managed server has differences, and all lack at most the password of the first
// administrator, which is older than they are.
func (s *syncTest) awaitSync(ctx context.Context) error {
	return process.Retry(ctx, syncTimeout, 500*time.Millisecond, func() error {
		var status struct {
			Items []struct {
				Node, Status, Error string
				Waiting             int `json:"waiting_passwords"`
			}
		}

		err := s.Call(ctx, http.MethodGet, "/v1/sync?cluster_mode=managed&limit=1000", nil, &status)
		for _, server := range status.Items {
			if server.Status != "waiting" && server.Status != "in-step" || server.Waiting > 1 {
				err = fmt.Errorf("%s is %s, %d passwords wait: %s",
					server.Node, server.Status, server.Waiting, server.Error)
			}
		}

		return err
	})
}

// addUser creates a user in the cluster.
func (s *syncTest) addUser(ctx context.Context, name, group string) error {
	err := s.Call(ctx, http.MethodPost, "/v1/users",
		fields{"name": name, "password": syncUserPassword, "groups": []string{group}}, nil)
	s.users[name] = group
	return err
}

const syncUserPassword = "Correct-horse-7-battery"

// measureNewServer measures how long it takes until a new server has all users and groups of the
// cluster.
func (s *syncTest) measureNewServer(ctx context.Context, fresh *benchgrid.Server, others []*benchgrid.Server) error {
	for _, server := range others { // exclude them from the measurement
		err := s.Call(ctx, http.MethodPatch, "/v1/nodes/"+server.Name, fields{"cluster_mode": "standalone"}, nil)
		if err != nil {
			return err
		}
	}

	groups := (s.bench.users + groupSize - 1) / groupSize
	for i := range groups {
		if err := s.Call(ctx, http.MethodPost, "/v1/groups", fields{"name": fmt.Sprint("group-", i)}, nil); err != nil {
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

	name := fmt.Sprintf("%d users and %d groups on a new server", s.bench.users, groups)
	s.bench.add(name, "s", time.Since(begin).Seconds())

	return s.manage(ctx, s.Servers...)
}

// setFaults configures the faults of simulated servers.
func setFaults(ctx context.Context, faults fields, servers ...*benchgrid.Server) error {
	for _, server := range servers {
		if err := server.Call(ctx, http.MethodPut, "/sesamsim/v1/faults", faults, nil); err != nil {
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
		if err := server.Call(ctx, http.MethodGet, "/sep/api/v2/users", nil, &users); err != nil {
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

	if wrong > 0 {
		return fmt.Errorf("%d users are missing, duplicated or different", wrong)
	}

	s.bench.note("servers: all %d users on servers are right", len(s.users)*len(s.Servers))
	return nil
}

// groupNameOnServer returns the servers' name of a group of the cluster.
func groupNameOnServer(name string) string {
	if name == "Operators" {
		return "OPERATOR"
	}
	return name
}
