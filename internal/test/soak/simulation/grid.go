package simulation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

const password = "a password for the simulation"

var machines = []struct {
	role  world.Role
	names []string
}{
	{world.Manager, []string{"manager1", "manager2", "manager3"}},
	{world.BackupManager, []string{"backup1", "backup2", "judge"}},
	{world.Storage, []string{"disk1", "disk2", "disk3", "bucket1"}},
}

// startGrid starts all nodes, and backs up three clients.
func (s *Simulation) startGrid() error {
	for _, group := range machines {
		for _, name := range group.names {
			m, err := s.world.Add(name, group.role, strings.HasPrefix(name, "bucket"))
			if err != nil {
				return err
			}
			if name == "judge" {
				s.judge = m
			}
		}
	}

	err := s.createCluster(s.world.Machines[0])
	for _, m := range s.world.Machines[1:] {
		if err == nil {
			err = await(time.Minute, func() error { return s.join(m) }) // a busy machine may miss a time limit
		}
	}

	if err == nil {
		err = await(5*time.Minute, s.checkNodes)
	}
	if err != nil {
		return err
	}

	return s.addFirstClients()
}

func (s *Simulation) createCluster(first *world.Machine) error {
	err := errors.Join(os.WriteFile(s.passphrase(), []byte(password), 0o600),
		first.Configure("bootstrap_expect: 3\nadmin_password_file: "+s.passphrase()))
	if err != nil {
		return err
	}

	first.Start()

	var session, token struct{ Token string }
	ask := func(path string, in object, out any) error {
		return s.api.Ask(context.Background(), http.MethodPost, path, in, out)
	}

	err = await(5*time.Minute, func() (err error) {
		if err = s.connect(first, ""); err == nil {
			err = ask("/v1/login", object{"name": "admin", "password": password}, &session)
		}
		if err == nil {
			err = errors.Join(s.connect(first, session.Token), ask("/v1/api-tokens", object{"name": "judge"}, &token))
		}

		return err
	})

	return errors.Join(err, s.connect(first, token.Token), first.Configure(""))
}

func (s *Simulation) connect(first *world.Machine, token string) error {
	ca, err := os.ReadFile(filepath.Join(first.DataDir, "identity", "ca.pem"))
	if err != nil {
		return err
	}

	s.token, s.roots = token, ""

	return s.trust(string(ca))
}

func (s *Simulation) managers() (addresses []string) {
	for _, m := range s.machines(world.Manager) {
		addresses = append(addresses, m.Address+":7443")
	}

	return addresses
}

// machines returns the machines with some roles, or all, except for the judge, clients' machines, SEP sesam and
// removable storages.
func (s *Simulation) machines(roles ...world.Role) []*world.Machine {
	return slices.DeleteFunc(slices.Clone(s.world.Machines), func(m *world.Machine) bool {
		isApart := m == s.judge || m.IsRemovable || m.Role == world.SesamServer || m.Role == world.Client
		return isApart || len(roles) > 0 && !slices.Contains(roles, m.Role)
	})
}

// allStorages returns the fixed storages, and then the removable ones.
func (s *Simulation) allStorages() []*world.Machine {
	all := s.machines(world.Storage)
	for _, d := range s.removables {
		all = append(all, d.Machine)
	}

	return all
}

// join starts a machine with a new join token.
func (s *Simulation) join(m *world.Machine) error {
	token, err := s.createJoinToken(m.Role)
	if err != nil {
		return err
	}

	return s.joinWith(m, token)
}

// createJoinToken lets time pass at its real speed meanwhile. For its first token, a manager reads its whole
// program. While it waits for the disk it looks idle, so the clock would skip past the request's time limit.
func (s *Simulation) createJoinToken(role world.Role) (string, error) {
	defer s.world.Clock.Hold()()

	var out struct{ Token string }
	request := object{"roles": []world.Role{role}}
	err := s.api.Ask(context.Background(), http.MethodPost, "/v1/join-tokens", request, &out)

	return out.Token, err
}

func (s *Simulation) joinWith(m *world.Machine, token string) error {
	others := slices.DeleteFunc(s.managers(), func(address string) bool { return address == m.Address+":7443" })
	defer m.Start()

	return m.Configure(fmt.Sprintf("join: [%s, %s]\nlabels: {machine: %s, judge: %q, bucket: %q}",
		token, strings.Join(others, ", "), m.Name, fmt.Sprint(m == s.judge), fmt.Sprint(m.InBucket)))
}

// replace lets an empty machine join in place of a node that was removed.
func (s *Simulation) replace(m *world.Machine) error {
	if err := await(2*time.Minute, func() error { return s.join(m) }); err != nil {
		return err
	}

	// Its token would not last for the days that may come next.
	return await(2*time.Minute, func() error { return s.get("nodes/"+m.Name+"?consistent=true", nil) })
}

// checkNodes returns an error unless all nodes are online, and all managers vote.
func (s *Simulation) checkNodes() error {
	online, err := list[named](s, "nodes", "status=online")
	for _, m := range append(s.machines(), s.judge) {
		if !slices.ContainsFunc(online, func(n named) bool { return n.Name == m.Name }) {
			return errors.Join(err, errors.New(m.Name+" is not online"))
		}
	}

	var cluster struct {
		Members []struct{ Voter, Healthy bool }
	}
	err = s.get("cluster", &cluster)
	for _, m := range cluster.Members {
		if !m.Voter || !m.Healthy {
			return fmt.Errorf("not all managers vote: %+v", cluster.Members)
		}
	}

	return err
}

const (
	pruneEvery = "24h"
	scrubEvery = "96h"
)

func (s *Simulation) addFirstClients() error {
	err := errors.Join(
		s.post("schedules", object{"name": "nightly", "cron": "0 2 * * *", "missed": "run_once"}),
		s.patch("settings", object{"maintenance": object{
			"prune_every":    pruneEvery,
			"scrub_every":    scrubEvery,
			"verify_every":   "120h",
			"verify_percent": 100,
			"drill_every":    "144h",
		}}))

	r := choice.Seeded(0)
	for _, copies := range []int{1, 2, 2} {
		err = errors.Join(err, s.addClient(r, copies))
	}
	if err != nil {
		return err
	}

	return errors.Join(s.backUpAll(), s.observe())
}

// backUpAll runs all tasks, and returns an error unless all succeed.
func (s *Simulation) backUpAll() error {
	tasks, err := list[named](s, "tasks")
	for _, t := range tasks {
		_, failure := s.run("backups", "backups", object{"task": t.ID})
		if failure != nil && strings.Contains(failure.Error(), "is running already") { // its schedule came first
			s.settle()
			_, failure = s.run("backups", "backups", object{"task": t.ID})
		}

		err = errors.Join(err, failure)
	}

	return err
}

// leap is the longest time that is skipped at once. The certificates of managers last for three.
const leap = day

// pass lets time pass in leaps. After each, the grid gets time for the work that has become due.
func (s *Simulation) pass(length time.Duration) error {
	for ; length > 0; length -= leap {
		s.world.Clock.Skip(min(length, leap))
		time.Sleep(10 * time.Second) // for an election, and for certificates that have expired
		s.settle()

		if f := findingOf(s.observe()); f != nil {
			return f
		}
	}

	return nil
}

// settle waits until the grid has confirmed its time and has nothing to do, or for a minute.
func (s *Simulation) settle() {
	idle := 0
	_ = await(time.Minute, func() error { // faults may keep the grid busy
		var clock struct{ Status string }
		runs, err := s.unfinished()
		err = errors.Join(err, s.get("cluster/clock?consistent=true", &clock))

		works := slices.ContainsFunc(runs, func(r shownRun) bool { return r.WaitsFor.Text == "" || len(s.faults) == 0 })
		idle++
		if err != nil || works || clock.Status != "ok" {
			idle = 0
		}
		if idle < 2 { // the end of one run may start another
			return errors.New("the grid is busy")
		}
		return nil
	})
}
