package fsmtest

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
)

// FinishScreened finishes a backup of 100 files, whose node has compared them with the baseline of its order. A nil
// result means that the node has not.
func (env *Env) FinishScreened(id, task string, result *fsm.Screening) *fsm.Backup {
	env.T.Helper()
	env.StartTask(id, task)

	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: fsm.Stats{Files: 100, Bytes: 1000}}
	base := env.View().BaselineOf(env.Backup(id))
	if result != nil && base != nil {
		found := *result
		found.ComparedFiles, found.ComparedBytes = outcome.Stats.Files, outcome.Stats.Bytes
		found.Waves = slices.Clone(found.Waves)
		for i := range found.Waves {
			found.Waves[i].Good = base.Good[0]
		}
		if len(found.Shrunken) > 0 || found.Failure != "" {
			found.Reference = base.Reference
		}

		outcome.Screening = &found
	}

	env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	return env.Backup(id)
}

// Encrypted returns the result of a comparison that has found some encrypted files.
func Encrypted(files int64) *fsm.Screening {
	if files == 0 {
		return &fsm.Screening{}
	}

	return &fsm.Screening{
		Waves:    []fsm.Wave{{Files: files, Bytes: files, Digest: uint64(files)}},
		Examples: []fsm.EncryptedFile{{Path: "/a/offer.pdf", Successor: "offer.pdf.locked"}},
	}
}
