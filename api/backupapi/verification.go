package backupapi

import (
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/jobcmd"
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
func VerificationNoun() rest.Noun[catalog.Job, Job] {
	n := commonJobNoun(catalog.VerifyJob)
	n.Name = "verifications"
	n.OperationID = "listVerifications"
	n.Summary = "List verifications"

	n.Routes = []rest.Route{
		rest.Post("/v1/backups/{backup}/verify", access.BackupsRun, "verifyBackup",
			"Verify a backup", rest.StartJobOptionalJSON("/v1/verifications/", verifyBackup)),
		rest.Get("/v1/verifications/{job}", access.BackupsRead, "getVerification",
			"Get a verification", rest.Handle(getJob(catalog.VerifyJob))),
		rest.Post("/v1/verifications/{job}/cancel", access.BackupsRun, "cancelVerification",
			"Cancel a verification", rest.Handle(cancelJob(catalog.VerifyJob))),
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

	return applyJobCommand(c, &jobcmd.CreateJob{
		ID:      pki.NewID(),
		Kind:    catalog.VerifyJob,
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

	job := &jobcmd.CreateJob{
		ID:         pki.NewID(),
		Kind:       catalog.VerifyJob,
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
