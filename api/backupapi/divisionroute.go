package backupapi

import (
	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// CheckDivisible refuses several readers for a source that can never be divided. client is an id or a
// name. It leaves unknown and hidden clients to the command, so that it reveals nothing about them.
func CheckDivisible(c *rest.Call, requested fsm.Readers, client string, source *fsm.Source) error {
	row, ok := c.View.Clients.Find(client)
	if requested.Limit() == 1 || !ok || !c.Sees(row) {
		return nil
	}

	if why := whyNever(c.View, row.ID, source); why != "" {
		return rest.Invalid("readers", "must be 1, because %s", why)
	}

	return nil
}

// restoreReaders returns the readers of a restore on the node with an id or a name. It refuses
// several readers for the agent of a client.
func restoreReaders(c *rest.Call, in *model.Readers, node string) (fsm.Readers, error) {
	requested, err := in.Parse()
	if err != nil {
		return 0, err
	}

	n, ok := c.View.Nodes.Find(node)
	toAgent := ok && c.Sees(n) && n.Has(fsm.RoleClient)
	if toAgent && requested.Limit() > 1 {
		return 0, rest.Invalid("readers", "must be 1, because %s", fsm.UndividedOnAgent)
	}

	return requested, nil
}

// whyNever returns why no number of readers divides the backups of a source, or "".
func whyNever(v *fsm.View, clientID string, source *fsm.Source) string {
	client, ok := v.Clients.Get(clientID)
	if ok && client.Node != "" {
		return fsm.UndividedOnAgent
	}

	return source.Kind().Undivided
}

func isClientAgent(v *fsm.View, nodeID string) bool {
	n, ok := v.Nodes.Get(nodeID)
	return ok && n.Has(fsm.RoleClient)
}

// DivisionArea defines the routes that explain the division of backups and jobs.
func DivisionArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/backups/{backup}/division", fsm.BackupsRead, "getBackupDivision",
			"Explain what decided the time of a backup, and how it is divided among readers",
			rest.Handle(backupDivision)).ForAnyBackup(),
		rest.Get("/v1/jobs/{job}/division", fsm.BackupsRead, "getJobDivision",
			"Explain how a job is divided among readers, or why it isn't", rest.Handle(jobDivision)),
	}
}

func backupDivision(c *rest.Call) (Division, error) {
	if b := model.ForeignBackup(c.View, c.PathParam("backup")); b != nil {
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

	run.never = "readers are an option of tasks, and this backup has no task"
	if task, ok := c.View.Tasks.Get(b.Task); ok {
		run.task, run.never = task, whyNever(c.View, task.Client, &task.Source)
		if b.Attempt == 0 {
			run.requested = task.Readers
		}
	}

	out := run.show()
	out.Bottleneck = bottleneckOf(c.View, b)
	return out, nil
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

	run := newRun(c, "job", j.ID, model.ForeignRunOf(j))
	run.requested = j.Readers

	switch {
	case j.Kind != fsm.RestoreJob && j.Kind != fsm.VerifyJob:
		run.never = "only backups, restores and verifications can be divided"
	case isClientAgent(c.View, j.Node):
		run.never = fsm.UndividedOnAgent
	}

	return run.show(), nil
}
