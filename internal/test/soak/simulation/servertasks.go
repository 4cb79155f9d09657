package simulation

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
)

// countEvents asks some servers how many events start each task.
func countEvents(servers ...*server) (map[string]int, error) {
	counts := map[string]int{}
	for _, one := range servers {
		var tasks, events []struct {
			Name, Object, ScheduleName string
			Exec                       bool
		}
		err := errors.Join(one.control(http.MethodPost, "api/backups/findTasks", object{}, &tasks),
			one.control(http.MethodGet, "api/backupevents", nil, &events))
		if err != nil {
			return nil, err
		}

		for _, task := range tasks {
			for _, e := range events {
				if e.Object == task.Name && task.Exec && e.Exec && e.ScheduleName != "" {
					counts[task.Name]++
				}
			}
		}
	}

	return counts, nil
}

// judgeServerTasks checks that no saveset is lost, and that each task is scheduled while both servers have their data.
func (s *Simulation) judgeServerTasks() error {
	if len(s.serverClients) == 0 {
		return nil
	}

	whole := slices.DeleteFunc(s.managedServers(), func(one *server) bool {
		return slices.ContainsFunc(s.faults, func(f *fault) bool { return f.server == one && f.blinds })
	})
	for _, one := range whole {
		if err := one.judgeSavesets(); err != nil {
			return err
		}
	}

	if len(whole) < 2 || whole[0].lacksTasks || whole[1].lacksTasks {
		return nil
	}

	events, err := countEvents(whole[0], whole[1], whole[0]) // a task may switch between two reads
	if err != nil {
		return Kept.broken("a server without faults can't be read: %v", err)
	}

	for _, c := range s.serverClients {
		for task, isWanted := range c.tasks {
			if isWanted && events[task] == 0 {
				return Kept.broken("no server schedules the task %s", task)
			}
		}
	}

	return nil
}

type saveset struct{ SavesetID, Task, State string }

// judgeSavesets checks that a server has all savesets that it had the last time.
func (one *server) judgeSavesets() error {
	var all []saveset
	err := one.control(http.MethodGet, "api/backups", nil, &all)
	for _, old := range one.savesets {
		if old.State == "SUCCESSFUL" && !slices.Contains(all, old) {
			return Kept.broken("%s has lost the saveset %s of %s: %v", one.Name, old.SavesetID, old.Task, err)
		}
	}

	one.savesets = all
	return err
}

// checkRescued returns an error unless a server schedules all tasks of a client.
func (one *server) checkRescued(c *serverClient) error {
	events, err := countEvents(one)
	for task, isWanted := range c.tasks {
		if isWanted && !c.wentBack && events[task] == 0 {
			return errors.Join(err, fmt.Errorf("after the rescue, %s doesn't schedule %s", one.Name, task))
		}
	}

	return err
}

// checkServerTasks returns an error unless exactly one event starts each task, none starts a removed one, and their
// clients are protected on one server.
func (s *Simulation) checkServerTasks() error {
	events, err := countEvents(s.managedServers()...)
	for _, c := range s.serverClients {
		for task, isWanted := range c.tasks {
			n := events[task]
			if n > 1 || isWanted != (n == 1) {
				err = errors.Join(err, fmt.Errorf("%d events start the task %s; it is wanted: %v", n, task, isWanted))
			}
		}

		var green struct{ Total int }
		err = errors.Join(err, s.get("protection?status=protected&q="+c.name, &green))
		if len(c.tasks) > 0 && green.Total != 1 {
			err = errors.Join(err, fmt.Errorf("%s is protected on %d servers", c.name, green.Total))
		}
	}

	for _, one := range s.servers {
		one.lacksTasks = one.lacksTasks && err != nil
	}

	return err
}
