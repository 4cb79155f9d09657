package divisionapi

import (
	"bcm/api/foreign"
	"bcm/api/hiding"
	"bcm/api/rest"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/readers"
)

// Area defines the routes that explain the division of backups and jobs.
func Area() rest.Area {
	return rest.Area{
		rest.Get("/v1/backups/{backup}/division", access.BackupsRead, "getBackupDivision",
			"Explain how a backup is divided among readers, or why it isn't", rest.Handle(backupDivision)),
		rest.Get("/v1/jobs/{job}/division", access.BackupsRead, "getJobDivision",
			"Explain how a job is divided among readers, or why it isn't", rest.Handle(jobDivision)),
	}
}

func backupDivision(c *rest.Call) (Division, error) {
	if b := foreign.Backup(c.View, c.PathParam("backup")); b != nil {
		run := newRun(c, "backup", b.ID, &b.Run)
		run.never = "a SEP sesam server makes this backup"

		return run.show(), c.MustSee(c.View.GuardsOf(b))
	}

	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err != nil {
		return Division{}, err
	}

	run := newRun(c, "backup", b.ID, &b.Run)
	run.uploaded = b.Stats.NewBytes

	task, ok := c.View.Tasks.Get(b.Task)
	if !ok {
		run.never = "readers are an option of tasks, and this backup has no task"
		return run.show(), nil
	}

	run.task = task
	run.never = whyNever(c.View, task.Client, &task.Source)
	if b.Attempt == 0 {
		run.requested = task.Readers
	}

	return run.show(), nil
}

func jobDivision(c *rest.Call) (Division, error) {
	j, err := rest.FindVisible(c, c.View.Jobs, "job")
	if err != nil {
		return Division{}, err
	}

	// Like the log, the names of parts and the reasons may be about any files that the job reads.
	if err := c.MustSeeRow(hiding.JobLogGuards(c.View, j)); err != nil {
		return Division{}, err
	}

	run := newRun(c, "job", j.ID, foreign.RunOf(j))
	run.requested = j.Readers

	switch {
	case j.Kind != catalog.RestoreJob && j.Kind != catalog.VerifyJob:
		run.never = "only backups, restores and verifications can be divided"
	case isClientAgent(c.View, j.Node):
		run.never = readers.OwnAgent
	}

	return run.show(), nil
}
