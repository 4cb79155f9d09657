package fsmtest

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// FinishScreened finishes a backup of 100 files, whose node has compared them with the reference of its order. A nil
// result means that the node has not.
func (env *Env) FinishScreened(id, task string, result *fsm.Screening) *fsm.Backup {
	env.T.Helper()
	env.StartTask(id, task)

	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: fsm.Stats{Files: 100, Bytes: 1000}}
	references := env.View().References(env.Backup(id))
	if result != nil && len(references) > 0 {
		found := *result
		found.Reference = references[0].Backup
		found.ReferenceFiles, found.ReferenceBytes = outcome.Stats.Files, outcome.Stats.Bytes
		outcome.Screening = &found
	}

	env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	return env.Backup(id)
}

// Encrypted returns the result of a comparison that has found some encrypted files.
func Encrypted(files int64) *fsm.Screening {
	found := &fsm.Screening{EncryptedFiles: files, EncryptedBytes: files}
	if files > 0 {
		found.Examples = []fsm.EncryptedFile{{Path: "/a/offer.pdf", Successor: "offer.pdf.locked"}}
	}

	return found
}
