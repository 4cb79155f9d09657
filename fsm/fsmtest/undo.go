package fsmtest

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// StartReplacing starts a restore of a backup that replaces files, on the node of [Env.AddKeyedClient].
func (env *Env) StartReplacing(job, backup string, to fsm.Restore) {
	env.T.Helper()
	to.Overwrite = fsm.Always
	env.MustApply("user:root",
		&command.CreateJob{
			ID:      job,
			Kind:    fsm.RestoreJob,
			Backup:  backup,
			Node:    "keyer",
			Restore: to,
		})
	env.MustApply("plan:place", &command.AssignJob{ID: job, From: fsm.Queued, Node: "keyer"})
}

// StoreUndoBackup lets the present attempt of such a restore store an undo backup.
func (env *Env) StoreUndoBackup(job, id string) {
	env.T.Helper()
	j, _ := env.View().Jobs.Get(job)
	stored := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: fsm.Stats{Files: 1, Bytes: 10}}
	env.MustApply("node:keyer",
		&command.BeginUndoBackup{ID: id, Job: job, Attempt: j.Attempt},
		&command.FinishBackup{ID: id, Attempt: 1, Outcome: stored})
}

// FinishReplacing ends the present attempt of such a restore successfully.
func (env *Env) FinishReplacing(job string) {
	env.T.Helper()
	j, _ := env.View().Jobs.Get(job)
	done := fsm.Outcome{Status: fsm.Succeeded, Changes: []fsm.Change{{Kind: fsm.ReplacedFile, Count: 1}}}
	env.MustApply("node:keyer", &command.FinishJob{ID: job, Attempt: j.Attempt, Outcome: done})
}

// Undo returns the command for a job that undoes a restore.
func Undo(job, restore string) *command.CreateJob {
	return &command.CreateJob{ID: job, Kind: fsm.RestoreJob, Restore: fsm.Restore{Undoes: restore}}
}
