package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/errcode"
	"bcm/fsm/setting"
)

// drillHandler creates and ends jobs of the kind [catalog.DrillJob].
type drillHandler struct{ baseHandler }

// prepare sets how many files the drill restores; the default comes from the settings.
func (drillHandler) prepare(tx *fsm.Tx, c *CreateJob, j *catalog.Job) error {
	j.Files = c.Files
	if j.Files == 0 {
		j.Files = tx.Maintenance().DrillFiles
	}
	if j.Files < 1 || j.Files > setting.MaxDrillFiles {
		return errcode.InvalidField("files", "must lie between 1 and %d", setting.MaxDrillFiles)
	}

	return nil
}

// record stores the report if it belongs to the job and is not too large.
func (drillHandler) record(_ *fsm.Tx, j *catalog.Job, o *fsm.Outcome) {
	r := o.Report
	if r != nil && r.Job == j.ID && r.Node == j.Node && len(r.Certificate)+len(r.Signature) <= catalog.MaxProofBytes {
		j.Report = r
	}
}
