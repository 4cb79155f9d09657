package jobcmd

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/errcode"
)

// maxDamagedSnapshots is how many damaged snapshots of a verification are kept.
const maxDamagedSnapshots = 1000

// verifyHandler creates and ends jobs of the kind [catalog.VerifyJob].
type verifyHandler struct{ baseHandler }

func (verifyHandler) copyFields(_ *fsm.Tx, c *CreateJob, j *catalog.Job) error {
	j.Percent = c.Percent
	return nil
}

func (verifyHandler) prepare(_ *fsm.Tx, _ *CreateJob, j *catalog.Job) error {
	if j.Percent < 0 || j.Percent > 100 {
		return errcode.InvalidField("percent", "must lie between 0 and 100")
	}
	return nil
}

func (verifyHandler) record(tx *fsm.Tx, j *catalog.Job, o *fsm.Outcome) {
	j.DamagedSnapshots = o.DamagedSnapshots[:min(len(o.DamagedSnapshots), maxDamagedSnapshots)]
	if j.Status == fsm.Succeeded && j.Backup == "" && !readsOldCopy(tx, j) {
		catalogcmd.ChangeRepository(tx, j.Repository, func(r *catalog.Repository) { r.VerifiedAt = tx.At })
	}
	if tx.Version() >= catalog.ProofSince && !readsOldCopy(tx, j) {
		recordProofs(tx, j, o.DamagedSnapshots)
	}
}

// readsOldCopy reports whether a job says nothing about the storages that the repository has now.
func readsOldCopy(tx *fsm.Tx, j *catalog.Job) bool {
	return tx.Version() >= catalog.LossSince && tx.UsageOf(j.Repository, j.Storage).Old
}

// recordProofs records which backups a verification has found intact, and which damaged. If it
// names damaged snapshots, it has checked the others too.
func recordProofs(tx *fsm.Tx, j *catalog.Job, damaged []string) {
	if j.Status != fsm.Succeeded && (len(damaged) == 0 || !j.FoundDamage()) {
		return
	}

	// Another copy may lack backups that the primary has.
	r, ok := tx.Repositories.Get(j.Repository)
	readsPrimary := j.Storage == "" || ok && slices.Index(r.Storages, j.Storage) == 0

	damaged = slices.Sorted(slices.Values(damaged))
	for _, old := range verifiedBackups(tx, j) {
		b := *old
		if _, hit := slices.BinarySearch(damaged, b.Snapshot); !hit {
			b.ProvedAt = max(b.ProvedAt, j.AssignedAt) // the storage may have lost data since the job began
		} else if readsPrimary {
			b.DamagedAt = j.AssignedAt
		}

		fsm.Put(tx, tx.Backups, &b)
	}

	if j.Status == fsm.Succeeded && j.Backup == "" {
		catalogcmd.EndLoss(tx, j.Repository, j.AssignedAt)
	}
}

// verifiedBackups returns the good backups that a verification has looked for. It may have missed
// those that ended after it had begun.
func verifiedBackups(tx *fsm.Tx, j *catalog.Job) (all []*catalog.Backup) {
	if j.Backup != "" {
		b, ok := tx.Backups.Get(j.Backup)
		if ok && b.IsGood() {
			all = append(all, b)
		}

		return all
	}

	n, ok := tx.Nodes.Get(j.Node)
	if !ok || n.Understands < 2 {
		return nil // its order listed no snapshots
	}

	for b := range tx.BackupsIn(j.Repository) {
		if b.FinishedAt < j.AssignedAt {
			all = append(all, b)
		}
	}

	return all
}
