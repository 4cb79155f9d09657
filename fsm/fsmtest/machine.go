package fsmtest

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// A machine and its clone.
var (
	Original = fsm.Machine{Host: "web", ID: "5d41402abc4b", DataDir: "first"}
	Clone    = fsm.Machine{Host: "web-test", ID: "7d793037a076", DataDir: "first"}
)

// ReadOn runs a backup of a task on b1, which reports a machine, and returns the backup.
func (env *Env) ReadOn(id, task string, m fsm.Machine, files int64, shares ...fsm.Share) *fsm.Backup {
	env.T.Helper()
	env.StartTask(id, task)
	env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: fsm.Outcome{
		Status:   fsm.Succeeded,
		Snapshot: "snap-" + id,
		Stats:    fsm.Stats{Files: files},
		Machine:  m,
		Shares:   shares,
	}})

	return env.Backup(id)
}
