package jobcmd

import (
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
)

// jobHandler has the steps that differ between the kinds of jobs.
type jobHandler interface {
	// copyFields copies the fields of the kind from a command to the new job. The handlers of all
	// kinds get this call, so each can refuse its fields in a job of another kind.
	copyFields(tx *fsm.Tx, c *CreateJob, j *catalog.Job) error
	// prepare sets the defaults of a new job and validates it.
	prepare(tx *fsm.Tx, c *CreateJob, j *catalog.Job) error
	// whyUncancellable returns why nobody can cancel the job now, "" when users can.
	whyUncancellable(j *catalog.Job) string
	// record updates the rest of the state when the job has ended.
	record(tx *fsm.Tx, j *catalog.Job, o *fsm.Outcome)
}

// jobHandlers has a handler for each kind of job.
var jobHandlers = map[catalog.JobKind]jobHandler{
	catalog.RestoreJob: restoreHandler{},
	catalog.VerifyJob:  verifyHandler{},
	catalog.DrillJob:   drillHandler{},
	catalog.PruneJob:   pruneHandler{},
	catalog.CopyJob:    copyHandler{},
	catalog.ScrubJob:   scrubHandler{},
	catalog.ForgetJob:  forgetHandler{},
	catalog.LaunchJob:  launchHandler{},
	catalog.SyncJob:    syncHandler{},
	catalog.CertifyJob: certifyHandler{},
}

// baseHandler has the steps of a kind of job without special rules.
type baseHandler struct{}

func (baseHandler) copyFields(*fsm.Tx, *CreateJob, *catalog.Job) error { return nil }
func (baseHandler) prepare(*fsm.Tx, *CreateJob, *catalog.Job) error    { return nil }
func (baseHandler) whyUncancellable(*catalog.Job) string               { return "" }

// jobRights has the right that a user needs for a kind of job. Only the cluster creates the others.
var jobRights = map[catalog.JobKind]access.Right{
	catalog.RestoreJob: access.BackupsRestore,
	catalog.VerifyJob:  access.BackupsRun,
	catalog.DrillJob:   access.BackupsRun,
	catalog.PruneJob:   access.DataWrite,
	catalog.CopyJob:    access.DataWrite,
	catalog.ScrubJob:   access.DataWrite,
	catalog.LaunchJob:  access.BackupsRun,
	catalog.CertifyJob: access.CertificatesWrite,
}
