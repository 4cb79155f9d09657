package backupapi

import (
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// VerificationInput starts a verification.
type VerificationInput struct {
	// Id or name of the backup manager to verify on; default any
	Node string `json:"node,omitempty"`

	// Percentage of the data to read; default 100
	Percent *int `json:"percent,omitempty"`

	// Number of backup managers that read the data together, or auto; 1 by default
	Readers *model.Readers `json:"readers,omitempty"`
}

// VerificationNoun defines verifications.
func VerificationNoun() rest.Noun[fsm.Job, Job] {
	n := commonJobNoun(fsm.VerifyJob)
	n.Name = "verifications"
	n.OperationID = "listVerifications"
	n.Summary = "List verifications"

	n.Routes = []rest.Route{
		rest.Post("/v1/backups/{backup}/verify", fsm.BackupsRun, "verifyBackup",
			"Verify a backup", rest.StartJobOptionalJSON("/v1/verifications/", verifyBackup)),
		rest.Get("/v1/verifications/{job}", fsm.BackupsRead, "getVerification",
			"Get a verification", rest.Handle(getJob(fsm.VerifyJob))),
		rest.Post("/v1/verifications/{job}/cancel", fsm.BackupsRun, "cancelVerification",
			"Cancel a verification", rest.Handle(cancelJob(fsm.VerifyJob))),
	}

	return n
}

func verifyBackup(c *rest.Call, in *VerificationInput) (Job, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return Job{}, err
	}

	readers, err := in.Readers.Parse()
	if err != nil {
		return Job{}, err
	}

	percent := 100
	if in.Percent != nil {
		percent = *in.Percent
	}

	return applyJobCommand(c, &command.CreateJob{
		ID:      pki.NewID(),
		Kind:    fsm.VerifyJob,
		Backup:  b.ID,
		Node:    in.Node,
		Percent: percent,
		Readers: readers,
	})
}

// verifyRepository starts a verification of a whole repository, which finds all damaged
// backups.
func verifyRepository(c *rest.Call, in *VerificationInput) (Job, error) {
	r, err := rest.FindVisible(c, c.View.Repositories, "repository")
	if err != nil {
		return Job{}, err
	}

	readers, err := in.Readers.Parse()
	if err != nil {
		return Job{}, err
	}

	job := &command.CreateJob{
		ID:         pki.NewID(),
		Kind:       fsm.VerifyJob,
		Repository: r.ID,
		Node:       in.Node,
		Percent:    100,
		Readers:    readers,
	}
	if in.Percent != nil {
		job.Percent = *in.Percent
	}

	return applyJobCommand(c, job)
}
