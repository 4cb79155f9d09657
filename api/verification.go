package api

import (
	"bcm/cluster/pki"
	"bcm/fsm"
)

// VerificationInput starts a verification.
type VerificationInput struct {
	Node    string `json:"node,omitempty" doc:"Id or name of the backup manager to verify on; default any"`
	Percent *int   `json:"percent,omitempty" doc:"Percentage of the data to read; default 100"`
}

// verificationNoun defines verifications.
func verificationNoun() noun[fsm.Job, Job] {
	n := jobsOf(fsm.VerifyJob)
	n.name, n.id, n.says = "verifications", "listVerifications", "List verifications"
	n.routes = []route{
		post("/v1/backups/{backup}/verify", fsm.BackupsRun, "verifyBackup", "Verify a backup", beginMaybe("/v1/verifications/", verifyBackup)),
		get("/v1/verifications/{job}", fsm.BackupsRead, "getVerification", "Get a verification", read(getJob(fsm.VerifyJob))),
		post("/v1/verifications/{job}/cancel", fsm.BackupsRun, "cancelVerification", "Cancel a verification", read(cancelJob(fsm.VerifyJob))),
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
	return c.jobMade(&fsm.CreateJob{ID: pki.NewID(), Kind: fsm.VerifyJob, Backup: b.ID, Node: in.Node, Percent: percent})
}

// verifyRepository starts a verification of a whole repository, which finds all damaged
// backups.
func verifyRepository(c *call, in *VerificationInput) (Job, error) {
	r, err := seen(c, c.view.Repositories, "repository")
	if err != nil {
		return Job{}, err
	}
	job := &fsm.CreateJob{ID: pki.NewID(), Kind: fsm.VerifyJob, Repository: r.ID, Node: in.Node, Percent: 100}
	if in.Percent != nil {
		job.Percent = *in.Percent
	}
	return c.jobMade(job)
}
