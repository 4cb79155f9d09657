package resttest

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// WatchedServer reports the lists of a SEP sesam server as its monitor does.
type WatchedServer struct {
	*Env
	ID string
	t  testing.TB
}

// WatchServer adds a server without clients. Its schedule NIGHT starts at 22:00 UTC. No results are read yet.
func (env *Env) WatchServer(t testing.TB, name string) WatchedServer {
	t.Helper()
	s := WatchedServer{env, "id-" + name, t}
	env.AddServer(t, s.ID, name)
	s.Observe(fsm.ServerUser)
	s.Observe(fsm.ServerTask)
	s.Observe(fsm.ServerSchedule, ServerSchedule("NIGHT"))

	return s
}

// ServerSchedule returns a schedule that starts at 22:00 UTC on some weekdays, or on all.
func ServerSchedule(name string, weekdays ...string) fsm.Observed {
	rules := []calendar.Rule{{Weekdays: weekdays, At: []string{"22:00"}}}
	return fsm.Observed{
		Name:     name,
		Calendar: rules,
		Zone:     "UTC",
		Facts:    fsm.Facts{Enabled: true},
	}
}

// ServerTask returns an enabled task.
func ServerTask(name, client string, schedules ...string) fsm.Observed {
	return fsm.Observed{
		Name:      name,
		Parent:    client,
		Schedules: schedules,
		Facts:     fsm.Facts{Enabled: true},
	}
}

// Observe replaces the objects of one kind.
func (s WatchedServer) Observe(kind fsm.RemoteKind, objects ...fsm.Observed) {
	s.Must(s.t, "node:m1", &command.ObserveObjects{
		Server:   s.ID,
		Kind:     kind,
		Complete: true,
		Objects:  objects,
	})
}

// SetClients replaces the clients. Each has the nightly task NAME-all.
func (s WatchedServer) SetClients(names ...string) {
	var clients, tasks []fsm.Observed
	for _, name := range names {
		clients = append(clients, fsm.Observed{Name: name, Facts: fsm.Facts{Enabled: true}})
		tasks = append(tasks, ServerTask(name+"-all", name, "NIGHT"))
	}

	s.Observe(fsm.ServerClient, clients...)
	s.Observe(fsm.ServerTask, tasks...)
}

// Summaries has summaries by the names of their tasks.
type Summaries map[string]fsm.RunSummary

// Read reports a complete read of the results, with the summaries and months that have changed.
func (s WatchedServer) Read(changed Summaries, months ...fsm.ClientMonth) {
	report := &command.ObserveRuns{Server: s.ID, Months: months, Complete: true}
	for task, runs := range changed {
		if runs.Chain == nil { // all its backups are full ones
			runs.Chain = &fsm.Chain{StartAt: runs.GoodAt}
		}

		report.Tasks = append(report.Tasks, command.TaskRuns{Task: task, Runs: runs})
	}

	s.Must(s.t, "node:m1", report)
}

// Lacks reports that a list can't be read.
func (s WatchedServer) Lacks(list string) {
	s.Must(s.t, "node:m1", &command.ObserveServer{ID: s.ID, MissingCapabilities: map[string]string{list: "status 500"}})
}

// Good returns the summary of a task whose only run succeeded some time ago.
func (s WatchedServer) Good(ago time.Duration) fsm.RunSummary {
	at := table.At(s.Clock().Add(-ago))
	return fsm.RunSummary{
		FirstAt: at,
		GoodAt:  at,
		LastAt:  at,
		Last:    fsm.Succeeded,
	}
}

// Failed returns a summary after a run that has just failed.
func (s WatchedServer) Failed(runs fsm.RunSummary) fsm.RunSummary {
	runs.Last, runs.LastAt = fsm.Failed, table.At(s.Clock())
	runs.Failure = fsm.RunFailure{Status: fsm.Failed, At: runs.LastAt, Message: "no medium"}

	return runs
}

// Shrunk returns the summary of a task whose full backup SF1 has just fallen from 18 GiB to nothing.
func (s WatchedServer) Shrunk() fsm.RunSummary {
	runs := s.Good(0)
	runs.Full = fsm.FullRun{
		At:         runs.GoodAt,
		Saveset:    "SF1",
		ShrunkAt:   runs.GoodAt,
		UsualBytes: 18 << 30,
	}

	return runs
}
