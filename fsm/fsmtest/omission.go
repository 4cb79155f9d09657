package fsmtest

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// FinishLacking runs a backup of a task that could not read some paths, and returns it.
func (env *Env) FinishLacking(id, task string, unread ...string) *fsm.Backup {
	env.T.Helper()
	var all fsm.Omissions
	for _, path := range unread {
		all = append(all, fsm.Omission{Path: path})
	}

	return env.FinishWithOmissions(id, task, all...)
}

// FinishWithOmissions runs a backup of a task with a warning for each omission, and returns it.
func (env *Env) FinishWithOmissions(id, task string, all ...fsm.Omission) *fsm.Backup {
	env.T.Helper()
	outcome := fsm.Outcome{
		Status:    fsm.Succeeded,
		Snapshot:  "snap-" + id,
		Stats:     fsm.Stats{Files: 100},
		Omissions: all,
	}
	if len(all) > 0 {
		outcome.Status, outcome.Stats.Warnings = fsm.Warning, int64(len(all))
	}

	env.StartTask(id, task)
	env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	return env.Backup(id)
}
