package resttest

import (
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// FinishDrill finishes a restore drill of b1 with a report signed by the node n1.
func (env *Env) FinishDrill(t *testing.T, id string, change func(r *fsm.Report)) {
	t.Helper()
	env.StartJob(t, id, &command.CreateJob{Kind: fsm.DrillJob})
	env.Must(t, "node:n1", &command.FinishJob{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Report: env.report(t, id, change)},
	})
}

func (env *Env) report(t *testing.T, job string, change func(r *fsm.Report)) *fsm.Report {
	t.Helper()
	r := &fsm.Report{
		Job:      job,
		Backup:   "b1",
		Snapshot: "snap-1",
		Node:     "n1",
		At:       table.At(env.Clock()),
		Took:     3 * time.Second,
		Files:    20,
		Bytes:    2000,
	}

	var err error
	r.Signature, r.Certificate, err = pkitest.Holder(t, env.CA, env.Clock(), pki.Agent, "n1").Sign(r.Signed())
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(r)
	}

	return r
}

// RunBackup creates a backup of the client and finishes it with the given status.
func (env *Env) RunBackup(t *testing.T, id string, status fsm.Status) {
	t.Helper()
	env.Must(t, "user:admin", &command.CreateBackup{
		ID:     id,
		Client: "c1",
		Source: &fsm.Source{Paths: []string{"/srv"}},
	})

	env.Must(t, "plan:place", &command.AssignBackup{ID: id, From: fsm.Queued, Node: "m1"})
	env.Must(t, "node:m1", &command.StartBackup{ID: id, Attempt: 1})
	env.Must(t, "node:m1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: status}})
}

// StartBackup creates a backup of the task that the node n1 has started.
func (env *Env) StartBackup(t testing.TB, id, task string) {
	t.Helper()
	env.Must(t, "user:admin", &command.CreateBackup{ID: id, Task: task})
	env.Must(t, "plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "n1",
		Storages: []string{"n2"},
	})

	env.Must(t, "node:n1", &command.StartBackup{ID: id, Attempt: 1})
}

// StartJob creates a job for the backup b1 that the node n1 has started.
func (env *Env) StartJob(t testing.TB, id string, cmd *command.CreateJob) {
	t.Helper()
	cmd.ID, cmd.Backup = id, "b1"
	env.Must(t, "user:admin", cmd)
	env.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "n1"})
	env.Must(t, "node:n1", &command.StartJob{ID: id, Attempt: 1})
}
