package simulation

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

// cutConnection breaks the connection between two machines, often that between the leader and another manager.
func cutConnection(s *Simulation, r *choice.Source) (fault, error) {
	if r.OneIn(3, "from-leader") {
		return cutFromLeader(s, r)
	}

	return s.cut(s.pickMachine(r), s.pickMachine(r))
}

// cut drops the packets between two machines, in one direction.
func (s *Simulation) cut(a, b *world.Machine) (f fault, err error) {
	f.splits = a.Role == world.Manager && b.Role == world.Manager
	f.connection = []*world.Machine{a, b}
	f.repair, err = s.world.Cut(a, b)

	return f, err
}

func cutFromLeader(s *Simulation, r *choice.Source) (fault, error) {
	managers, jobs := s.machines(world.Manager), s.busyMachines()
	at := slices.IndexFunc(managers, func(m *world.Machine) bool { return jobs[m.Name] == "leader" })
	if at < 0 || len(managers) < 3 {
		return fault{}, errUnhealthy
	}

	leader := managers[at]
	follower := slices.Delete(managers, at, at+1)[r.Noise.IntN(len(managers)-1)]

	f, err := s.cut(follower, leader)
	if err != nil || len(s.faults) > 0 {
		return f, err
	}

	return f, s.judgeCutOff(follower, leader)
}

// judgeCutOff checks that a manager without a connection to the leader gives the cluster's answer, which
// names that connection.
func (s *Simulation) judgeCutOff(m, leader *world.Machine) error {
	api, err := client.New(client.Config{
		Addresses: []string{m.Address + ":7443"},
		Token:     s.token,
		CA:        []byte(s.roots),
	})
	if err != nil {
		return err
	}
	defer api.Close()

	namesConnection := func(a shownAlert) bool {
		return a.Kind == "link_broken" && strings.Contains(a.Text, m.Name) && strings.Contains(a.Text, leader.Name)
	}

	err = await(2*time.Minute, func() error {
		var alerts struct{ Items []shownAlert }
		err := api.Ask(context.Background(), http.MethodGet, "/v1/alerts?consistent=true", nil, &alerts)
		if err == nil && !slices.ContainsFunc(alerts.Items, namesConnection) {
			return fmt.Errorf("no alert names the link: %v", alerts.Items)
		}

		return err
	})
	if err != nil {
		return Spoken.broken("%s is only cut off from the leader, but %v", m.Name, err)
	}

	return nil
}
