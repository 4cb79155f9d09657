package backupapi

import (
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/sesamcmd"
	"bcm/pki"
)

// Launch creates a job that starts a task on a SEP sesam server.
func Launch(c *rest.Call, server, task, level string) (*catalog.Job, error) {
	cmd := &sesamcmd.CreateLaunch{
		ID:     pki.NewID(),
		Server: server,
		Task:   task,
		Level:  fsm.Level(level),
	}

	return rest.ApplyAndGet(c, cmd, "job", jobTable)
}
