package resttest

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// ManageServer adds a managed server whose clients can be changed and moved.
func (env *Env) ManageServer(t testing.TB, name string, clients ...string) WatchedServer {
	t.Helper()
	s := env.WatchServer(t, name)
	s.Observe(fsm.ServerGroup, fsm.Observed{Name: "ADMIN", Remote: "1", Facts: fsm.Facts{Enabled: true}})
	s.Define(clients...)
	env.Must(t, "user:admin", &command.UpdateServer{ID: s.ID, Mode: new(fsm.Managed), PassThrough: new(true)})

	return s
}

// Define replaces the clients; see [fsmtest.DefinitionReports].
func (s WatchedServer) Define(clients ...string) {
	s.Must(s.t, "node:m1", fsmtest.DefinitionReports(s.ID, clients...)...)
}

// FinishServerJobs ends the queued changes and launches. With a failure, their servers have refused them.
func (env *Env) FinishServerJobs(t testing.TB, failure string) {
	t.Helper()
	outcome := fsm.Outcome{Status: fsm.Succeeded}
	if failure != "" {
		outcome = fsm.Outcome{Status: fsm.Failed, Error: failure, AllTried: true}
	}

	for j := range env.Current().Jobs.All() {
		if j.Status == fsm.Queued && slices.Contains([]fsm.JobKind{fsm.ChangeJob, fsm.LaunchJob}, j.Kind) {
			env.Must(t, "plan:sync", &command.AssignJob{ID: j.ID, From: fsm.Queued, Node: "m1"})
			env.Must(t, "node:m1", &command.FinishJob{ID: j.ID, Attempt: 1, Outcome: outcome})
		}
	}
}

// StepMoves takes one step of all moves for each failure; "" is a success. The target lists the clients from the first
// step on.
func (s WatchedServer) StepMoves(failures ...string) {
	var clients []string
	var next []fsm.Command
	for m := range s.Current().ClientMoves.By("open", s.ID) {
		clients, next = append(clients, m.Client), append(next, &command.ContinueClientMove{ID: m.ID})
	}

	slices.Sort(clients)
	for _, failure := range failures {
		s.Must(s.t, "plan:clients", next...)
		s.Define(clients...)
		s.FinishServerJobs(s.t, failure)
		s.Must(s.t, "plan:clients", next...)
	}
}
