package simulation

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
)

// serverClient is a client that the grid has added to a managed server. The servers' first clients have the same
// names, so only these can move.
type serverClient struct {
	name  string
	tasks map[string]bool // false if removed; absent if the last request for it has failed

	// An older image or state has undone changes, so the operator may retire the client as a last resort.
	wentBack bool
}

func (s *Simulation) managedServers() []*server {
	return slices.DeleteFunc(slices.Clone(s.servers), func(one *server) bool { return !one.managed })
}

func (s *Simulation) otherServer(one *server) *server {
	return slices.DeleteFunc(s.managedServers(), func(other *server) bool { return other == one })[0]
}

// pickServerClient returns a client, now and then a new one, and the server that is responsible for it.
func (s *Simulation) pickServerClient(r *choice.Source) (*serverClient, *server, error) {
	if err := s.startServers(); err != nil {
		return nil, nil, err
	}

	time.Sleep(syncTime) // the grid reads new servers, and those that are back
	s.reactivateServers()

	all := slices.DeleteFunc(slices.Clone(s.serverClients), func(c *serverClient) bool { return len(c.tasks) == 0 })
	if r.OneIn(1+4*len(all), "new-client") || len(all) == 0 {
		c := &serverClient{name: fmt.Sprintf("host%03d", s.result.Steps), tasks: map[string]bool{}}
		s.serverClients = append(s.serverClients, c)
		one := pickServer(r, s.managedServers())
		err := s.command("client", "add", c.name, "--server", one.Name, "--location", "SITE/"+c.name)

		return c, one, errors.Join(err, s.addServerTask(c, "all"))
	}

	c := choice.Nth(r, "client", all)
	var shown struct{ Origin string }
	err := s.get("clients/"+c.name+"?consistent=true", &shown)
	for _, one := range s.managedServers() {
		if one.Name == shown.Origin {
			return c, one, nil
		}
	}

	return nil, nil, errors.Join(err, errNothing)
}

func (s *Simulation) addServerTask(c *serverClient, folder string) error {
	task := c.name + "-" + folder
	err := s.command("task", "add", task, "--client", c.name, "--path", "/"+folder, "--schedule", "NIGHT")
	if err == nil {
		c.tasks[task] = true
	}

	return err
}

func (s *Simulation) wantsServerTask(task string) bool {
	return slices.ContainsFunc(s.serverClients, func(c *serverClient) bool { return c.tasks[task] })
}

// changeServerTasks adds a second task to a client, or removes it.
func changeServerTasks(s *Simulation, r *choice.Source) error {
	c, _, err := s.pickServerClient(r)
	if err != nil {
		return err
	}

	for task, isWanted := range c.tasks {
		if isWanted && task != c.name+"-all" {
			delete(c.tasks, task)
			if err = s.command("task", "remove", task); err == nil {
				c.tasks[task] = false
			}

			return err
		}
	}

	return s.addServerTask(c, fmt.Sprint("data", s.result.Steps))
}

// moveServerClient moves a client to the other server. It watches for a while, and lets the rest meet the next steps.
func moveServerClient(s *Simulation, r *choice.Source) error {
	c, from, err := s.pickServerClient(r)
	if err != nil {
		return err
	}

	err = s.command("client", "assign", c.name, s.otherServer(from).Name, "--move", "--yes")
	for range 2 * choice.Of(r, "watch", 0, 5, 10) {
		time.Sleep(time.Second / 2)
		if finding := s.judgeServerTasks(); finding != nil {
			return finding
		}
	}

	return err
}

// killServer kills a server, and mostly rescues its clients. It returns as it was, or is installed anew.
func killServer(s *Simulation, r *choice.Source) (fault, error) {
	isErased, rescues := r.OneIn(2, "erased"), !r.OneIn(4, "no-rescue")
	c, one, err := s.pickServerClient(r)
	if err != nil {
		return fault{}, err
	}

	f := fault{
		machine: one.Machine,
		server:  one,
		blinds:  true,
		alerts:  "backup_overdue",
	}
	f.repair = func() error {
		one.Start()
		time.Sleep(2 * syncTime) // or else the operator would always meet the old alert, and never refill a server
		return nil
	}

	if one.Kill(); isErased {
		s.forgetDataOf(one)
		f.alerts += " definitions_lost"
		err = one.eraseData()
	}

	rescue := fmt.Sprintf("bcm server drain %s --to %s", one.Name, s.otherServer(one).Name)
	err = errors.Join(err, awaitPromise(Spoken, func() error {
		alerts, err := s.alerts()
		if !slices.ContainsFunc(alerts, func(a shownAlert) bool { return a.Command == rescue }) {
			return errors.Join(err, fmt.Errorf("no alert has the command %q", rescue))
		}
		return nil
	}))
	if err != nil || !rescues {
		return f, err
	}

	s.obey(rescue)
	return f, awaitPromise(Healed, func() error { return s.otherServer(one).checkRescued(c) })
}

// eraseData keeps only the certificate. The next start fills the server like the first one.
func (one *server) eraseData() error {
	files, err := os.ReadDir(one.DataDir)
	for _, file := range files {
		if file.Name() != "ini" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(one.DataDir, file.Name())))
		}
	}

	return err
}

// forgetDataOf tells the model that a server has lost its newer accounts, tasks and savesets.
func (s *Simulation) forgetDataOf(one *server) {
	s.note("%s loses its data", one.Name)
	s.accounts = slices.DeleteFunc(s.accounts, func(a *account) bool { return a.server == one })
	one.savesets, one.lacksTasks = nil, true
}

// reactivateServers ends the drains of servers that are back.
func (s *Simulation) reactivateServers() {
	for _, one := range s.managedServers() {
		draining, _ := list[named](s, "nodes", "q="+one.Name, "mode=draining") // the next call tries again
		if len(draining) > 0 && !s.isDisturbed(one) {
			s.show("node", "mode", one.Name, "active")
		}
	}
}

// retireServerClients gives up the clients that have gone back, or have never got a task.
func (s *Simulation) retireServerClients() {
	for _, c := range s.serverClients {
		if !c.isInDoubt() {
			continue
		}

		clear(c.tasks)
		for _, one := range s.managedServers() {
			s.show("client", "remove", one.Name+"/"+c.name)
			s.show("client", "update", one.Name+"/"+c.name, "--retired") // the server may have lost it
		}
	}
}

func (c *serverClient) isInDoubt() bool { return c.wentBack || len(c.tasks) == 0 }

// namesDoubtedClient explains an alert about a client that has gone back, or has never got a task.
func namesDoubtedClient(s *Simulation, a shownAlert) bool {
	return slices.ContainsFunc(s.serverClients, func(c *serverClient) bool {
		return c.isInDoubt() && strings.Contains(a.Text, c.name)
	})
}

// namesRemovedTask explains an alert about a task that was removed before its old server could stop it.
func namesRemovedTask(s *Simulation, a shownAlert) bool {
	task := regexp.MustCompile(`host\d+-data\d+`).FindString(a.Text)
	return task != "" && !s.wantsServerTask(task)
}

// afterManagedServer explains an alert from a fault of a managed server until the grid has healed.
func afterManagedServer(s *Simulation, _ shownAlert) bool {
	return anyOf(s.past[s.healed:], serverSteps, func(f *fault) bool { return f.server != nil && f.server.managed })
}
