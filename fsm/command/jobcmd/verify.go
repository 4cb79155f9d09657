package jobcmd

import (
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
	if j.Status == fsm.Succeeded && j.Backup == "" {
		catalogcmd.ChangeRepository(tx, j.Repository, func(r *catalog.Repository) { r.VerifiedAt = tx.At })
	}
}
