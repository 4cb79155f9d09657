package api

import (
	"bcm/cluster/pki"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/jobcmd"
)

// VerificationInput starts a verification.
type VerificationInput struct {
	Node    string `json:"node,omitempty" doc:"Id or name of the backup manager to verify on; default any"`
	Percent *int   `json:"percent,omitempty" doc:"Percentage of the data to read; default 100"`
}

// verificationNoun defines verifications.
func verificationNoun() noun[catalog.Job, Job] {
	n := jobsOf(catalog.VerifyJob)
	n.name, n.id, n.says = "verifications", "listVerifications", "List verifications"
	n.routes = []route{
		post("/v1/backups/{backup}/verify", access.BackupsRun, "verifyBackup", "Verify a backup", beginMaybe("/v1/verifications/", verifyBackup)),
		get("/v1/verifications/{job}", access.BackupsRead, "getVerification", "Get a verification", read(getJob(catalog.VerifyJob))),
		post("/v1/verifications/{job}/cancel", access.BackupsRun, "cancelVerification", "Cancel a verification", read(cancelJob(catalog.VerifyJob))),
	}
	return n
}

func verifyBackup(c *call, in *VerificationInput) (Job, error) {
	b, err := seen(c, c.view.Backups, "backup")
	if err != nil {
		return Job{}, err
	}
	percent := 100
	if in.Percent != nil {
		percent = *in.Percent
	}
	return c.jobMade(&jobcmd.CreateJob{ID: pki.NewID(), Kind: catalog.VerifyJob, Backup: b.ID, Node: in.Node, Percent: percent})
}

// verifyRepository starts a verification of a whole repository, which finds all damaged
// backups.
func verifyRepository(c *call, in *VerificationInput) (Job, error) {
	r, err := seen(c, c.view.Repositories, "repository")
	if err != nil {
		return Job{}, err
	}
	job := &jobcmd.CreateJob{ID: pki.NewID(), Kind: catalog.VerifyJob, Repository: r.ID, Node: in.Node, Percent: 100}
	if in.Percent != nil {
		job.Percent = *in.Percent
	}
	return c.jobMade(job)
}
